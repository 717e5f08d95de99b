/** Every lesson finishes, shows what its text claims, and has the task result that docs/TEACHING.md gives. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { LESSONS } from '../../../src/sim/lessons/table.js';
import { join, split, type } from '../../../src/sim/lessons/see.js';
import type { Deed, Picture } from '../../../src/sim/playback/terms.js';
import { Course } from './course.js';

const TEACHING = readFileSync(new URL('../../../docs/TEACHING.md', import.meta.url), 'utf8');

const kill = (node: string): Deed => ({ kind: 'kill', node });
const start = (node: string): Deed => ({ kind: 'start', node });

const nodeIn = ({ nodes }: Picture, name: string) => nodes.find((node) => node.name === name)!;

/** Finds a new seed for `src/sim/lessons/tie.ts` when the current one no longer splits the vote. */
function seedWithTie(): number {
  for (let seed = 1; ; seed++) if (new Course('tie', seed).isOver) return seed;
}

/** The assertions for each lesson and its task. */
const CLAIMS: Readonly<Record<string, (course: Course) => void>> = {
  meeting(course) {
    expect(course.said('answer', 0)).toEqual(['(error) CLUSTERDOWN Hash slot not served']);
    expect(nodeIn(course.seen(1)[0]!, '7001').knows).toEqual([]);
    expect(course.said('typed', 2).some((line) => line.includes('7002'))).toBe(false);
    expect([...nodeIn(course.seen(3)[0]!, '7002').knows].sort()).toEqual(['7001', '7003', '7004']);
    course.act(kill('7001'));
    course.pass(6000);
    expect(course.node('7004')).toMatchObject({ role: 'primary', slots: [[0, 5460]], state: 'ok' });
  },

  slots(course) {
    const answers = [0, 1, 3, 4].map((scene) => course.said('answer', scene));
    expect(answers).toEqual([
      ['(integer) 10778'],
      ['(error) MOVED 10778 10.0.0.2:7002'],
      ["(error) CROSSSLOT Keys in request don't hash to the same slot"],
      ['OK'],
    ]);
  },

  gossip(course) {
    expect(course.said('deed', 2)).toHaveLength(1);
    const counts = course.seen(2).map(({ nodes }) => nodes.filter(({ knows }) => knows.includes('7007')).length);
    expect(counts.some((count) => count > 0 && count < 6)).toBe(true); // not all at once
    expect(course.said('answer', 5)).toEqual(['(error) MOVED 5 10.0.0.7:7007']);
    const suspectedAfter = (ms: number): boolean => {
      course.act({ kind: 'pause', node: '7003' });
      course.pass(ms);
      const isSuspected = course.picture.nodes.some(({ suspects, failed }) =>
        [...suspects, ...failed].includes('7003'),
      );
      course.act({ kind: 'resume', node: '7003' });
      course.pass(1000);
      return isSuspected;
    };
    expect([suspectedAfter(1000), suspectedAfter(4000)]).toEqual([false, true]);
  },

  suspicion(course) {
    expect(course.seen(1).flatMap(({ nodes }) => nodes.flatMap(({ failed }) => failed))).toEqual([]);
    expect(course.seen(1).every((picture) => nodeIn(picture, '7003').suspects.length === 0)).toBe(true);
    expect(course.said('answer', 4)).toEqual(['(error) CLUSTERDOWN The cluster is down']);
    course.act(kill('7001'), kill('7003'));
    course.pass(9000);
    expect(course.node('7002')).toMatchObject({ suspects: ['7001', '7003'], failed: [], state: 'fail' });
  },

  election(course) {
    const [before, after] = [course.seen(0)[0]!, course.picture];
    expect(nodeIn(course.seen(1)[0]!, '7005').keys).toBeGreaterThan(0);
    const election = course.seen(3)[0]!;
    expect(nodeIn(election, '7005').election).toMatchObject({ votes: 0, needed: 2 });
    expect(nodeIn(after, '7005').configEpoch).toBeGreaterThan(
      Math.max(...before.nodes.map((node) => node.currentEpoch)),
    );
    course.act(kill('7005'));
    course.pass(6000);
    expect(course.node('7002')).toMatchObject({ role: 'primary', state: 'ok' });
    expect(course.node('7002').configEpoch).toBe(nodeIn(after, '7005').configEpoch + 1);
  },

  tie(course) {
    const candidates = ['7004', '7007'];
    for (const picture of course.seen(2)) {
      const elections = candidates.map((name) => nodeIn(picture, name).election);
      expect(elections).toEqual([elections[1], elections[0]]); // both in one epoch
      expect(elections[0]).toMatchObject({ votes: 1, needed: 2 });
      expect(candidates.map((name) => nodeIn(picture, name).role)).toEqual(['replica', 'replica']);
    }
    const winner = candidates.find((name) => course.node(name).role === 'primary')!;
    const [other] = candidates.filter((name) => name !== winner);
    expect(course.node(winner).configEpoch).toBeGreaterThan(nodeIn(course.seen(2)[0]!, winner).election!.epoch);
    course.act(kill(winner));
    course.pass(6000);
    expect(course.node(other!)).toMatchObject({ role: 'primary', state: 'ok' });
  },

  handover(course) {
    expect(course.said('answer', 2)).toEqual([]);
    expect(course.said('answer', 3)).toEqual(['(error) MOVED 5176 10.0.0.4:7004']);
    expect(course.lost).toBe(0);
    course.act({ kind: 'failover', node: '7001', how: 'PLAIN' });
    course.pass(4000);
    expect(course.node('7001')).toMatchObject({ role: 'primary', state: 'ok' });
    expect(course.picture.clients.reduce((sum, client) => sum + client.acknowledged, 0)).toBeGreaterThan(10);
    expect(course.lost).toBe(0);
  },

  'split-brain'(course) {
    const answers = [0, 1, 2, 3].map((scene) => course.said('answer', scene));
    expect(answers).toEqual([['OK'], ['OK'], ['(error) CLUSTERDOWN The cluster is down'], ['"10"']]);
    expect(course.lost).toBeGreaterThan(0);
    course.act(...split(['7001', '7004'], ['7002', '7003', '7005', '7006']));
    course.pass(5000);
    expect(course.picture.nodes.map(({ state }) => state)).toEqual(Array(6).fill('fail'));
  },

  wait(course) {
    expect([0, 1].map((scene) => course.said('answer', scene))).toEqual([
      ['OK', '(integer) 1'],
      ['OK', '(integer) 0'],
    ]);
    course.act(type('7004', 'GET moon'), start('7001'), join(['7001'], ['7004'])[0]!);
    course.pass(4000);
    course.act(type('7004', 'SET moon new'), type('7004', 'WAIT 1 500'));
    course.pass(1000);
    expect(course.said('answer', 4)).toEqual(['"full"', 'OK', '(integer) 1']);
  },

  ask(course) {
    expect(course.said('answer', 1)).toEqual(['OK', 'OK', '"3"']);
    expect(course.said('answer', 2)).toEqual(['(error) ASK 3216 10.0.0.2:7002']);
    expect(course.said('answer', 5)).toEqual(['(error) MOVED 3216 10.0.0.2:7002']);
    expect(course.node('7002').keys).toBe(3);
    course.act({ kind: 'clients', count: 3 }, { kind: 'move', from: '7001', to: '7003', slots: [0, 9] });
    course.pass(20_000);
    expect(course.node('7003').slots[0]).toEqual([0, 9]);
    expect(course.lost).toBe(0);
  },

  spare(course) {
    const isBare = course.seen(2)[0]!.nodes.every(({ life, primary }) => life === 'dead' || primary !== '7001');
    expect(isBare).toBe(true);
    const heir = course.picture.nodes.find(({ role, keys }) => role === 'primary' && keys === 1)!;
    expect(['7005', '7006', '7008', '7009']).toContain(heir.name);
    course.act(start('7001'), start('7004'), start('7007'));
    course.pass(3000);
    expect(['7001', '7004', '7007'].map((name) => course.node(name).primary)).toEqual(Array(3).fill(heir.name));
  },

  empty(course) {
    const failed = course
      .seen(1)
      .concat(course.seen(2))
      .flatMap(({ nodes }) => nodes.flatMap((node) => node.failed));
    expect(failed).toEqual([]);
    expect(course.node('7004')).toMatchObject({ role: 'primary', keys: 3 });
    course.act(type('7001', 'CONFIG SET cluster-replica-no-failover yes'), kill('7004'), start('7004'));
    course.pass(6000);
    expect(['7001', '7004'].map((name) => course.node(name).keys)).toEqual([0, 0]);
  },
};

describe('lessons', () => {
  it.each(LESSONS.map(({ name }) => name))('%s finishes and shows what its text claims', (name) => {
    const course = new Course(name);
    if (name === 'tie' && !course.isOver) expect.fail(`The vote is no longer split. Use seed ${seedWithTie()}.`);
    expect(course.marks.filter(({ kind }) => kind === 'refusal')).toEqual([]);
    expect(course.isOver).toBe(true);
    const { title, shows } = course.lesson;
    expect(TEACHING).toContain(`| ${title} | ${shows} | ${Math.round(course.atMs / 1000)} |`);
    CLAIMS[name]!(course);
  });
});
