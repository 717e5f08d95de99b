/** The faults that strike a running operation. mistakes.ts has the states that are wrong before it starts. */
import type { Random } from '../../sim/random.js';
import type { Machine } from '../../sim/simulation/machine.js';
import { NODE_TIMEOUT_MS, type Operation, type ToolRun, type World } from './world.js';

export interface Strike {
  readonly world: World;
  readonly operation: Operation;
  /** Null before the tool has started. */
  readonly run: ToolRun | null;
  readonly victim: Machine;
  readonly random: Random;
}

/** Returns the node that the fault has hit, or null if the fault does not apply. */
type Fault = (strike: Strike) => Machine | null;

export const KILL = 'kill of the tool';
export const STALL = 'stalled replica and crash';
export const FULL = 'full target';
export const LATE_CRASH = 'crash of the target while the tool is suspended';
const STALL_MS = 1000;
/** A stall and the election that follows it are over after this time. */
export const STALL_AND_ELECTION_MS = STALL_MS + 3 * NODE_TIMEOUT_MS;

export const FAULTS: Readonly<Record<string, Fault>> = {
  [KILL]: ({ run, victim }) => {
    if (run === null) return null;
    run.process.kill();
    run.isKilled = true;
    return victim;
  },
  'manual failover': ({ world, victim, random }) => {
    const replicas = victim.node?.isReplica ? [victim] : world.replicasOf(victim);
    if (replicas.length === 0) return null;
    random.pick(replicas).submit(['CLUSTER', 'FAILOVER']);
    return victim;
  },
  'crash and restart': ({ world, victim, random }) => {
    crash(world, victim);
    world.sim.clock.after(random.between(0, 500), () => victim.instance ?? victim.boot());
    return victim;
  },
  crash: ({ world, victim }) => crash(world, victim),
  'short pause': ({ victim, random }) => {
    victim.pause(random.between(10, NODE_TIMEOUT_MS / 2));
    return victim;
  },
  'long pause': ({ world, victim, random }) => {
    world.excuseUnreplicated(victim);
    victim.pause(random.pick([3 * NODE_TIMEOUT_MS, 40_000, 100_000]));
    return victim;
  },
  [STALL]: stallAndCrash,
  [FULL]: (strike) => {
    const target = targetOf(strike);
    target?.submit(['CONFIG', 'SET', 'maxmemory', '1', 'maxmemory-policy', 'noeviction']);
    return target;
  },
  // Meanwhile, clients change the keys that have moved, and the replicas receive those writes.
  [LATE_CRASH]: (strike) => {
    const [{ world, run }, target] = [strike, targetOf(strike)];
    if (target === null) return null;
    run?.process.suspend(STALL_MS);
    world.sim.clock.after(STALL_MS / 2, () => crash(world, target));
    return target;
  },
};

function targetOf({ world, operation, victim, random }: Strike): Machine | null {
  const targets = operation.move?.().targets ?? [];
  const importing = targets.find((one) => world.clusterOf(one)?.moves.isEmpty === false);
  return importing ?? (targets.includes(victim) ? victim : targets.length > 0 ? random.pick(targets) : null);
}

function crash(world: World, victim: Machine): Machine {
  world.excuseUnreplicated(victim);
  victim.kill('killed');
  return victim;
}

/**
 * The target's stream stops reaching its replicas, and the crash discards what it has buffered for them. The crash also
 * comes if the tool has exited by then.
 */
function stallAndCrash(strike: Strike): Machine | null {
  const [{ world, random }, target] = [strike, targetOf(strike)];
  const { network, clock } = world.sim;
  const replicas = target ? world.replicasOf(target) : [];
  if (target === null || replicas.length === 0) return null;
  const isSuspended = random.chance(0.5);
  for (const replica of replicas) {
    network.cut(target.name, replica.name);
    if (isSuspended) replica.pause(STALL_MS);
  }
  clock.after(random.between(0, random.pick([20, 200, STALL_MS])), () => {
    for (const { name } of replicas) if (target.instance) network.reset(target.instance, name);
    crash(world, target);
    for (const { name } of replicas) network.heal(target.name, name);
  });
  return target;
}
