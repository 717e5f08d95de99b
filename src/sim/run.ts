/**
 * Runs one seed: forms a cluster, injects faults under client load, heals them and checks the result.
 *
 *
 *   form ──▶ faults and client writes ──▶ heal ──▶ converge within a time limit ──▶ check every acknowledged write
 *
 * Safety invariants are checked after every event, and liveness invariants at the end.
 */
import { Random } from './random.js';
import { describeFault, type Fault } from './faults/fault.js';
import { SimClient } from './clients/client.js';
import { Ledger } from './clients/ledger.js';
import { Mover } from './clients/mover.js';
import { Performer } from './faults/perform.js';
import { drawFaults, drawUnknownWrites } from './faults/plan.js';
import { watchRules } from './rules/all.js';
import type { DataWatch } from './rules/data.js';
import { checkQuiet } from './rules/quiet.js';
import { confFor, NODE_TIMEOUT_MS, type Outline } from './setting.js';
import { addMachines, agree, formCluster, pictureOf, type Shape } from './simulation/formation.js';
import type { Machine } from './simulation/machine.js';
import { type Violation, Simulation } from './simulation/simulation.js';

export interface RunOptions extends Outline {
  /** Faults to use instead of those that the seed would draw. */
  readonly faults?: readonly Fault[];
  readonly isTold: boolean;
  readonly isThorough?: boolean;
}

export interface Outcome {
  readonly seed: number;
  readonly violation: Violation | null;
  readonly faults: readonly Fault[];
  readonly checksum: string;
  readonly story: readonly string[];
  readonly virtualMs: number;
  readonly events: number;
  readonly writes: Ledger['counts'];
}

const FIRST_PORT = 7001;
const CLIENTS = 3;
const SETTLE_MS = 3000;
const MOVES_MS = 30_000;
/** Failure detection, the 5 s for which a primary must be orphaned, and slack for ticks and heartbeats. */
const ADOPTION_MS = 2.5 * NODE_TIMEOUT_MS + 5000 + 1000;
/** The fraction of runs that end by permanently killing as many primaries as the cluster tolerates. */
const LAST_STAND = 0.25;

/** The time limit of invariant 37: two node timeouts plus 5 s, and 2 s for each primary after the first. */
function convergenceMs(primaries: number): number {
  return 2 * NODE_TIMEOUT_MS + 5000 + 2000 * (primaries - 1);
}

export function run(options: RunOptions): Outcome {
  const sim = new Simulation(options.seed);
  sim.story.isTold = options.isTold;
  sim.story.isThorough = options.isThorough ?? false;
  const ledger = new Ledger();
  const mover = new Mover(sim, ledger);
  const data = watchRules(sim, ledger, mover, { nodeTimeoutMs: NODE_TIMEOUT_MS });
  const machines = formed(sim, options);
  const clients = Array.from({ length: CLIENTS }, (_, i) => makeClient(sim, i, ledger, data, options.replicasEach));
  for (const client of clients) client.start();
  const performer = new Performer(sim);
  performer.onReshard = (slots, from, to) => mover.move(slots, sim.machine(from), sim.machine(to));
  const ground = {
    machines: machines.map(({ name }) => name),
    others: [...clients.map(({ name }) => name), mover.name],
    primaries: machines.slice(0, options.primaries).map(({ name }) => name),
    chaosMs: options.chaosMs,
    nodeTimeoutMs: NODE_TIMEOUT_MS,
    keepsLog: confFor(options.seed).includes('appendonly yes'),
  };
  const faults =
    options.faults ??
    [
      ...drawFaults(new Random(options.seed, 2), ground),
      ...drawUnknownWrites(new Random(options.seed, 41), ground),
    ].sort((a, b) => a.atMs - b.atMs);
  performer.schedule(faults);
  sim.pass(options.chaosMs);
  performer.heal();
  sim.story.note('nothing goes wrong from now on');
  const isWell = sim.passUntil(() => agree(machines), convergenceMs(options.primaries));
  if (!isWell) sim.violate('37: the cluster converges', whyNot(machines));
  comeToRest(sim, mover, clients);
  data.checkAll();
  checkQuiet(sim, ledger);
  if (options.replicasEach > 1) orphan(sim, performer);
  else if (new Random(options.seed, 5).chance(LAST_STAND)) lastStand(sim, performer, ledger, data);
  return {
    seed: options.seed,
    violation: sim.violation,
    faults,
    checksum: sim.story.checksum,
    story: sim.story.lines,
    virtualMs: sim.clock.now,
    events: sim.events,
    writes: ledger.counts,
  };
}

function formed(sim: Simulation, { seed, primaries, replicasEach }: RunOptions): Machine[] {
  const shape: Shape = { primaries, replicasEach, firstPort: FIRST_PORT, conf: confFor(seed) };
  const machines = addMachines(sim, shape);
  if (!formCluster(sim, machines, shape)) sim.violate('37: a cluster forms', 'the nodes do not agree');
  sim.story.note('the cluster is formed');
  return machines;
}

function comeToRest(sim: Simulation, mover: Mover, clients: readonly SimClient[]): void {
  mover.finish();
  if (!sim.passUntil(() => mover.isIdle, MOVES_MS))
    sim.violate('37: slot migrations finish', 'a migration did not finish');
  for (const client of clients) client.stop();
  if (!sim.passUntil(() => clients.every((client) => client.isIdle), SETTLE_MS))
    sim.violate('37: clients get replies', 'a client is still waiting');
  sim.pass(SETTLE_MS);
}

/** Invariant 39: kills all replicas of one primary. A replica of another primary must migrate to it in time. */
function orphan(sim: Simulation, performer: Performer): void {
  const [primary, ...others] = sim.running.filter((machine) => replicasOf(machine).length > 1);
  if (sim.violation !== null || primary === undefined || others.length === 0) return;
  const dying = replicasOf(primary).flatMap((id) => sim.machineOf(id) ?? []);
  sim.story.note(`${dying.map(({ name }) => name).join(' ')} die: ${primary.name} has no replica left`);
  performer.bury(dying);
  const hasAnother = (): boolean => replicasOf(primary).some((id) => sim.machineOf(id)?.isRunning);
  if (!sim.passUntil(hasAnother, ADOPTION_MS))
    sim.violate('39: an orphaned primary gets a replica', `${primary.name} has none`);
}

/** Returns the IDs of a primary's replicas according to its own node table. Empty for a replica. */
function replicasOf({ node }: Machine): string[] {
  const facts = node?.membership?.cluster.facts;
  return facts?.me.role === 'primary' ? facts.table.replicasOf(facts.me).map(({ id }) => id) : [];
}

/** Invariant 40: kills as many primaries as possible while a majority remains. Their replicas must replace them. */
function lastStand(sim: Simulation, performer: Performer, ledger: Ledger, data: DataWatch): void {
  if (sim.violation !== null) return;
  const owners = sim.running.filter(({ node }) => {
    const facts = node?.membership?.cluster.facts;
    return facts !== undefined && facts.me.role === 'primary' && facts.slots.countOf(facts.me.id) > 0;
  });
  const dying = owners
    .filter((machine) => replicasOf(machine).length > 0)
    .slice(0, Math.floor((owners.length - 1) / 2));
  if (dying.length === 0) return;
  sim.story.note(`a last stand: ${dying.map(({ name }) => name).join(' ')} die, and do not come back`);
  const { excused } = ledger.counts;
  performer.bury(dying);
  const isWell = sim.passUntil(() => agree(sim.running), convergenceMs(dying.length));
  if (!isWell) sim.violate('40: failed primaries are replaced in time', whyNot(sim.running));
  data.checkAll();
  const lost = ledger.counts.excused - excused;
  if (lost > 0) sim.violate('28: replicated writes survive', `${lost} writes were lost`);
}

function makeClient(sim: Simulation, index: number, ledger: Ledger, data: DataWatch, waitFor: number): SimClient {
  const replicasOf = (name: string): number => {
    const facts = sim.machine(name).node?.membership?.cluster.facts;
    return facts === undefined ? 0 : facts.table.replicasOf(facts.me).length;
  };
  return new SimClient(sim, `client-${index + 1}`, index, ledger, {
    waitFor,
    replicasOf,
    onWaited: (write, count, askedAtMs) => data.waited(write, count, askedAtMs),
    onRead: (key, found) => data.read(key, found),
  });
}

/** Describes each node's view of the cluster, for the report of a run that did not converge. */
function whyNot(machines: readonly Machine[]): string {
  const words = machines.map((machine) => {
    const health = machine.node?.membership?.cluster.health;
    const state = health === undefined ? 'down' : health.state === 'ok' ? 'ok' : `fail (${health.why})`;
    return `${machine.name}: ${state}\n${pictureOf(machine) ?? ''}`;
  });
  return words.join('\n');
}

export function describeFaults(faults: readonly Fault[]): string[] {
  return faults.map((fault) => `${(fault.atMs / 1000).toFixed(3).padStart(8)}  ${describeFault(fault)}`);
}
