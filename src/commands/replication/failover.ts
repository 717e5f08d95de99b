/**
 * FAILOVER [TO host port [FORCE]] [ABORT] [TIMEOUT milliseconds]: a standalone primary swaps roles with a replica.
 *
 * OK means that the failover has started. The log and master_failover_state in INFO show the outcome.
 */
import { ERRORS } from '../../base/errors.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { readInteger } from '../arguments.js';
import type { Handler } from '../handler.js';
import type { FailoverOptions } from './api.js';

export const failover: Handler = (request, reply, _db, session) => {
  const { node } = session;
  if (node.isCluster) return reply.error(ERRORS.FAILOVER_IN_CLUSTER);
  if (request.argc === 2 && request.is(1, 'abort')) {
    if (node.replicationApi.abortFailover()) reply.ok();
    else reply.error(ERRORS.NO_FAILOVER);
    return;
  }
  const options = readOptions(request, reply);
  if (options === null) return;
  const error = node.replicationApi.startFailover(options);
  if (error === null) reply.ok();
  else reply.error(error);
};

/** Parses the options of FAILOVER. Replies with an error and returns null if an option is invalid. */
function readOptions(request: Request, reply: ReplyWriter): FailoverOptions | null {
  let target: FailoverOptions['target'] = null;
  let timeoutMs = 0;
  let force = false;
  for (let i = 1; i < request.argc; i++) {
    if (request.is(i, 'timeout') && i + 1 < request.argc && timeoutMs === 0) {
      timeoutMs = readInteger(request, ++i, reply);
      if (Number.isNaN(timeoutMs)) return null;
      if (timeoutMs <= 0) {
        reply.error(ERRORS.FAILOVER_TIMEOUT);
        return null;
      }
    } else if (request.is(i, 'to') && i + 2 < request.argc && target === null) {
      const port = readInteger(request, i + 2, reply);
      if (Number.isNaN(port)) return null;
      target = { host: request.text(i + 1), port };
      i += 2;
    } else if (request.is(i, 'force') && !force) force = true;
    else {
      reply.error(ERRORS.SYNTAX);
      return null;
    }
  }
  return { target, timeoutMs, force };
}
