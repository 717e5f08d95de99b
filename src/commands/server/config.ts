/** The CONFIG subcommands. The node defines and validates the directives. Names and values are byte strings. */
import { ERRORS } from '../../base/errors.js';
import type { Database } from '../../keyspace/database.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { textsFrom } from '../arguments.js';
import type { Session } from '../handler.js';
import { helpHandler } from '../help.js';

/** The node interface for CONFIG. Errors are complete error replies without the leading dash. */
export interface ConfigApi {
  show(patterns: readonly string[]): readonly (readonly [name: string, value: string])[];
  /** Sets directives from alternating names and values. Applies all of them, or none and returns an error. */
  change(texts: readonly string[], session: Session): string | null;
  /** Rewrites the config file. `all` includes default values, for DEBUG CONFIG-REWRITE-FORCE-ALL. */
  rewrite(what: 'changed' | 'all'): string | null;
  resetStatistics(): void;
  /** Whether the value of this directive must not be shown in logs and monitors. */
  isSecret(name: string): boolean;
}

function replyResult(reply: ReplyWriter, error: string | null): void {
  if (error === null) reply.ok();
  else reply.error(error);
}

export function configGet(request: Request, reply: ReplyWriter, _db: Database, session: Session): void {
  const found = session.node.configApi.show(textsFrom(request, 2));
  reply.mapHeader(found.length);
  for (const [name, value] of found) {
    reply.bulkText(name);
    reply.bulkText(value);
  }
}

export function configSet(request: Request, reply: ReplyWriter, _db: Database, session: Session): void {
  if (request.argc % 2 !== 0) return reply.error(ERRORS.SYNTAX);
  replyResult(reply, session.node.configApi.change(textsFrom(request, 2), session));
}

export function configRewrite(_request: Request, reply: ReplyWriter, _db: Database, session: Session): void {
  replyResult(reply, session.node.configApi.rewrite('changed'));
}

export function configResetStat(_request: Request, reply: ReplyWriter, _db: Database, session: Session): void {
  session.node.configApi.resetStatistics();
  reply.ok();
}

const HELP = [
  'CONFIG <subcommand> [<arg> [value] [opt] ...]. Subcommands are:',
  'GET <pattern>',
  '    Show each directive whose name fits the glob, with its value.',
  'SET <directive> <value>',
  '    Change directives while the server runs. If one is refused, none changes.',
  'RESETSTAT',
  '    Set the counters of INFO to zero.',
  'REWRITE',
  '    Store the current settings in the file that the server started with.',
];

export const configHelp = helpHandler(HELP);
