/**
 * Decides which commands a request may run, before the server applies its ACLs. The requests of an HTTP connection
 * share one client of the server, so no command may change that client's state.
 */
import { NO_CURSORS, usesCursor } from '../base/search-cursors.js';
import { decodeText } from '../base/text.js';
import type { Command } from './json-commands.js';
import type { RestRequest } from './request.js';

export interface CommandInfo {
  /** The name before any `rename-command`, such as `get` or `script|load`. */
  readonly name: string;
  readonly isReadOnly: boolean;
  readonly isBlocking: boolean;
}

const namesOf = (...lists: string[]): ReadonlySet<string> => new Set(lists.join(' ').split(' '));

const STREAMS = namesOf('subscribe psubscribe monitor');
/** The name of a container stands for all its subcommands. */
const STATEFUL = namesOf(
  'auth hello select reset quit client readonly readwrite asking multi exec discard watch unwatch',
  'ssubscribe unsubscribe punsubscribe sunsubscribe sync psync replconf cluster debug script|debug proxy',
  'post host:', // a server takes these for HTTP on its RESP port, and closes the connection
);
/** @upstash/redis has a method for this command. It runs, and the connection ends after the response. */
export const LAST_ON_CONNECTION = 'client|setinfo';
/** Allowed despite their container, or although some profiles flag them as blocking. */
const ALLOWED = namesOf(LAST_ON_CONNECTION, 'client|list client|info client|id wait waitaof');
const ALSO_FOR_READERS = namesOf('ping echo time subscribe psubscribe');
const NOT_FOR_READERS = namesOf('keys scan');
const MAX_NAME_LENGTH = 128;

/** Returns the error for a command that must not reach the server, or null. `info` is null for an unknown command. */
export function checkCommand(command: Command, info: CommandInfo | null, request: RestRequest): string | null {
  const name = info?.name ?? decodeText(command[0].slice(0, MAX_NAME_LENGTH)).toLowerCase();
  if (STREAMS.has(name) && request.kind !== 'stream') return `${notAllowed(name)}. Use the path /${name}.`;
  const container = name.includes('|') ? name.slice(0, name.indexOf('|')) : name;
  const isUnfit = STATEFUL.has(name) || STATEFUL.has(container) || (info?.isBlocking && mayBlock(name, command));
  if (isUnfit && !ALLOWED.has(name)) return notAllowed(name.startsWith('xread') ? `${name} block` : name);
  if (!request.isReadOnly || ALSO_FOR_READERS.has(name)) return null;
  if (usesCursor(name, command.length, (i) => /^withcursor$/i.test(command[i]))) return NO_CURSORS;
  if (info?.isReadOnly && !NOT_FOR_READERS.has(name)) return null;
  return `NOPERM this user has no permissions to run the '${name}' command`;
}

function notAllowed(name: string): string {
  return `ERR Command is not allowed in REST: "${name.replace('|', ' ').toUpperCase()}"`;
}

function mayBlock(name: string, command: Command): boolean {
  if (!name.startsWith('xread')) return true;
  for (let i = 1; i < command.length && !/^streams$/i.test(command[i]); i++) {
    if (/^block$/i.test(command[i])) return true;
    if (/^group$/i.test(command[i])) i += 2;
  }
  return false;
}
