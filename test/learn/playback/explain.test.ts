/** Tests the CLUSTER EXPLAIN replies that the lab shows, and that requesting them has no side effects. */
import { expect, test } from 'vitest';
import { Stage } from '../../../src/sim/scenarios/stage.js';
import type { Fact, Question } from '../../../src/learn/playback/types.js';
import { answerTo } from '../../../src/learn/playback/explain.js';

/**
 * Creates six nodes. The map from node IDs to names is built at the start, so that it also covers nodes that stop
 * later.
 */
function sixNodes(seed: number): { stage: Stage; ask: (question: Question) => unknown } {
  const stage = new Stage({ seed, primaries: 3, replicasEach: 1 });
  const names = new Map(stage.machines.map(({ name }) => [stage.id(name), name]));
  const nameOf = (id: string): string => names.get(id) ?? 'somebody';
  const ask = (question: Question): unknown => {
    const answer = answerTo(stage.sim.machine(question.node), question, nameOf);
    expect(structuredClone(answer)).toEqual(answer);
    return answer && plain(answer.facts);
  };
  return { stage, ask };
}

/** Converts facts to an object for easier comparison. */
function plain(facts: readonly Fact[]): unknown {
  const simple = (value: Fact['value']): unknown =>
    Array.isArray(value)
      ? value.map((item: readonly Fact[] | string) => (typeof item === 'string' ? item : plain(item)))
      : value;
  return Object.fromEntries(facts.map(({ name, value }) => [name, simple(value)]));
}

test('the explanation of a healthy cluster uses node names instead of IDs', () => {
  const { stage, ask } = sixNodes(1);
  expect(ask({ about: 'cluster', node: '7001' })).toMatchObject({
    node: '7001',
    state: 'ok',
    failover: null,
    votes: [],
  });
  const primary = stage.view('7004').me.primaryId;
  expect(ask({ about: 'cluster', node: '7004' })).toMatchObject({
    failover: [
      { primary: stage.machines.find(({ name }) => stage.id(name) === primary)?.name, reason: 'primary-is-up' },
    ],
  });
});

test('answerTo() returns facts in the same order as CLUSTER EXPLAIN', () => {
  const { stage } = sixNodes(1);
  const answer = answerTo(stage.sim.machine('7001'), { about: 'slot', node: '7001', slot: 0 }, (id) => id);
  expect(answer?.facts.map(({ name }) => name)).toEqual([
    'slot',
    'owner',
    'reason',
    'words',
    'config-epoch',
    'migrating-to',
    'importing-from',
  ]);
});

/** Kills 7001 and waits until 7002 marks it FAIL. */
function failFirstPrimary(stage: Stage): void {
  const id = stage.id('7001');
  stage.kill('7001', 60_000);
  stage.until('7001 has failed', () => stage.view('7002').table.get(id)?.health === 'failed', 5000);
  expect(stage.sim.violation).toBeNull();
}

test('the explanation of a failed primary uses node names, including in its sentences', () => {
  const { stage, ask } = sixNodes(2);
  failFirstPrimary(stage);
  expect(ask({ about: 'node', node: '7002', other: '7001' })).toMatchObject({
    node: '7001',
    health: 'failed',
    'reports-needed': 2,
    replicas: [{ node: '7004' }],
  });
  expect(ask({ about: 'cluster', node: '7002' })).toMatchObject({
    reason: 'slot-owner-failed',
    words: 'the slots of 7001 are not served because it is marked FAIL',
    ailing: [{ node: '7001', health: 'failed' }],
  });
  expect(ask({ about: 'cluster', node: '7001' })).toBeNull();
});

test('after a failover, the explanations show the granted vote and the new slot owner', () => {
  const { stage, ask } = sixNodes(3);
  failFirstPrimary(stage);
  stage.waitForPrimary('7004', 8000);
  stage.pass(100);
  expect(ask({ about: 'cluster', node: '7002' })).toMatchObject({ votes: [{ candidate: '7004', verdict: 'granted' }] });
  expect(ask({ about: 'slot', node: '7002', slot: 0 })).toMatchObject({ owner: '7004', words: '7004 serves the slot' });
});

test('durations in an explanation are whole milliseconds', () => {
  const { stage, ask } = sixNodes(1);
  stage.pass(33.3);
  const told = ask({ about: 'cluster', node: '7004' }) as { failover: [{ 'data-age-ms': number }] };
  expect(told.failover[0]['data-age-ms'] % 1).toBe(0);
});

test('answerTo() returns null for a question about an unknown node', () => {
  expect(sixNodes(1).ask({ about: 'node', node: '7001', other: '7999' })).toBeNull();
});

test('requesting explanations does not change the trace of a run', () => {
  const play = (asksQuestions: boolean): readonly string[] => {
    const { stage, ask } = sixNodes(4);
    stage.kill('7001', 4000);
    for (let i = 0; i < 80; i++) {
      stage.pass(100);
      if (!asksQuestions) continue;
      for (const node of ['7002', '7004']) {
        ask({ about: 'cluster', node });
        ask({ about: 'node', node, other: '7001' });
      }
    }
    return stage.sim.trace.lines;
  };
  expect(play(true)).toEqual(play(false));
});

test('a promoted node names its election, and forgets it when it becomes a replica again', () => {
  const { stage, ask } = sixNodes(1);
  const promotionOf = (node: string) => ask({ about: 'cluster', node }).promotion?.[0] ?? null;
  const failOver = (node: string, ...how: string[]) => {
    stage.at(node, 'CLUSTER', 'FAILOVER', ...how);
    stage.pass(8000);
  };
  expect(promotionOf('7001')).toBeNull();
  stage.kill('7001', 600_000);
  stage.pass(8000);
  const elected = promotionOf('7004');
  expect(elected).toMatchObject({ replaced: '7001', reason: 'failure', epoch: stage.view('7004').me.configEpoch });
  expect(elected['granted-by'].toSorted()).toEqual(['7002', '7003']);
  expect(elected.words).toMatch(
    /replaced 7001, which was marked FAIL; it won the election in epoch \d+ with the votes/,
  );
  failOver('7005');
  expect(promotionOf('7005')).toMatchObject({ replaced: '7002', reason: 'manual' });
  failOver('7002', 'TAKEOVER');
  expect(promotionOf('7002')).toMatchObject({ replaced: '7005', reason: 'takeover', 'granted-by': [] });
  expect(promotionOf('7005')).toBeNull();
});
