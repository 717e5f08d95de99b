/**
 * MULTI and WATCH. The proxy queues a transaction itself, and sends it to one node in one piece at EXEC. It can
 * therefore use a shared link, and can be repeated as a whole after a redirect. WATCH needs a private link.
 */
import { ERRORS } from '../../base/errors.js';
import type { Request } from '../../resp/request.js';
import { IGNORE_REPLY, type Link } from '../backend/link.js';
import type { Call } from '../clients/call.js';
import type { ProxyClient } from '../clients/client.js';
import { callAll, type Handler, type NodeRequest, replyOf, type Task } from '../clients/task.js';
import { bulks, bytesOf, encodeRequest, error, type Frame, isError, lineOf, nilArray, OK } from '../frames.js';
import type { CommandSpec } from '../routing/catalog.js';
import { keysOf, NO_SLOT, slotOfKey } from '../routing/keys.js';
import { describeCrossSlot, describeRoute, LARGE_REQUEST_BYTES, type Route } from '../routing/route.js';
import { checkFunctions, type FunctionCall, functionCallOf, REFUSED } from './keyless.js';

export interface Transaction {
  readonly commands: Buffer[];
  readonly scripts: string[];
  /** The calls of functions without keys, which EXEC checks. */
  readonly functions: FunctionCall[];
  bytes: number;
  /** The first key that was watched or used. It determines the slot. */
  key: string | null;
  isWrite: boolean;
  /** The first error that a command received instead of QUEUED. */
  refusal: string | null;
}

export interface Watch {
  readonly key: string;
  readonly link: Link;
  readonly isAsking: boolean;
  /** True if the keys are watched on different nodes, because their slot is moving. EXEC must then fail. */
  isBroken: boolean;
}

const [MULTI, EXEC] = [bulks(['MULTI']), bulks(['EXEC'])];
const ABORTED_BECAUSE = 'EXECABORT Transaction discarded because of:';
const OWN_CAUSE = new RegExp(`^-(CROSSSLOT|CLUSTERDOWN|${REFUSED})`);
/** Commands that the proxy normally handles, but that a node can run inside a transaction with the same result. */
const FORWARDED = new Set(['ping', 'echo', 'unwatch']);
const COMMAND_OVERHEAD_BYTES = 200;

export const multi: Handler = (client) => {
  if (client.transaction !== null) return error(ERRORS.MULTI_NESTED);
  return client.mayUseMulti ? begin(client) : beginIfAllowed(client);
};

function begin(client: ProxyClient, refusal: string | null = null): Frame {
  const key = client.watch?.key ?? null;
  client.transaction = { commands: [], scripts: [], functions: [], bytes: 0, key, isWrite: false, refusal };
  return OK;
}

/** Tries an empty transaction first. If a node refused MULTI later, it would run the commands one by one. */
function* beginIfAllowed(client: ProxyClient): Task {
  const request = { command: bytesOf(MULTI + EXEC), leadingReplies: 1, isRepeatable: true };
  // EXEC ends a WATCH, so this must not use the client's private links.
  const [call] = yield* callAll(client, [{ ...request, links: client.sharedLinks }]);
  // If no node could be asked, EXEC fails. An error now would let the rest of a pipeline run outside the transaction.
  if (call.failure !== null) return begin(client, replyOf(call).toString('latin1'));
  if (isError(replyOf(call))) return call.leadingError?.reply ?? replyOf(call);
  client.mayUseMulti = true;
  return begin(client);
}

/** Returns `refusal`, and makes a later EXEC fail (`flagTransaction`). */
export function rejectCommand({ transaction }: ProxyClient, refusal: string): string {
  if (transaction !== null) transaction.refusal ??= refusal;
  return refusal;
}

/** A refused EXEC ends the transaction (`execCommandAbort`). */
export function rejectExec(client: ProxyClient, refusal: string): string {
  client.transaction = null;
  unwatch(client, []);
  return error(`${ABORTED_BECAUSE} ${refusal.slice(1, -2).replace(/^ERR /, '')}`);
}

export function queueCommand(
  client: ProxyClient,
  transaction: Transaction,
  spec: CommandSpec,
  request: Request,
  route: Route,
): Frame {
  const keys = keysOf(spec, request);
  const refusal = refusalOf(transaction, spec, request, route, keys);
  if (refusal !== null) return rejectCommand(client, error(refusal));
  const command = encodeRequest(request);
  const script = spec.isScript ? client.proxy.scripts.observe(spec, request) : '';
  if (script !== '') transaction.scripts.push(script);
  if (route.to === 'private-link' && route.why === 'function') transaction.functions.push(functionCallOf(request));
  transaction.commands.push(command);
  transaction.bytes += command.length + COMMAND_OVERHEAD_BYTES;
  transaction.key ??= keys[0] ?? null;
  transaction.isWrite ||= !spec.isReadOnly;
  if (transaction.bytes > client.proxy.settings['client-query-buffer-limit'])
    client.disconnect('its transaction exceeds client-query-buffer-limit');
  return '+QUEUED\r\n';
}

function refusalOf(
  { key }: Transaction,
  { name }: CommandSpec,
  request: Request,
  route: Route,
  keys: readonly string[],
): string | null {
  if (route.to === 'nowhere' && route.why === 'not-atomic') return describeRoute(route, name);
  const isForwarded = FORWARDED.has(name) || (name === 'select' && request.is(1, '0'));
  if (route.to === 'all-primaries' || route.to === 'all-nodes' || (route.to === 'proxy' && !isForwarded))
    return `ERR '${name}' is not allowed in a transaction through the proxy, because a transaction runs on one node`;
  const all = key === null ? keys : [key, ...keys];
  return isOneSlot(all) ? null : describeCrossSlot('the transaction', all);
}

function isOneSlot(keys: readonly string[]): boolean {
  return new Set(keys.map(slotOfKey)).size <= 1;
}

export const discard: Handler = (client, args) => {
  if (client.transaction === null) return error(ERRORS.DISCARD_WITHOUT_MULTI);
  client.transaction = null;
  return unwatch(client, args);
};

export const unwatch: Handler = (client) => {
  if (client.watch?.link.state === 'ready') client.watch.link.send(['UNWATCH'], IGNORE_REPLY);
  client.watch = null;
  return OK;
};

export function* watch(client: ProxyClient, args: readonly string[]): Task {
  if (client.transaction !== null) return error(ERRORS.WATCH_IN_MULTI);
  const earlier = client.watch;
  const keys = earlier === null ? args.slice(1) : [earlier.key, ...args.slice(1)];
  if (!isOneSlot(keys)) return error(describeCrossSlot('the transaction', keys));
  const request = { command: args, slot: slotOfKey(keys[0]), links: client.privateLinks, isRepeatable: true };
  const [call] = yield* callAll(client, [request]);
  if (isError(replyOf(call)) || call.link === null) return replyOf(call);
  if (earlier === null) client.watch = { key: keys[0], link: call.link, isAsking: call.wasAsking, isBroken: false };
  else if (earlier.link !== call.link) {
    earlier.isBroken = true;
    call.link.send(['UNWATCH'], IGNORE_REPLY);
  }
  return OK;
}

export function* exec(client: ProxyClient, args: readonly string[]): Task {
  const { transaction, watch: watched } = client;
  if (transaction === null) return error(ERRORS.EXEC_WITHOUT_MULTI);
  client.transaction = null;
  const { commands, scripts, key, isWrite } = transaction;
  const refusal = transaction.refusal ?? (yield* checkFunctions(client, transaction.functions));
  if (refusal !== null || watched?.isBroken === true || watched?.link.state === 'closed') {
    unwatch(client, args);
    // Libraries often show only this error, so it repeats a cause that the proxy adds to Redis' own.
    const cause = refusal !== null && OWN_CAUSE.test(refusal) ? ` ${refusal.slice(1, -2)}` : '';
    return refusal === null ? nilArray(client.resp) : error(ERRORS.EXEC_ABORTED + cause);
  }
  client.watch = null;
  const request: NodeRequest = {
    command: Buffer.concat([bytesOf(MULTI), ...commands, bytesOf(EXEC)]),
    leadingReplies: commands.length + 1,
    slot: key === null ? NO_SLOT : slotOfKey(key),
    links: watched !== null || transaction.bytes > LARGE_REQUEST_BYTES ? client.privateLinks : client.links,
    isRepeatable: !isWrite,
    isWrite,
    scripts,
    ...(watched === null ? {} : { node: watched.link.node, isAsking: watched.isAsking }),
  };
  const [call] = yield* callAll(client, [request]);
  // A redirect means that the watched keys have moved, and changes to them would have gone unnoticed.
  if (watched !== null && call.failure !== null && !(call.failure.kind === 'lost' && isWrite))
    return nilArray(client.resp);
  return resultOf(client, call);
}

function resultOf(client: ProxyClient, call: Call): Frame {
  const { leadingError } = call;
  if (leadingError === null || call.failure !== null) return replyOf(call);
  const cause = lineOf(leadingError.reply);
  if (leadingError.index > 0) return error(`${ABORTED_BECAUSE} ${cause}`);
  client.mayUseMulti = false;
  return error(`UNKNOWNOUTCOME The node refused MULTI, so the commands may have run separately: ${cause}`);
}
