/** Tests what the diagram derives from a run: colours, badges, walls, redirections, the headline and the event log. */
import { describe, expect, test } from 'vitest';
import { merged, sentenceOf } from '../../../src/learn/lab/page/inspect/sentence.js';
import { badgesOf } from '../../../src/learn/lab/page/stage/badges.js';
import { boxAt, overlap } from '../../../src/learn/lab/page/stage/boxes.js';
import { cardLinesOf } from '../../../src/learn/lab/page/stage/client-text.js';
import { clientsOf, pinsOf } from '../../../src/learn/lab/page/stage/clients.js';
import { diagramOf } from '../../../src/learn/lab/page/stage/diagram.js';
import { computeLayout } from '../../../src/learn/lab/page/stage/layout.js';
import { orderOf, shardsOf } from '../../../src/learn/lab/page/stage/shards.js';
import { firstWall, wallsOf } from '../../../src/learn/lab/page/stage/walls.js';
import { split, THREE_PRIMARIES, type, visit } from '../../../src/learn/lessons/helpers.js';
import { Playback } from '../../../src/learn/playback/playback.js';
import type { Action, Snapshot } from '../../../src/learn/playback/types.js';

function run(...actions: readonly Action[]): Playback {
  const steps = actions.map((action) => ({ atMs: 1, action }));
  return new Playback({ ...THREE_PRIMARIES, replicasEach: 1, lesson: null, steps }, { lessons: [], lua: null });
}

function badges({ nodes, atMs }: Snapshot, name: string): string[] {
  return badgesOf(nodes.find((node) => node.name === name)!, nodes, atMs).map(({ text }) => text);
}

describe('a failover', () => {
  const playback = run({ kind: 'kill', node: '7001' });
  const { marks, picture: after } = playback.view(6000);
  const at = (atMs: number): Snapshot => playback.view(atMs).picture;
  const timeOf = (text: string): number => marks.find((mark) => mark.text.startsWith(text))!.atMs;

  test('keeps the shard colour', () => {
    const { nodes } = at(0);
    expect(orderOf(nodes)).toEqual(['7001', '7004', '7002', '7005', '7003', '7006']);
    const expected = { 7001: 0, 7004: 0, 7002: 1, 7005: 1, 7003: 2, 7006: 2 };
    expect(Object.fromEntries(shardsOf(nodes, nodes))).toEqual(expected);
    expect(Object.fromEntries(shardsOf(nodes, after.nodes))).toEqual(expected);
  });

  test.each([
    ['node timeout', '7001', 'marks 7001 as PFAIL'],
    ['election delay', '7004', 'requests votes'],
  ])('shows the %s on %s, which runs out before a node %s', (timer, name, event) => {
    const [badge] = badges(at(timeOf(event) - 300), name);
    expect(badge).toMatch(new RegExp(`^${timer} 0\\.[23] s$`));
  });

  test('logs a transition of several nodes once', () => {
    const stops = merged(marks, { time: true })
      .map((mark) => sentenceOf(mark))
      .filter((text) => text.includes('serving:'));
    expect(stops).toEqual([expect.stringMatching(/^7002, 7003, 7004, 7005, 7006 stop serving: /)]);
  });

  test('does not date an event of a live cluster back to that of another node', () => {
    const turns = [0, 0, 250].map(
      (atMs, i) => ({ atMs, kind: 'turn', who: `700${i}`, text: 'starts serving' }) as const,
    );
    expect(merged(turns, { time: false }).map((mark) => `${mark.atMs} ${sentenceOf(mark)}`)).toEqual([
      '0 7000, 7001 start serving',
      '250 7002 starts serving',
    ]);
  });
});

test('a wall separates exactly the two sides of a partition, and the old primary is marked as stale', () => {
  const playback = run(...split(['7001'], ['7002', '7003', '7004', '7005', '7006']));
  const { picture } = playback.view(7000);
  const nodes = orderOf(playback.view(0).picture.nodes);
  const layout = computeLayout([1000, 600, 16], { nodes, proxy: undefined, clients: [], hasRing: true });
  const walls = wallsOf(layout, picture.ways);
  const isWalledOff = (a: string, b: string): boolean =>
    firstWall(walls, layout.nodes.get(a)!, layout.nodes.get(b)!) !== null;
  expect(['7004', '7002', '7003', '7006'].every((name) => isWalledOff('7001', name))).toBe(true);
  expect(isWalledOff('7002', '7003')).toBe(false);
  expect(wallsOf(layout, picture.ways.slice(1))).toEqual([]);
  expect(badges(picture, '7001')).toContain('stale primary');
  expect(badges(picture, '7002')).toEqual([]);
});

test('a console command with two keys pins both to the ring', () => {
  const { picture, marks } = run(type('7002', 'MSET user:1 Ada user:2 Grace')).view(100);
  const pins = pinsOf('user:1', clientsOf(picture.clients, marks), marks, 100);
  expect(pins.map(({ label }) => label)).toEqual(['user:1 → slot 10778', 'user:2 → slot 6777']);
});

test('an open slot shows as MIGRATING and IMPORTING, and a client keeps the ASK that it followed', () => {
  const { picture, marks } = run(
    type('7002', 'CLUSTER SETSLOT 3216 IMPORTING ‹7001›'),
    type('7001', 'CLUSTER SETSLOT 3216 MIGRATING ‹7002›'),
    visit('7001', 'SET {tea}:white 8'),
  ).view(1500);
  expect([badges(picture, '7001'), badges(picture, '7002')]).toEqual([['MIGRATING 3216'], ['IMPORTING 3216']]);
  const clients = clientsOf(picture.clients, marks);
  expect(clients).toMatchObject([{ answer: 'OK', redirection: { kind: 'ASK', from: '7001', to: '7002' } }]);
  expect(pinsOf(undefined, clients, marks, 1500)).toMatchObject([{ slot: 3216 }]);
});

describe.each([1, 4])('%i background clients', (count) => {
  const playback = run({ kind: 'clients', count });
  const pictures = (fromMs: number) => Array.from({ length: 100 }, (_, i) => playback.view(fromMs + i * 50).picture);
  const healthy = pictures(1);
  playback.act(5000, { kind: 'failover', node: '7004', how: 'PLAIN' });
  const later = [...pictures(5000), ...pictures(10_000)];
  const diagramFor = (picture: Snapshot) => {
    const { nodes } = healthy[0];
    const subject = { picture, atMs: picture.atMs, marks: [], initialNodes: nodes, order: orderOf(nodes), focus: [] };
    return diagramOf(subject, [1079, 590, 16], (text, size) => text.length * size * 0.6);
  };

  test('send each request to the owner of its key', () => {
    expect(healthy.at(-1).clients[0].acknowledged).toBeGreaterThan(0);
    expect(healthy.flatMap(({ clients }) => clients.flatMap(({ redirection }) => redirection ?? []))).toEqual([]);
  });

  test('explain a MOVED after a failover, and have a line to the node that will reply', () => {
    const isMoved = ({ answer }) => answer?.includes('MOVED');
    const picture = later.find(({ clients }) => clients.some(isMoved));
    const at = picture.clients.findIndex(isMoved);
    expect(cardLinesOf(clientsOf(picture.clients, [])[at]).at(-1).text).toBe('MOVED: 7004 owns the key');
    const { routes, boxes } = diagramFor(picture);
    expect(overlap(boxes.get('7004'), boxAt(routes[at].points.at(-1)), 24)).toBe(true);
  });

  test('have a card that is only as high as its lines', () => {
    expect(diagramFor(healthy[0]).boxes.get('client-1').height).toBeLessThan(3 * 16);
  });
});
