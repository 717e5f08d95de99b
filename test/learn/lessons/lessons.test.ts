/**
 * Checks that every lesson finishes, that the cluster behaves as the lesson's text says, and that its question accepts
 * the solution and rejects a typical mistake.
 */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { LESSONS } from '../../../src/learn/lessons/table.js';
import { TIE } from '../../../src/learn/lessons/tie.js';
import { after, join, kill, split, start, type, visit } from '../../../src/learn/lessons/helpers.js';
import type { Action, Snapshot } from '../../../src/learn/playback/types.js';
import { STAGES } from '../../../src/learn/course/grade.js';
import { LessonDriver } from './lesson-driver.js';

const TEACHING = readFileSync(new URL('../../../docs/learn/TEACHING.md', import.meta.url), 'utf8');
const ANSWERS = readFileSync(new URL('../../../docs/learn/ANSWERS.md', import.meta.url), 'utf8');

const nodeIn = ({ nodes }: Snapshot, name: string) => nodes.find((node) => node.name === name)!;

/** Finds a new `KILL_AT_MS` for `src/learn/lessons/tie.ts` when the current one no longer splits the vote. */
function timeWithTie(): number | null {
  const [first, ...rest] = TIE.scenes;
  for (let ms = 600; ms <= 5000; ms += 100)
    if (new LessonDriver('tie', { scenes: [{ ...first!, until: after(ms), withinMs: ms }, ...rest] }).isOver) return ms;
  return null;
}

/** The assertions for each lesson, and for further experiments after it. */
const CLAIMS: Readonly<Record<string, (driver: LessonDriver) => void>> = {
  meeting(driver) {
    expect(driver.texts('answer', 0)).toEqual(['(error) CLUSTERDOWN Hash slot not served']);
    expect(nodeIn(driver.seen(1)[0]!, '7001').knows).toEqual([]);
    expect(driver.texts('typed', 2).some((line) => line.includes('7002'))).toBe(false);
    expect([...nodeIn(driver.seen(3)[0]!, '7002').knows].sort()).toEqual(['7001', '7003', '7004']);
    driver.act(kill('7001'));
    driver.pass(6000);
    expect(driver.node('7004')).toMatchObject({ role: 'primary', slots: [[0, 5460]], state: 'ok' });
  },

  slots(driver) {
    const answers = [0, 1, 3, 4].map((scene) => driver.texts('answer', scene));
    expect(answers).toEqual([
      ['(integer) 10778'],
      ['(error) MOVED 10778 10.0.0.2:7002'],
      ["(error) CROSSSLOT Keys in request don't hash to the same slot"],
      ['OK'],
    ]);
  },

  gossip(driver) {
    expect(driver.texts('deed', 2)).toHaveLength(1);
    const counts = driver.seen(2).map(({ nodes }) => nodes.filter(({ knows }) => knows.includes('7007')).length);
    expect(counts.some((count) => count > 0 && count < 6)).toBe(true); // the nodes learn about 7007 one after another
    expect(driver.texts('answer', 5)).toEqual(['(error) MOVED 5 10.0.0.7:7007']);
    const suspectedAfter = (ms: number): boolean => {
      driver.act({ kind: 'pause', node: '7003' });
      driver.pass(ms);
      const isSuspected = driver.picture.nodes.some(({ suspects, failed }) =>
        [...suspects, ...failed].includes('7003'),
      );
      driver.act({ kind: 'resume', node: '7003' });
      driver.pass(1000);
      return isSuspected;
    };
    expect([suspectedAfter(1000), suspectedAfter(4000)]).toEqual([false, true]);
  },

  suspicion(driver) {
    expect(driver.seen(1).flatMap(({ nodes }) => nodes.flatMap(({ failed }) => failed))).toEqual([]);
    expect(driver.seen(1).every((picture) => nodeIn(picture, '7003').suspects.length === 0)).toBe(true);
    expect(driver.texts('answer', 4)).toEqual(['(error) CLUSTERDOWN The cluster is down']);
    driver.act(kill('7001'), kill('7003'));
    driver.pass(9000);
    expect(driver.node('7002')).toMatchObject({ suspects: ['7001', '7003'], failed: [], state: 'fail' });
  },

  election(driver) {
    const [before, after] = [driver.seen(0)[0]!, driver.picture];
    expect(nodeIn(driver.seen(1)[0]!, '7005').keys).toBeGreaterThan(0);
    const election = driver.seen(3)[0]!;
    expect(nodeIn(election, '7005').election).toMatchObject({ votes: 0, needed: 2 });
    expect(nodeIn(after, '7005').configEpoch).toBeGreaterThan(
      Math.max(...before.nodes.map((node) => node.currentEpoch)),
    );
    driver.act(kill('7005'));
    driver.pass(6000);
    expect(driver.node('7002')).toMatchObject({ role: 'primary', state: 'ok' });
    expect(driver.node('7002').configEpoch).toBe(nodeIn(after, '7005').configEpoch + 1);
  },

  tie(driver) {
    const candidates = ['7004', '7007'];
    for (const picture of driver.seen(2)) {
      const elections = candidates.map((name) => nodeIn(picture, name).election);
      expect(elections).toEqual([elections[1], elections[0]]); // both candidates run in the same epoch
      expect(elections[0]).toMatchObject({ votes: 1, needed: 2 });
      expect(candidates.map((name) => nodeIn(picture, name).role)).toEqual(['replica', 'replica']);
    }
    const winner = candidates.find((name) => driver.node(name).role === 'primary')!;
    const [other] = candidates.filter((name) => name !== winner);
    expect(driver.node(winner).configEpoch).toBeGreaterThan(nodeIn(driver.seen(2)[0]!, winner).election!.epoch);
    driver.act(kill(winner));
    driver.pass(6000);
    expect(driver.node(other!)).toMatchObject({ role: 'primary', state: 'ok' });
  },

  handover(driver) {
    expect(driver.texts('answer', 2)).toEqual([]);
    expect(driver.texts('answer', 3)).toEqual(['(error) MOVED 5176 10.0.0.4:7004']);
    expect(driver.lost).toBe(0);
    driver.act({ kind: 'failover', node: '7001', how: 'PLAIN' });
    driver.pass(4000);
    expect(driver.node('7001')).toMatchObject({ role: 'primary', state: 'ok' });
    expect(driver.picture.clients.reduce((sum, client) => sum + client.acknowledged, 0)).toBeGreaterThan(10);
    expect(driver.lost).toBe(0);
  },

  'split-brain'(driver) {
    const answers = [0, 1, 2, 3].map((scene) => driver.texts('answer', scene));
    expect(answers).toEqual([['OK'], ['OK'], ['(error) CLUSTERDOWN The cluster is down'], ['"10"']]);
    expect(driver.lost).toBeGreaterThan(0);
    driver.act(...split(['7001', '7004'], ['7002', '7003', '7005', '7006']));
    driver.pass(5000);
    expect(driver.picture.nodes.map(({ state }) => state)).toEqual(Array(6).fill('fail'));
  },

  wait(driver) {
    expect([0, 1].map((scene) => driver.texts('answer', scene))).toEqual([
      ['OK', '(integer) 1'],
      ['OK', '(integer) 0'],
    ]);
    driver.act(type('7004', 'GET moon'), start('7001'), join(['7001'], ['7004'])[0]!);
    driver.pass(4000);
    driver.act(type('7004', 'SET moon new'), type('7004', 'WAIT 1 500'));
    driver.pass(1000);
    expect(driver.texts('answer', 4)).toEqual(['"full"', 'OK', '(integer) 1']);
  },

  quorum(driver) {
    const { counterpart, measures } = driver.lesson.comparison;
    const plain = new LessonDriver('quorum', counterpart);
    const answers = (run) =>
      run.marks.filter(({ kind, who }) => kind === 'answer' && who === '7001').map(({ text }) => text);
    expect(answers(plain)).toEqual(['OK', 'OK']);
    expect(answers(driver)).toEqual(['OK', 'Error: Server closed the connection']);
    expect([plain.lost > 0, driver.lost]).toEqual([true, 0]);
    expect(driver.seen(2).map((picture) => nodeIn(picture, '7004').election?.needed)).toContain(4);
    const [, reply, stalled] = measures.map((measure) => measure.of(driver.marks) - measure.of(plain.marks));
    expect([reply > 0, stalled > 1000]).toEqual([true, true]);
  },

  ask(driver) {
    expect(driver.texts('answer', 1)).toEqual(['OK', 'OK', '"3"']);
    expect(driver.texts('answer', 2)).toEqual(['(error) ASK 3216 10.0.0.2:7002']);
    expect(driver.texts('answer', 5)).toEqual(['(error) MOVED 3216 10.0.0.2:7002']);
    expect(driver.node('7002').keys).toBe(3);
    driver.act({ kind: 'clients', count: 3 }, { kind: 'move', from: '7001', to: '7003', slots: [0, 9] });
    driver.pass(20_000);
    expect(driver.node('7003').slots[0]).toEqual([0, 9]);
    expect(driver.lost).toBe(0);
  },

  spare(driver) {
    const isOrphaned = driver.seen(2)[0]!.nodes.every(({ life, primary }) => life === 'dead' || primary !== '7001');
    expect(isOrphaned).toBe(true);
    const promoted = driver.picture.nodes.find(({ role, keys }) => role === 'primary' && keys === 1)!;
    expect(['7005', '7006', '7008', '7009']).toContain(promoted.name);
    driver.act(start('7001'), start('7004'), start('7007'));
    driver.pass(3000);
    expect(['7001', '7004', '7007'].map((name) => driver.node(name).primary)).toEqual(Array(3).fill(promoted.name));
  },

  // test/e2e/learn/backlog-lesson.test.ts gets the same counts from Redis.
  backlog(driver) {
    const ends = [...[0, 1, 3, 4].map((scene) => driver.seen(scene).at(-1)), driver.picture];
    expect(ends.map((picture) => ({ ...nodeIn(picture, '7001').syncs, keys: nodeIn(picture, '7004').keys }))).toEqual([
      { full: 1, partial: 0, keys: 1 },
      { full: 1, partial: 0, keys: 1 },
      { full: 1, partial: 1, keys: 2 },
      { full: 1, partial: 1, keys: 2 },
      { full: 2, partial: 1, keys: 3 },
    ]);
    expect(nodeIn(ends[3], '7001').offset - nodeIn(ends[3], '7004').offset).toBeGreaterThan(50 * 1024);
    expect(driver.marks.filter(({ kind }) => kind === 'turn')).toEqual([]);
    const overflow = [type('7001', 'CLIENT KILL TYPE replica'), type('7001', 'SET moon ‹50KB›')];
    expect(driver.answer(...overflow).text).toContain('without writes');
    expect(driver.answer(kill('7001')).text).toContain('must keep running');
  },

  empty(driver) {
    const failed = driver
      .seen(1)
      .concat(driver.seen(2))
      .flatMap(({ nodes }) => nodes.flatMap((node) => node.failed));
    expect(failed).toEqual([]);
    expect(driver.node('7004')).toMatchObject({ role: 'primary', keys: 3 });
    driver.act(type('7001', 'CONFIG SET cluster-replica-no-failover yes'), kill('7004'), start('7004'));
    driver.pass(6000);
    expect(['7001', '7004'].map((name) => driver.node(name).keys)).toEqual([0, 0]);
  },

  atomic(driver) {
    expect(driver.texts('answer', 2)).toEqual(['OK']);
    const copying = driver.seen(2)[0]!;
    expect(nodeIn(copying, '7001').atomicMigration).toEqual({
      direction: 'export',
      peer: '7002',
      slots: [[3216, 3216]],
    });
    expect(nodeIn(copying, '7002').atomicMigration).toMatchObject({ direction: 'import', peer: '7001' });
    expect(nodeIn(driver.seen(3)[0]!, '7001').keys).toBe(3);
    expect(driver.texts('answer', 4)).toEqual(['(error) MOVED 3216 10.0.0.2:7002', '"8"']);
    expect(driver.picture.nodes.map(({ keys }) => keys)).toEqual([0, 3, 0]);
    expect(driver.picture.nodes.map(({ atomicMigration }) => atomicMigration)).toEqual([null, null, null]);
  },

  sentinel(driver) {
    expect(driver.texts('answer', 1)).toEqual(['1) "10.0.0.1"\n2) "6379"']);
    expect(driver.texts('turn', 2)).toContain('marks 6379 as SDOWN');
    expect(driver.texts('turn', 3)).toContain('marks 6379 as ODOWN');
    const promoted = driver.picture.nodes.find(({ role }) => role === 'primary')!;
    expect(driver.texts('answer', 5)).toEqual([expect.stringContaining(`2) "${promoted.name}"`)]);
    expect(nodeIn(driver.seen(6)[1]!, '6379')).toMatchObject({ role: 'primary', keys: 0 });
    expect(driver.node('6379')).toMatchObject({ kind: 'standalone', primary: promoted.name, keys: 1 });
    const sentinelTraffic = driver.seen(1).flatMap(({ flights }) => flights.filter(({ to }) => to === '26379'));
    expect(new Set(sentinelTraffic.map(({ look }) => look))).toEqual(new Set(['request', 'reply']));
    driver.act(type('26380', 'PING'), { kind: 'clients', count: 1 }, { kind: 'failover', node: '6379', how: 'PLAIN' });
    driver.pass(100);
    expect(driver.texts('answer', 7)).toEqual(['PONG']);
    expect(driver.texts('refusal', 7)).toEqual([
      expect.stringContaining('need a cluster'),
      '6379 is not a cluster node',
    ]);
  },

  proxy(driver) {
    expect([0, 1, 3, 4].map((scene) => driver.texts('answer', scene))).toEqual([['OK'], ['OK'], ['"Ada"'], ['"full"']]);
    expect(['7001', '7002', '7003'].map((name) => nodeIn(driver.seen(2)[0]!, name).keys)).toEqual([1, 2, 1]);
    const sentByProxy = driver.seen(3).flatMap(({ flights }) => flights.filter(({ from }) => from === '7777'));
    expect(sentByProxy.map(({ to }) => to)).toEqual(expect.arrayContaining(['7002', '7003']));
    driver.act(kill('7777'), start('7777'), type('7777', 'PING'), { kind: 'clients', count: 2 });
    driver.pass(5000);
    expect(driver.texts('refusal', 6)).toEqual(['7777 is still starting']);
    const clients = driver.picture.clients.filter(({ acknowledged }) => acknowledged > 0);
    expect(clients.map(({ node }) => node)).toEqual(['7777', '7777']);
    expect(driver.lost).toBe(0);
  },
};

/** A typical wrong answer to each lesson's question, and a part of the explanation that it gets. */
const MISTAKES: Readonly<Record<string, readonly [explanation: string, ...actions: Action[]]>> = {
  meeting: ['7002 has no replica', kill('7002')],
  slots: ['7002 owns that slot', type('7001', 'MSET {user:1}:a 1 {user:1}:b 2')],
  gossip: ['shorter than the node timeout', { kind: 'pause', node: '7003' }, { kind: 'resume', node: '7003' }],
  suspicion: ['7001 is FAIL', kill('7001')],
  election: ['not the primary of 7002', kill('7001')],
  tie: ['several replicas', kill('7002')],
  handover: ['7004 got the command', type('7004', 'CLUSTER FAILOVER')],
  'split-brain': ['which elected it', ...split(['7004'], ['7001', '7002', '7003', '7005', '7006'])],
  wait: ['No replica has the write', type('7004', 'SET moon new'), type('7004', 'WAIT 1 500')],
  quorum: ['rejoined the in-sync set', { kind: 'resume', node: '7001' }],
  ask: ['migrated other slots', { kind: 'move', from: '7001', to: '7003', slots: [0, 1] }],
  atomic: ['that is to receive the slot', type('7002', 'CLUSTER MIGRATION IMPORT 3216 3216')],
  spare: ['does not serve this key', type('7002', 'GET moon')],
  backlog: ['partial resynchronization was enough', type('7001', 'CLIENT KILL TYPE replica')],
  empty: ['7001 took over', kill('7004'), start('7004')],
  sentinel: ['Two sentinels are a quorum', kill('26381'), kill('6381')],
  proxy: ['could route or split', type('7777', 'MGET moon city')],
};

describe('lessons', () => {
  it.each(LESSONS.map(({ name }) => name))(
    'lesson %s finishes, and the cluster behaves as its text and its question describe',
    (name) => {
      const driver = new LessonDriver(name);
      if (name === 'tie' && !driver.isOver)
        expect.fail(`The vote is no longer split. Set KILL_AT_MS to ${timeWithTie()}.`);
      expect(driver.marks.filter(({ kind }) => kind === 'refusal' || kind === 'broken')).toEqual([]);
      expect(driver.isOver).toBe(true);
      const { title, summary, scenes, question } = driver.lesson;
      const number = LESSONS.findIndex((lesson) => lesson.name === name) + 1;
      const link = `[${title}](http://127.0.0.1:8379/#lesson=${name})`;
      expect(TEACHING).toContain(
        `| ${number} | \`${name}\` | ${link} | ${summary} | ${Math.round(driver.atMs / 1000)} |`,
      );
      expect(ANSWERS).toContain(`| ${title} | ${question.text} |`);
      const asked = driver.picture;
      const names = asked.nodes.map((node) => node.name);
      expect(names).toEqual(expect.arrayContaining(scenes.flatMap(({ focus }) => focus)));
      CLAIMS[name]!(driver);

      const [explanation, ...mistake] = MISTAKES[name]!;
      driver.rewind();
      expect(driver.answer(...mistake)).toMatchObject({
        kind: 'incorrect',
        text: expect.stringContaining(explanation),
      });
      driver.rewind();
      expect(driver.answer(...question.solution(asked))).toMatchObject({ kind: 'correct' });
    },
  );

  it('a student can try again after an incorrect answer, and a correct answer ends the checks', () => {
    const driver = new LessonDriver('slots');
    const mset = (line: string) => driver.answer(type('7002', line))?.kind;
    expect(mset('MSET cart full total 20')).toBe('incorrect');
    expect(mset('MSET {user:1} 1')).toBe('incorrect');
    expect(mset('mset {user:1}a 1 {user:1}b 2')).toBe('correct');
    expect(mset('MSET cart full total 20')).toBeUndefined();
  });

  // biome-ignore format: a table
  it.each([
    ['meeting',  kill('9999'),                    'An action failed: there is no node 9999.'],
    ['meeting',  type('7001', 'PING'),            '7001 replied: PONG.'],
    ['meeting',  type('7001', 'BLPOP moon 0'),    '7001 has not replied to BLPOP moon 0.'],
    ['spare',    visit('7001', 'PING'),           '7001 did not reply.'],
    ['meeting',  { kind: 'add' },                 '7005 was added.'],
    ['meeting',  { kind: 'clients', count: 1 },   'No node has failed, changed its role or got slots.'],
    ['meeting',  { kind: 'pause', node: '7001' }, '7001 is paused. 7001 is marked FAIL. 7004 became a primary.'],
    ['slots',    kill('7001'),                    '7001 is down. 7001 is marked FAIL. 7002 and 7003 stopped serving.'],
    ['sentinel', kill('6379'),                    '6379 is down. 6379 is marked SDOWN.'],
  ])('an unforeseen answer in %s is told what the cluster did and what is still needed: %j', (name, action, effects) => {
    const driver = new LessonDriver(name);
    const text = `${effects} The question still asks for ${driver.lesson.question.goal}.`;
    expect(driver.answer(action)).toMatchObject({ kind: 'unfinished', text });
  });

  it('a flag that only a minority has set is not reported as the view of the cluster', () => {
    const isolation = split(['7004'], ['7001', '7002', '7003', '7005', '7006']);
    expect(new LessonDriver('backlog').answer(...isolation)?.text).toContain(
      '7004 is marked FAIL. 5 nodes are marked PFAIL by 7004.',
    );
  });

  it('a FAIL that rests on a report from an earlier scene is not blamed on a slow student', () => {
    expect(new LessonDriver('suspicion').answer(kill('7001'), kill('7002'))?.text).toContain('its earlier report');
  });

  it('an answer can continue after the verdict on each of its steps', () => {
    const driver = new LessonDriver('empty');
    const kinds = driver.lesson.question.solution(driver.picture).map((action) => driver.answer(action)?.kind);
    expect(kinds).toEqual(['unfinished', 'unfinished', 'correct']);
  });
});

it('has the lesson that each stage of the course project links', () => {
  for (const { lesson } of STAGES) expect(LESSONS.map(({ name }) => name)).toContain(lesson);
});
