/**
 * WAIT and WAITAOF. A node answers them for the writes of one connection, but a shared link must not block.
 *
 * The first WAIT therefore compares the replication offsets that ROLE reports. It also turns multiplexing off for the
 * client, so that later writes and WAITs use the same private link.
 */
import { ReplyError } from '../../resp/reply-parser.js';
import type { BackendNode } from '../backend/cluster-map.js';
import type { ProxyClient } from '../clients/client.js';
import { replyOf, send, sleep, type Task, waitFor } from '../clients/task.js';
import { array, bytesOf, error, integer, isError, listOf, NOT_AN_INTEGER, textOf } from '../frames.js';
import { integerOf } from './arguments.js';
import { blockOnAll } from './blocking.js';
import { combine } from './fan-out.js';

const POLL_MS = 10;

export function* wait(client: ProxyClient, command: readonly string[]): Task {
  if (command.slice(1).map(integerOf).some(Number.isNaN)) return NOT_AN_INTEGER;
  const timeoutMs = Number(command.at(-1));
  if (timeoutMs < 0) return error('ERR timeout is negative');
  const isAof = command[0].toLowerCase() === 'waitaof';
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
  const poll: Poll = { wanted: Number(command[1]), deadline, endsWithError: false };
  client.unblock = (withError) => Object.assign(poll, { deadline: 0, endsWithError: withError });
  for (const { node } of shared) replies.push(yield* pollOffsets(client, node, poll));
  client.unblock = null;
  if (poll.endsWithError) return error('UNBLOCKED client unblocked via CLIENT UNBLOCK');
  const nodes = written.length === 0 ? [map.anyPrimary()] : own.map(({ node }) => node);
  const timeLeft = Math.max(1, Math.ceil(poll.deadline - host.monotonicMs()));
  const args = [...command.slice(0, -1), String(Number.isFinite(timeLeft) ? timeLeft : 0)];
  const requests = nodes.flatMap((node) => (node === null ? [] : [{ command: args, node }]));
  for (const call of yield* blockOnAll(client, requests)) replies.push(call.failure === null ? replyOf(call) : nothing);
  return combine('agg_min', replies);
}

interface Poll {
  readonly wanted: number;
  deadline: number;
  endsWithError: boolean;
}

/** Returns the number of replicas that have everything that the node had written when the wait began. */
function* pollOffsets(client: ProxyClient, node: BackendNode, poll: Poll): Task<Buffer> {
  const { host, discovery } = client.proxy;
  let target = -1;
  for (;;) {
    const answer = yield* waitFor((done) => discovery.ask(node.description, ['ROLE'], done));
    if (answer instanceof ReplyError) return bytesOf(error(`ERR The proxy cannot run ROLE for WAIT: ${answer.text}`));
    const role = listOf(answer);
    if (textOf(role[0]) !== 'master') return bytesOf(integer(0));
    if (target < 0) target = Number(role[1]);
    const count = listOf(role[2]).filter((replica) => Number(textOf(listOf(replica)[2])) >= target).length;
    const isOver = count >= poll.wanted || host.monotonicMs() >= poll.deadline;
    // A WAIT that has to block makes the primary ask its replicas for their offsets. It also checks the permission.
    const reply = yield* send(client, { command: ['WAIT', isOver ? '0' : '65535', '1'], node });
    if (isError(reply)) return reply;
    if (isOver) return bytesOf(integer(count));
    yield* sleep(client, POLL_MS);
  }
}
