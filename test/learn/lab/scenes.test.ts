/** Checks the picture of every scene at the moment at which playback pauses, on a desktop, a laptop and a phone. */
import { describe, expect, test } from 'vitest';
import { outcomeSubject, type Diagram, diagramOf } from '../../../src/learn/lab/page/stage/diagram.js';
import { packetsOf } from '../../../src/learn/lab/page/stage/packets.js';
import { recordOf } from '../../../src/learn/lab/page/stage/shard-records.js';
import { askedAt, nextPause, progressAt } from '../../../src/learn/lab/page/story/progress.js';
import type { Lesson } from '../../../src/learn/lessons/lesson.js';
import { LESSONS } from '../../../src/learn/lessons/table.js';
import { faultsOf } from './layout-faults.js';
import { DESKTOP, LAPTOP, PHONE, stageSizesOf, stepsOf } from './lesson-steps.js';

/** A narrower font moves the labels, and can leave a later one without room. */
const FONT_WIDTHS = [1, 0.95, 0.8];
/** A headline may be true only from its outcome on, unless the outcome follows within this time. */
const MAX_LEAD_MS = 1000;

/** Approximates DejaVu Sans Bold, which is wider than the other common system fonts. */
function measure(text: string, fontSize: number): number {
  return (
    [...text].reduce(
      (sum, letter) => sum + (/[ .:ijlt]/.test(letter) ? 0.4 : /[A-Zmw→=]/.test(letter) ? 0.82 : 0.69),
      0,
    ) * fontSize
  );
}

const named = (name: string): Lesson => LESSONS.find((lesson) => lesson.name === name)!;

function diagramAt(lesson: Lesson, scene: number): Diagram {
  return diagramOf(outcomeSubject(lesson, stepsOf(lesson), scene), DESKTOP.alone, measure);
}

const CASES = LESSONS.flatMap((played) => [
  { title: played.title, lesson: played, played },
  ...(played.comparison
    ? [{ title: `${played.title}: counterpart`, lesson: played.comparison.counterpart, played }]
    : []),
]);

describe.each(CASES)('$title', ({ lesson, played }) => {
  const isPlayed = lesson === played;
  // A counterpart has no question, and a phone does not show it.
  const steps = isPlayed ? [...lesson.scenes, lesson.question] : lesson.scenes;
  const screens = isPlayed ? [DESKTOP, LAPTOP, PHONE] : [DESKTOP, LAPTOP];

  test.each(screens)('no step has an overlap or a floating badge at $width × $height', (screen) => {
    const faults = steps.flatMap((_, step) =>
      stageSizesOf(screen, played, step).flatMap((size) =>
        FONT_WIDTHS.flatMap((scale) => {
          const scaled = (text: string, fontSize: number): number => scale * measure(text, fontSize);
          const diagram = diagramOf(outcomeSubject(lesson, stepsOf(lesson), step), size, scaled);
          return faultsOf(diagram, scaled).map(
            (fault) => `step ${step + 1}, height ${size[1]}, font ${scale}: ${fault}`,
          );
        }),
      ),
    );
    expect(faults).toEqual([]);
  });

  test('every scene pauses on a picture that shows its headline, before the actions of the next scene', () => {
    const { outcomes, marks } = stepsOf(lesson);
    const faults = lesson.scenes.flatMap(({ until, shows = until, leadIn }, index) => {
      const picture = outcomes[index]!;
      const { scene, startedAtMs } = progressAt(marks, picture.atMs);
      const sinceMs = picture.atMs - startedAtMs;
      const checks = {
        'belongs to another scene': scene !== index,
        'does not show the outcome': !shows(picture, sinceMs),
        'shows an action of the next scene': marks.some(({ kind, atMs }) => kind === 'deed' && atMs === picture.atMs),
        'needs a lead-in': isPlayed && sinceMs > MAX_LEAD_MS && leadIn === undefined,
      };
      return Object.entries(checks).flatMap(([fault, isFaulty]) => (isFaulty ? [`scene ${index} ${fault}`] : []));
    });
    expect(faults).toEqual([]);
  });
});

test('playback pauses at each outcome and then at the question, even if both have the same time', () => {
  const lesson = { ...named('slots'), scenes: named('slots').scenes.slice(0, 1) };
  const marks = [
    { atMs: 0, kind: 'scene', who: null, text: '0' },
    { atMs: 100, kind: 'outcome', who: null, text: '0' },
    { atMs: 100, kind: 'scene', who: null, text: '1' },
  ] as const;
  expect([0, 100, 101].map((atMs) => nextPause(lesson, marks, atMs))).toEqual([100, 101, Number.POSITIVE_INFINITY]);
  expect([99, 100, askedAt(lesson, marks)].map((atMs) => progressAt(marks, atMs))).toEqual([
    { scene: 0, startedAtMs: 0, outcomeAtMs: null },
    { scene: 0, startedAtMs: 0, outcomeAtMs: 100 },
    { scene: 1, startedAtMs: 100, outcomeAtMs: null },
  ]);
});

test.each([
  ['proxy', 1, ['MSET moon', 'MSET user:2', 'MSET city']],
  ['proxy', 3, ['MOVED to 7003', 'GET user:1']],
  ['proxy', 4, ['holds GET']],
  ['split-brain', 3, ['network partition', 'stale primary']],
  ['split-brain', 5, ['score=11 lost']],
  ['wait', 3, ['moon=new lost']],
  ['sentinel', 4, ['leader', 'promoted', 'REPLICAOF NO ONE']],
])('lesson %s, scene %i has the labels %j', (name, scene, texts) => {
  expect(diagramAt(named(name), scene).labels.map(({ badge }) => badge.text)).toEqual(expect.arrayContaining(texts));
});

test.each([
  ['gossip', 0, 'PING'],
  ['gossip', 1, 'PING + gossip (3 nodes)'],
  ['election', 3, 'vote?'],
  ['ask', 4, 'keys'],
  ['atomic', 2, 'keys'],
])('lesson %s, scene %i has a packet named %s', (name, scene, text) => {
  const diagram = diagramAt(named(name), scene);
  const packets = packetsOf(diagram, diagram.picture.flights, diagram.picture.atMs, measure);
  expect(packets.map((packet) => packet.name?.text)).toContain(text);
});

test('the scene about the ODOWN quorum hides the vote for a leader, which has already begun', () => {
  const { picture, labels } = diagramAt(named('sentinel'), 3);
  expect(picture.nodes.some(({ election }) => election)).toBe(true);
  expect(labels.filter(({ badge }) => badge.votes)).toEqual([]);
});

describe('the figures of a comparison', () => {
  function figuresOf(name: string): (number | null)[][] {
    const { counterpart, measures } = named(name).comparison!;
    expect(counterpart.scenes).toHaveLength(named(name).scenes.length);
    return measures.map(({ of }) => [named(name), counterpart].map((lesson) => of(stepsOf(lesson).marks)));
  }

  test('atomic slot migration needs one command instead of five, and no ASK', () => {
    expect(figuresOf('atomic')).toEqual([
      [1, 5],
      [0, 1],
      [1, 1],
    ]);
  });

  test('Sentinel and Cluster detect a failure equally fast, but Sentinel demotes the old primary much later', () => {
    const figures = figuresOf('sentinel') as number[][];
    expect(figures.flat()).not.toContain(null);
    const [suspected, failed, promoted, demoted] = figures;
    for (const [sentinel, cluster] of [suspected, failed]) expect(Math.abs(sentinel - cluster)).toBeLessThan(500);
    for (const side of [0, 1]) {
      expect(suspected[side]).toBeGreaterThan(2400);
      expect(failed[side]).toBeGreaterThanOrEqual(suspected[side]);
      expect(promoted[side]).toBeGreaterThan(failed[side]);
    }
    expect(demoted[0]).toBeGreaterThan(8000);
    expect(demoted[1]).toBeLessThan(1000);
  });
});

test('the quorum lesson does not label an unacknowledged write as lost, and shows the in-sync set', () => {
  expect(diagramAt(named('quorum'), 3).labels.map(({ badge }) => badge.text)).not.toContain('score=11 lost');
  expect(diagramAt(named('quorum'), 5).picture.nodes.find(({ name }) => name === '7004')?.inSync).toEqual(['7004']);
});

test.each([
  [0, '7001', ['7001', '7004']],
  [1, '7001', ['7001', '7004']],
  [2, '7004', ['7004']],
  [4, '7004', ['7001', '7004']],
  [5, '7004', ['7004']],
])('scene %i of the quorum lesson shows the newest shard record: primary %s, in sync %j', (scene, primary, inSync) => {
  const { nodes, picture } = diagramAt(named('quorum'), scene);
  expect(recordOf('7001', picture.nodes)?.primary).toBe(primary);
  expect(recordOf('7005', picture.nodes)?.primary).toBe('7002');
  expect(nodes.filter(({ shard, isInSync }) => shard === 0 && isInSync).map(({ node }) => node.name)).toEqual(inSync);
});

test('no node is marked as in sync without durability quorum', () => {
  expect(diagramAt(named('split-brain'), 0).nodes.filter(({ isInSync }) => isInSync)).toEqual([]);
});

test('a scene hides the timeout that an isolated node runs for a healthy one', () => {
  expect(diagramAt(named('quorum'), 1).nodes.find(({ node }) => node.name === '7002')?.badges).toEqual([]);
});
