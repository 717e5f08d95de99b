/**
 * Tests how `sextet doctor` selects servers and prints results. The checks themselves are tested in test/admin/doctor,
 * and against real processes in test/e2e.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parseCommandLine, parseOptions } from '../../src/cli/command-line.js';
import { doctorCommand, runDoctor } from '../../src/cli/admin/doctor.js';
import { ClusterDirectory } from '../../src/deploy/directory/cluster-directory.js';
import { closeServers, serve } from '../support/mock-server.js';
import { Terminal } from '../../src/terminal/terminal.js';
import { FakeStream } from '../terminal/fake-stream.js';

const SEXTET_DIR = join(import.meta.dirname, 'none');

function doctor(environment: NodeJS.ProcessEnv, ...args: readonly string[]): Promise<number> {
  return doctorOn(new FakeStream(false), environment, ...args);
}

function doctorOn(stdout: FakeStream, environment: NodeJS.ProcessEnv, ...args: readonly string[]): Promise<number> {
  const options = parseOptions(doctorCommand, args, environment);
  return runDoctor(options, new Terminal(stdout, new FakeStream(false), {}), import.meta.dirname);
}

test.each([
  ['no target and no cluster directory', {}, [], 'No cluster found in'],
  ['SEXTET_PORT=0 and no cluster directory', { SEXTET_PORT: '0' }, [], 'No cluster found in'],
  ['two directories', {}, ['a', 'b'], 'expected one directory, got a and b'],
  ['port 0 in an address', {}, ['127.0.0.1:0'], 'and a port from 1 to 65535'],
])('doctor fails with an error message when given %s', async (_, environment, args, text) => {
  await expect(doctor({ SEXTET_DIR, ...environment }, ...args)).rejects.toThrow(text);
});

test('doctor reports a stopped cluster and the command that restarts it', async () => {
  const { port } = await serve(() => null);
  closeServers();
  const clusterDir = new ClusterDirectory(mkdtempSync(join(tmpdir(), 'sextet-down-')));
  await clusterDir.prepare({ replicas: 0, members: [{ name: 'node-1', port }] }, [['requirepass', 'secret']]);
  const stdout = new FakeStream(false);
  expect(await doctorOn(stdout, {}, clusterDir.path)).toBe(1);
  expect(stdout.text).toContain(`the cluster in ${clusterDir.displayPath} is down: its node is not running`);
  expect(stdout.text).toMatch(/fix: run ".* up --dir .*" to restart it with its data/);
  expect(stdout.text).not.toContain('secret');
  rmSync(clusterDir.path, { recursive: true });
});

test('doctor does not print the password when a server echoes it in an AUTH error', async () => {
  const refusal = "-ERR unknown command 'AUTH', with args beginning with: 'joe' 'secret' \r\n";
  const { port } = await serve(() => refusal);
  const stdout = new FakeStream(false);
  expect(await doctorOn(stdout, {}, `redis://joe:secret@127.0.0.1:${port}`)).toBe(1);
  expect(stdout.text).toContain(`127.0.0.1:${port} denied access: ERR unknown command 'AUTH'`);
  expect(stdout.text).not.toContain('secret');
  closeServers();
});

test('doctor escapes terminal control sequences from a server, and preserves them in JSON values', async () => {
  const { port } = await serve(() => '-ERR \x1b[2J\x1b[31m\xc2\x9b\r\n');
  const [text, json] = [new FakeStream(true), new FakeStream(true)];
  await Promise.all([doctorOn(text, {}, `127.0.0.1:${port}`), doctorOn(json, {}, '--json', `127.0.0.1:${port}`)]);
  closeServers();
  expect(text.text).toContain('ERR \\x1b[2J\\x1b[31m\\x9b');
  expect(json.text).toContain('ERR \\u001b[2J\\u001b[31m\\u009b');
  expect(JSON.parse(json.text)[0].what).toContain('ERR \x1b[2J\x1b[31m\x9b');
});

test('the remedies name valid sextet commands, and never redis-cli', () => {
  const dir = join(import.meta.dirname, '../../src/admin/doctor');
  const paths = readdirSync(dir, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.ts'));
  const advice = join(import.meta.dirname, '../../src/client/access-advice.ts');
  const source = [advice, ...paths.map((path) => join(dir, path))].map((path) => readFileSync(path, 'utf8')).join('');
  expect(source).not.toContain('redis-cli');
  const lines = [...source.matchAll(/"sextet ([a-z][^"]*)"/g)].map(([, line]) => line.replace(/<.*?>/g, '7000'));
  expect(lines.length).toBeGreaterThan(9);
  for (const line of lines) expect(parseCommandLine(line.split(' '), {}).kind).toBe('run');
});
