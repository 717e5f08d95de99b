/**
 * WAIT and WAITAOF. A node answers them for the writes of one connection, but a shared link must not block.
 *
 * The first WAIT therefore compares the replication offsets that ROLE reports. It also turns multiplexing off for the
 * client, so that later writes and WAITs use the same private link.
 */
import { ReplyError } from '../../resp/reply-parser.js';
import type { BackendNode } from '../backend/cluster-map.js';
import type { ProxyClient } from '../clients/client.js';
import { callAll, replyOf, sleep, type Task, waitFor } from '../clients/task.js';
import { array, bytesOf, decode, error, integer, isError, lineOf, listOf, textOf } from '../frames.js';
import { combine } from '../routing/combine.js';
import { integerOf } from './arguments.js';
import { afterBlocking, blockOnAll, UNBLOCKED } from './blocking.js';

const POLL_MS = 10;

export function* wait(client: ProxyClient, command: readonly string[]): Task {
  const numbers = command.slice(1).map(integerOf);
  const timeoutMs = numbers.at(-1) as number;
  const isAof = command[0].toLowerCase() === 'waitaof';
  const isValid = !numbers.some(Number.isNaN) && timeoutMs >= 0 && Number.isSafeInteger(timeoutMs);
  // A node words the error. It may instead accept a huge number, and block.
  if (!isValid || (isAof && (numbers[0] < 0 || numbers[0] > 1 || numbers[1] < 0)))
    return afterBlocking(client, replyOf((yield* blockOnAll(client, [{ command, links: client.privateLinks }]))[0]));
  const { host, map } = client.proxy;
  const deadline = timeoutMs === 0 ? Number.POSITIVE_INFINITY : host.monotonicMs() + timeoutMs;
  const written = [...client.writes.values()];
  // Nothing can be confirmed about a write whose link has closed or whose node was demoted, because it may be lost.
  const lost = written.filter(({ state, node }) => state === 'closed' || !node.isPrimary);
  const own = client.privateLinks.all.filter((link) => written.includes(link) && !lost.includes(link));
  const shared = written.filter((link) => !lost.includes(link) && !own.includes(link));
  client.links = client.privateLinks;
  if (isAof && shared.length > 0)
    return error('ERR WAITAOF cannot cover writes that used a shared link. Send PROXY MULTIPLEXING OFF before them.');
  const nothing = bytesOf(isAof ? array([integer(0), integer(0)]) : integer(0));
  const replies = lost.map(() => nothing);
  for (const { node } of lost) client.forgetWrites(node);
  if (shared.length > 0) {
    const nodes = [...shared, ...own].map(({ node }) => node);
    const counts = yield* pollOffsets(client, nodes, numbers[0], deadline);
    return afterBlocking(client, combine('agg_min', [...replies, ...counts]));
  }
  const nodes = written.length === 0 ? [map.anyPrimary()] : own.map(({ node }) => node);
  const requests = nodes.flatMap((node) => (node === null ? [] : [{ command, node }]));
  for (const call of yield* blockOnAll(client, requests)) replies.push(call.failure === null ? replyOf(call) : nothing);
  return afterBlocking(client, combine('agg_min', replies));
}

/** Returns, for each node, the number of replicas that have everything that it had written when the wait began. */
function* pollOffsets(client: ProxyClient, nodes: BackendNode[], wanted: number, deadline: number): Task<Buffer[]> {
  const targets = new Map<BackendNode, number>();
  let end: 'timeout' | 'error' | null = null;
  client.unblock = (withError) => (end = withError ? 'error' : 'timeout');
  client.wake(); // the client may have closed its side already
  for (;;) {
    const counts: Buffer[] = [];
    for (const node of nodes) counts.push(yield* countReplicas(client, node, targets));
    const isEnough = counts.every((count) => Number(decode(count)) >= wanted);
    const isFinal = counts.some(isError) || nodes.some((node) => !targets.has(node));
    const isOver = isEnough || isFinal || end !== null || client.proxy.host.monotonicMs() >= deadline;
    // A WAIT that has to block makes the primary ask its replicas for their offsets. It also checks the permission.
    const requests = nodes.map((node) => ({ command: ['WAIT', isOver ? '0' : '65535', '1'], node }));
    const calls = yield* callAll(client, requests);
    const refusals = calls
      .filter(({ failure }) => failure === null)
      .map(replyOf)
      .filter(isError);
    if (isOver || (refusals.length > 0 && !isDemotion(refusals))) {
      client.unblock = null;
      if (end === 'error' && !isEnough) return [bytesOf(UNBLOCKED)];
      return isDemotion(refusals) ? counts : [...refusals, ...counts];
    }
    yield* sleep(client, POLL_MS);
  }
}

/** A node that has become a replica refuses WAIT. `countReplicas` counts nothing for it. */
function isDemotion(refusals: readonly Buffer[]): boolean {
  return refusals.every((reply) => /^(ERR WAIT cannot be used with replica|UNBLOCKED)/.test(lineOf(reply)));
}

/** `targets` has the offset of each node at the start of the wait. A node that is no longer a primary is removed. */
function* countReplicas(client: ProxyClient, node: BackendNode, targets: Map<BackendNode, number>): Task<Buffer> {
  const answer = yield* waitFor((done) => client.proxy.discovery.ask(node.description, ['ROLE'], done));
  if (answer instanceof ReplyError) return bytesOf(error(`ERR The proxy cannot run ROLE for WAIT: ${answer.text}`));
  const role = listOf(answer);
  if (textOf(role[0]) !== 'master') {
    targets.delete(node);
    client.forgetWrites(node);
    return bytesOf(integer(0));
  }
  const target = targets.get(node) ?? Number(role[1]);
  targets.set(node, target);
  return bytesOf(integer(listOf(role[2]).filter((replica) => Number(textOf(listOf(replica)[2])) >= target).length));
}
