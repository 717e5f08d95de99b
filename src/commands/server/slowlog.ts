/**
 * SLOWLOG reports the commands that took longer than `slowlog-log-slower-than`, newest first.
 *
 *   *6  :id  :Unix seconds  :µs  *n truncated arguments  $client address  $client name
 */
import { ERRORS, wrongSubcommand } from '../../base/errors.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { integerAt } from '../arguments.js';
import type { Handler } from '../handler.js';
import { helpHandler } from '../help.js';

const DEFAULT_COUNT = 10;
/** SLOWLOG GET -1 returns all entries. */
const ALL = -1;

export interface SlowEntry {
  readonly id: number;
  /** Unix time in seconds. */
  readonly at: number;
  readonly micros: number;
  readonly args: readonly Uint8Array[];
  readonly address: string;
  readonly clientName: string;
}

export interface SlowLogApi {
  readonly length: number;
  /** Returns up to `count` entries, newest first. */
  latest(count: number): readonly SlowEntry[];
  clear(): void;
}

export const slowlogGet: Handler = (request, reply, _db, session) => {
  const { slowlog } = session.node.server;
  if (request.argc > 3) return reply.error(wrongSubcommand('SLOWLOG', request.text(1)));
  const count = request.argc === 3 ? integerAt(request, 2) : DEFAULT_COUNT;
  if (count >= ALL) writeEntries(reply, slowlog, count);
  else reply.error(ERRORS.SLOWLOG_COUNT);
};

/** Writes the latest `count` entries of a log, or all of them for -1. */
export function writeEntries(reply: ReplyWriter, log: SlowLogApi, count: number): void {
  const entries = log.latest(count === ALL ? log.length : count);
  reply.arrayHeader(entries.length);
  for (const entry of entries) {
    reply.arrayHeader(6);
    reply.integer(entry.id);
    reply.integer(entry.at);
    reply.integer(entry.micros);
    reply.arrayHeader(entry.args.length);
    for (const arg of entry.args) reply.bulkBytes(arg);
    reply.bulkText(entry.address);
    reply.bulkText(entry.clientName);
  }
}

export const slowlogLen: Handler = (_request, reply, _db, session) => {
  reply.integer(session.node.server.slowlog.length);
};

export const slowlogReset: Handler = (_request, reply, _db, session) => {
  session.node.server.slowlog.clear();
  reply.ok();
};

const HELP = [
  'SLOWLOG <subcommand> [<arg> [value] [opt] ...]. Subcommands are:',
  'GET [<count>]',
  '    Show the newest slow commands: 10, or <count>, or all for -1.',
  '    Each has a number, when it ran, its microseconds, its arguments and who sent it.',
  'LEN',
  '    Count the stored commands.',
  'RESET',
  '    Forget the stored commands.',
];

export const slowlogHelp = helpHandler(HELP);
