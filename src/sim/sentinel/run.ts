/**
 * One seeded run of a Sentinel deployment:
 *
 *   start ─▶ random faults ─▶ all faults end ─▶ the configurations converge (S5) ─▶ a handover under writes (S6)
 */
import { PROFILE_NAMES } from '../../base/profiles.js';
import { SimConnection } from '../clients/connection.js';
import { Random } from '../random.js';
import type { Counts, Run, SeededSimulation, Steps } from '../seeded/runner.js';
import type { Machine } from '../simulation/machine.js';
import type { Party } from '../simulation/network.js';
import { Deployment, PRIMARY_NAME } from './deployment.js';

/** Long enough for TILT mode (30 s) and several failed elections to end. */
const CONVERGENCE_MS = 240_000;
const DEFAULT_CHAOS_MS = 40_000;
const WRITE_INTERVAL_MS = 5;

/** Begins a fault and returns the function that ends it. */
type Fault = (deployment: Deployment, victim: Machine, random: Random) => () => void;

function restarting(machine: Machine): () => void {
  return () => void (machine.instance === null && machine.boot());
}

function cutting({ sim }: Deployment, from: readonly Machine[], to: readonly Machine[]): () => void {
  for (const a of from) for (const b of to) sim.network.cut(a.name, b.name);
  return () => {
    for (const a of from) for (const b of to) sim.network.heal(a.name, b.name);
  };
}

const FAULTS: Readonly<Record<string, Fault>> = {
  kill(_deployment, victim) {
    victim.kill('killed');
    return restarting(victim);
  },
  'power failure'(_deployment, victim) {
    victim.losePower();
    return restarting(victim);
  },
  'power failure during a save'(deployment, _victim, random) {
    const sentinel = random.pick(deployment.sentinels);
    sentinel.disk.crashIn = 1 + random.below(8);
    sentinel.crashTakesPower = true;
    return () => {
      sentinel.disk.crashIn = null;
      restarting(sentinel)();
    };
  },
  partition(deployment, victim, random) {
    const side = deployment.sim.machines.filter((machine) => machine === victim || random.chance(0.3));
    const rest = deployment.sim.machines.filter((machine) => !side.includes(machine));
    const ends = [cutting(deployment, side, rest), cutting(deployment, rest, side)];
    return () => ends.forEach((end) => void end());
  },
  'one-way partition'(deployment, victim, random) {
    const others = deployment.sim.machines.filter((machine) => machine !== victim && random.chance(0.7));
    return cutting(deployment, [victim], others);
  },
  'slow network'({ sim }, victim, random) {
    const maxMs = random.between(10, 1500);
    for (const other of sim.machines) sim.network.delay(victim.name, other.name, maxMs);
    return () => sim.machines.forEach((other) => void sim.network.delay(victim.name, other.name, 0));
  },
  pause(_deployment, victim) {
    victim.pause(60_000);
    return () => victim.resume();
  },
  'clock jump'(_deployment, victim, random) {
    victim.wallErrorMs += Math.floor(random.between(-3_600_000, 3_600_000));
    return () => {};
  },
  'full disk'(deployment, _victim, random) {
    const { disk } = random.pick(deployment.sentinels);
    disk.isFull = true;
    return () => void (disk.isFull = false);
  },
  'slow DNS'({ services }) {
    services.lookupMs = 8000;
    return () => void (services.lookupMs = 1);
  },
  'manual failover'(deployment, _victim, random) {
    const option = random.pick([[], [], ['COORDINATED'], ['FORCE']]);
    random.pick(deployment.sentinels).command('SENTINEL', 'FAILOVER', PRIMARY_NAME, ...option);
    return () => {};
  },
};

export const SENTINEL_SIMULATION: SeededSimulation = {
  chaosMs: () => DEFAULT_CHAOS_MS,
  labels: { elections: 'elections won', promotions: 'promotions', writes: 'writes acknowledged during handovers' },
  features: {},
  play,
};

function* play(run: Run): Steps<Counts> {
  const { sim } = run;
  const { seed, compat } = run.options;
  const random = new Random(seed, 7);
  const sentinels = random.pick([3, 3, 4, 5]);
  const shape = { sentinels, replicas: 1 + random.below(3), quorum: 1 + random.below(Math.floor(sentinels / 2) + 1) };
  const conf = [`compat ${compat ?? new Random(seed, 6).pick(PROFILE_NAMES)}`];
  const options = { seed, ...shape, usesNames: random.chance(0.3), serverLines: conf, sentinelLines: conf };
  const deployment = new Deployment(options, sim);
  sim.trace.note(`configuration: ${conf.join(', ')}`);
  if (!deployment.start())
    sim.violate('S5: configurations converge', `at startup, ${deployment.describeDisagreement()}`);
  yield* injectFaults(run, deployment, random);
  expectConvergence(deployment);
  const writes = sim.violation === null ? handOverUnderWrites(deployment, random) : 0;
  const { elections, promotions } = deployment.invariants;
  return { elections, promotions, writes };
}

function* injectFaults(run: Run, deployment: Deployment, source: Random): Steps<void> {
  const { sim } = run;
  const endAt = sim.clock.now + run.chaosMs;
  let quietAt = endAt;
  const inject = (random: Random): string => {
    const primary = deployment.primaryOf(random.pick(deployment.sentinels));
    const victim = random.pick(sim.machines);
    const target = random.chance(0.6) ? (primary ?? victim) : victim;
    const [name, begin] = random.pick(Object.entries(FAULTS));
    const durationMs = Math.floor(random.between(200, 15_000));
    const text = `${name} at ${target.name}, for ${durationMs} ms`;
    sim.trace.note(`fault: ${text}`);
    sim.clock.after(durationMs, begin(deployment, target, random));
    quietAt = Math.max(quietAt, sim.clock.now + durationMs);
    return text;
  };
  while (sim.clock.now < endAt && sim.violation === null) {
    run.strike('sentinel', source, inject);
    yield run.pass(source.between(0, 5000));
  }
  sim.pass(Math.max(0, quietAt - sim.clock.now) + 1);
  for (const machine of sim.machines) restarting(machine)();
}

/** Waits until the deployment has been in agreement for longer than a delayed message or a timeout could upset it. */
function expectConvergence(deployment: Deployment): void {
  const { sim } = deployment;
  let disagreedAt = sim.clock.now;
  const isStable = (): boolean => {
    const isTilted = deployment.sentinels.some(({ server }) => server?.core.state.tilt !== null);
    if (isTilted || deployment.describeDisagreement() !== null) disagreedAt = sim.clock.now;
    return sim.clock.now - disagreedAt > 5000;
  };
  if (!sim.passUntil(isStable, CONVERGENCE_MS))
    sim.violate('S5: configurations converge', deployment.describeDisagreement() ?? 'the agreement does not last');
}

/** Runs SENTINEL FAILOVER while a client that never asks a sentinel writes to the primary. Returns its write count. */
export function handOverUnderWrites(deployment: Deployment, random: Random, ...option: string[]): number {
  const { sim } = deployment;
  const leader = random.pick(deployment.sentinels);
  const former = deployment.primaryOf(leader);
  if (former === undefined) throw new Error('the deployment has no primary');
  const party: Party = { name: 'client', address: '10.9.0.1', aheadMs: 0, ends: new Set(), deliver: (run) => run() };
  let connection: SimConnection | null = null;
  let acknowledged = 0;
  const writeFor = (ms: number): void => {
    for (let left = ms; left > 0; left -= WRITE_INTERVAL_MS) {
      if (connection?.isClosed !== false)
        connection = new SimConnection(sim.network, party, former.address, former.port, () => {});
      connection.send(['INCR', 'counter'], null, (reply) => {
        if (typeof reply === 'number') acknowledged = reply;
      });
      sim.pass(WRITE_INTERVAL_MS);
    }
  };
  // The replicas lag behind, so that a promotion without a handover would lose writes.
  const setLag = (ms: number): void => {
    for (const server of deployment.servers) sim.network.delay(former.name, server.name, ms);
  };
  setLag(100);
  writeFor(200);
  const reply = leader.command('SENTINEL', 'FAILOVER', PRIMARY_NAME, ...option)?.toString();
  writeFor(1500);
  setLag(0);
  expectConvergence(deployment);
  const promoted = deployment.primaryOf(leader);
  const kept = Number(promoted?.command('GET', 'counter')?.toString().split('\r\n')[1]);
  if (promoted === former)
    sim.violate('S6: a handover loses no write', `there was no failover; the reply was ${reply}`);
  else if (!(kept >= acknowledged))
    sim.violate('S6: a handover loses no write', `${kept} of ${acknowledged} were kept`);
  return acknowledged;
}
