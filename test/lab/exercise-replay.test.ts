import { expect, test } from 'vitest';
import { clientsOf } from '../../src/lab/page/stage/clients.js';
import { grade } from '../../src/sim/exercises/grade.js';
import { readLink } from '../../src/sim/playback/link.js';
import { ScenarioRun } from '../../src/sim/playback/scenario-run.js';

test.each([
  ['fail', false],
  ['follow', true],
])('a client whose action after MOVED is %s gets a retry arrow: %s', (action, followsRedirections) => {
  const { scenario, atMs } = readLink(grade('client', `const nextStep = () => ({ action: '${action}' });`).link);
  const run = new ScenarioRun(scenario, { lessons: [], lua: null });
  run.runTo(atMs);
  const clients = clientsOf(run.recording.snapshot(atMs).clients, run.recording.marks);
  expect(clients).toMatchObject([{ redirection: { kind: 'MOVED' }, followsRedirections }]);
});
