/** Which packets and offsets let a manual failover from b to b2 proceed. */
import { describe, expect, test } from 'vitest';
import { MESSAGE_FLAG } from '../../../src/gossip/bus/packet-layout.js';
import * as manual from '../../../src/gossip/failover/manual-failover.js';
import { ID, NOW, viewFrom } from '../stage/one-view.js';

const { paused } = MESSAGE_FLAG;

function begun(changes = {}, how = 'agreed', profile = undefined) {
  const view = viewFrom('b2', profile).change(changes);
  view.step(manual.beginManualFailover, how, view.b);
  return view;
}

describe('the replica', () => {
  test.each([
    ['the offset of its paused primary', {}, 'b', paused, true],
    ['a primary that has not paused', {}, 'b', 0, false],
    ['the pause of another primary', {}, 'a', paused, false],
    ['a lower offset', { b2: { replOffset: 99 } }, 'b', paused, false],
    ['a higher offset', { b2: { replOffset: 101 } }, 'b', paused, false],
    ['the same offset in older data', { state: { data: 'of-shard' } }, 'b', paused, false],
  ])('decides whether it has caught up, with %s', (_, changes, sender, flags, agreed) => {
    const view = begun(changes);
    view.step(manual.processPausedOffset, view[sender], flags);
    view.step(manual.agreeIfCaughtUp);
    expect(view.state.manualFailover.agreed).toBe(agreed);
  });

  test.each([
    [100, 110, 100],
    [105, 110, 110],
    [105, 90, 100],
  ])('at offset %i, after pauses at 100 and %i, waits for %i', (own, second, awaited) => {
    const { step, change, b, state } = begun({ b2: { replOffset: own } });
    step(manual.processPausedOffset, b, paused);
    change({ b: { replOffset: second } }).step(manual.processPausedOffset, b, paused);
    expect(state.manualFailover.primaryOffset).toBe(awaited);
  });

  test.each([
    ['agreed', true],
    ['forced', false],
  ])('after a full sync is offered to a failover that is %s, aborts: %s', (how, isAborted) => {
    const { step, change, b, state } = begun({}, how);
    step(manual.processPausedOffset, b, paused);
    step(manual.agreeIfCaughtUp);
    change({ state: { election: {} } }).step(manual.abortOnNewStream);
    expect([state.manualFailover === null, state.election === null]).toEqual([isAborted, isAborted]);
  });

  const votes = new Set([ID.a, ID.c]);
  test.each([
    ['is open', {}, 'redis-7.0', true],
    ['is open, if voters do not pause', {}, 'valkey-9', false],
    ['has not begun', { epoch: null }, 'redis-7.0', false],
    ['has lost its epoch to a primary', { epoch: 3 }, 'redis-7.0', false],
    ['has had no quorum for five seconds', { startsAt: NOW - 5000 }, 'redis-7.0', false],
    ['has a late quorum', { startsAt: NOW - 5000, votes }, 'redis-7.0', true],
    ['has expired', { startsAt: NOW - 6000, votes }, 'redis-7.0', false],
  ])('decides whether to continue an election that %s', (_, fields, profile, continues) => {
    const election = { epoch: 4, startsAt: NOW - 4999, votes: new Set(), ...fields };
    const { state } = begun({ state: { election } }, 'forced', profile);
    expect(state.election).toEqual(continues ? { ...election, claimEpoch: -1 } : null);
  });
});

describe('the primary', () => {
  test("ignores another primary's replica", () => {
    const { step, a1 } = viewFrom('b');
    expect(step(manual.onManualFailoverStart, a1).effects).toEqual([]);
  });

  test('announces its pause only with the final offset, and resumes after five seconds', () => {
    const view = viewFrom('b');
    const { effects } = view.step(manual.onManualFailoverStart, view.b2);
    expect(effects[0]).toEqual({ kind: 'WritesPaused', untilMs: NOW + 10_000 });
    expect(view.state.manualFailover.paused).toBe(false);
    expect(view.step(manual.onOffsetKnown).sent).toEqual({ PING: ['b2'] });
    expect(view.step(manual.onOffsetKnown).sent).toEqual({});
    view.now += 5000;
    expect(view.step(manual.abortOnTimeout).kinds).toEqual([]);
    view.now++;
    expect(view.step(manual.abortOnTimeout).kinds).toContain('WritesResumed');
  });
});
