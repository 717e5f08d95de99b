/** Tests the worker RPC in one thread, passing messages through `structuredClone`. */
import { expect, test } from 'vitest';
import { ShowHost } from '../../src/lab/show-host.js';
import { type Line, type Outcome, WorkerSpectacle } from '../../src/lab/worker-spectacle.js';

const PLOT = { seed: 1, primaries: 0, replicasEach: 0, loners: 1, clients: 0, conf: [], lesson: null, steps: [] };

function spectacle(): WorkerSpectacle {
  const host = new ShowHost({ lessons: [], lua: null });
  let hear: (event: { data: Outcome }) => void = () => {};
  const line: Line = {
    addEventListener: (kind: string, listener: never) => {
      if (kind === 'message') hear = listener;
    },
    postMessage: (call) => queueMicrotask(() => hear({ data: structuredClone(host.answer(structuredClone(call))) })),
  };
  return new WorkerSpectacle(line);
}

test('concurrent calls each resolve with their own result', async () => {
  const there = spectacle();
  const [, view, plot] = await Promise.all([
    there.open(PLOT),
    there.look(500),
    there.act(600, { kind: 'kill', node: '7001' }),
  ]);
  expect(view.picture.nodes.map(({ name, life }) => [name, life])).toEqual([['7001', 'runs']]);
  expect(plot.steps).toEqual([{ atMs: 600, deed: { kind: 'kill', node: '7001' } }]);
  expect((await there.look(700)).picture.nodes[0]?.life).toBe('dead');
});

test('an error in the worker rejects the call with its message', async () => {
  await expect(spectacle().look(0)).rejects.toThrow('no run is open');
});
