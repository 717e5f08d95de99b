/** Tests `up` and `down` with slow and failing saves, shared files and a full disk. */
import {
  cpSync,
  existsSync,
  linkSync,
  mkdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  appendFileSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { callOnce } from '../../support/client.mjs';
import { LONG } from '../../support/tries.js';
import { CliRunner, isWindows } from '../cli/cli-runner.js';

const cli = new CliRunner();
const SINGLE = '--nodes 1 --replicas 0';
const NO_AOF = '--standalone --config appendonly=no';

async function create(name: string, shape: string): Promise<number> {
  cli.dir = cli.newDir(name);
  expect(cli.run('up', '--detach', '--port', '0', ...shape.split(' '))).toMatchObject({ code: 0 });
  const { port } = cli.status().nodes[0]!;
  await callOnce(port, 'SET', 'key', 'kept');
  return port;
}

function expectKeyAfterUp(): void {
  expect(cli.run('up', '--detach')).toMatchObject({ code: 0 });
  expect(cli.run('cli', 'GET', 'key').out).toBe('kept\n');
}

test.skipIf(isWindows).for([
  [SINGLE, 'nodes.conf'],
  ['--standalone', 'node-1.lock'],
] as const)('up %s refuses files that are in use through another path', async ([shape, file]) => {
  await create(file, shape);
  const other = cli.newDir(`other-${file}`);
  cpSync(cli.dir, other, { recursive: true });
  // A bind mount needs privileges. A hard link also gives the file a second real path.
  rmSync(join(other, 'node-1', file));
  linkSync(join(cli.dir, 'node-1', file), join(other, 'node-1', file));
  expect(cli.run('up', '--detach', '--dir', other)).toMatchObject({ code: 1, err: expect.stringContaining('in use') });
  expect(existsSync(join(other, 'running.json'))).toBe(true);
});

test.skipIf(isWindows)('down waits for a slow save and shows it', { timeout: 90_000 }, async () => {
  const port = await create('slow', NO_AOF);
  await callOnce(port, 'CONFIG', 'SET', 'rdb-key-save-delay', LONG ? '20000000' : '3000000');
  expect(cli.run('down')).toMatchObject({ code: 0, err: expect.stringContaining('node-1 is saving') });
  expectKeyAfterUp();
});

test('down leaves a node running whose only copy cannot be saved', async () => {
  await create('failing', NO_AOF);
  const obstacle = join(cli.dir, 'node-1', `temp-${cli.status().nodes[0]!.pid}.rdb`);
  mkdirSync(obstacle);
  expect(cli.run('down')).toMatchObject({ code: 1, out: '', err: expect.stringContaining('still running') });
  rmSync(obstacle, { recursive: true });
  expect(cli.run('down').code).toBe(0);
  expectKeyAfterUp();
});

test('up keeps a dir of the user, and rebuilds an empty cluster.json', async () => {
  await create('edited', SINGLE);
  cli.run('down');
  const [home, disk] = [join(cli.dir, 'node-1'), join(cli.dir, '..', 'disk', 'node-1')];
  cpSync(home, disk, { recursive: true });
  for (const name of ['nodes.conf', 'dump.rdb', 'appendonlydir']) rmSync(join(home, name), { recursive: true });
  appendFileSync(join(home, 'redis.conf'), `dir ${JSON.stringify(disk)}\n`);
  writeFileSync(join(cli.dir, 'cluster.json'), '');
  expectKeyAfterUp();
  expect(cli.status().nodes[0]!.pid).not.toBeNull();
  expect(readFileSync(join(cli.dir, 'cluster.json'), 'utf8')).toContain('node-1');
});

test('up replaces generated certificates that a power failure has emptied', () => {
  cli.dir = cli.newDir('certificates');
  cli.run('up', '--detach', '--standalone', '--tls', '--port', '0');
  cli.run('down');
  writeFileSync(join(cli.dir, 'tls/ca.crt'), '');
  expect(cli.run('down').out).toContain('No nodes are running');
  const { out, err } = cli.run('up', '--detach');
  expect(out).toContain('running again');
  expect(err).toContain('Clients need the new tls/ca.crt');
  cli.run('down');
});

test('up advises down if the certificates of running nodes are deleted', async () => {
  cli.dir = cli.newDir('deleted-certificates');
  cli.run('up', '--detach', '--standalone', '--tls', '--port', '0');
  rmSync(join(cli.dir, 'tls'), { recursive: true });
  expect(cli.run('up', '--detach').err).toContain('Stop them with "sextet down"');
  expect(cli.run('down').out).toContain('Stopped 1 node');
  expect(cli.run('up', '--detach').err).toContain('Clients need the new tls/ca.crt');
  cli.run('down');
});

test.runIf(existsSync('/dev/full'))('up reports a full disk in one line', () => {
  cli.dir = cli.newDir('full');
  mkdirSync(cli.dir);
  symlinkSync('/dev/full', join(cli.dir, 'cluster.json.new'));
  expect(cli.run('up', '--detach', '--standalone', '--port', '0').err).toMatch(
    /^sextet: .*cluster.json: No space left on device\n$/m,
  );
});
