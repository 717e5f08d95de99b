/** The scheduler of `together`, without a server: recorded traces, and a comparison with all possible orders. */
import { describe, expect, test } from 'vitest';
import {
  type Change,
  Frontier,
  parseSchedule,
  type Schedule,
  scheduleName,
} from '../../../src/explore/schedule/changes.js';
import { type Effect, type Event, QUIET_MS, Scheduler } from '../../../src/explore/schedule/scheduler.js';
import { interleavings, preemptions } from './model.js';

/** Each actor awaits `lengths[actor]` commands in turn. Returns the senders in the order in which the commands ran. */
function simulate(lengths: readonly number[], connections: readonly number[], schedule: Schedule) {
  const scheduler = new Scheduler(schedule);
  const left = [...lengths];
  const queues: number[][] = connections.map(() => []);
  const late = new Map<number, number>();
  const offers: Change[] = [];
  let order = '';
  const proceed = (actor: number): void => {
    if (left[actor]!-- === 0) return void scheduler.step({ kind: 'ended', actor, hasThrown: false }, 0);
    queues[connections[actor]!]!.push(actor);
    scheduler.step({ kind: 'request', connection: connections[actor]!, signature: String(left[actor]) }, 0);
  };
  scheduler.step({ kind: 'together', count: lengths.length }, 0);
  for (let stepping = -1; ; )
    for (const effect of scheduler.step({ kind: 'idle' }, 0)) {
      if (effect.kind === 'finish') return { order, offers, applied: scheduler.applied.size };
      if (effect.kind === 'step') {
        offers.push(...effect.step.offers);
        stepping = effect.step.actor;
      } else if (effect.kind === 'start') proceed(effect.actor);
      else if (effect.kind === 'deliver') {
        proceed(late.get(effect.connection)!);
        late.delete(effect.connection);
      } else if (effect.kind === 'run') {
        const { connection, holdsReply } = effect;
        if (queues[connection]!.shift() !== stepping || late.has(connection))
          throw new Error('A connection was reordered');
        order += stepping;
        scheduler.step({ kind: 'replied', connection, reply: 'OK', hasWritten: true }, 0);
        if (holdsReply) late.set(connection, stepping);
        else proceed(stepping);
      } else throw new Error(`Unexpected effect ${effect.kind}`);
    }
}

function ordersFound(lengths: number[], depth: number, connections = [...lengths.keys()]): string[] {
  const frontier = new Frontier(['race', 'late-reply'], depth);
  const orders = new Set<string>();
  let length = 0;
  for (let schedule: Schedule | null = []; schedule !== null; schedule = frontier.take()) {
    const { order, offers, applied } = simulate(lengths, connections, schedule);
    if (applied !== schedule.length || schedule.length < length) expect.fail(scheduleName(schedule));
    length = schedule.length;
    orders.add(order);
    frontier.extend(schedule, offers);
  }
  return [...orders].sort();
}

describe('the orders equal those of a brute-force model', () => {
  test.each([
    [1, 1],
    [2, 3],
    [4, 4],
    [1, 1, 1],
    [2, 2, 1],
  ])('without a bound, for actors with %i, %i, ... commands', (...lengths) => {
    expect(ordersFound(lengths, Number.POSITIVE_INFINITY)).toEqual(interleavings(lengths));
  });

  test.each([0, 1, 2, 3])('depth %i gives the orders of two actors with at most that many interruptions', (depth) => {
    expect(ordersFound([5, 4], depth)).toEqual(interleavings([5, 4]).filter((order) => preemptions(order) <= depth));
  });

  test('depth 0 gives every serial order', () => {
    expect(ordersFound([2, 2, 2, 2], 0)).toEqual(
      interleavings([2, 2, 2, 2]).filter((order) => preemptions(order) === 0),
    );
  });

  test('on one connection, the actors alternate once both have started', () => {
    const alternating = interleavings([3, 3]).filter((order) => /^(0+(10)*1*|1+(01)*0*)$/.test(order));
    expect(ordersFound([3, 3], Number.POSITIVE_INFINITY, [0, 0])).toEqual(expect.arrayContaining(alternating));
  });
});

/** Returns a function that sends events and then `idle`. A number lets that much time pass. */
function begin(schedule = 'race@1A'): (...events: (Event | number)[]) => Effect[] {
  const scheduler = new Scheduler(parseSchedule(schedule)!);
  let now = 0;
  scheduler.step({ kind: 'together', count: 2 }, now);
  scheduler.step({ kind: 'idle' }, now);
  return (...events) => {
    for (const event of events)
      if (typeof event === 'number') now += event;
      else scheduler.step(event, now);
    return scheduler.step({ kind: 'idle' }, now).filter(({ kind }) => kind !== 'step');
  };
}

const request = (connection: number): Event => ({ kind: 'request', connection, signature: 'get k' });
const replied = (connection: number): Event => ({ kind: 'replied', connection, reply: '(nil)', hasWritten: false });
const ended = (actor: number, hasThrown = false): Event => ({ kind: 'ended', actor, hasThrown });
const runs = (connection: number): Effect[] => [{ kind: 'run', connection, holdsReply: false }];
const STARTS_B = [{ kind: 'start', actor: 1 }];

test('a silent actor is asleep, and comes last when it wakes up', () => {
  const next = begin();
  next(request(1));
  expect(next(replied(1))).toMatchObject([{ kind: 'wait', ms: QUIET_MS }]);
  expect(next(QUIET_MS)).toEqual(STARTS_B);
  expect(next(request(2), request(1))).toEqual(runs(2));
  expect(next(replied(2), ended(1))).toEqual(runs(1));
});

test('an actor that polls gives way', () => {
  const next = begin();
  expect(next(request(1))).toEqual(runs(1));
  expect(next(replied(1), request(1))).toEqual(runs(1));
  expect(next(replied(1), request(1))).toEqual(STARTS_B);
});

test('reading several missing fields is not polling', () => {
  const next = begin();
  next(request(1));
  for (const query of ['HGET k a', 'HGET k b', 'HGET k c'])
    expect(next({ kind: 'replied', connection: 1, query, reply: '(nil)', hasWritten: false }, request(1))).toEqual(
      runs(1),
    );
});

test('a blocked actor gives way, and the clock moves once no actor can run', () => {
  const next = begin();
  next(request(1));
  expect(next({ kind: 'blocked', connection: 1 })).toEqual(STARTS_B);
  next(ended(1));
  expect(next(QUIET_MS)).toEqual([{ kind: 'advance', ms: QUIET_MS, ifFrozen: true }]);
  expect(next(1000)).toMatchObject([{ kind: 'advance', ifFrozen: false }]);
  expect(next({ kind: 'output', connection: 1 })).toEqual([{ kind: 'deliver', connection: 1 }]);
});

test('the requests of a crashed actor are refused only if another actor is behind them', () => {
  const next = begin('crash@2');
  expect(next(request(1))).toEqual([{ kind: 'crash', actor: 0 }]);
  expect(next()).toEqual(STARTS_B);
  expect(next(request(2))).toEqual(runs(2));
  expect(next(replied(2), request(1))).toEqual([{ kind: 'refuse', connection: 1 }]);
  expect(next(request(1))).toEqual(runs(1));
  expect(next(replied(1), ended(1))).toEqual([{ kind: 'finish' }]);
});

test('a closed connection takes its requests with it', () => {
  const next = begin('race@2B');
  expect(next(request(1))).toEqual(STARTS_B);
  expect(next(ended(1), { kind: 'closed', connection: 1 })).toMatchObject([{ kind: 'wait' }]);
  expect(next(request(3))).toEqual(runs(3));
});

test('an actor that waits for one that has thrown does not hide the error', () => {
  const next = begin();
  next(ended(0, true));
  expect(next()).toMatchObject([{ kind: 'wait' }]);
  expect(next(2000)).toEqual([{ kind: 'finish' }]);
});

test('the name of a schedule can be parsed again', () => {
  for (const name of ['race@1B,late-reply@12C', 'pause@3', 'pause@3B,race@5A', 'crash@2'])
    expect(scheduleName(parseSchedule(name)!)).toBe(name);
  for (const name of ['', 'race@1', 'race@0B', 'crash@2B', 'race@1B,', 'lost-reply@1'])
    expect(parseSchedule(name)).toBeNull();
});
