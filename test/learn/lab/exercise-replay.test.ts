import { expect, test } from 'vitest';
import { boxAt, overlap } from '../../../src/learn/lab/page/stage/boxes.js';
import { clientsOf, visitorTitle } from '../../../src/learn/lab/page/stage/clients.js';
import { diagramOf } from '../../../src/learn/lab/page/stage/diagram.js';
import { between } from '../../../src/learn/lab/page/stage/layout.js';
import { orderOf } from '../../../src/learn/lab/page/stage/shards.js';
import { ADAPTERS } from '../../../src/learn/exercises/adapters.js';
import { grade } from '../../../src/learn/exercises/grade.js';
import { readLink } from '../../../src/learn/playback/link.js';
import { ScenarioRun } from '../../../src/learn/playback/scenario-run.js';
import { open } from '../exercises/replay.js';
import { DESKTOP, LAPTOP, PHONE } from './lesson-steps.js';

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

test.each(Object.entries(ADAPTERS))(
  'the client in %s is redis-cli unless the exercise replaces it',
  (name, adapter) => {
    expect(visitorTitle(name)).toBe('router' in adapter ? 'your client' : 'redis-cli');
  },
);

test('the label of a cut diagonal lies on it, and not on the intact diagonal', () => {
  const source = 'const hasFailed = ({ reports, primaries }) => reports >= primaries / 2;';
  const { playback, atMs } = open(grade('failure', source, { startWith: 'Two of four primaries lose a link' }).link);
  const { picture, marks } = playback.view(atMs);
  const subject = { picture, marks, atMs, initialNodes: picture.nodes, order: orderOf(picture.nodes), focus: [] };
  for (const { width, alone } of [DESKTOP, LAPTOP, PHONE]) {
    const { layout, labels } = diagramOf(subject, alone, (text, size) => 0.6 * size * text.length);
    const cutsOn = (from: string, to: string) => {
      const [a, b] = [layout.nodes.get(from)!, layout.nodes.get(to)!];
      const points = Array.from({ length: 200 }, (_, i) => boxAt(between(a, b, i / 200)));
      return labels.filter(({ badge, box }) => badge.text === 'cut' && points.some((point) => overlap(box, point)));
    };
    expect([cutsOn('7001', '7003').length, cutsOn('7002', '7004').length], `${width} pixels`).toEqual([1, 0]);
  }
});
