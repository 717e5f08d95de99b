/**
 * Restarts a whole cluster during writes, by SHUTDOWN or SIGKILL and in random order. The nodes, their slots and every
 * acknowledged write must survive.
 *
 * All nodes stop at once and start one at a time. The first finds no peers, and a replica that starts before its
 * primary must not fail over, because it may have missed writes.
 *
 * SHUTDOWN flushes the AOF. The SIGKILL test sets `appendfsync always`, because `everysec` can postpone a write for up
 * to two seconds while a sync is running.
 */
import { Cluster } from 'ioredis';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { serverCommand } from '../../src/deploy/spawn.js';
import { fieldOf } from '../../src/parsers/info.js';
import { Connection } from '../../src/client/connection.js';
import { type NodeProcess, sendSignal, shutDown, startNode, whenReady } from '../../src/deploy/up/launch.js';
import { type ManagedNode, verdictOf } from '../../src/deploy/up/manager.js';
import { LOCALHOST } from '../../src/deploy/ports.js';
import type { Topology } from '../../src/parsers/topology.js';
import { until } from '../../src/system/wait.js';
import { Random } from '../../src/sim/random.js';
import { seeds } from '../support/tries.js';
import { ROOT, type SixProcesses, startSixProcesses } from './six-processes.js';

const ORDERS = seeds(3);
const KEYS_AT_FIRST = 400;
/** The number of writes acknowledged before each stop. More are still in flight. */
const KEYS_EACH_TIME = 100;
const IN_FLIGHT = 20;
/** A restarted cluster needs two seconds before it serves requests, and longer under load. */
const POLLING = { everyMs: 20, atMostMs: 30_000 };

let six: SixProcesses;
let running: readonly NodeProcess[] = [];
let lastSeen: Topology;
let written = 0;
const acknowledged = new Set<string>();

beforeAll(async () => {
  six = await startSixProcesses(['appendonly', 'yes'], ['cluster-node-timeout', '2000']);
  running = six.cluster.processes;
  lastSeen = six.cluster.topology;
  process.once('exit', killAll);
  const writer = openReader();
  await write(writer, KEYS_AT_FIRST);
  writer.disconnect();
});

afterAll(async () => {
  killAll();
  await Promise.all(running.map(({ ended }) => ended));
  process.off('exit', killAll);
  await six.stop();
});

function killAll(): void {
  for (const { pid, exitStatus } of running) if (pid > 0 && exitStatus() === null) sendSignal(pid, 'SIGKILL');
}

/** Opens a cluster client that abandons pending commands when it is closed. */
function openReader(): Cluster {
  const reader = new Cluster([{ host: LOCALHOST, port: six.ports[0]! }], { clusterRetryStrategy: () => null });
  reader.on('error', () => {}); // commands reject with the same error
  return reader;
}

/** Writes until `count` more keys are acknowledged. */
async function write(writer: Cluster, count: number): Promise<void> {
  const enough = acknowledged.size + count;
  while (acknowledged.size < enough) await Promise.all(Array.from({ length: IN_FLIGHT }, () => writeOne(writer)));
}

async function writeOne(writer: Cluster): Promise<void> {
  const key = `key:${written++}`;
  if ((await writer.set(key, `value of ${key}`)) === 'OK') acknowledged.add(key);
}

/** Keeps writing while `end` stops the nodes. */
async function stopDuringWrites(end: () => Promise<void>): Promise<void> {
  const writer = openReader();
  await write(writer, KEYS_EACH_TIME);
  let goesOn = true;
  const goOn = async (): Promise<void> => {
    while (goesOn) await writeOne(writer);
  };
  for (let i = 0; i < IN_FLIGHT; i++) goOn().catch(() => {}); // unacknowledged; some never settle
  await end();
  await Promise.all(running.map(({ ended }) => ended));
  goesOn = false;
  writer.disconnect();
}

/** Starts the nodes one at a time, waiting until each is ready. */
async function restart(order: readonly NodeProcess[]): Promise<ManagedNode[]> {
  const server = serverCommand(ROOT, {});
  const nodes: ManagedNode[] = [];
  running = [];
  for (const { member } of order) {
    const node = startNode(six.cluster.dir, member, server);
    running = [...running, node];
    nodes.push({ ...member, connection: await whenReady(node, null) });
  }
  return nodes;
}

/** Waits until the cluster is healthy and all replication links are up. */
async function settled(nodes: readonly ManagedNode[]): Promise<Topology> {
  let open: readonly string[] = [];
  const found = await until(async () => {
    const verdict = await verdictOf(nodes);
    const links = await Promise.all(nodes.map(({ connection }) => connection.text('INFO', 'replication')));
    const down = links.filter((info) => fieldOf(info, 'master_link_status') === 'down').length;
    open = down > 0 ? [...verdict.open, `${down} replication links are down`] : verdict.open;
    return open.length === 0 ? verdict.topology : null;
  }, POLLING);
  if (found === null) throw new Error(`The cluster did not recover: ${open.join(', ')}`);
  return found;
}

/** Returns the node ids and slots of each shard, ignoring which node is the primary. */
function shardsOf(topology: Topology): unknown {
  const members = [...topology.members.values()];
  return members
    .filter(({ role }) => role === 'primary')
    .map(({ id, slots }) => ({
      ids: [id, ...members.filter(({ primaryId }) => primaryId === id).map((one) => one.id)].sort(),
      slots,
    }))
    .sort((a, b) => (a.slots[0]?.from ?? 0) - (b.slots[0]?.from ?? 0));
}

function rolesOf({ members }: Topology): unknown {
  return [...members.values()].map(({ id, primaryId, slots }) => ({ id, primaryId, slots })).sort(byId);
}

function byId(a: { readonly id: string }, b: { readonly id: string }): number {
  return a.id < b.id ? -1 : 1;
}

/** Returns the acknowledged keys that are missing or have the wrong value. */
async function missing(): Promise<string[]> {
  const reader = openReader();
  try {
    const keys = [...acknowledged];
    const values = await Promise.all(keys.map((key) => reader.get(key)));
    return keys.filter((key, i) => values[i] !== `value of ${key}`);
  } finally {
    reader.disconnect();
  }
}

async function expectAllIsThere(order: readonly NodeProcess[]): Promise<Topology> {
  const nodes = await restart(order);
  try {
    const topology = await settled(nodes);
    lastSeen = topology;
    expect(topology.slotsCovered).toBe(16_384);
    expect(topology.unqueried).toEqual([]);
    expect(shardsOf(topology)).toEqual(shardsOf(six.cluster.topology));
    expect(await missing()).toEqual([]);
    return topology;
  } finally {
    for (const { connection } of nodes) connection.close();
  }
}

function openAll(nodes: readonly NodeProcess[]): Promise<Connection[]> {
  return Promise.all(nodes.map(({ member }) => Connection.open({ host: LOCALHOST, port: member.port }, null)));
}

async function syncEachWrite(nodes: readonly NodeProcess[]): Promise<void> {
  for (const connection of await openAll(nodes)) {
    expect(await connection.text('CONFIG', 'SET', 'appendfsync', 'always')).toBe('OK');
    connection.close();
  }
}

test.each(ORDERS)('SHUTDOWN of all nodes during writes loses no acknowledged key (seed %i)', async (seed) => {
  const random = new Random(seed);
  const order = random.shuffle(running);
  await stopDuringWrites(async () => {
    await Promise.all((await openAll(order)).map(shutDown));
  });
  await expectAllIsThere(random.shuffle(running));
});

test.each(ORDERS)(
  'SIGKILL of all nodes during writes loses no acknowledged key and causes no failover (seed %i)',
  async (seed) => {
    const random = new Random(seed);
    const before = rolesOf(lastSeen);
    await syncEachWrite(running);
    await stopDuringWrites(async () => {
      for (const { pid } of random.shuffle(running)) sendSignal(pid, 'SIGKILL');
    });
    expect(rolesOf(await expectAllIsThere(random.shuffle(running)))).toEqual(before);
  },
);
