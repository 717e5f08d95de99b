/** Commands that run on several nodes, and how their replies are combined (Redis' `response_policy` tips). */
import type { BackendNode } from '../backend/cluster-map.js';
import type { ProxyClient } from '../clients/client.js';
import { callAll, type NodeRequest, replyOf, send, sendAll, type Task } from '../clients/task.js';
import { array, bulk, bulks, decode, error, type Frame, integer, isError } from '../frames.js';
import { joinLists, lineOf, listOf, nil, textOf } from '../frames.js';
import { HEAP_FULL, hasHeapToDecode } from '../memory.js';
import type { CommandSpec } from '../routing/catalog.js';
import { isKeyspaceChannel } from './subscriptions.js';

type Options = Omit<NodeRequest, 'command'>;

/** Addresses a primary by one of its slots, so that a repeated request follows a failover. */
function targetOf(node: BackendNode): Options {
  return node.isPrimary && node.firstSlot >= 0 ? { slot: node.firstSlot } : { node };
}

/**
 * Runs a command on the given nodes. A primary with slots must answer. Any other node is left out if it cannot be
 * reached, unless `isStrict` is set.
 */
export function* sendToNodes(
  client: ProxyClient,
  nodes: readonly BackendNode[],
  request: NodeRequest,
  isStrict = false,
): Task<Buffer[]> {
  const requests = nodes.map((node) => ({ ...request, ...targetOf(node) }));
  const calls = yield* callAll(client, requests);
  return calls.filter((call) => isStrict || call.failure === null || call.options?.node === undefined).map(replyOf);
}

export function workingNodes({ proxy }: ProxyClient): BackendNode[] {
  return proxy.map.nodes.filter((node) => node.isUsable || node.firstSlot >= 0);
}

export function onAnyPrimary(client: ProxyClient, command: readonly string[]): Task {
  return send(client, { command, isRepeatable: true });
}

export function* fanOut(client: ProxyClient, spec: CommandSpec, command: readonly string[]): Task {
  const isForAll = spec.requestPolicy === 'all_nodes';
  // FUNCTION KILL and STATS must reach a node whose shared link is waiting for the running function.
  const links = /\|(kill|stats)$/.test(spec.name) ? client.privateLinks : client.links;
  const request = { command, links, isRepeatable: spec.isReadOnly, isWrite: spec.isWrite };
  const nodes = isForAll ? workingNodes(client) : client.proxy.map.primaries;
  const replies = yield* sendToNodes(client, nodes, request, isForAll);
  if (spec.name !== 'function|stats') return combine(spec.responsePolicy, replies);
  return replies.find((reply) => reply.includes('duration_ms')) ?? combine('special', replies);
}

const AGGREGATES = new Map<string, (a: number, b: number) => number>([
  ['agg_sum', (a, b) => a + b],
  ['agg_min', Math.min],
  ['agg_max', Math.max],
  ['agg_logical_and', (a, b) => Number(a !== 0 && b !== 0)],
  ['agg_logical_or', (a, b) => Number(a !== 0 || b !== 0)],
]);

/** Combines the replies of several nodes. A policy that only a human can apply, such as `special`, takes the first. */
export function combine(policy: string, replies: readonly Buffer[]): Frame {
  if (replies.length === 0) return error('CLUSTERDOWN No node of the cluster can be reached');
  if (policy === 'one_succeeded') {
    const errors = replies.filter((reply) => isError(reply) && !lineOf(reply).startsWith('NOTBUSY'));
    return replies.find((reply) => !isError(reply)) ?? errors[0] ?? replies[0];
  }
  const failed = replies.find(isError);
  if (failed !== undefined) return failed;
  const aggregate = AGGREGATES.get(policy);
  const isList = replies.every((reply) => reply[0] === 0x2a || reply[0] === 0x7e); // * or ~
  if (aggregate === undefined) return policy === '' && isList ? joinLists(replies) : replies[0];
  const rows = replies.map(decode).map((value) => (isList ? listOf(value) : [value]).map(Number));
  const totals = rows.reduce((sum, row) => sum.map((value, i) => aggregate(value, row[i]))).map(integer);
  return isList ? array(totals) : totals[0];
}

/** Picks a shard with a probability in proportion to its number of keys. */
export function* randomKey(client: ProxyClient, command: readonly string[]): Task {
  const { map, host } = client.proxy;
  const shards = map.primaries.filter((node) => node.firstSlot >= 0).map(targetOf);
  const ask = (args: readonly string[]): Task<Buffer[]> =>
    sendAll(
      client,
      shards.map((shard) => ({ ...shard, command: args, isRepeatable: true })),
    );
  const keys = yield* ask(command);
  const failed = keys.find(isError);
  if (failed !== undefined) return failed;
  const sizes = yield* ask(['DBSIZE']);
  const weights = keys.map((key, i) => (decode(key) === null ? 0 : Number(lineOf(sizes[i])) || 1));
  let point = host.random() * weights.reduce((sum, weight) => sum + weight, 0);
  return keys.find((_key, i) => (point -= weights[i]) < 0) ?? nil(client.resp);
}

export function* pubsubCommand(client: ProxyClient, command: readonly string[]): Task {
  const subcommand = command[1].toLowerCase();
  if (!/^(shard)?(channels|numsub)$|^numpat$/.test(subcommand)) return yield* onAnyPrimary(client, command);
  const nodes = client.proxy.map.nodes.filter((node) => node.isUsable);
  const requests = nodes.map((node) => ({ command, node }));
  const replies = (yield* callAll(client, requests)).filter(({ failure }) => failure === null).map(replyOf);
  if (subcommand === 'numpat' || replies.length === 0 || replies.some(isError)) return combine('agg_max', replies);
  if (!hasHeapToDecode(client.proxy.host, replies)) return HEAP_FULL;
  const lists = replies.map((reply) => listOf(decode(reply)));
  if (subcommand.endsWith('channels')) return bulks([...new Set(lists.flatMap((list) => list.map(textOf)))]);
  const rows = command.slice(2).flatMap((channel, i) => {
    const counts = lists.map((list) => Number(list[2 * i + 1]));
    // A client's subscription to keyspace events exists on every primary.
    const count = isKeyspaceChannel(channel) ? Math.max(...counts) : counts.reduce((a, b) => a + b);
    return [bulk(channel), integer(count)];
  });
  return array(rows);
}
