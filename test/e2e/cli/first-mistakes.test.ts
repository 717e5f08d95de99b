/** A newcomer's mistakes get one message, which names the place or the option to correct. */
import { once } from 'node:events';
import { cpSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { freePort } from '../../support/launcher.mjs';
import { CLI_PATH, CliRunner, ENVIRONMENT, ROOT, RunningProcess } from './cli-runner.js';

const cli = new CliRunner();
const inProject = (...names) => join(dirname(cli.dir), ...names);

async function node(...args) {
  const run = new RunningProcess(process.execPath, args, { cwd: inProject(), env: { ...ENVIRONMENT, REDIS_URL: '' } });
  onTestFinished(() => void run.child.kill());
  return { code: await run.ended, err: run.err };
}

const sextet = (line) => node(CLI_PATH, ...line.split(' '));

describe.each([
  'up --standalone --port 0 --detach --dir data OPTIONS',
  'exec OPTIONS -- node --version',
  'exec --cluster OPTIONS -- node --version',
  'exec --dir dev OPTIONS -- node --version',
])('%s', (line) => {
  test.each([
    ['--conf redis.conf', 'Reading more.conf, at line 3'],
    ['--conf more.conf --config maxmemory=ample', 'Reading the options'],
  ])('with %s, the error says "%s"', async (options, place) => {
    writeFileSync(inProject('redis.conf'), 'port 6379\r\ninclude more.conf\r\n');
    writeFileSync(inProject('more.conf'), '# limits\r\n\r\n  MaxMemory   plenty\r\nhz 20\r\n');
    const { code, err } = await sextet(line.replace('OPTIONS', options));
    expect(err).toContain(`\n${place}\n>>> 'maxmemory `);
    expect(code).toBe(1);
  });
});

test.each(['requirepass ', '"requirepass"'])('%s without a value is refused, unlike save', async (line) => {
  writeFileSync(inProject('redis.conf'), `save\n${line}\n`);
  const err = expect.stringContaining('redis.conf, at line 2: requirepass has no value');
  expect(await sextet('exec --conf redis.conf -- node --version')).toEqual({ code: 1, err });
});

test('exec reports a busy port once, with advice', async () => {
  const [port, owner] = [await freePort(), createServer((socket) => socket.destroy())];
  await once(owner.listen(port, '127.0.0.1'), 'listening');
  onTestFinished(() => void owner.close());
  const { code, err } = await sextet(`exec --port ${port} -- node --version`);
  expect(err.match(/Address already in use/g)).toHaveLength(1);
  expect(err).toContain('"exec --port 0" takes free ports');
  expect(code).toBe(1);
});

test.each([
  ['a plain port', [], 'The server does not use TLS on this port: omit --tls'],
  ['an unknown CA', ['--tls'], 'The server has a certificate from an untrusted CA: pass its tls-ca-cert-file'],
])('cli --tls names the option to change for %s', async (_, options, advice) => {
  cli.dir = cli.newDir(`tls-${options.length}`);
  expect(cli.run('up', '--standalone', '--port', '0', '--detach', ...options).code).toBe(0);
  const { code, err } = await sextet(`cli -p ${cli.status().nodes[0].port} --tls PING`);
  expect(err).toContain(advice);
  expect(code).toBe(1);
});

test('cli asks for a client certificate, and lab for TLS without mentioning --page-port', async () => {
  cli.dir = cli.newDir('client-certificates');
  expect(cli.run('up', '--standalone', '--port', '0', '--detach', '--tls').code).toBe(0);
  const { port } = cli.status().nodes[0];
  expect(cli.run('cli', 'CONFIG', 'SET', 'tls-auth-clients', 'yes').out).toBe('OK\n');
  expect((await sextet(`cli -p ${port} --insecure PING`)).err).toContain('pass --cert FILE and --key FILE');
  expect((await sextet(`lab --no-open --port ${port}`)).err).toMatch(/^.* requires TLS: .*\n$/);
});

test('lab --port points to --page-port if it finds no cluster', async () => {
  const err = expect.stringContaining('use --page-port');
  expect(await sextet(`lab --no-open --port ${await freePort()}`)).toEqual({ code: 1, err });
  expect(await sextet('lab --no-open --port 0')).toEqual({ code: 2, err });
});

test('conformance:cli loads in a clone without node_modules', async () => {
  const filter = (path) => !/node_modules|\.venv/.test(path.slice(ROOT.length));
  for (const dir of ['scripts', 'test/conformance', 'test/support'])
    cpSync(join(ROOT, dir), inProject('clone', dir), { recursive: true, filter });
  expect(await node('clone/test/conformance/redis-cli/run.mjs', '--help')).toEqual({ code: 0, err: '' });
});
