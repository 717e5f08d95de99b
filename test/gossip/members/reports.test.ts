/** Which failure reports count towards FAIL, and which PONGs clear it. */
import { expect, test } from 'vitest';
import { markPfail, processFail, processFailureReport, processPong } from '../../../src/gossip/members/failure.js';
import { FAILED, ID, NOW, SUSPECTED, TIMEOUT, viewFrom } from '../stage/one-view.js';

test.each([
  ['redis-7.0', 'a', ['c'], 'failed'],
  ['redis-7.0', 'a', ['c1', 'b1'], 'suspected'],
  ['redis-7.0', 'a', ['empty'], 'failed'],
  ['valkey-9', 'a', ['empty'], 'suspected'],
  ['valkey-9', 'empty', ['c'], 'suspected'],
  ['redis-7.0', 'a1', ['c', 'c'], 'suspected'],
  ['redis-7.0', 'a1', ['a', 'c'], 'failed'],
])('%s: if %s suspects a node and has reports from %j, the node is %s', (profile, me, reporters, health) => {
  const view = viewFrom(me, profile).change({ b: SUSPECTED });
  for (const name of reporters) view.step(processFailureReport, view.b, view[name], true);
  expect(view.b.health).toBe(health);
});

test.each([
  ['two node timeouts old', 2 * TIMEOUT, [true], 'FAIL'],
  ['older', 2 * TIMEOUT + 1, [true], 'PONG'],
  ['renewed', 2 * TIMEOUT, [true, true], 'FAIL'],
  ['withdrawn', 0, [true, false], 'PONG'],
])('a voter that begins to suspect a node has a report that is %s', (_, gapMs, reports, type) => {
  const view = viewFrom('a');
  for (const isDown of reports) {
    view.step(processFailureReport, view.b, view.c, isDown);
    view.now += gapMs;
  }
  expect(view.b.health).toBe('ok');
  expect(view.step(markPfail, [view.b]).sent).toEqual({ [type]: type === 'PONG' ? ['c'] : expect.any(Array) });
});

test('a silent node stays FAIL, and only a voter announces a suspicion at once', () => {
  const { step, b, c } = viewFrom('a1').change({ b: FAILED });
  expect([step(markPfail, [b, c]).sent, b.health, c.health]).toEqual([{}, 'failed', 'suspected']);
});

test('a replica schedules its election as soon as it hears that its primary has failed', () => {
  const { step, state, c } = viewFrom('b1');
  step(processFail, ID.b, c);
  expect(state.election).not.toBeNull();
});

test.each([
  ['a healthy node', 'b', {}, NOW],
  ['this node', 'a', {}, -Infinity],
  ['a node in handshake', 'b', { inHandshake: true }, -Infinity],
  ['a node that has failed before', 'b', { ...FAILED, failedAt: 5 }, 5],
])('the time of failure after a FAIL message about %s', (_, name, fields, failedAt) => {
  const view = viewFrom('a').change({ [name]: fields });
  view.step(processFail, ID[name], view.c);
  expect(view[name].failedAt).toBe(failedAt);
});

test.each([
  ['b1', 0, 'ok'],
  ['empty', 0, 'ok'],
  ['b', 2 * TIMEOUT, 'failed'],
  ['b', 2 * TIMEOUT + 1, 'ok'],
])('if %s answers %i ms after FAIL, it is %s', (name, afterMs, health) => {
  const view = viewFrom('a').change({ [name]: FAILED });
  view.now += afterMs;
  view.step(processPong, view[name]);
  expect(view[name].health).toBe(health);
});
