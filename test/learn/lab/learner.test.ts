/** What the page does around an answer: rewinds, broken scenes and quick actions. */
import { expect, test } from 'vitest';
import { fixesOf } from '../../../src/learn/lab/page/controls/faults.js';
import { narrationOf } from '../../../src/learn/lab/page/story/narration.js';
import { kill, split, type, visit } from '../../../src/learn/lessons/helpers.js';
import type { Action } from '../../../src/learn/playback/types.js';
import { Learner } from './learner.js';

const MOVE: Action = { kind: 'move', from: '7002', to: '7003', slots: [3216, 3216] };

test.each([
  ['Back', ({ lab }: Learner) => lab.previousScene()],
  ['Back 3 s', ({ lab }: Learner) => lab.player.jump(-3000)],
])('%s takes back a wrong answer, so Continue leads to the question as it was asked', async (_name, rewind) => {
  const learner = await Learner.atQuestion('atomic');
  expect((await learner.answer([MOVE]))?.kind).toBe('incorrect');
  rewind(learner);
  await learner.settle();
  await learner.continueToQuestion();
  expect(learner.lab.scenario.steps).toEqual([]);
  expect((await learner.solve())?.kind).toBe('correct');
});

test('a rewind takes back an action that has not reached the simulator yet', async () => {
  const { lab } = await Learner.atQuestion('atomic');
  void lab.act(MOVE);
  lab.previousScene();
  await new Promise((resolve) => setImmediate(resolve));
  expect(lab.scenario.steps).toEqual([]);
});

test('an answer that is still on its way does not start playback after Try again or a link', async () => {
  const { lab, lesson } = await Learner.atQuestion('atomic');
  const { scenario, player } = lab;
  const askedAtMs = player.targetMs;
  for (const leave of [() => lab.tryAgain(lesson), () => lab.open(scenario, askedAtMs)]) {
    await Promise.all([lab.act(MOVE), leave()]);
    expect([player.isPlaying, lab.scenario.steps]).toEqual([false, []]);
  }
});

test('a link to an earlier time keeps its actions, and so does a rewind outside a lesson', async () => {
  const learner = await Learner.atQuestion('atomic');
  const { lab } = learner;
  await learner.answer([MOVE]);
  await lab.open(lab.scenario, 0);
  await learner.settle();
  expect(lab.scenario.steps).toHaveLength(1);
  await lab.open({ ...lab.scenario, lesson: null }, 4000);
  await learner.seek(0);
  expect(lab.scenario.steps).toHaveLength(1);
});

test('the page tells an answer that is being judged from one that has its verdict', async () => {
  const learner = await Learner.atQuestion('slots');
  const { lab } = learner;
  expect(lab.isJudging).toBe(false);
  await learner.answer([type('7001', 'PING')]);
  expect([lab.isJudging, lab.verdict?.kind, lab.hasHint]).toEqual([false, 'unfinished', false]);
  await learner.answer([kill('7001')], 1000);
  expect([lab.isJudging, lab.verdict]).toEqual([true, undefined]);
});

test('the PFAIL lesson explains a leftover report, and accepts the same kills a second later', async () => {
  const learner = await Learner.atQuestion('suspicion');
  expect(learner.lesson.question.given).toContain('7002');
  for (const other of ['7001', '7003']) {
    const kills = [kill(other), kill('7002')];
    expect((await learner.answer(kills))?.text).toContain(`${other} died before it withdrew its earlier report`);
    await learner.tryAgain();
    await learner.pass(1000);
    expect((await learner.answer(kills))?.kind).toBe('correct');
    await learner.tryAgain();
  }
});

test('a request of the cluster client is judged by its final reply', async () => {
  const learner = await Learner.atQuestion('slots');
  expect((await learner.answer([visit('7001', 'MSET {user:1}:a 1 {user:1}:b 2')]))?.kind).toBe('correct');
});

test('an action that changes a scene stops its narration, and the scene can be restarted', async () => {
  const learner = await Learner.start('ask');
  const { lab, lesson } = learner;
  await learner.seek(2500);
  const { scene } = lab.progress;
  await learner.answer([type('7003', 'CLUSTER NODES')], 100);
  expect(lab.breakage).toBeUndefined();
  await learner.answer([kill('7001')], 3000);
  expect(lab.breakage?.text).toBe('Your action has changed the scene: 7001 is killed.');
  expect(narrationOf(lab).text).toBe('7002 reports that the cluster is down.');
  await lab.restartScene(lab.breakage!);
  await learner.pass(1);
  expect([lab.breakage, lab.progress.scene, lab.player.isPlaying]).toEqual([undefined, scene, true]);
  await learner.continueToQuestion();
  expect(narrationOf(lab).text).toBe(lesson.question.text);
  expect((await learner.solve())?.kind).toBe('correct');
});

test('the steps of two quick actions do not interleave', async () => {
  const { lab } = await Learner.atQuestion('slots');
  const [first, second] = [split(['7001'], ['7002']), split(['7002'], ['7003'])];
  await Promise.all([lab.act(...first), lab.act(...second)]);
  expect(lab.scenario.steps.map(({ action }) => action)).toEqual([...first, ...second]);
});

test('restoring a link ends its cut, its delay and its packet loss', async () => {
  const learner = await Learner.atQuestion('slots');
  const way = { from: '7001', to: '7002' };
  const cut = split([way.from], [way.to])[0]!;
  await learner.answer([cut, { kind: 'delay', ...way, ms: 100 }, { kind: 'lose', ...way, share: 0.1 }], 0);
  await learner.answer(learner.lab.snapshot!.ways.flatMap(fixesOf), 0);
  expect(learner.lab.snapshot!.ways).toEqual([]);
});
