/**
 * Checks the AOF codec against Redis. Each server must load the other's files with the same DEBUG DIGEST,
 * redis-check-aof must accept sextet's files, and `sextet check-aof` must report corrupt files as redis-check-aof does.
 *
 *   npx tsx test/conformance/aof/round-trip.ts [rounds] [first seed]        ends with "N passed, N failed"
 */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { checkAof, checkAofCommand } from '../../../src/cli/datafiles/check-aof.js';
import { parseOptions } from '../../../src/cli/command-line.js';
import { printableBytes } from '../../../src/terminal/key-text.js';
import { Terminal } from '../../../src/terminal/terminal.js';
import { AofWriter } from '../../../src/persistence/aof/aof-writer.js';
import {
  EMPTY_MANIFEST,
  formatManifest,
  parseManifest,
  partsToLoad,
  withNewBase,
  withNewIncr,
} from '../../../src/persistence/aof/manifest.js';
import { RdbLoader } from '../../../src/persistence/rdb-reader.js';
import { RdbWriter } from '../../../src/persistence/rdb-writer.js';
import { isRdb } from '../../../src/persistence/aof/aof-reader.js';
import { encodeRequest } from '../../../src/resp/reply-reader.js';
import { readAof } from '../../persistence/aof/files.js';
import { writtenBy } from '../../persistence/files.js';
import { seeded } from '../../golden/seeded.mjs';
import { printSummary } from '../../support/checks.mjs';
import { CommandRunner } from '../../support/command-runner.js';
import { until } from '../../support/until.mjs';
import { randomCommands, type RealServer, withRealServer } from '../rdb/real.js';
import { FakeStream } from '../../terminal/fake-stream.js';

type RandomSource = () => number;
type Command = (string | Buffer)[];

const rounds = Number(process.argv[2] ?? 4);
const firstSeed = Number(process.argv[3] ?? 1);
const NAME = 'appendonly.aof';
const AOF_DIR = 'appendonlydir';
const MANIFEST = join(AOF_DIR, `${NAME}.manifest`);
const CORRUPT_FILES = 40;
const AOF_ON = ['--appendonly', 'yes', '--appendfsync', 'no'];

let passed = 0;
let failed = 0;

function compare(what: string, ours: string, theirs: string): void {
  if (ours === theirs) {
    passed++;
    return;
  }
  failed++;
  const indented = (lines: string): string => lines.replaceAll('\n', '\n         ');
  console.log(`FAILED ${what}\n  here:  ${indented(ours)}\n  there: ${indented(theirs)}`);
}

const text = (reply: Buffer): string => reply.toString('latin1').trim();
const digestOf = (server: CommandRunner): string => text(server.runBytes(['DEBUG', 'DIGEST']));

function emptyServer(): CommandRunner {
  const server = new CommandRunner();
  server.engine.observer = null;
  server.now = Date.now();
  return server;
}

async function rewrite(server: RealServer): Promise<void> {
  await server.ask('BGREWRITEAOF');
  await until(async () => (await server.ask('INFO', 'persistence')).includes('aof_rewrite_in_progress:0'));
}

/** Replays the files of a manifest, fed in chunks of random size. */
function loadDir(dir: string, random: RandomSource): CommandRunner {
  const server = emptyServer();
  const found = parseManifest(readFileSync(join(dir, MANIFEST)));
  if (!found.ok) throw new Error(`${found.error.why} in line ${found.error.lineNumber}`);
  for (const { name } of partsToLoad(found.manifest)) {
    const bytes = readFileSync(join(dir, AOF_DIR, name));
    if (isRdb(bytes)) loadRdb(server, bytes);
    else runCommands(server, bytes, random);
  }
  return server;
}

function loadRdb(server: CommandRunner, bytes: Uint8Array): void {
  const loader = new RdbLoader(server.engine, { checksum: true, now: server.now, isPrimary: true });
  const fed = loader.feed(bytes);
  if (fed.kind !== 'done') throw new Error(fed.kind === 'broken' ? fed.reason : 'the base file is truncated');
}

function runCommands(server: CommandRunner, bytes: Uint8Array, random: RandomSource): void {
  const sizes = Array.from({ length: 20 }, () => 1 + Math.floor(random() ** 3 * 50_000));
  const { commands, damage } = readAof(bytes, sizes);
  if (damage !== null) throw new Error(`damaged: ${JSON.stringify(damage)}`);
  run(server, commands);
}

/** Skips MULTI and EXEC, so queued commands run directly. */
function run(server: CommandRunner, commands: readonly Command[]): void {
  for (const command of commands) if (!['MULTI', 'EXEC'].includes(String(command[0]))) server.runBytes(command);
}

/** Writes the directory that a sextet rewrite produces: a base file, an incremental file and a manifest. */
function writeDir(dir: string, server: CommandRunner, form: 'rdb' | 'aof', later: readonly Command[]): void {
  const manifest = withNewIncr(withNewBase(EMPTY_MANIFEST, NAME, form), NAME);
  const [base, incr] = partsToLoad(manifest).map(({ name }) => join(dir, AOF_DIR, name)) as [string, string];
  const writer =
    form === 'rdb' ? new RdbWriter({ compress: true, checksum: true, usage: 'none' }) : new AofWriter(1_700_000_000);
  mkdirSync(join(dir, AOF_DIR));
  writeFileSync(base, writtenBy(writer, server, 1e5));
  writeFileSync(incr, Buffer.concat(later.map(encodeRequest)));
  writeFileSync(join(dir, MANIFEST), formatManifest(manifest));
}

async function withTempDir<T>(run: (dir: string) => Promise<T>): Promise<T> {
  const dir = mkdtempSync(join(tmpdir(), 'aof-proof-'));
  try {
    return await run(dir);
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
}

/** Redis does not preserve -0 through ZADD: a listpack-encoded sorted set stores it as 0. */
function withoutMinusZero(commands: readonly Command[]): Command[] {
  return commands.map((command) => command.map((word) => (word === '-0' ? '0' : word)));
}

// ── Valid files ─────────────────────────────────────────────────────────────

async function checkRedisFiles(seed: number, commands: Command[]): Promise<CommandRunner> {
  const preamble = seed % 2 === 0 ? 'yes' : 'no';
  const stamps = seed % 3 === 0 ? 'yes' : 'no';
  return withTempDir(async (dir) => {
    const half = Math.floor(commands.length / 2);
    const expected = await withRealServer(
      dir,
      async (server) => {
        await server.askAll(commands.slice(0, half));
        await rewrite(server);
        await server.askAll([commands.find(([name]) => name === 'SELECT') ?? ['SELECT', '0'], ...commands.slice(half)]);
        return text(await server.ask('DEBUG', 'DIGEST'));
      },
      ...[...AOF_ON, '--aof-use-rdb-preamble', preamble, '--aof-timestamp-enabled', stamps],
    );
    const loaded = loadDir(dir, seeded(seed));
    compare(`seed ${seed}: digest of the files written by Redis`, digestOf(loaded), expected);
    return loaded;
  });
}

async function checkSextetFiles(seed: number, server: CommandRunner, form: 'rdb' | 'aof'): Promise<void> {
  await withTempDir(async (dir) => {
    const later: Command[] = [['SELECT', '1'], ['MULTI'], ['SET', 'behind', String(seed)], ['INCR', 'n'], ['EXEC']];
    writeDir(dir, server, form, later);
    run(server, later);
    const check = spawnSync('redis-check-aof', [join(dir, MANIFEST)], { encoding: 'latin1' });
    compare(`seed ${seed}: redis-check-aof of a base in ${form} form`, '0', `${check.status}`);
    const digest = await withRealServer(dir, async (real) => text(await real.ask('DEBUG', 'DIGEST')), ...AOF_ON);
    compare(`seed ${seed}: digest of sextet's files in Redis, base in ${form} form`, digestOf(server), digest);
    compare(`seed ${seed}: digest of sextet's files in sextet`, digestOf(loadDir(dir, seeded(seed))), digest);
  });
}

// ── Corrupt files ───────────────────────────────────────────────────────────

/**
 * Normalizes the output of both checkers. Drops the RDB preamble report, sextet's table and the line numbers that Redis
 * accumulates across files, and escapes unprintable bytes.
 */
function common(said: string, dir: string, path: string): string {
  // A NUL byte ends Redis' message.
  const shown = said.replaceAll("got: '\n'", "got: '\\x0a'").replaceAll("got: '\n", "got: '\\x00'\n");
  const known = shown.replaceAll(/got: 00..$/gm, 'got: 00'); // Redis prints stale buffer contents here
  // sextet refuses a length of 2 GiB before it reads the string (docs/reference/DIFFERENCES.md).
  const limited = known.replaceAll(/^0x.*Expected to read (string of )?\d{10,} bytes.*/gm, 'A huge length');
  const counted = path === MANIFEST ? limited.replaceAll(/ok_up_to_line=\d+/g, '') : limited;
  const lines = counted.replaceAll(dir, 'FOLDER').split('\n').map(printableBytes);
  return lines
    .filter((line) => !/^(\[|\s|---|$)/.test(line))
    .map(shapeOf)
    .join('\n');
}

/** Scripts and the official suites read the verdicts. Other lines have our own wording, so only their numbers count. */
function shapeOf(line: string): string {
  const verdict = /^(Start|Successfully|Failed|AOF analyzed|0x.*(got|Unexpected)).*|.* (is|are) (not )?valid/.exec(
    line,
  );
  return verdict?.[0] ?? String(line.match(/^0x *\w+|\d+/g));
}

/** Corruption that redis-check-aof misses, although redis-server refuses to load such a file. */
const SEXTET_ONLY_ERRORS = ['Expected an argument count of at least 1', 'Reached EOF before the end of an annotation'];

async function compareCheckers(seed: number, dir: string, path: string, options: readonly string[]): Promise<void> {
  const theirDir = `${dir}-theirs`;
  cpSync(dir, theirDir, { recursive: true });
  const args = [...options, join(theirDir, path)];
  const theirs = spawnSync('redis-check-aof', args, { encoding: 'latin1', input: 'y\n' });
  const [out, err] = [new FakeStream(false), new FakeStream(false)];
  const ask = async (question: string): Promise<string> => {
    out.write(question);
    return 'y';
  };
  const told = parseOptions(checkAofCommand, [...options, join(dir, path)], {});
  const code = await checkAof(told, new Terminal(out, err, {}), ask);
  const hasCrashed = theirs.stdout.includes('Out Of Memory allocating');
  if (!hasCrashed && !SEXTET_ONLY_ERRORS.some((words) => out.text.includes(words))) {
    compare(`seed ${seed}: ${options} exit code`, `${code}`, `${theirs.status}`);
    compare(`seed ${seed}: ${options} words`, common(out.text, dir, path), common(theirs.stdout, theirDir, path));
    for (const name of readdirSync(join(dir, AOF_DIR))) {
      const [here, there] = [dir, theirDir].map((one) => readFileSync(join(one, AOF_DIR, name), 'latin1'));
      compare(`seed ${seed}: ${options} ${name}`, String(here?.length), String(there?.length));
    }
  }
  rmSync(theirDir, { recursive: true, force: true });
}

function damage(bytes: Buffer, random: RandomSource): Buffer {
  const at = Math.floor(random() * bytes.length);
  const kind = random();
  if (kind < 0.5) return bytes.subarray(0, at);
  const other = Buffer.from(bytes);
  if (kind < 0.8) other[at] = (other[at] ?? 0) ^ (1 << Math.floor(random() * 8));
  else return Buffer.concat([bytes.subarray(0, at), bytes.subarray(at + 1 + Math.floor(random() * 20))]);
  return other;
}

function smallAof(random: RandomSource): Buffer {
  const parts: Buffer[] = [];
  for (let i = 0; i < 12; i++) {
    const key = `key:${Math.floor(random() * 5)}`;
    if (random() < 0.3) parts.push(Buffer.from(`#TS:${1_700_000_000 + i}\r\n`));
    if (random() < 0.3) parts.push(...[['MULTI'], ['SET', key, 'in'], ['EXEC']].map(encodeRequest));
    parts.push(encodeRequest(['RPUSH', key, 'x'.repeat(Math.floor(random() * 30)), '\xff\0']));
  }
  return Buffer.concat(parts);
}

async function checkCorruptFiles(seed: number): Promise<void> {
  const random = seeded(seed);
  await withTempDir(async (dir) => {
    const small = emptyServer();
    for (const command of [
      ['SET', 'k', 'v'],
      ['RPUSH', 'l', 'a', 'b'],
    ])
      small.runBytes(command);
    writeDir(dir, small, random() < 0.5 ? 'rdb' : 'aof', []);
    const names = readdirSync(join(dir, AOF_DIR));
    const incr = join(dir, AOF_DIR, names.find((name) => name.includes('incr')) ?? '');
    writeFileSync(incr, damage(smallAof(random), random));
    const cut = ['--truncate-to-timestamp', String(1_700_000_000 + Math.floor(random() * 13))];
    const options = [[], ['--fix'], cut][Math.floor(random() * 3)] ?? [];
    await compareCheckers(seed, dir, MANIFEST, options);
    await compareCheckers(seed, dir, incr.slice(dir.length), options);
  });
}

/** Both programs print the byte that they find instead of a `$`. Random corruption seldom produces these bytes. */
async function checkWrongPrefixes(): Promise<void> {
  for (const byte of [0x00, 0x0a, 0x0d, 0x1b, 0x7f, 0x9b, 0xa4, 0xff])
    await withTempDir(async (dir) => {
      const path = join(AOF_DIR, NAME);
      mkdirSync(join(dir, AOF_DIR));
      writeFileSync(join(dir, path), `*1\r\n${String.fromCharCode(byte)}4\r\nPING\r\n`, 'latin1');
      await compareCheckers(byte, dir, path, []);
    });
}

await checkWrongPrefixes();
for (let seed = firstSeed; seed < firstSeed + rounds; seed++) {
  const loaded = await checkRedisFiles(seed, withoutMinusZero(randomCommands(seeded(seed), 120, Date.now())));
  await checkSextetFiles(seed, loaded, 'aof');
  await checkSextetFiles(seed, loaded, 'rdb');
  console.log(`seed ${seed}: digest ${digestOf(loaded)}`);
}
for (let seed = 0; seed < CORRUPT_FILES * rounds; seed++) await checkCorruptFiles(firstSeed * 1000 + seed);
printSummary(passed, failed);
