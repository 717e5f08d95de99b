/** The follower's state machine, with a scripted environment. The simulation runs it against servers. */
import { expect, test } from 'vitest';
import { LEASE_MS } from '../../../src/copy/core/cutover.js';
import { type FollowState, formatState, newState, parseState } from '../../../src/copy/core/follow-state.js';
import { Follower } from '../../../src/copy/core/follower.js';
import type { NodeStatus } from '../../../src/copy/core/lineage.js';
import type { Effect, Event } from '../../../src/copy/core/protocol.js';
import { fenceNode, statusOf } from './facts.js';

const CHECKPOINT = { replid: 'id a', offset: 100, database: 0 };

/** Answers each effect as two idle servers would. `on` may change the world, or replace the answer. */
function play(
  { holdMs = null as number | null, state = newState('job', false) },
  on: (effect: Effect, world: World) => unknown,
) {
  const follower = new Follower(state, { holdMs, acceptsLoss: false });
  const world = {
    now: 0,
    source: statusOf('a'),
    target: statusOf('b'),
    hasChanges: false,
    effects: [] as Effect[],
    follower,
  };
  const survey = () => ({
    ...{ source: [world.source], target: [world.target], sourceNodes: [], targetNodes: [] },
    ...{ slotOwners: [], hasNewPrimaries: false, activity: null, wallMs: world.now },
  });
  const taken = () => ({ checkpoints: [CHECKPOINT], receivedBytes: [0], hasChanges: world.hasChanges });
  const timedLabels = state.definitions.map(({ label }) => label);
  // biome-ignore format: a table
  const answers: Partial<Record<Effect['kind'], (effect: never) => object>> = {
    connect:             () => ({ kind: 'connected', survey: survey() }),
    'open-feeds':        () => ({ kind: 'streams-opened', hasSnapshot: [true] }),
    'flush-target':      () => ({ kind: 'flushed' }),
    copy:                () => ({ kind: 'copied' }),
    'take-changes':      () => ({ kind: 'changes-taken', ...taken() }),
    apply:               () => ({ kind: 'applied', ...APPLIED }),
    survey:              () => ({ kind: 'surveyed', survey: survey() }),
    'wait-for-replicas': () => ({ kind: 'replicas-waited', isConfirmed: true }),
    'inspect-fence':     () => ({ kind: 'fence-inspected', nodes: [fenceNode('a')] }),
    pause:               (effect) => ({ kind: 'paused', effect }),
    'check-target':      () => ({ kind: 'target-checked', target: [world.target] }),
    compare:             () => ({ kind: 'compared', isEqual: true, timedLabels }),
    'start-timers':      () => ({ kind: 'timers-started' }),
    sleep:               () => ({ kind: 'woke' }),
    fail:                ({ reason, isTransient }) => ({ kind: 'failed', reason, isTransient }),
  };
  for (let event: Event | undefined = { kind: 'start' }; event && world.effects.length < 400; )
    for (const effect of follower.step(event, world.now)) {
      world.effects.push(effect);
      if (effect.kind === 'sleep') world.now += effect.ms;
      const replaced = on(effect, world);
      event = (typeof replaced === 'object' ? replaced : answers[effect.kind]?.(effect as never)) as Event | undefined;
    }
  return world.effects;
}

const APPLIED = { dumpMs: 0, auditMs: 0, repaired: 0, differing: [], keptKeys: null };
type World = { now: number; source: NodeStatus; target: NodeStatus; hasChanges: boolean; follower: Follower };
const ofKind = (effects: Effect[], ...kinds: Effect['kind'][]) => effects.filter(({ kind }) => kinds.includes(kind));
const kindsOf = (effects: Effect[], ...kinds: Effect['kind'][]) => ofKind(effects, ...kinds).map(({ kind }) => kind);

test('a cutover pauses the primaries, then the replicas, and holds only after the comparison', () => {
  expect(
    ofKind(
      play({ holdMs: 60_000 }, () => {}),
      'pause',
      'unpause',
      'compare',
      'finish',
    ),
  ).toMatchObject([
    { kind: 'pause', ms: LEASE_MS, hasReplicas: false },
    { kind: 'pause', ms: LEASE_MS, hasReplicas: true },
    { kind: 'compare' },
    { kind: 'pause', ms: 60_000, hasReplicas: true },
    { kind: 'finish', outcome: 'verified' },
  ]);
});

test.each([
  ['has evicted 3 keys', (world: World) => void (world.target = statusOf('b', { evictedKeys: 3 }))],
  ['has stalled', (world: World) => void (world.now += LEASE_MS / 2)],
])('a cutover ends the hold and is not verified if the target %s after it', (reason, happen) => {
  const effects = play({ holdMs: 60_000 }, (effect, world) => effect.kind === 'check-target' && happen(world));
  expect(ofKind(effects, 'fail', 'unpause', 'finish').slice(0, 2)).toMatchObject([
    { kind: 'fail', reason: expect.stringContaining(reason) },
    { kind: 'unpause' },
  ]);
});

test.each([
  ['has lapsed', (world: World) => void (world.now += LEASE_MS)],
  ['has accepted writes', (world: World) => void (world.hasChanges = true)],
])('a cutover is not verified if it finds after the comparison that the source %s', (reason, happen) => {
  const effects = play({ holdMs: 60_000 }, (effect, world) => effect.kind === 'compare' && happen(world));
  expect(ofKind(effects, 'fail', 'unpause', 'finish').slice(0, 2)).toMatchObject([
    { kind: 'fail', reason: expect.stringContaining(reason) },
    { kind: 'unpause' },
  ]);
});

const timedState = (): FollowState => ({ ...newState('job', false), definitions: [{ label: 'index', drop: [] }] });

test('timers are saved before they start, and reach the replicas before the hold', () => {
  const state = timedState();
  const saved: unknown[] = [];
  const effects = play({ holdMs: 60_000, state }, ({ kind }) => {
    if (kind === 'save') saved.push(state.definitions[0]?.isTimed);
    if (kind === 'start-timers') expect(saved.at(-1)).toBe(true);
  });
  expect(kindsOf(effects, 'start-timers', 'wait-for-replicas', 'pause', 'stop-timers', 'finish').slice(-4)).toEqual([
    'start-timers',
    'wait-for-replicas',
    'pause',
    'finish',
  ]);
});

test('nothing is awaited after the last check, and the verdict says how much of the hold is left', () => {
  const effects = play({ holdMs: 60_000 }, (effect, world) => {
    if (effect.kind === 'pause' && effect.ms === 60_000) world.now += 3000;
  });
  expect(effects.slice(-3)).toEqual([
    { kind: 'check-target' },
    { kind: 'disconnect' },
    { kind: 'finish', outcome: 'verified', holdLeftMs: 57_000 },
  ]);
});

test('a cutover that fails in its last check ends the hold, stops its timers and is not recorded', () => {
  const state = timedState();
  const failed = { kind: 'failed', reason: 'NOPERM', isTransient: false };
  const effects = play({ holdMs: 60_000, state }, ({ kind }) => kind === 'check-target' && failed);
  expect(kindsOf(effects.slice(-5), 'unpause', 'stop-timers', 'save')).toEqual(['unpause', 'stop-timers', 'save']);
  expect(state).toMatchObject({ heldUntil: 0, verifiedMarks: [], definitions: [{ isTimed: true }] });
});

test('a cutover fails if its timers would not outlast the hold', () => {
  const effects = play({ holdMs: 60_000, state: timedState() }, ({ kind }, world) => {
    if (kind === 'start-timers') world.now += 60_000;
  });
  expect(ofKind(effects, 'fail', 'unpause', 'stop-timers', 'finish')).toMatchObject([
    { reason: expect.stringContaining('Raise --hold') },
    { kind: 'unpause' },
    { kind: 'stop-timers' },
    { outcome: 'failed' },
  ]);
});

test.each([
  [0, ['unpause', 'finish']],
  [60_000, ['finish']],
])('with an earlier hold until %i, a cutover that finds differences ends with %j', (heldUntil, expected) => {
  const state = { ...newState('job', false), heldUntil };
  const effects = play(
    { holdMs: 60_000, state },
    ({ kind }) => kind === 'compare' && { kind: 'compared', isEqual: false },
  );
  expect(kindsOf(effects, 'unpause', 'finish')).toEqual(expected);
});

test('a cutover begins although every round is long, and the source rests after large dumps', () => {
  const effects = play({ holdMs: 60_000 }, (effect, world) => {
    world.hasChanges = true;
    if (effect.kind !== 'apply') return undefined;
    world.now += 1500;
    return { kind: 'applied', ...APPLIED, dumpMs: 500 };
  });
  const rests = Array(3).fill({ kind: 'sleep', ms: 2000 });
  expect(ofKind(effects, 'sleep', 'pause').slice(0, 4)).toMatchObject([...rests, { kind: 'pause' }]);
});

test('a stream that stays behind its primary without delivering anything is opened again', () => {
  const effects = play({}, (effect, world) => {
    world.source = statusOf('a', { offset: 200 });
    if (effect.kind === 'sleep') world.now += 1000;
  });
  expect(ofKind(effects, 'fail')[0]).toMatchObject({
    reason: 'a: the replication stream has stopped',
    isTransient: true,
  });
});

test('the second full sync in a row names the limits that cause it', () => {
  const failed = { kind: 'failed', reason: 'closed', isTransient: true };
  const effects = play({}, ({ kind }) => kind === 'take-changes' && failed);
  const notes = ofKind(effects, 'note').filter(
    (one) => 'text' in one && one.text.includes('client-output-buffer-limit'),
  );
  expect(notes).toHaveLength(1);
});

test('the target is flushed once, after the source has been opened and the state saved', () => {
  const failed = { kind: 'failed', reason: 'closed', isTransient: true };
  const effects = play({ state: newState('job', true) }, ({ kind }) => kind === 'copy' && failed);
  expect(kindsOf(effects, 'open-feeds', 'save', 'flush-target', 'copy').slice(0, 8).join(' ')).toBe(
    'open-feeds save flush-target save copy open-feeds save copy',
  );
});

test.each([
  ['copy', 'stopped-early'],
  ['sleep', 'stopped'],
])('a stop request during the effect %s ends with %s', (during, outcome) => {
  const effects = play({}, ({ kind }, { follower, now }) => {
    const isAbandoned = kind === during && follower.step({ kind: 'stop' }, now)[0]?.kind === 'abandon';
    return isAbandoned && { kind: 'failed', reason: 'closed', isTransient: true };
  });
  expect(effects.at(-1)).toEqual({ kind: 'finish', outcome });
});

test('a source that shuts down gets the acknowledgement that it waits for', () => {
  const acknowledged = (isShuttingDown: boolean) =>
    ofKind(
      play({}, (_, world) => void (world.source = statusOf('a', { isShuttingDown }))),
      'acknowledge',
    )[0];
  expect([false, true].map(acknowledged)).toMatchObject([{ offsets: [99] }, { offsets: [100] }]);
});

test('a state file without a ledger adopts the shared keys, and keys that only the target has are a problem', () => {
  const { ledger, libraries, needsFlush, heldUntil, verifiedMarks, ...rest } = newState('job', false);
  const fields = { ...rest, read: [statusOf('a')] };
  const state = parseState(JSON.stringify({ version: 1, ownsTarget: true, ...fields })) as FollowState;
  const effects = play({ state }, ({ kind }) => kind === 'apply' && { kind: 'applied', ...APPLIED, keptKeys: 2 });
  expect(kindsOf(effects, 'adopt-keys', 'copy', 'problem')).toEqual(['adopt-keys', 'copy', 'problem']);
  expect(parseState(formatState(state))).toEqual({ ...state, ledger: 'partial' });
});

test('an eviction drops the checkpoints before the follower ends, because a failover would hide it', () => {
  const state = newState('job', false);
  const saved: number[] = [];
  const effects = play({ state }, ({ kind }, world) => {
    if (kind === 'save') saved.push(state.checkpoints.length);
    if (kind === 'acknowledge') world.target = statusOf('b', { evictedKeys: 3 });
  });
  expect([saved.slice(-2), effects.at(-1)]).toEqual([[1, 0], { kind: 'finish', outcome: 'failed' }]);
});
