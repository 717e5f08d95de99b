/** Tests the worker RPC in one thread, passing messages through `structuredClone`. */
import { expect, test } from 'vitest';
import { PlaybackHost } from '../../../src/learn/lab/playback-host.js';
import { type WorkerPort, type CallResult, WorkerBackend } from '../../../src/learn/lab/worker-backend.js';

const SCENARIO = { seed: 1, primaries: 0, replicasEach: 0, loners: 1, clients: 0, conf: [], lesson: null, steps: [] };

function createBackend(): WorkerBackend {
  const host = new PlaybackHost({ lessons: [], lua: null });
  let onMessage: (event: { data: CallResult }) => void = () => {};
  const line: WorkerPort = {
    addEventListener: (kind: string, listener: never) => {
      if (kind === 'message') onMessage = listener;
    },
    postMessage: (call) =>
      queueMicrotask(() => onMessage({ data: structuredClone(host.handle(structuredClone(call))) })),
  };
  return new WorkerBackend(line);
}

test('concurrent calls each resolve with their own result', async () => {
  const backend = createBackend();
  const [, view, scenario] = await Promise.all([
    backend.open(SCENARIO),
    backend.view(500),
    backend.act(600, { kind: 'kill', node: '7001' }),
  ]);
  expect(view.picture.nodes.map(({ name, life }) => [name, life])).toEqual([['7001', 'runs']]);
  expect(scenario.steps).toEqual([{ atMs: 600, action: { kind: 'kill', node: '7001' } }]);
  expect((await backend.view(700)).picture.nodes[0]?.life).toBe('dead');
});

test('an error in the worker rejects the call with its message', async () => {
  await expect(createBackend().view(0)).rejects.toThrow('no run is open');
});
