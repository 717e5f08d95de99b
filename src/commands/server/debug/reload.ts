/**
 * DEBUG RELOAD [MERGE] [NOFLUSH] [NOSAVE] saves and reloads the RDB file. LOADAOF reloads the AOF. AOF-FLUSH-SLEEP
 * simulates slow AOF writes.
 *
 * Like SAVE, these commands block the server.
 */
import { ERRORS } from '../../../base/errors.js';
import type { Handler } from '../../handler.js';
import { leadingNumber } from './switches.js';

export const debugReload: Handler = (request, reply, _db, session) => {
  let save = true;
  let flush = true;
  let merge = false;
  for (let i = 2; i < request.argc; i++) {
    if (request.is(i, 'merge')) merge = true;
    else if (request.is(i, 'noflush')) flush = false;
    else if (request.is(i, 'nosave')) save = false;
    else return reply.error('ERR DEBUG RELOAD only supports the MERGE, NOFLUSH and NOSAVE options.');
  }
  const error = session.node.server.saving.reload({ save, flush, merge });
  if (error === null) reply.ok();
  else reply.error(error);
};

export const debugLoadAof: Handler = (_request, reply, _db, session) => {
  const result = session.node.server.aof.reload();
  if (result === 'loaded') reply.ok();
  else if (result === 'busy') reply.error(ERRORS.LOADING);
};

/** DEBUG AOF-FLUSH-SLEEP microseconds. */
export const debugAofFlushSleep: Handler = (request, reply, _db, session) => {
  session.node.server.aof.sleepBeforeWrites(Math.trunc(leadingNumber(request.text(2))));
  reply.ok();
};
