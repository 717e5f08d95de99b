/** The faults of a simulated copy. Each one begins at once and ends by itself. */
import { SimConnection } from '../../sim/clients/connection.js';
import type { Random } from '../../sim/random.js';
import type { Machine } from '../../sim/simulation/machine.js';
import type { Party } from '../../sim/simulation/network.js';
import { migrateSlots } from '../../slots/slot-migration.js';
import { ReplyError } from '../../resp/reply-parser.js';
import { arrayOf } from '../../client/reply-decoder.js';
import { slotOf } from '../key-reader.js';
import { addressOf, ask, GROUP, type Side } from './side.js';
import { TOOL } from './tool-process.js';
import { LARGE_HASH } from './workload.js';
import type { World } from './world.js';

/** `side` is drawn at random. Returns false if the fault does not apply to it. */
export type Fault = (world: World, side: Side, random: Random) => boolean;

/** The configuration of a target that may evict. */
export const EVICTING = ['maxmemory 1gb', 'maxmemory-policy allkeys-random'] as const;
/** The longest time for which a fault lasts. */
export const FAULT_MS = 6000;

function cut({ sim }: World, name: string, others: readonly string[], ms: number): void {
  const pairs = others.flatMap((other) => [[name, other] as const, [other, name] as const]);
  for (const [from, to] of pairs) sim.network.cut(from, to);
  sim.clock.after(ms, () => pairs.forEach(([from, to]) => void sim.network.heal(from, to)));
}

/** Only one server of a side is down at a time, and only a replicated primary's crash is a failover. */
function crash(world: World, side: Side, random: Random, losesWrites: boolean): boolean {
  const { sim } = world;
  if (!side.isStable || side.shape === 'replicated') return false;
  const victim = random.pick(side.primaries);
  const others = side.servers.filter((one) => one !== victim).map(({ name }) => name);
  const lagMs = losesWrites ? random.between(100, 800) : 0;
  cut(world, victim.name, others, lagMs + 1);
  sim.clock.after(lagMs, () => {
    // The writes that the partition holds back are lost with the connections.
    for (const other of others) if (victim.instance !== null) sim.network.reset(victim.instance, other);
    victim.kill('killed');
  });
  sim.clock.after(side.shape === 'single' ? 1000 : FAULT_MS - 100, () => victim.instance === null && victim.boot());
  return true;
}

export function failOver(_world: World, side: Side, random: Random): boolean {
  const [sentinel] = side.sentinels;
  if (!side.isStable || (side.shape !== 'cluster' && sentinel === undefined)) return false;
  if (sentinel === undefined) ask(random.pick(side.replicas), ['CLUSTER', 'FAILOVER']);
  else ask(sentinel, ['SENTINEL', 'FAILOVER', GROUP]);
  return true;
}

/**
 * Moves the slot of a key in use, as `redis-cli --cluster reshard` does. A step that fails is tried again.
 * The durable mode refuses these commands.
 */
function reshard(world: World, side: Side, random: Random): boolean {
  const { sim } = world;
  if (side.shape !== 'cluster' || side.isDurable || !side.isStable || world.isResharding) return false;
  const key = random.pick([LARGE_HASH, 'large:list', `{${random.below(40)}}`]);
  const slot = slotOf(Buffer.from(key));
  const from = side.primaries.find((one) => !(ask(one, ['EXISTS', key]) instanceof ReplyError));
  const to = random.pick(side.primaries.filter((one) => one !== from));
  if (from === undefined) return false;
  if (side === world.target) world.migratedSlots.add(slot);
  const [sourceId, targetId] = [from, to].map((one) => String(ask(one, ['CLUSTER', 'MYID']))) as [string, string];
  const plan = { slots: [slot], sourceId, targetId, target: addressOf(to), batchSize: 1, timeoutMs: 1000 };
  const migration = migrateSlots<string>(plan);
  const connect = (machine: Machine): SimConnection =>
    new SimConnection(sim.network, operator, machine.address, machine.port, () => {});
  const operator: Party = {
    name: 'operator',
    address: '10.9.0.2',
    aheadMs: 0,
    ends: new Set(),
    deliver: (run) => run(),
  };
  const connections = { source: connect(from), target: connect(to) };
  const perform = (step: ReturnType<typeof migration.next>): void => {
    world.isResharding = !step.done;
    if (step.done) return;
    const { node, kind, commands } = step.value;
    connections[node].send(commands[0] as readonly string[], null, (reply) => {
      const keys = kind === 'list-keys' ? arrayOf(reply).map(String) : undefined;
      sim.clock.after(random.between(20, 200), () =>
        perform(reply instanceof ReplyError ? step : migration.next(keys)),
      );
    });
  };
  perform(migration.next());
  return true;
}

/** A failover in the middle of a migration needs an operator, so these faults exclude each other. */
const unlessResharding =
  (fault: Fault): Fault =>
  (world, side, random) => {
    if (world.isResharding || world.sim.clock.now < world.failingOverUntil || !fault(world, side, random)) return false;
    world.failingOverUntil = world.sim.clock.now + FAULT_MS;
    return true;
  };

export const SERVER_FAULTS: Readonly<Record<string, Fault>> = {
  crash: unlessResharding((world, side, random) => crash(world, side, random, false)),
  'crash that loses writes': unlessResharding((world, side, random) => crash(world, side, random, true)),
  'manual failover': unlessResharding(failOver),
  reshard: (world, side, random) => world.sim.clock.now >= world.failingOverUntil && reshard(world, side, random),
  'reset connections': ({ sim, run }, side) => {
    for (const { name } of side.servers) sim.network.reset(run.process, name);
    return true;
  },
  partition: (world, side, random) => {
    cut(world, TOOL, [random.pick(side.servers).name], random.between(100, FAULT_MS));
    return true;
  },
  eviction: (world) => {
    const { sim, target, setting } = world;
    if (!setting.targetLines.includes(EVICTING[0])) return false;
    world.evictedAt = sim.clock.now;
    // A blocked server is spared, because it would evict later than `evictedAt`.
    for (const machine of target.running) ask(machine, ['CONFIG', 'SET', 'maxmemory', '1']);
    target.onAll('PING');
    sim.clock.after(5, () => target.onAll('CONFIG', 'SET', 'maxmemory', '1gb'));
    return true;
  },
};

export const DATA_FAULTS: Readonly<Record<string, Fault>> = {
  FLUSHALL: ({ source, workload }) => {
    for (const primary of source.primaries) ask(primary, ['FLUSHALL']);
    workload.seed();
    return true;
  },
  'another writer': ({ target, workload, run }) => {
    if (run.status !== 'following') return false;
    for (let i = 0; i < 4; i++) workload.writeTheirs(target);
    return true;
  },
};
