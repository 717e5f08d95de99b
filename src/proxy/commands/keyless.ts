/**
 * A script or function without keys runs on one primary. The proxy refuses it if it may call a command such as KEYS or
 * FLUSHALL, because the client expects that command to cover all shards.
 */
import type { Request } from '../../resp/request.js';
import type { ProxyClient } from '../clients/client.js';
import { send, type Task } from '../clients/task.js';
import { decode, error, fieldsOf, isError, lineOf, listOf, textOf } from '../frames.js';
import type { CommandSpec } from '../routing/catalog.js';
import { commandInArgument, MAX_SOURCE_BYTES, useOfFunction } from '../routing/lua-source.js';
import { isKeylessFunction, LARGE_REQUEST_BYTES } from '../routing/route.js';
import { SHA_LENGTH, type ScriptCache, UNKNOWN_DIGEST } from './scripts.js';

export const REFUSED = 'ERR The proxy refuses a script or function without keys';
const TOO_LARGE = error(`${REFUSED} whose code is too large to check for commands such as KEYS. Pass a key.`);
const FIRST_ARGUMENT = 3;

export interface FunctionCall {
  readonly name: string;
  /** A command on the whole keyspace that one of the arguments names. */
  readonly inArguments: string | null;
}

/** Returns the refusal of an EVAL or EVALSHA, or null. */
export function checkScript(scripts: ScriptCache, spec: CommandSpec, request: Request): string | null {
  if (!spec.isScript || !request.is(2, '0') || isKeylessFunction(spec, request)) return null;
  const isDigest = spec.name.startsWith('evalsha');
  if (isDigest && request.len[1] !== SHA_LENGTH) return null;
  if (request.len[1] > MAX_SOURCE_BYTES) return TOO_LARGE;
  const body = isDigest ? scripts.bodyOf(request.text(1).toLowerCase()) : request.text(1);
  if (body === undefined) {
    // The node then answers NOSCRIPT, in its own words and also inside a transaction, and the client sends the code.
    request.buf.write(UNKNOWN_DIGEST, request.off[1], 'latin1');
    return null;
  }
  const use = scripts.useOf(body);
  return use === null ? TOO_LARGE : refusalFor(use.command ?? commandIn(request, use.namedBy));
}

export function functionCallOf(request: Request): FunctionCall {
  return { name: prefixOf(request, 1).toLowerCase(), inArguments: commandIn(request, 'any') };
}

/** Returns the first refusal, or null. It reads the libraries each time, because they can be replaced on the nodes. */
export function* checkFunctions(client: ProxyClient, calls: readonly FunctionCall[]): Task<string | null> {
  if (calls.length === 0) return null;
  const command = ['FUNCTION', 'LIST', 'WITHCODE'];
  const reply = yield* send(client, { command, links: client.proxy.links.own, isRepeatable: true });
  if (isError(reply)) {
    const cause = lineOf(reply);
    return error(cause.startsWith('CLUSTERDOWN') ? cause : `${REFUSED} if it cannot run FUNCTION LIST: ${cause}`);
  }
  for (const library of listOf(decode(reply)).map(fieldsOf))
    for (const each of listOf(library.get('functions'))) {
      const name = textOf(fieldsOf(each).get('name')).toLowerCase();
      const own = calls.filter((call) => call.name === name);
      if (own.length === 0) continue;
      const use = useOfFunction(textOf(library.get('library_code')), name);
      if (use === null) return TOO_LARGE;
      const named = use.namedBy === 'any' ? own.find((call) => call.inArguments !== null)?.inArguments : null;
      const refusal = refusalFor(use.command ?? named ?? null);
      if (refusal !== null) return refusal;
    }
  return null;
}

/** Runs `task` unless the function is refused. */
export function* callFunction(client: ProxyClient, call: FunctionCall, task: Task): Task {
  return (yield* checkFunctions(client, [call])) ?? (yield* task);
}

function commandIn(request: Request, indexes: readonly number[] | 'any'): string | null {
  for (let i = FIRST_ARGUMENT; i < request.argc; i++) {
    if (indexes !== 'any' && !indexes.includes(i - FIRST_ARGUMENT + 1)) continue;
    const command = commandInArgument(prefixOf(request, i));
    if (command !== null) return command;
  }
  return null;
}

function prefixOf({ buf, off, len }: Request, i: number): string {
  return buf.toString('latin1', off[i], off[i] + Math.min(len[i], LARGE_REQUEST_BYTES));
}

function refusalFor(command: string | null): string | null {
  if (command === null) return null;
  const name = command.toUpperCase();
  return error(`${REFUSED} that may call ${name} and would see only one shard. Send ${name} as a command of its own.`);
}
