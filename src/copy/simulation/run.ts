/**
 * Seeded runs of `sextet copy` between simulated deployments, which check the guarantees of docs/operate/COPY.md. A
 * seed draws the shapes, profiles and permissions of both sides, and one of four scripts:
 *
 *   refusal   a copy that must not start, or a dry run ─▶ nothing has changed
 *   once      faults during a single copy ─▶ exit code 0 only with all keys
 *   follow    faults under writers ─▶ all faults end ─▶ the target catches up, or a stop exits with 0 and it has
 *   cutover   faults during the pause ─▶ verified ─▶ failovers and writes at the source
 *
 * Each of the `features` is drawn independently, and applies to every script.
 */
import { PROFILE_NAMES, type ProfileName } from '../../base/profiles.js';
import { STAGING, TARGET_COMMANDS } from '../core/commands.js';
import { parseState } from '../core/follow-state.js';
import { Random } from '../../sim/random.js';
import type { Run, SeededSimulation } from '../../sim/seeded/runner.js';
import { DATA_FAULTS, EVICTING, failOver, type Fault, FAULT_MS, SERVER_FAULTS } from './faults.js';
import { addressOf, ask, DURABLE, type Shape } from './side.js';
import { IDLE_MS } from './workload.js';
import { type Command, GUARANTEES, type HiddenPart, HOLD_MS, type Setting, USER, World } from './world.js';

export const SCRIPTS = ['refusal', 'once', 'follow', 'cutover'] as const;
type Script = (typeof SCRIPTS)[number];

const DEFAULT_CHAOS_MS = 12_000;
/** Long enough for a silent connection to time out and for the audits to run. */
const SETTLE_MS = 100_000;
/** The workload's keys with a short TTL are gone after this time. */
const EXPIRY_MS = 1500;
/** Covers the reply to the last check of the target, and saving the state. */
const LAST_CHECK_MS = 10;
const MANAGED = '-@dangerous +info +keys';
/** Commands of the target that a copy uses, and can do without. */
const DISPENSABLE = ['-mset -msetnx', '-publish', '-dbsize'];
const DENIALS_PER_SEED = 3;

export function scriptFor(seed: number): Script {
  return (['follow', 'refusal', 'cutover', 'once', 'follow'] as const)[seed % 5] as Script;
}

export const COPY_SIMULATION: SeededSimulation = {
  chaosMs: () => DEFAULT_CHAOS_MS,
  labels: { follow: 'followers', cutover: 'cutovers', once: 'single copies', refusal: 'refusals', faults: 'faults' },
  features: { modules: 0.3, durability: 0.15, 'hidden-keyspace': 0.25, 'restricted-target': 0.2 },
  *play(seeded) {
    const { seed, compat } = seeded.options;
    const script = scriptFor(seed);
    const setting = settingFor(seed, script, compat ? [compat] : PROFILE_NAMES);
    const world = new World(seed, withFeatures(setting, seeded), seeded.sim.trace.isEnabled, seeded.sim);
    if (seeded.features.includes('restricted-target')) yield flushWithDenials(world);
    yield { refusal: refuse, once: copyOnce, follow, cutover: cutOver }[script](world, seeded);
    return { [script]: 1, faults: world.faults };
  },
};

function settingFor(seed: number, script: Script, profiles: readonly ProfileName[]): Setting {
  const random = new Random(seed, 20);
  const shape = (): Shape => random.pick<Shape>(['single', 'single', 'replicated', 'sentinel', 'cluster', 'cluster']);
  const common = (): string[] => [
    `compat ${random.pick(profiles)}`,
    ...random.pick([[], ['appendonly yes', 'appendfsync always'], ['save 1 1']]),
  ];
  const rules = [...['', '', '', '-psync', '-psync -config'], ...(script === 'cutover' ? [] : [MANAGED])];
  const sourceRules = random.pick(rules);
  const hasEvents = sourceRules !== '' && (script !== 'follow' || random.chance(0.8));
  const hasLibraries = random.chance(0.15);
  return {
    source: shape(),
    target: shape(),
    sourceLines: [...common(), ...(hasEvents ? ['notify-keyspace-events EA'] : [])],
    targetLines: [...common(), ...(random.chance(script === 'once' ? 0.6 : 0.25) ? EVICTING : [])],
    sourceRules: hasLibraries ? sourceRules : `${sourceRules} ${random.pick(['', '-function'])}`.trim(),
    targetRules: random.pick(['', '-config -psync']),
    hasBloom: random.chance(0.3),
    hasLibraries,
  };
}

function withFeatures(setting: Setting, { options, features }: Run): Setting {
  const random = new Random(options.seed, 25);
  const hidden = (): HiddenPart[] => [random.pick<HiddenPart>(['keyspace', 'keyspace', 'databases'])];
  const hides = { sourceHides: hidden(), targetHides: hidden() };
  const targetRules = `${setting.targetRules} ${random.pick(DISPENSABLE)}`.trim();
  return {
    ...setting,
    hasModuleData: features.includes('modules'),
    ...(features.includes('durability') && { target: 'cluster', targetLines: [...setting.targetLines, DURABLE] }),
    ...(features.includes('hidden-keyspace') && hides),
    ...(features.includes('restricted-target') && { targetRules }),
  };
}

function inject(world: World, seeded: Run, faults: Readonly<Record<string, Fault>>): void {
  const { source, target, sim } = world;
  seeded.strike('copy', world.random, (random) => {
    for (let tries = 0; tries < 10; tries++) {
      const [name, fault] = random.pick(Object.entries(faults));
      const side = random.pick([source, target]);
      if (!fault(world, side, random)) continue;
      world.faults++;
      const text = `${name} (${side === source ? 'source' : 'target'})`;
      sim.trace.note(`fault: ${text}`);
      return text;
    }
    return null;
  });
}

/** Waits until every fault has ended and both sides are whole. */
async function heal(world: World, during: () => void = () => {}): Promise<void> {
  const endsAt = Math.max(world.failingOverUntil, world.faults > 0 ? world.sim.clock.now + FAULT_MS : 0);
  const isWhole = (): boolean => {
    during();
    return world.sim.clock.now >= endsAt && !world.isResharding && world.isStable;
  };
  if (!(await world.driver.passUntil(isWhole, SETTLE_MS)))
    world.sim.violate('the simulated servers recover', 'a side is not stable after its faults');
}

async function awaitExit(world: World): Promise<void> {
  if (!(await world.driver.passUntil(() => world.run.end !== null, SETTLE_MS, 50)))
    world.sim.violate(GUARANTEES.survives, `it does not exit, and is ${world.run.status}`);
}

// ── a restricted target ─────────────────────────────────────────────────────

/**
 * Copies with a flush while one command is denied. Either the target stays as it was, or it gets everything. The script
 * then begins with an empty target.
 */
async function flushWithDenials(world: World): Promise<void> {
  const { target, sim, driver, setting } = world;
  const names = new Random(sim.seed, 26).shuffle(Object.keys(TARGET_COMMANDS).filter((name) => name !== STAGING));
  const allow = (...rules: string[]): void =>
    target.onAll('ACL', 'SETUSER', USER, '+@all', ...setting.targetRules.split(' '), ...rules);
  await driver.pass(EXPIRY_MS);
  for (const name of names.slice(0, DENIALS_PER_SEED)) {
    allow(`-${name.replace(' ', '|')}`);
    target.run(['SET', 'old', '1']);
    await driver.pass(100);
    const before = JSON.stringify([...target.contents()]);
    // The large values are built with commands.
    const run = world.start({ mode: 'once', job: { flushesTarget: true, existing: 'replace', maxPayloadBytes: 4000 } });
    await awaitExit(world);
    const difference = run.end?.isSuccess ? world.describeDifference() : null;
    if (difference !== null) sim.violate(GUARANTEES.there, `without ${name}, ${difference}`);
    else if (!run.end?.isSuccess && JSON.stringify([...target.contents()]) !== before)
      sim.violate(GUARANTEES.checked, `without ${name}, it has flushed the target and failed: ${run.messages.at(-2)}`);
  }
  allow();
  for (const primary of target.primaries) primary.submit(['FLUSHALL'], ['FUNCTION', 'FLUSH']);
  await driver.pass(100);
}

/** No program can notice an eviction that follows its last question to the target. */
function isLateEviction({ sim, evictedAt, run }: World): boolean {
  return sim.clock.now - evictedAt <= LAST_CHECK_MS && sim.allowances.use('late-eviction', run);
}

// ── refusal ─────────────────────────────────────────────────────────────────

async function refuse(world: World): Promise<void> {
  const { source, target, random, sim } = world;
  world.workload.writeTheirs(target);
  await world.driver.pass(EXPIRY_MS);
  const [replica] = source.replicas;
  const deny = (side: typeof source, ...rules: string[]): object => {
    side.onAll('ACL', 'SETUSER', USER, ...rules);
    return {};
  };
  const mistakes: (() => Partial<Command>)[] = [
    () => ({ password: 'wrong' }),
    () => ({ from: { host: addressOf(random.pick(source.servers)).host, port: 1 } }),
    () => ({ to: addressOf(random.pick(source.primaries)) }),
    () => (replica ? { from: addressOf(replica), to: addressOf(random.pick(source.primaries)) } : { password: '' }),
    () => deny(source, '-psync', random.pick(['-dump', '-scan', '-multi'])),
    () => deny(target, random.pick(['-set', '-restore'])),
    () => ({ job: { isDryRun: true } }),
  ];
  const mistake = random.pick(mistakes)();
  const job = { flushesTarget: random.chance(0.7), existing: 'replace', ...mistake.job } as const;
  const mayWork =
    job.isDryRun || (!job.flushesTarget && mistake.password === undefined && !mistake.from && !mistake.to);
  const before = JSON.stringify([source.changes, target.changes, [...target.contents()]]);
  const run = world.start({ mode: random.pick(['once', 'follow']), ...mistake, job });
  await world.driver.passUntil(() => run.end !== null || run.status !== null, SETTLE_MS, 20);
  const hasStarted = run.end === null || (run.end.outcome === 'copied' && !job.isDryRun);
  // Without RESTORE, a copy that flushes nothing may go ahead.
  if (hasStarted && mayWork && run.messages.some((text) => text.includes('refuses RESTORE'))) return;
  if (hasStarted) return sim.violate(GUARANTEES.checked, 'the copy has started');
  if (JSON.stringify([source.changes, target.changes, [...target.contents()]]) !== before)
    sim.violate(GUARANTEES.checked, `data has changed before it ended with: ${run.end?.error?.message}`);
}

// ── once ────────────────────────────────────────────────────────────────────

async function copyOnce(world: World, seeded: Run): Promise<void> {
  const { random, sim } = world;
  await world.driver.pass(EXPIRY_MS);
  const expected = world.source.contents();
  const check = ({ end, messages }: World['run']): void => {
    if (!end?.isSuccess)
      return world.faults === 0 ? sim.violate(GUARANTEES.survives, 'it fails without a fault') : undefined;
    if (messages.some((text) => text.includes('has not confirmed'))) return;
    const found = world.target.contents();
    const [missing] = [...expected].find(([key, value]) => found.get(key) !== value) ?? [];
    if (missing !== undefined && !isLateEviction(world))
      sim.violate(GUARANTEES.there, `${missing} is "${found.get(missing)?.slice(-100)}"`);
  };
  world.onExit = check;
  world.start({ mode: 'once', job: { keysPerSecond: 60, usesScan: random.chance(0.3) } });
  await world.driver.pass(random.between(100, 900));
  const atTarget = Object.entries(SERVER_FAULTS).map(([name, fault]): [string, Fault] => [
    name,
    // A source that loses keys has no expected contents.
    (_, side, own) => (side === world.target || !name.includes('crash')) && fault(world, side, own),
  ]);
  if (world.run.end === null && random.chance(0.8)) inject(world, seeded, Object.fromEntries(atTarget));
  await awaitExit(world);
  if (!world.setting.hasModuleData || world.faults > 0) return;
  await world.driver.pass(IDLE_MS + 1000);
  check(world.run);
}

// ── follow ──────────────────────────────────────────────────────────────────

/** Starts the follower again, as its user would, if it has ended for a reason that a fault explains. */
function supervise(world: World, command: Command): void {
  const { end } = world.run;
  if (end === null || end.isSuccess) return;
  const message = end.error?.message ?? end.outcome;
  // The simulated clients switch only after exit code 0, so the user follows the advice of this refusal.
  const isUnusedCutover =
    world.wasKilledWhenVerified &&
    message.includes('has been verified') &&
    world.sim.allowances.use('unreported-cutover', world.run);
  const acceptsLoss = isUnusedCutover || message.includes('restarted without its data');
  const isExplained =
    acceptsLoss || world.wasInterrupted || /^different$|evicted|OOM|Every primary and replica/.test(message);
  if (isExplained && world.faults > 0) world.start({ ...command, acceptsLoss });
  else world.sim.violate(GUARANTEES.survives, `it has ended with: ${message}`);
}

function restarting(command: Command, downMs: (random: Random) => number, losesPower = false): Fault {
  return (world, _side, random) => {
    const { run } = world;
    if (run.status === null || world.isToolDown) return false;
    run.process.kill();
    if (losesPower) world.disk.losePower();
    world.hasLostPower ||= losesPower;
    world.wasKilledWhenVerified = (parseState(run.process.load() ?? '')?.verifiedMarks.length ?? 0) > 0;
    world.isToolDown = true;
    world.sim.clock.after(downMs(random), () => {
      world.isToolDown = false;
      world.start(command);
      world.driver.hasToolRun = true;
    });
    return true;
  };
}

async function follow(world: World, seeded: Run): Promise<void> {
  const { random, sim, driver, setting } = world;
  const command = { mode: 'follow', job: { flushesTarget: random.chance(0.2) } } as const;
  const hasPsync = !/psync|dangerous/.test(setting.sourceRules);
  world.isWriting = true;
  world.start(command);
  if (!hasPsync && !setting.sourceLines.includes('notify-keyspace-events EA')) return followWithoutEvents(world);
  const kinds = Object.entries({
    ...SERVER_FAULTS,
    ...DATA_FAULTS,
    'kill -9 of the copy': restarting(command, () => 0),
    'power failure of the copy': restarting(command, () => 500, true),
    'stop until the backlog is lost': restarting(command, (own) => own.between(4000, FAULT_MS)),
  });
  // A fault that causes a new snapshot repairs whatever an earlier one has broken, so most runs have only a few kinds.
  const faults = Object.fromEntries(random.shuffle(kinds).slice(0, random.pick([2, 3, 4, kinds.length])));
  await driver.passUntil(() => world.run.status !== null, 1000, 10);
  for (const endAt = sim.clock.now + seeded.chaosMs; sim.clock.now < endAt && sim.violation === null; ) {
    await driver.pass(random.between(10, 2500));
    supervise(world, command);
    inject(world, seeded, faults);
  }
  await heal(world, () => supervise(world, command));
  await expectCaughtUp(world, command, hasPsync);
}

async function expectCaughtUp(world: World, command: Command, hasPsync: boolean): Promise<void> {
  const { sim, driver, random } = world;
  // A key may stay if the follower has said that it cannot know who wrote it.
  const difference = (): string | null => world.describeDifference(world.hasLostPower || world.hasReportedKeptKeys);
  const isFollowing = (): boolean => {
    supervise(world, command);
    return world.run.end === null && ['following', 'unconfirmed'].includes(world.run.status ?? '');
  };
  world.isWriting = false;
  if (!(await driver.passUntil(() => isFollowing() && difference() === null, SETTLE_MS, 500)))
    return sim.violate(GUARANTEES.arrives, `it is ${world.run.status}, and ${difference()}`);
  await driver.pass(1500);
  const { dumps, run } = world;
  const messages = run.messages.length;
  for (let i = 0; i < 20; i++) {
    world.workload.touchLargeHash();
    await driver.pass(60);
  }
  const isLarge = Number(world.source.run(['HLEN', 'large:hash'])) > 100;
  if (hasPsync && isLarge && run.messages.length === messages && world.dumps > dumps + 2)
    return sim.violate(
      GUARANTEES.unharmed,
      `20 small changes have caused ${world.dumps - dumps} dumps of a large hash`,
    );
  for (let writes = random.below(30); writes > 0; writes--) world.workload.write();
  world.onExit = ({ end }) => {
    if (end?.isSuccess && difference() !== null) sim.violate(GUARANTEES.there, String(difference()));
  };
  run.stop.abort();
  await awaitExit(world);
}

async function followWithoutEvents(world: World): Promise<void> {
  world.onStatus = ({ phase }) => {
    if (phase === 'following') world.sim.violate(GUARANTEES.arrives, 'it is following a source without events');
  };
  const hasEnded = await world.driver.passUntil(() => world.run.end !== null, 30_000);
  if (!hasEnded || !world.run.end?.error?.message.includes('notify-keyspace-events'))
    world.sim.violate(GUARANTEES.arrives, 'it does not report that the source changes without events');
}

// ── cutover ─────────────────────────────────────────────────────────────────

async function cutOver(world: World, seeded: Run): Promise<void> {
  const { source, random, sim, driver } = world;
  const [replica] = source.replicas;
  const isFromReplica = source.shape === 'replicated' && random.chance(0.4);
  const isWatched = source.shape === 'sentinel' && random.chance(0.4);
  if (source.shape === 'sentinel' && !isWatched) source.onAll('CONFIG', 'SET', 'replica-priority', '0');
  const command: Command = { mode: 'cutover', ...(isFromReplica && replica ? { from: addressOf(replica) } : {}) };
  const inPause: Record<string, Fault> = {
    ...SERVER_FAULTS,
    'kill -9 of the copy': restarting(command, (own) => own.between(0, 3000)),
    'the copy is suspended': ({ run }, _side, own) => {
      run.process.suspend(own.between(9000, 14_000));
      return true;
    },
  };
  // A restart forgets the priority, which an operator would have written to the file.
  if (source.shape === 'sentinel') for (const name of ['crash', 'crash that loses writes']) delete inPause[name];
  let faultsLeft = random.below(3);
  world.onStatus = ({ phase }) => {
    if (phase === 'following') world.workload.rereadPending();
    if (phase === 'cutover' && faultsLeft-- > 0)
      sim.clock.after(random.between(0, 250), () => world.run.end === null && inject(world, seeded, inPause));
  };
  world.onExit = ({ end }) => {
    if (!end?.isSuccess || isFromReplica) return;
    const difference = world.isStable ? world.describeDifference() : null;
    if (difference !== null && !isLateEviction(world)) sim.violate(GUARANTEES.there, `verified, but ${difference}`);
  };
  // Writes that a replica receives during the comparison would fail the cutover for another reason.
  world.isWriting = !isFromReplica;
  world.start(command);
  if (isFromReplica || isWatched) return expectRefusedCutover(world);
  const hasEnded = (): boolean => {
    // Keys that the follower has reported as kept are differences.
    if (world.run.end?.outcome === 'different' && world.hasReportedKeptKeys)
      return world.differences.every(({ key }) => sim.allowances.use('kept-keys', String(key)));
    supervise(world, command);
    return world.run.end?.isSuccess === true;
  };
  if (!(await driver.passUntil(hasEnded, 2 * SETTLE_MS, 50))) sim.violate(GUARANTEES.survives, 'it is never verified');
  if (world.run.end?.isSuccess) await expectFenced(world);
}

async function expectRefusedCutover(world: World): Promise<void> {
  const { source, sim } = world;
  const [primary] = source.primaries;
  await awaitExit(world);
  if (world.run.end?.isSuccess) {
    await expectFenced(world);
    await world.driver.pass(HOLD_MS);
  }
  if (source.primaries[0] !== primary || String(source.run(['SET', 'probe', '1'])) !== 'OK')
    sim.violate(GUARANTEES.unharmed, 'the source has failed over, or is left paused');
  else if (world.run.end?.isSuccess) sim.violate(GUARANTEES.unharmed, 'sentinels have been free to promote a replica');
}

/** A node that restarts forgets its pause, so only those that have run since the verification are tried. */
async function expectFenced(world: World): Promise<void> {
  const { source, sim, random, driver } = world;
  const paused = source.servers.map(({ instance }) => instance);
  world.isWriting = false;
  const [replica] = source.replicas;
  if (source.shape === 'cluster' && source.isStable && random.chance(0.5)) random.pick(source.primaries).kill('killed');
  else if (!failOver(world, source, random) && replica !== undefined && random.chance(0.5))
    ask(replica, ['REPLICAOF', 'NO', 'ONE']);
  for (let ms = 0; ms < HOLD_MS * 0.7 && sim.violation === null; ms += 1000) {
    for (const machine of source.running.filter(({ instance }) => paused.includes(instance)))
      for (const tag of ['a', 'b', 'c'])
        if (String(ask(machine, ['SET', `{${tag}}late`, '1'])) === 'OK')
          sim.violate(GUARANTEES.fenced, `${machine.name} accepts a write ${ms} ms after the verification`);
    await driver.pass(1000);
  }
}
