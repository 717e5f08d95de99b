/** Commands that run on several nodes. */
import type { BackendNode } from '../backend/cluster-map.js';
import type { ProxyClient } from '../clients/client.js';
import { callAll, type NodeRequest, replyOf, send, sendAll, type Task } from '../clients/task.js';
import { isError, nil } from '../frames.js';
import { HEAP_FULL, hasHeapToDecode } from '../memory.js';
import type { CommandSpec } from '../routing/catalog.js';
import { combine, combinePubsub, pickRandomKey } from '../routing/combine.js';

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
  return pickRandomKey(keys, yield* ask(['DBSIZE']), host.random()) ?? nil(client.resp);
}

export function* pubsubCommand(client: ProxyClient, command: readonly string[]): Task {
  const subcommand = command[1].toLowerCase();
  if (!/^(shard)?(channels|numsub)$|^numpat$/.test(subcommand)) return yield* onAnyPrimary(client, command);
  const nodes = client.proxy.map.nodes.filter((node) => node.isUsable);
  const requests = nodes.map((node) => ({ command, node }));
  const replies = (yield* callAll(client, requests)).filter(({ failure }) => failure === null).map(replyOf);
  return hasHeapToDecode(client.proxy.host, replies) ? combinePubsub(command, replies) : HEAP_FULL;
}
