/**
 * Whom `sextet doctor` goes to. What it finds there is in test/tools/doctor*.test.ts, and before real servers in
 * test/e2e/doctor.test.ts.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parseArguments } from '../../src/cli/arguments.js';
import { runDoctor } from '../../src/cli/doctor.js';
import { ClusterFolder } from '../../src/tools/folder.js';
import { closeServers, serve } from '../tools/little-server.js';
import { Terminal } from '../../src/cli/terminal.js';
import { Paper } from './paper.js';

const SEXTET_DIR = join(import.meta.dirname, 'none');

function doctor(environment: NodeJS.ProcessEnv, ...args: readonly string[]): Promise<number> {
  return doctorOn(new Paper(false), environment, ...args);
}

function doctorOn(paper: Paper, environment: NodeJS.ProcessEnv, ...args: readonly string[]): Promise<number> {
  const told = parseArguments('doctor', args, environment);
  return runDoctor(told, new Terminal(paper, new Paper(false), {}), import.meta.dirname);
}

test.each([
  ['nobody is named', {}, [], 'There is no cluster in'],
  ['any port is that of `up`', { SEXTET_PORT: '0' }, [], 'There is no cluster in'],
  ['two folders', {}, ['a', 'b'], 'doctor takes one folder, not a and b'],
  ['no port', {}, ['127.0.0.1:0'], '127.0.0.1:0 has no port from 1 to 65535'],
])('%s', async (_, environment, args, text) => {
  await expect(doctor({ SEXTET_DIR, ...environment }, ...args)).rejects.toThrow(text);
});

test('a cluster of a folder that is down, and how it comes back', async () => {
  const { port } = await serve(() => null);
  closeServers();
  const folder = new ClusterFolder(mkdtempSync(join(tmpdir(), 'sextet-down-')));
  folder.prepare({ replicas: 0, members: [{ name: 'node-1', port }] }, [['requirepass', 'secret']]);
  const paper = new Paper(false);
  expect(await doctorOn(paper, {}, folder.path)).toBe(1);
  expect(paper.text).toContain(`the cluster in ${folder.shown} is down: its node does not run`);
  expect(paper.text).toMatch(/do: ".* up --dir .*" brings it back with its data/);
  expect(paper.text).not.toContain('secret');
  rmSync(folder.path, { recursive: true });
});

test('a password is not shown by a server that has another name for AUTH', async () => {
  const refusal = "-ERR unknown command 'AUTH', with args beginning with: 'joe' 'secret' \r\n";
  const { port } = await serve(() => refusal);
  const paper = new Paper(false);
  expect(await doctorOn(paper, {}, `redis://joe:secret@127.0.0.1:${port}`)).toBe(1);
  expect(paper.text).toContain(`127.0.0.1:${port} refuses to talk: ERR unknown command 'AUTH'`);
  expect(paper.text).not.toContain('secret');
  closeServers();
});

test('escape sequences from a server are shown as text, and keep their value in JSON', async () => {
  const { port } = await serve(() => '-ERR \x1b[2J\x1b[31m\xc2\x9b\r\n');
  const [text, json] = [new Paper(true), new Paper(true)];
  await Promise.all([doctorOn(text, {}, `127.0.0.1:${port}`), doctorOn(json, {}, '--json', `127.0.0.1:${port}`)]);
  closeServers();
  expect(text.text).toContain('ERR \\x1b[2J\\x1b[31m\\x9b');
  expect(json.text).toContain('ERR \\u001b[2J\\u001b[31m\\u009b');
  expect(JSON.parse(json.text)[0].what).toContain('ERR \x1b[2J\x1b[31m\x9b');
});
