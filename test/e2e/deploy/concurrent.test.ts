/**
 * Runs several `sextet up` concurrently, as the workers of a test runner do. Each must get a complete cluster and must
 * not configure the nodes of another.
 */
import { createServer } from 'node:net';
import { expect, test } from 'vitest';
import { ClusterDirectory } from '../../../src/deploy/directory/cluster-directory.js';
import { reservePorts } from '../../support/ports.mjs';
import { some } from '../../support/tries.js';
import { CliRunner } from '../cli/cli-runner.js';

const cli = new CliRunner();
const SMALL = ['--nodes', '3', '--replicas', '0', '--detach'];

test.each(some([2, 4]))('%i concurrent starts in separate directories create separate clusters', async (count) => {
  const port = String(await reservePorts());
  const dirs = Array.from({ length: count }, (_, i) => cli.newDir(`${count}-${i}`));
  const startAll = (wanted: string) =>
    Promise.all(dirs.map((dir) => cli.start('up', '--dir', dir, '--port', wanted, ...SMALL).ended));
  // Only one can have a named port.
  expect((await startAll(port)).filter((code) => code === 1).length).toBeGreaterThanOrEqual(count - 1);
  expect(await startAll('0')).toEqual(dirs.map(() => 0));
  const found = dirs.map((dir) => cli.status('--dir', dir));
  expect(found.map(({ state }) => state)).toEqual(dirs.map(() => 'ok'));
  const all = found.flatMap(({ nodes }) => nodes);
  expect(new Set(all.map((node) => node.port)).size).toBe(3 * count);
  expect(new Set(all.map((node) => node.id)).size).toBe(3 * count);
});

test.each(some([2, 4]))('%i concurrent starts in one directory share one cluster', async (count) => {
  const dir = cli.newDir(`same-${count}`);
  const starts = Array.from({ length: count }, () => cli.start('up', '--dir', dir, '--port', '0', ...SMALL));
  expect(await Promise.all(starts.map(({ ended }) => ended))).toEqual(starts.map(() => 0));
  expect(starts.filter(({ out }) => out.includes('The cluster is ready'))).toHaveLength(1);
  expect(cli.status('--dir', dir)).toMatchObject({ state: 'ok', problems: [] });
});

test.runIf(process.platform === 'linux')(
  'when a node fails to bind its port, up fails if that port was named, and otherwise moves on',
  async () => {
    const port = await reservePorts();
    const other = createServer().listen(port + 1, '127.0.0.2');
    const dir = cli.newDir('refused');
    const options = ['--dir', dir, ...SMALL, '--config', 'bind=0.0.0.0'];
    const named = cli.start('up', '--port', String(port), ...options);
    expect(await named.ended).toBe(1);
    expect(named.err).toContain(`Port ${port + 1} is in use by`);
    expect(await cli.start('up', '--dir', dir, '--port', String(port), ...SMALL).ended).toBe(0);
    cli.run('down', '--dir', dir);
    const data = new ClusterDirectory(dir);
    data.record({ ...data.describe()!, namedPorts: {} });
    const start = cli.start('up', ...options);
    expect(await start.ended).toBe(0);
    expect(start.err).toContain(`Port ${port + 1} is in use by`);
    expect(cli.status('--dir', dir).nodes[0]?.port).toBeGreaterThan(port);
    other.close();
  },
);
