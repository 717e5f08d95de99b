/** Stopping and deleting a deployment whose files are damaged, or share a directory with the user's. */
import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { deleteDeployment, stopDeployment } from '../../../src/deploy/running/down.js';
import { ClusterDirectory } from '../../../src/deploy/directory/cluster-directory.js';
import { isAlive } from '../../../src/deploy/up/launch.js';
import { callOnce } from '../../support/client.mjs';
import { LONG, some } from '../../support/tries.js';
import { CliRunner } from '../cli/cli-runner.js';

const cli = new CliRunner();
const QUIET = { step: () => {}, note: () => {} };
const SLOW = { timeout: 90_000 };
const at = (name: string) => join(cli.dir, name);

function up(...options: string[]): { dir: ClusterDirectory; pid: number } {
  const { code, err } = cli.run('up', '--detach', '--standalone', '--port', '0', ...options);
  expect(code, err).toBe(0);
  const dir = new ClusterDirectory(cli.dir);
  return { dir, pid: dir.running()!.pids['node-1']! };
}

function replaceWithDirectory(path: string): void {
  rmSync(path);
  mkdirSync(path);
}

const DAMAGE: [string, () => void][] = [
  ['a corrupt cluster.json', () => writeFileSync(at('cluster.json'), '{')],
  ['a deleted cluster.json', () => rmSync(at('cluster.json'))],
  ['a corrupt certificate', () => writeFileSync(at('tls/node.crt'), 'text')],
  ['an unreadable redis.conf', () => replaceWithDirectory(at('node-1/redis.conf'))],
  ['an edited dir and password', () => writeFileSync(at('node-1/redis.conf'), 'dir /data\nrequirepass x\n')],
];

test.each(some(DAMAGE))('the nodes stop despite %s', SLOW, async (name, damage) => {
  cli.dir = cli.newDir(name);
  const { dir, pid } = up('--tls');
  damage();
  expect(await stopDeployment(dir, QUIET)).toMatchObject({ isFound: true, stopped: 1, killed: [] });
  expect(isAlive(pid)).toBe(false);
});

test('deleting ends a foreground up, and leaves no directory', SLOW, async () => {
  cli.dir = cli.newDir('foreground');
  const foreground = await cli.up('--standalone', '--port', '0', '--tls', '--rest-port', '0');
  const dir = new ClusterDirectory(cli.dir);
  expect(await deleteDeployment(dir, QUIET)).toMatchObject({ isFound: true, stopped: 1, kept: [] });
  expect(await foreground.ended).toBe(0);
  expect(existsSync(cli.dir)).toBe(false);
  expect(await deleteDeployment(dir, QUIET)).toMatchObject({ isFound: false, stopped: 0 });
});

test("deleting keeps the user's files, also those with names like ours", SLOW, async () => {
  cli.dir = cli.newDir('project');
  const files = ['.gitignore', 'node-7/notes', 'notes', 'tls/ca.crt'];
  for (const name of ['node-7', 'tls']) mkdirSync(at(name), { recursive: true });
  for (const name of files) writeFileSync(at(name), 'mine\n');
  const listing = () => readdirSync(cli.dir, { recursive: true }).sort();
  const before = listing();
  expect(await deleteDeployment(new ClusterDirectory(cli.dir), QUIET)).toMatchObject({ isFound: false });
  const { kept } = await deleteDeployment(up().dir, QUIET);
  expect(kept.toSorted()).toEqual(['.gitignore', 'node-7', 'notes', 'tls']);
  expect(listing()).toEqual(before);
  writeFileSync(at('cluster.json'), '{"name":"another tool"}');
  await expect(deleteDeployment(new ClusterDirectory(cli.dir), QUIET)).rejects.toThrow('cluster.json');
  expect(existsSync(at('cluster.json'))).toBe(true);
});

test.runIf(LONG)('deleting ends a node that cannot save', SLOW, async () => {
  cli.dir = cli.newDir('unsaved');
  const { dir, pid } = up('--config', 'appendonly=no');
  await callOnce(dir.describe()!.members[0]!.port, 'SET', 'key', 'value');
  mkdirSync(at('node-1/dump.rdb'));
  await deleteDeployment(dir, QUIET);
  expect([isAlive(pid), existsSync(cli.dir)]).toEqual([false, false]);
});
