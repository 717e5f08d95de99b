/** Tests the log output of a server process, in Redis' line format and with `log-format json`. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { describe, expect, test, vi } from 'vitest';
import { freePort } from '../support/launcher.mjs';

const BIN = join(import.meta.dirname, '../../bin/sextet-server.js');
const READY = 'Ready to accept connections';

/** Starts a server and returns its log lines up to the ready message. */
async function linesOf(...options: string[]): Promise<string[]> {
  const place = ['--port', String(await freePort()), '--bind', '127.0.0.1', '--save', ''];
  const server = spawn(process.execPath, [BIN, ...place, ...options]);
  let log = '';
  server.stdout.on('data', (bytes: Buffer) => {
    log += bytes.toString();
    if (log.includes(READY)) server.kill();
  });
  await once(server, 'close');
  return log.slice(0, log.indexOf('\n', log.indexOf(READY))).split('\n');
}

test('log lines have the Redis format', async () => {
  const lines = await linesOf();
  const line = /^\d+:[CM] \d\d \w{3} \d{4} \d\d:\d\d:\d\d\.\d{3} [.*#-] \S/;
  expect(lines.filter((each) => !line.test(each))).toEqual([]);
  expect(lines.at(-1)).toMatch(/^\d+:M .* \* Ready to accept connections$/);
});

test.skipIf(process.platform === 'win32')(
  'a server with only a Unix socket logs only the socket ready message',
  async () => {
    const dir = mkdtempSync(join(tmpdir(), 'sextet-log-'));
    const path = join(dir, 's');
    const server = spawn(process.execPath, [BIN, '--port', '0', '--save', '', '--unixsocket', path]);
    let log = '';
    server.stdout.on('data', (bytes: Buffer) => {
      log += bytes.toString();
      if (log.includes(`${path}\n`)) server.kill();
    });
    await once(server, 'close');
    rmSync(dir, { recursive: true });
    expect(log).toMatch(new RegExp(`^\\d+:M .* \\* The server is now ready to accept connections at ${path}$`, 'm'));
    expect(log).not.toContain(READY);
  },
);

test.skipIf(process.platform === 'win32')('syslog receives the ident, pid, facility and priority', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'sextet-log-'));
  writeFileSync(join(dir, 'logger'), `#!/bin/sh\necho "$@" > ${dir}/heard\ncat >> ${dir}/heard\n`, {
    mode: 0o755,
  });
  const options = ['--port', '0', '--unixsocket', join(dir, 's'), '--save', '', '--syslog-enabled', 'yes'];
  const env = { ...process.env, PATH: `${dir}:${process.env.PATH}` };
  const server = spawn(process.execPath, [BIN, ...options, '--syslog-ident', 'foo', '--syslog-facility', 'local3'], {
    env,
  });
  server.stdout.on('data', (bytes: Buffer) => void (bytes.includes('now ready') && server.kill()));
  await once(server, 'close');
  const received = (): string[] => readFileSync(join(dir, 'heard'), 'utf8').split('\n');
  await vi.waitFor(() => expect(received()).toContain('<156>Redis is now ready to exit, bye bye...'));
  expect(received()[0]).toBe(`--prio-prefix --tag foo --id=${server.pid}`);
  expect(received()).toContain(`<157>The server is now ready to accept connections at ${join(dir, 's')}`);
  rmSync(dir, { recursive: true });
});

test.skipIf(process.platform !== 'linux')(
  'a long process title is truncated to the space of the original command line',
  async () => {
    const port = await freePort();
    const dir = mkdtempSync(join(tmpdir(), 'sextet-log-'));
    const conf = join(dir, 'redis.conf');
    writeFileSync(conf, `port ${port}\nproc-title-template "{title} {port} ${'x'.repeat(300)}"\n`);
    const server = spawn(process.execPath, [BIN, conf, '--save', '']);
    let log = '';
    await new Promise<void>((resolve) => {
      server.stdout.on('data', (bytes: Buffer) => (log += bytes.toString()).includes(READY) && resolve());
    });
    const shown = readFileSync(`/proc/${server.pid}/cmdline`, 'latin1').replaceAll('\0', '');
    server.kill();
    await once(server, 'close');
    rmSync(dir, { recursive: true });
    expect(shown).toMatch(new RegExp(`^sextet-server ${port} x{1,299}$`));
  },
);

test.skipIf(process.platform === 'win32')('SIGABRT logs a crash report and exits with code 1', async () => {
  const server = spawn(process.execPath, [BIN, '--port', String(await freePort()), '--save', '']);
  let log = '';
  server.stdout.on('data', (bytes: Buffer) => {
    log += bytes.toString();
    if (log.includes(READY) && !log.includes('REPORT')) server.kill('SIGABRT');
  });
  const [code] = await once(server, 'close');
  expect(code).toBe(1);
  expect(log).toContain('crashed by signal: 6');
});

test('with "log-format json", each log line is a JSON object', async () => {
  const objects = (await linesOf('--log-format', 'json')).map((line) => JSON.parse(line));
  expect(objects.at(-1)).toEqual({
    level: 'notice',
    time: expect.stringMatching(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/),
    pid: expect.any(Number),
    role: 'M',
    msg: READY,
  });
  expect(objects.length).toBeGreaterThan(2);
});

test.each([
  [
    'a missing configuration file',
    ['/nowhere/redis.conf'],
    /^\d+:C .* # Fatal error, can't open config file '\/nowhere\/redis\.conf': No such file or directory\n$/,
  ],
  ['a module', ['--port', '0', '--loadmodule', '/m.so'], /\n\d+:M .* # Can't start without the module \/m\.so\n$/],
  [
    'an unreadable ACL file',
    ['--port', '0', '--aclfile', '/nonexistent/u.acl'],
    /:M .* # The server does not start with errors in its ACL file: Error/,
  ],
])('the server logs an error and exits when started with %s', (_, options, line) => {
  const { status, stdout, stderr } = spawnSync(process.execPath, [BIN, ...options], { encoding: 'utf8' });
  expect([status, stderr]).toEqual([1, '']);
  expect(stdout).toMatch(line);
});

test('the error for an invalid configuration read from stdin quotes the offending line byte for byte', () => {
  const input = Buffer.from('port 0\nfoo\xe9 bar\n', 'latin1');
  const { status, stdout, stderr } = spawnSync(process.execPath, [BIN, '-'], { input });
  expect(status).toBe(1);
  expect(stdout.toString('latin1')).toMatch(/^\d+:C .* # Reading config from stdin\n$/);
  expect(stderr.toString('latin1')).toContain(">>> 'foo\xe9 bar'\n");
});

describe('unwritable output', () => {
  const CLI = join(import.meta.dirname, '../../bin/sextet.js');

  /** Runs a program with the read end of its stdout already closed. */
  async function unread(...call: string[]): Promise<unknown> {
    const one = spawn(process.execPath, call);
    one.stdout.destroy();
    let errorOutput = '';
    one.stderr.on('data', (bytes: Buffer) => (errorOutput += bytes.toString()));
    const [code] = await once(one, 'close');
    return { code, errorOutput };
  }

  test.each([
    ['sextet-server --version', [BIN, '--version']],
    ['sextet --help', [CLI, '--help']],
    ['sextet up --help', [CLI, 'up', '--help']],
  ])('%s exits cleanly if stdout is closed', async (_, call) =>
    expect(await unread(...call)).toEqual({ code: 0, errorOutput: '' }),
  );

  const fullDisk = process.platform === 'linux' ? '/dev/full' : '';

  test.each<[string, string[]]>([
    ['to a closed pipe', []],
    ['to a full disk', ['--logfile', fullDisk]],
  ])('the server keeps running when it logs %s', async (_, options) => {
    const port = await freePort();
    const place = ['--port', String(port), '--bind', '127.0.0.1', '--save', ''];
    const server = spawn(process.execPath, [BIN, ...place, ...options]);
    server.stdout.destroy();
    const redis = new Redis(port, '127.0.0.1');
    redis.on('error', () => {}); // not listening yet
    for (let i = 0; i < 3; i++) expect(await redis.replicaof('127.0.0.1', '1')).toContain('OK'); // writes log lines
    expect(await redis.ping()).toBe('PONG');
    redis.disconnect();
    server.kill('SIGKILL');
    await once(server, 'close');
  });

  /** `script` provides a terminal that disappears when it is killed. The shell in between records the exit code. */
  const hasScript = process.platform === 'linux' && spawnSync('script', ['--version']).status === 0;
  test.runIf(hasScript)('the server survives the loss of its terminal and later exits with code 0', async () => {
    const port = await freePort();
    const dir = mkdtempSync(join(tmpdir(), 'sextet-log-'));
    const server = `${process.execPath} ${BIN} --port ${port} --bind 127.0.0.1 --save ''`;
    const terminal = spawn('script', ['-qc', `trap '' HUP; ${server}; echo $? > ${dir}/code`, '/dev/null']);
    const redis = new Redis(port, '127.0.0.1');
    redis.on('error', () => {}); // before startup and after shutdown
    await redis.ping();
    terminal.kill('SIGKILL');
    await once(terminal, 'close');
    for (let i = 0; i < 3; i++) expect(await redis.replicaof('127.0.0.1', '1')).toContain('OK');
    redis.shutdown('NOSAVE').catch(() => {}); // SHUTDOWN has no reply
    await vi.waitFor(() => expect(readFileSync(join(dir, 'code'), 'utf8')).toBe('0\n'), 20_000);
    redis.disconnect();
    rmSync(dir, { recursive: true });
  });
});
