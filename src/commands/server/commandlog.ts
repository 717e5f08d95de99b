/** COMMANDLOG: the slow log, and two logs of the same format whose third field is a size in bytes. */
import { ERRORS } from '../../base/errors.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { integerAt } from '../arguments.js';
import type { Handler, Session } from '../handler.js';
import { helpHandler } from '../help.js';
import { type SlowLogApi, writeEntries } from './slowlog.js';

const TYPES = ['slow', 'large-request', 'large-reply'] as const;
export type CommandLogType = (typeof TYPES)[number];

/** Returns the log that the last argument names, or null after an error reply. */
function logOf(request: Request, reply: ReplyWriter, session: Session): SlowLogApi | null {
  const type = TYPES.find((name) => request.is(request.argc - 1, name));
  if (type !== undefined) return session.node.server.commandLog(type);
  reply.error(`ERR type should be one of the following: ${TYPES.join(', ')}`);
  return null;
}

export const commandlogGet: Handler = (request, reply, _db, session) => {
  const count = integerAt(request, 2);
  if (!(count >= -1)) return reply.error(ERRORS.SLOWLOG_COUNT);
  const log = logOf(request, reply, session);
  if (log !== null) writeEntries(reply, log, count);
};

export const commandlogLen: Handler = (request, reply, _db, session) => {
  const log = logOf(request, reply, session);
  if (log !== null) reply.integer(log.length);
};

export const commandlogReset: Handler = (request, reply, _db, session) => {
  const log = logOf(request, reply, session);
  if (log === null) return;
  log.clear();
  reply.ok();
};

const HELP = [
  'COMMANDLOG <subcommand> [<arg> [value] [opt] ...]. Subcommands are:',
  'GET <count> <type>',
  '    Return the latest <count> entries, or all for -1. <type> is slow, large-request or large-reply.',
  '    An entry has an id, a timestamp, microseconds or bytes, the arguments, the client address and the client name.',
  'LEN <type>',
  '    Return the number of entries.',
  'RESET <type>',
  '    Remove all entries.',
];

export const commandlogHelp = helpHandler(HELP);
