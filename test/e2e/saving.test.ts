/** Tests RDB files with real processes: restarts, the background writer, and compatibility with redis-server. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { Client } from '../support/client.mjs';
import { type Server, startServer } from '../support/launcher.mjs';
import { until } from '../support/until.mjs';
import { needProgram } from '../support/programs.mjs';

const CHILDREN = (pid: number): string => `/proc/${pid}/task/${pid}/children`;
const isLinux = process.platform === 'linux';

const dir = mkdtempSync(join(tmpdir(), 'sextet-saving-'));
let server: Server | null = null;

/** Starts a server in the directory shared by these tests. */
async function begin(kind: 'ours' | 'real' = 'ours'): Promise<Server> {
  server = await startServer({
    kind,
    config: { 'enable-debug-command': 'yes', loglevel: 'notice' },
    args: ['--dir', dir],
  });
  return server;
}

async function killed(one: Server): Promise<void> {
  await one.stop('SIGKILL');
  server = null;
}

/** Sends an inline command and returns the trimmed raw reply. */
async function send(port: number, line: string): Promise<string> {
  const client = new Client(port);
  const reply = await client.inline(line);
  client.close();
  return String(reply).trim();
}

async function fill(port: number): Promise<string> {
  for (const line of [
    'DEBUG POPULATE 1000',
    'RPUSH l a b c',
    'HSET h f v',
    'ZADD z 1.5 m',
    'SADD s x 1',
    'SET e v EX 1000',
  ])
    await send(port, line);
  return send(port, 'DEBUG DIGEST');
}

afterAll(async () => {
  await server?.stop();
  rmSync(dir, { recursive: true, force: true });
});

test('data written by SAVE is restored after the server is killed, and no temporary files remain', async () => {
  const first = await begin();
  const digest = await fill(first.port);
  expect(await send(first.port, 'SAVE')).toBe('+OK');
  await send(first.port, 'SET behind 1');
  await killed(first);
  const second = await begin();
  expect(await send(second.port, 'DEBUG DIGEST')).toBe(digest);
  expect(second.log()).toMatch(/Done loading RDB, keys loaded: 1005, keys expired: 0\.\n.*DB loaded from disk: /s);
  expect(readdirSync(dir)).toEqual(['dump.rdb']);
});

test.runIf(isLinux)('BGSAVE fails if its child process is killed', async () => {
  const one = server ?? (await begin());
  const pid = one.process.pid ?? 0;
  const children = (): string => readFileSync(CHILDREN(pid), 'utf8').trim();
  expect(children()).toBe('');
  await send(one.port, 'CONFIG SET rdb-key-save-delay 1000000');
  await send(one.port, 'BGSAVE');
  await until(() => children() !== '');
  expect(readdirSync(dir).sort()).toEqual(['dump.rdb', `temp-${children()}.rdb`]);
  process.kill(Number(children()), 'SIGKILL');
  await until(async () => (await send(one.port, 'INFO persistence')).includes('rdb_last_bgsave_status:err'));
  expect(children()).toBe('');
  expect(readdirSync(dir)).toEqual(['dump.rdb']);
  expect(one.log()).toContain('Background saving terminated (signal 9)');
});

test.runIf(isLinux)('the BGSAVE child exits when the server is killed', async () => {
  const one = server ?? (await begin());
  const pid = one.process.pid ?? 0;
  await send(one.port, 'BGSAVE');
  await until(() => readFileSync(CHILDREN(pid), 'utf8').trim() !== '');
  const child = Number(readFileSync(CHILDREN(pid), 'utf8'));
  await killed(one);
  await until(() => !isThere(child));
  for (const name of readdirSync(dir)) if (name.startsWith('temp-')) rmSync(join(dir, name));
});

test.runIf(isLinux)(
  'a delayed save has a child process even in a server that is too large to start one otherwise',
  async () => {
    const one = await startServer({ config: { 'rdb-key-save-delay': 60_000_000 } });
    try {
      await send(one.port, 'SETRANGE large 40000000 x');
      await send(one.port, 'BITOP NOT resident large');
      await send(one.port, 'BGSAVE');
      expect(readFileSync(CHILDREN(one.pid), 'utf8')).toMatch(/^\d+/);
    } finally {
      await one.stop('SIGKILL');
    }
  },
);

const hasPendingSignal = (pid: number): boolean => !/^ShdPnd:\s+0+$/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'));

/** The save blocks the server for 300 ms per key. */
test.runIf(isLinux)('two SIGINTs during SAVE are handled only after the save completes', async () => {
  const one = await startServer({ config: { 'rdb-key-save-delay': 300_000, loglevel: 'notice' } });
  try {
    for (const key of ['a', 'b', 'c']) await send(one.port, `SET ${key} 1`);
    const ended = new Promise((resolve) => one.process.once('exit', resolve));
    const client = new Client(one.port);
    await client.write('SAVE\r\n');
    await until(() => readdirSync(one.dir).some((name) => name.startsWith('temp-')));
    for (let i = 0; i < 2; i++) {
      one.process.kill('SIGINT');
      await until(() => !hasPendingSignal(one.pid)); // the kernel merges two pending signals into one
    }
    expect(one.log()).not.toContain('SIGINT');
    expect(await ended).toBe(1);
    expect(one.log()).toMatch(/DB saved on disk\n.*Received SIGINT scheduling.*\n.*A second signal ends .*\n$/);
    expect(readdirSync(one.dir).sort()).toEqual(['dump.rdb', 'redis.conf']);
    client.close();
  } finally {
    await one.stop();
  }
});

function isThere(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    return false;
  }
}

test('redis-server and sextet load each other’s RDB files', async (context) => {
  needProgram(context, 'redis-server');
  const ours = server ?? (await begin());
  await send(ours.port, 'CONFIG SET rdb-key-save-delay 0');
  await send(ours.port, 'RPUSH more 1 2 3');
  await send(ours.port, 'BGSAVE');
  await until(async () => (await send(ours.port, 'INFO persistence')).includes('rdb_bgsave_in_progress:0'));
  const digest = await send(ours.port, 'DEBUG DIGEST');
  await killed(ours);
  const theirs = await begin('real');
  const { port } = theirs;
  expect(await send(port, 'DEBUG DIGEST')).toBe(digest);
  await send(port, 'SET theirs 1');
  await send(port, 'SAVE');
  const changed = await send(port, 'DEBUG DIGEST');
  await killed(theirs);
  const again = await begin();
  expect(await send(again.port, 'DEBUG DIGEST')).toBe(changed);
});
