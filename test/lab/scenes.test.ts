/** Checks the picture of every scene at the moment at which playback pauses, on a desktop and on a phone. */
import { describe, expect, test } from 'vitest';
import { type Box, isInside, overlap, touchesRing } from '../../src/lab/page/stage/boxes.js';
import { outcomeSubject, type Diagram, diagramOf } from '../../src/lab/page/stage/diagram.js';
import type { Size } from '../../src/lab/page/stage/layout.js';
import { packetsOf } from '../../src/lab/page/stage/packets.js';
import { askedAt, nextPause, progressAt } from '../../src/lab/page/story/progress.js';
import type { Lesson } from '../../src/sim/lessons/lesson.js';
import { LESSONS } from '../../src/sim/lessons/table.js';
import { recordLesson } from '../../src/sim/playback/lesson-record.js';
import { SERVICES } from '../../src/sim/playback/services/all.js';
import type { LessonRecord } from '../../src/sim/playback/types.js';

/** The size of the diagram in windows of 1440 × 900 and 390 × 844, alone and in a lesson that compares two runs. */
const DESKTOP: Size = [1079, 590, 16.42];
const ALONE: readonly Size[] = [DESKTOP, [390, 447, 15]];
const COMPARED: readonly Size[] = [
  [539, 454, 16.42],
  [390, 388, 15],
];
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

const runs = new Map<Lesson, LessonRecord>();

function runOf(lesson: Lesson): LessonRecord {
  if (!runs.has(lesson)) runs.set(lesson, recordLesson(lesson, { lessons: [], lua: null, services: SERVICES }));
  return runs.get(lesson)!;
}

const named = (name: string): Lesson => LESSONS.find((lesson) => lesson.name === name)!;

function diagramAt(lesson: Lesson, scene: number, size = DESKTOP): Diagram {
  return diagramOf(outcomeSubject(lesson, runOf(lesson), scene), size, measure);
}

function faultsOf(diagram: Diagram): string[] {
  const { layout, nodes, clients, boxes, labels, picture, arcs } = diagram;
  const all: (readonly [string, Box])[] = [
    ...nodes.map(({ node, box }) => [node.name, box] as const),
    ...clients.map(({ name }) => [name, boxes.get(name)!] as const),
    ...labels.map(({ badge, box }) => [badge.text, box] as const),
    ...packetsOf(diagram, picture.flights, picture.atMs, measure).flatMap(({ name }) =>
      name ? [[name.text, name.box] as const] : [],
    ),
  ];
  return all.flatMap(([name, box], at) => [
    ...(isInside(layout, box) ? [] : [`${name} is cut off`]),
    ...(arcs.length > 0 && touchesRing(layout, box) ? [`${name} covers the ring`] : []),
    ...all.slice(at + 1).flatMap(([other, otherBox]) => (overlap(box, otherBox) ? [`${name} covers ${other}`] : [])),
  ]);
}

const CASES = LESSONS.flatMap((lesson) => [
  { title: lesson.title, lesson, sizes: lesson.comparison ? COMPARED : ALONE, isPlayed: true },
  ...(lesson.comparison
    ? [
        {
          title: `${lesson.title}: counterpart`,
          lesson: lesson.comparison.counterpart,
          sizes: COMPARED.slice(0, 1),
          isPlayed: false,
        },
      ]
    : []),
]);

describe.each(CASES)('$title', ({ lesson, sizes, isPlayed }) => {
  test('no node, client or label covers another or the slot ring', () => {
    const faults = sizes.flatMap((size) =>
      lesson.scenes.flatMap((_, scene) =>
        faultsOf(diagramAt(lesson, scene, size)).map((fault) => `scene ${scene}, width ${size[0]}: ${fault}`),
      ),
    );
    expect(faults).toEqual([]);
  });

  test('every scene pauses on a picture that shows its headline, before the actions of the next scene', () => {
    const { outcomes, marks } = runOf(lesson);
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
    return measures.map(({ of }) => [named(name), counterpart].map((lesson) => of(runOf(lesson).marks)));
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
