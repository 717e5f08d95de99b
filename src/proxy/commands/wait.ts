/**
 * WAIT and WAITAOF. A node answers them for the writes of one connection, but a shared link must not block.
 *
 * The first WAIT therefore compares the replication offsets that ROLE reports. It also turns multiplexing off for the
 * client, so that later writes and WAITs use the same private link.
 */
import type { BackendNode } from '../backend/cluster-map.js';
import type { ProxyClient } from '../clients/client.js';
import { callAll, replyOf, send, sleep, type Task, waitFor } from '../clients/task.js';
import { array, bytesOf, error, integer, isError, listOf, NOT_AN_INTEGER, textOf } from '../frames.js';
import { combine } from './fan-out.js';

const POLL_MS = 10;

export function* wait(client: ProxyClient, command: readonly string[]): Task {
  if (!command.slice(1).every((arg) => /^-?\d+$/.test(arg))) return NOT_AN_INTEGER;
  const timeoutMs = Number(command.at(-1));
  if (timeoutMs < 0) return error('ERR timeout is negative');
  const isAof = command[0].toLowerCase() === 'waitaof';
  const { host, map } = client.proxy;
  const deadline = timeoutMs === 0 ? Number.POSITIVE_INFINITY : host.monotonicMs() + timeoutMs;
  const own = new Set(client.privateLinks.all);
  const written = [...client.writes.values()];
  const shared = written.filter((link) => link.state !== 'closed' && !own.has(link));
  client.links = client.privateLinks;
  if (isAof && shared.length > 0)
    return error('ERR WAITAOF cannot cover writes that used a shared link. Send PROXY MULTIPLEXING OFF before them.');
  const replies: Buffer[] = [];
  const nothing = bytesOf(isAof ? array([integer(0), integer(0)]) : integer(0));
  client.unblock = () => {};
  for (const { node } of shared) replies.push(yield* pollOffsets(client, node, Number(command[1]), deadline));
  const nodes =
    written.length === 0 ? [map.anyPrimary()] : written.filter((link) => own.has(link)).map((it) => it.node);
  const timeLeft = timeoutMs === 0 ? 0 : Math.max(1, Math.ceil(deadline - host.monotonicMs()));
  const request = { command: [...command.slice(0, -1), String(timeLeft)], isBlocking: true };
  const requests = nodes.flatMap((node) => (node === null ? [] : [{ ...request, node }]));
  for (const call of yield* callAll(client, requests)) replies.push(call.failure === null ? replyOf(call) : nothing);
  client.unblock = null;
  // Nothing can be confirmed about a write whose link has closed, because its node may have lost it.
  for (const link of written.filter(({ state }) => state === 'closed')) {
    replies.push(nothing);
    client.writes.delete(link.node);
  }
  return combine('agg_min', replies);
}

/** Returns the number of replicas that have everything that the node had written when the wait began. */
function* pollOffsets(client: ProxyClient, node: BackendNode, wanted: number, deadline: number): Task<Buffer> {
  const { host, discovery } = client.proxy;
  let target = -1;
  for (;;) {
    const role = listOf(yield* waitFor((done) => discovery.ask(node.description, ['ROLE'], done)));
    if (textOf(role[0]) !== 'master') return bytesOf(integer(0));
    if (target < 0) target = Number(role[1]);
    const count = listOf(role[2]).filter((replica) => Number(textOf(listOf(replica)[2])) >= target).length;
    // A WAIT that has to block makes the primary ask its replicas for their offsets. It also checks the permission.
    const isOver = count >= wanted || host.monotonicMs() >= deadline;
    const reply = yield* send(client, { command: ['WAIT', isOver ? '0' : '65535', '1'], node });
    if (isError(reply)) return reply;
    if (isOver) {
      if (count >= listOf(role[2]).length && count > 0) client.writes.delete(node);
      return bytesOf(integer(count));
    }
    yield* sleep(client, POLL_MS);
  }
}
