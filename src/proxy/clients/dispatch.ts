/**
 * Checks a request and performs its route.
 *
 * HOT path (benchmark: proxy): `dispatch` and `forward`.
 */
import { ERRORS, notInSubscribedMode, unknownCommand, unknownSubcommand } from '../../base/errors.js';
import { quote } from '../../base/quoting.js';
import type { Request } from '../../resp/request.js';
import type { BackendNode } from '../backend/cluster-map.js';
import { runOnPrivateLink } from '../commands/blocking.js';
import { split } from '../commands/cross-slot.js';
import { fanOut } from '../commands/fan-out.js';
import { callFunction, checkScript, functionCallOf } from '../commands/keyless.js';
import { setOperation } from '../commands/set-operations.js';
import { findHandler } from '../commands/table.js';
import { queueCommand, rejectCommand, rejectExec } from '../commands/transactions.js';
import { argumentsOf, arityError, bulks, bytesOf, encodeRequest, endOfRequest, error, type Frame } from '../frames.js';
import { HEAP_FULL, hasHeapForArguments } from '../memory.js';
import type { CommandSpec } from '../routing/catalog.js';
import { NO_SLOT, slotOf } from '../routing/keys.js';
import { describeRoute, type Route, route } from '../routing/route.js';
import type { ProxyClient } from './client.js';
import { respond, type Task } from './task.js';

const BEFORE_AUTH = new Set(['auth', 'hello', 'quit', 'reset']);
const IN_TRANSACTION = new Set(['multi', 'exec', 'discard', 'watch', 'quit', 'reset']);
const WHILE_SUBSCRIBED = /^([ps]?(un)?subscribe|ping|quit|reset)$/;
const MAX_NAME_BYTES = 128;
const MAX_DUMPED = 1024;
const NO_AUTH = error(ERRORS.NO_AUTH);

/** Returns false if the request must wait. It is then dispatched again after the next reply. */
export function dispatch(client: ProxyClient, request: Request, isInline: boolean): boolean {
  const { proxy } = client;
  const spec = proxy.catalog.find(request);
  const isDone = spec === null ? onUnknown(client, request) : dispatchKnown(client, spec, request, isInline);
  if (!isDone) return false;
  proxy.commandCount++;
  if (proxy.settings['dump-queries'] || proxy.settings['dump-buffer']) dump(client, request);
  return true;
}

function dispatchKnown(client: ProxyClient, spec: CommandSpec, request: Request, isInline: boolean): boolean {
  const refusal = check(client, spec, request) ?? checkScript(client.proxy.scripts, spec, request);
  if (refusal !== null) {
    client.tracking?.onRefusal(spec.name);
    client.reply(spec.name === 'exec' ? rejectExec(client, refusal) : rejectCommand(client, refusal));
    return true;
  }
  client.lastCommand = spec.name;
  const slot = slotOf(spec, request);
  // Only a request that is forwarded as it is needs no heap.
  const isParsed = slot < 0 || spec.isLocal || spec.isScript || client.transaction !== null;
  if (isParsed && !hasHeapForArguments(client.proxy.host, request)) {
    client.reply(rejectCommand(client, HEAP_FULL));
    return true;
  }
  const decision = route(spec, request, slot, client.proxy.settings['enable-cross-slot']);
  if (client.transaction !== null && !IN_TRANSACTION.has(spec.name)) {
    client.reply(queueCommand(client, client.transaction, spec, request, decision));
    return true;
  }
  if (decision.to === 'slot' || decision.to === 'any-primary') return forward(client, spec, request, slot, isInline);
  // PING is common in pipelines and depends on no earlier reply.
  if (!client.pipeline.isEmpty && spec.name !== 'ping') return false;
  client.tracking?.beginRequest(spec);
  respond(client, perform(client, spec, request, slot, decision), spec.name.endsWith('subscribe'));
  return true;
}

function check(client: ProxyClient, spec: CommandSpec, request: Request): string | null {
  const { name, arity, subcommands } = spec;
  const lacksAuth = client.needsAuth && !BEFORE_AUTH.has(name);
  if (lacksAuth && client.proxy.profile.authenticatesFirst) return NO_AUTH;
  if (subcommands.size > 0 && request.argc > 1) return error(unknownSubcommand(name.toUpperCase(), request.text(1)));
  if (arity > 0 ? request.argc !== arity : request.argc < -arity) return arityError(name);
  if (lacksAuth) return NO_AUTH;
  if (client.subscriptions?.isActive === true && client.resp === 2 && !WHILE_SUBSCRIBED.test(name))
    return error(notInSubscribedMode(name));
  if (client.transaction === null || spec.isAllowedInMulti) return null;
  const { multiErrorNamesCommand } = client.proxy.profile;
  return error(multiErrorNamesCommand ? `ERR Command '${name}' not allowed inside a transaction` : ERRORS.NOT_IN_MULTI);
}

function forward(client: ProxyClient, spec: CommandSpec, request: Request, slot: number, isInline: boolean): boolean {
  const { pipeline, proxy } = client;
  if (slot === NO_SLOT) proxy.map.anyPrimary(); // may change the map's version
  const replica = proxy.readsFromReplicas ? chooseReplica(client, spec, slot) : null;
  // A request must not overtake an earlier one that went to another node for the same slot.
  const hasNewRoute = client.mapVersion !== proxy.map.version || client.isOnReplicas !== (replica !== null);
  if (hasNewRoute && pipeline.inFlight > 0) return false;
  client.mapVersion = proxy.map.version;
  client.isOnReplicas = replica !== null;
  const call = pipeline.add(client.takeMute());
  const end = isInline ? -1 : endOfRequest(request);
  if (end < 0) call.adoptRequest(encodeRequest(request));
  else call.setRequest(request.buf, request.view, request.start, end - request.start);
  call.spec = spec;
  call.slot = slot;
  call.script = spec.isScript ? proxy.scripts.observe(spec, request) : '';
  call.isUntracked = client.tracking?.beginRequest(spec) === true;
  pipeline.requestBytes += call.length;
  pipeline.inFlight++;
  proxy.forwarder.send(call, replica);
  return true;
}

/** Returns the replica for a read, or null for the primary. A client keeps its replica, so its reads stay monotonic. */
function chooseReplica(client: ProxyClient, spec: CommandSpec, slot: number): BackendNode | null {
  if (!spec.isReadOnly || slot === NO_SLOT || client.watch !== null || client.tracking !== null) return null;
  if (client.pipeline.inFlight > 0 && !client.isOnReplicas) return null;
  const replicas = client.proxy.map.owners[slot]?.replicas ?? [];
  const replica = replicas.length === 0 ? null : replicas[client.id % replicas.length];
  return replica?.isReachable === true ? replica : null;
}

function perform(client: ProxyClient, spec: CommandSpec, request: Request, slot: number, to: Route): Frame | Task {
  if (to.to === 'nowhere') return error(describeRoute(to, spec.name));
  if (to.to === 'private-link') {
    const task = runOnPrivateLink(client, spec, request, slot, to.why === 'blocking');
    return to.why === 'function' ? callFunction(client, functionCallOf(request), task) : task;
  }
  const args = argumentsOf(request);
  if (to.to === 'split') return split(client, spec, args);
  if (to.to === 'set-operation') return setOperation(client, args);
  if (to.to === 'proxy') return findHandler(spec.name)?.(client, args) ?? '';
  return fanOut(client, spec, args);
}

/** Asks the cluster about an unknown command before refusing it, because a module may have been loaded. */
function onUnknown(client: ProxyClient, request: Request): boolean {
  const { discovery, catalog, map, profile, limits } = client.proxy;
  const [name] = prefixesOf(request, MAX_NAME_BYTES);
  if (request.is(0, 'post') || request.is(0, 'host:')) {
    limits.rejectHttp(client);
    return true;
  }
  const node = !client.needsAuth && client.lookedUp !== name ? map.anyPrimary() : null;
  client.lookedUp = node === null ? null : name;
  if (node !== null) {
    if (!client.pipeline.isEmpty) client.lookedUp = null;
    else {
      client.isBusy = true;
      discovery.ask(node.description, ['COMMAND', 'INFO', name], (reply) => {
        if (Array.isArray(reply) && !name.includes('|')) catalog.learn(reply);
        if (Array.isArray(reply) && reply[0] === null) client.proxy.options.onUnknownCommand?.(name);
        client.isBusy = false;
        client.wake();
      });
    }
    return false;
  }
  const [, ...args] = prefixesOf(request, MAX_NAME_BYTES);
  client.tracking?.onRefusal('');
  const text = unknownCommand(name, args);
  const refusal = error(args.length > 0 || profile.echoesNoArguments ? text : text.slice(0, text.lastIndexOf(',')));
  client.reply(rejectCommand(client, client.needsAuth && profile.authenticatesFirst ? NO_AUTH : refusal));
  return true;
}

/** Yields at most `limit` bytes of at most `limit` arguments. */
function* prefixesOf({ buf, off, len, argc }: Request, limit: number): Generator<string> {
  for (let i = 0; i < Math.min(argc, limit); i++)
    yield buf.toString('latin1', off[i], off[i] + Math.min(len[i], limit));
}

function dump({ proxy, id }: ProxyClient, request: Request): void {
  const hasSecrets = ['auth', 'hello', 'acl', 'config', 'migrate'].some((name) => request.is(0, name));
  const args = hasSecrets ? [request.text(0), '(redacted)'] : [...prefixesOf(request, MAX_DUMPED)];
  const { log } = proxy.host;
  if (proxy.settings['dump-queries']) log.log('debug', `Client ${id}: ${args.map(bytesOf).map(quote).join(' ')}`);
  if (proxy.settings['dump-buffer']) log.log('debug', `Client ${id} buffer: ${quote(bytesOf(bulks(args)))}`);
}
