/** Helpers for replication tests on a TestNetwork: set up primaries and replicas, read INFO, and compare data. */
import { expect } from 'vitest';
import { type PeerNode, TestNetwork } from './test-network.js';

const CONF = ['cluster-enabled no', 'repl-diskless-sync-delay 0', 'enable-debug-command yes'];

/** The kinds of full sync, each with the directives that select it. */
export const FULL_SYNCS: readonly (readonly [string, readonly string[]])[] = [
  ['diskless', []],
  ['disk-based', ['repl-diskless-sync no']],
  ['diskless load into an empty database', ['repl-diskless-load on-empty-db']],
  ['diskless load with swapdb', ['repl-diskless-load swapdb']],
];

/** Creates standalone nodes that do not replicate yet. */
export function standaloneNodes(count: number, ...conf: readonly string[]): TestNetwork {
  return new TestNetwork(count, 1, ...CONF, ...conf);
}

export function follow(replica: PeerNode, primary: PeerNode): void {
  expect(replica.run('REPLICAOF', '127.0.0.1', String(primary.port))).toBe('+OK\r\n');
}

/** Creates a primary with one key, and `count - 1` replicas that are in sync with it. */
export function primaryWithReplicas(
  count: number,
  ...conf: readonly string[]
): { all: TestNetwork; nodes: PeerNode[] } {
  const all = standaloneNodes(count, ...conf);
  const [primary, ...replicas] = all.nodes as [PeerNode, ...PeerNode[]];
  primary.run('SET', 'k', 'v');
  for (const replica of replicas) {
    follow(replica, primary);
    all.advance(50);
  }
  for (const replica of replicas) expectSame(primary, replica);
  return { all, nodes: all.nodes };
}

/** Creates a primary with one key and one replica. */
export function pair(...conf: readonly string[]): { all: TestNetwork; primary: PeerNode; replica: PeerNode } {
  const { all, nodes } = primaryWithReplicas(2, ...conf);
  const [primary, replica] = nodes as [PeerNode, PeerNode];
  return { all, primary, replica };
}

/**
 * Simulates a full send buffer on the next link that `primary` accepts, once that link belongs to a replica. The
 * returned function drains the buffer.
 */
export function fillNextLink(primary: PeerNode): () => void {
  let isFull = true;
  const accept = primary.node.accept.bind(primary.node);
  primary.node.accept = (link) => {
    primary.node.accept = accept;
    const client = accept(link);
    const queuedBytes = (): number => (isFull && client?.replicaState?.isReplica === true ? 2 ** 20 : 0);
    Object.assign(link, { queuedBytes });
    return client;
  };
  return () => void (isFull = false);
}

export function expectSame(a: PeerNode, b: PeerNode): void {
  expect(b.run('DEBUG', 'DIGEST')).toBe(a.run('DEBUG', 'DIGEST'));
  expect(field(b, 'master_repl_offset')).toBe(field(a, 'master_repl_offset'));
}

/** Returns the value of an INFO field, or '' if the field is missing. */
export function field(node: PeerNode, name: string): string {
  const line = node
    .text('INFO', 'everything')
    .split('\r\n')
    .find((each) => each.startsWith(`${name}:`));
  return line?.slice(name.length + 1) ?? '';
}
