/** The published figures of Redis' benchmark suite hold only if scaling keeps what each workload measures. */
import { expect, test } from 'vitest';
import { isDataWorkload, scaleDown, selectSpecs } from '../../bench/official/workloads.mjs';

const spec = (fields) => ({
  name: 'get',
  tool: 'memtier_benchmark',
  topologies: ['oss-standalone'],
  config: {},
  preload: [],
  args: [],
  ...fields,
});

test('scaling keeps the share of misses, the pipeline depth and the order of the options', () => {
  const preload = ['--command=SET __key__ x', '--key-minimum=1', '--key-maximum', '1000000', '-n', 'allkeys'];
  const commands = ['--command', 'GET __key__', '--command-ratio', '9', '--command', 'LRANGE k 0 -1'];
  const args = [...commands, '--test-time', '60', '--key-maximum=2000000', '--pipeline', '10', '-c', '50'];
  const { load, run } = scaleDown(spec({ preload, args }));
  expect(load.args).toEqual(['--command', 'SET __key__ x', '--key-minimum', '1', '--key-maximum', '50000']);
  expect(load.requests).toBe(50_000);
  expect(run).toEqual({ args: [...commands, '--key-maximum', '100000'], clients: 20, depth: 10 });
});

test.each([
  ['a small collection', 'SADD set __key__', '250'],
  ['a bitmap', 'SETBIT bits __key__ 1', '100000000'],
])('%s keeps its size', (_, command, maximum) => {
  const args = ['--command', command, '--key-maximum', maximum];
  const { load } = scaleDown(spec({ preload: [...args, '-n', '25', '-t', '10', '-c', '1'] }));
  expect(load).toMatchObject({ args, requests: 250 });
});

test('every file is selected or counted as left out', () => {
  const names = ['get-10B', 'get-100B-pipeline-10', 'set-10B'];
  const { selected, omitted } = selectSpecs([...names.map((name) => spec({ name })), spec({ hasDataset: true })]);
  expect(selected.map(({ name }) => name)).toEqual(['get-10B', 'set-10B']);
  expect(Object.values(omitted)).toEqual([1, 1]);
});

test('INFO is no data command', () => {
  const isData = (command) => isDataWorkload(spec({ args: ['--command', command] }));
  expect(['INFO all', 'GET info'].map(isData)).toEqual([false, true]);
});
