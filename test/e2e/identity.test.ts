/**
 * Tests node identity in nodes.conf: it survives a kill, a second process cannot use it, and a corrupt file is left
 * untouched.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { freePort } from '../support/launcher.mjs';
import { installedRedis, needProgram } from '../support/programs.mjs';

const BIN = join(import.meta.dirname, '../../bin/sextet-server.js');
const READY = 'Ready to accept connections';
const REDIS = installedRedis();
const asRedis = (ownPort: number): string[] =>
  `--port ${ownPort} --cluster-enabled yes --cluster-port ${busPort} --bind 127.0.0.1 --dir ${dir}`.split(' ');

let dir = '';
let port = 0;
let busPort = 0;
const running = new Set<ChildProcess>();

beforeAll(async () => {
  dir = mkdtempSync(join(tmpdir(), 'sextet-identity-'));
  [port, busPort] = [await freePort(), await freePort()];
});

afterAll(() => {
  for (const child of running) child.kill('SIGKILL');
  rmSync(dir, { recursive: true, force: true });
});

interface Started {
  readonly child: ChildProcess;
  readonly log: string;
  readonly code: number | null;
}

/** Starts a node in the test directory. Resolves when it is ready or has exited. */
function start(...more: readonly string[]): Promise<Started> {
  const args = ['--port', String(port), '--cluster-enabled', 'yes', '--cluster-port', String(busPort)];
  const child = spawn(process.execPath, [BIN, ...args, '--bind', '127.0.0.1', '--dir', dir, ...more], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  running.add(child);
  return new Promise((resolve) => {
    let log = '';
    child.stdout.on('data', (bytes: Buffer) => {
      log += bytes.toString();
      if (log.includes(READY)) resolve({ child, log, code: null });
    });
    child.once('close', (code) => {
      running.delete(child);
      resolve({ child, log, code });
    });
  });
}

const idIn = (log: string): string | undefined => /(?:I'm|with ID|state of node) ([0-9a-f]{40})/.exec(log)?.[1];

async function kill(child: ChildProcess): Promise<void> {
  child.kill('SIGKILL');
  await once(child, 'close');
}

test('a second process cannot use a locked nodes.conf, and a killed node restarts with the same id', async () => {
  const first = await start();
  expect(first.log).toContain('Starting as a new cluster node');
  const second = await start();
  expect(second.code).toBe(1);
  expect(second.log).toContain('Another running node has locked nodes.conf');
  await kill(first.child);
  const again = await start();
  expect(again.code).toBeNull();
  expect(again.log).toContain('Node configuration loaded');
  expect(idIn(again.log)).toBe(idIn(first.log));
  await kill(again.child);
});

test('redis-server and sextet respect each other’s lock and can use the same nodes.conf', async (context) => {
  needProgram(context, 'redis-server');
  const ours = await start();
  const refused = spawnSync(REDIS, asRedis(await freePort()), { encoding: 'latin1' });
  expect(refused.stdout).toContain('is already used by a different');
  await kill(ours.child);
  const theirs = spawn(REDIS, asRedis(port), { stdio: ['ignore', 'pipe', 'inherit'] });
  running.add(theirs);
  let log = '';
  for await (const bytes of theirs.stdout) if ((log += String(bytes)).includes(READY)) break;
  expect(idIn(log)).toBe(idIn(ours.log));
  expect((await start()).log).toContain('Another running node has locked');
  await kill(theirs);
});

test('startup fails if the directory of cluster-config-file does not exist', async () => {
  const { code, log } = await start('--cluster-config-file', 'none/nodes.conf');
  expect(code).toBe(1);
  expect(log).toContain("Can't lock none/nodes.conf: No such file or directory");
});

test('a corrupt nodes.conf aborts startup and is not modified', async () => {
  const path = join(dir, 'nodes.conf');
  const damaged = readFileSync(path, 'latin1').slice(0, 50);
  writeFileSync(path, damaged);
  const { code, log } = await start();
  expect(code).toBe(1);
  expect(log).toContain("Can't start with a corrupted cluster config file.");
  expect(readFileSync(path, 'latin1')).toBe(damaged);
});
