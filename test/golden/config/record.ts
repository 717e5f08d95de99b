/**
 * Runs the cases of `cases.ts` against Redis 7.0.15 and records the results.
 *
 *   npx tsx test/golden/config/record.ts
 *
 *   defaults.tsv    CONFIG GET *                     name, value
 *   set.tsv         CONFIG SET name value            name, then each value with =result or !error
 *   changes.tsv     CONFIG SET with several pairs    the pairs, the reply, the values of the WATCHED directives
 *   rewrite/x.conf  the file after CONFIG REWRITE
 *   starts.json     stderr and exit code, or values
 *
 * Table cells are JSON strings of latin1 bytes. Directories and ports are replaced by FOLDER and PORT.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Config } from '../../../src/node/config/config.js';
import { inMemoryEnv } from '../../../src/node/config/env.js';
import { Client } from '../../support/client.mjs';
import { freePort } from '../../support/launcher.mjs';
import { decodeTagged } from '../../support/resp.mjs';
import { until } from '../../support/until.mjs';
import { CHANGES, isSafeToSend, REWRITES, ROWS, STANDARD_INPUT, STARTS, type StartCase, valuesFor } from './cases.js';
import { WATCHED } from './recorded.js';

const HERE = dirname(fileURLToPath(import.meta.url));
const SERVER = 'redis-server';
const RIGHTS = { isLocal: true, isLoading: false };

/** Returns a status or error reply as one line, or an array reply as its elements. */
async function ask(client: Client, ...args: string[]): Promise<string[]> {
  const reply = decodeTagged(await client.callRaw(...args));
  return typeof reply === 'string' ? [reply] : reply.slice(1).map((bulk) => String(bulk).slice(1));
}

interface Running {
  readonly client: Client;
  readonly dir: string;
  readonly port: number;
  stop(): Promise<void>;
}

async function start(file: string, argv: readonly string[], dir: string, port: number): Promise<Running> {
  writeFileSync(join(dir, 'r.conf'), Buffer.from(file, 'utf8'));
  const child: ChildProcess = spawn(SERVER, ['r.conf', ...argv], { cwd: dir, stdio: ['pipe', 'ignore', 'ignore'] });
  child.stdin?.end(STANDARD_INPUT);
  const client = await until(() => Client.connect(port).catch(() => null));
  const stop = async (): Promise<void> => {
    client.close();
    child.kill('SIGKILL');
    await new Promise((resolve) => child.once('exit', resolve));
    rmSync(dir, { recursive: true });
  };
  return { client, dir, port, stop };
}

const newDir = (): string => mkdtempSync(join(tmpdir(), 'golden-'));
const cells = (texts: readonly string[]): string => texts.map((text) => JSON.stringify(text)).join('\t');

function save(name: string, lines: readonly string[]): void {
  writeFileSync(join(HERE, name), `${lines.join('\n')}\n`);
}

async function recordDefaults(): Promise<void> {
  const port = await freePort();
  const server = await start(`port ${port}\n`, [], newDir(), port);
  const all = await ask(server.client, 'CONFIG', 'GET', '*');
  const lines: string[] = [];
  for (let i = 0; i < all.length; i += 2) lines.push(`${all[i]}\t${hide(all[i + 1]!, server)}`);
  save('defaults.tsv', lines.sort());
  await server.stop();
}

/** Replaces the directory and port of this run with placeholders. */
function hide(text: string, { dir, port }: { dir: string; port: number }): string {
  return text.replaceAll(dir, 'FOLDER').replaceAll(String(port), 'PORT');
}

function wouldAccept(name: string, value: string): boolean {
  return new Config(inMemoryEnv(() => null)).change([name, value], RIGHTS).ok;
}

async function recordSets(): Promise<void> {
  const port = await freePort();
  const server = await start(`port ${port}\nenable-protected-configs yes\n`, [], newDir(), port);
  const { client } = server;
  const lines: string[] = [];
  for (const row of ROWS) {
    const [name] = row;
    lines.push(name);
    const before = (await ask(client, 'CONFIG', 'GET', name))[1]!;
    for (const value of valuesFor(row)) {
      if (!isSafeToSend(name, wouldAccept(name, value))) continue;
      const [reply] = await ask(client, 'CONFIG', 'SET', name, value);
      const isTaken = reply === '+OK';
      const now = isTaken ? `=${(await ask(client, 'CONFIG', 'GET', name))[1]!}` : `!${reasonIn(reply!, name)}`;
      lines.push(`\t${cells([value, now])}`);
      if (isTaken) await ask(client, 'CONFIG', 'SET', name, before);
    }
  }
  save('set.tsv', lines);
  await server.stop();
}

function reasonIn(reply: string, name: string): string {
  const frame = `-ERR CONFIG SET failed (possibly related to argument '${name}') - `;
  if (!reply.startsWith(frame)) throw new Error(`CONFIG SET ${name}: ${reply}`);
  return reply.slice(frame.length);
}

async function recordChanges(): Promise<void> {
  const port = await freePort();
  const server = await start(`port ${port}\n`, [], newDir(), port);
  const lines: string[] = [];
  for (const pairs of CHANGES) {
    const [reply] = await ask(server.client, 'CONFIG', 'SET', ...pairs);
    const values: string[] = [];
    for (const name of WATCHED) values.push((await ask(server.client, 'CONFIG', 'GET', name))[1]!);
    lines.push(`${cells(pairs)}\n\t${JSON.stringify(reply)}\n\t${cells(values)}`);
  }
  save('changes.tsv', lines);
  await server.stop();
}

async function recordRewrites(): Promise<void> {
  mkdirSync(join(HERE, 'rewrite'), { recursive: true });
  for (const { name, file, sets } of REWRITES) {
    const port = await freePort();
    const server = await start(file.replaceAll('PORT', String(port)), [], newDir(), port);
    for (const set of sets) {
      const [reply] = await ask(
        server.client,
        'CONFIG',
        'SET',
        ...set.map((text) => Buffer.from(text).toString('latin1')),
      );
      if (reply !== '+OK') throw new Error(`${name}: ${set.join(' ')}: ${reply}`);
    }
    await ask(server.client, 'CONFIG', 'REWRITE');
    const text = readFileSync(join(server.dir, 'r.conf'), 'latin1');
    writeFileSync(join(HERE, 'rewrite', `${name}.conf`), Buffer.from(hide(text, server), 'latin1'));
    await server.stop();
  }
}

async function recordStart(of: StartCase): Promise<object> {
  const [dir, port] = [newDir(), await freePort()];
  const fill = (text: string): string => text.replaceAll('PORT', String(port)).replaceAll('FOLDER', dir);
  for (const [name, text] of of.others ?? []) writeFileSync(join(dir, name), fill(text));
  if (of.ask === undefined) {
    writeFileSync(join(dir, 'r.conf'), fill(of.file));
    const argv = of.file === '' ? of.argv : ['r.conf', ...of.argv];
    const run = spawnSync(SERVER, argv, { cwd: dir, encoding: 'latin1', timeout: 5000 });
    rmSync(dir, { recursive: true });
    return { name: of.name, exit: run.status, stderr: hide(run.stderr, { dir, port }) };
  }
  const server = await start(fill(of.file), of.argv, dir, port);
  const values: [string, string][] = [];
  for (const name of of.ask) values.push([name, (await ask(server.client, 'CONFIG', 'GET', name))[1]!]);
  await server.stop();
  return { name: of.name, values };
}

async function recordStarts(): Promise<void> {
  const found: object[] = [];
  for (const of of STARTS) found.push(await recordStart(of));
  writeFileSync(join(HERE, 'starts.json'), `${JSON.stringify(found, null, 1)}\n`);
}

await recordDefaults();
await recordSets();
await recordChanges();
await recordRewrites();
await recordStarts();
