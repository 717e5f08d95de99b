/**
 * Checks function libraries against Redis. Shebang lines must be parsed alike, and libraries must survive a round trip
 * through sextet's RDB and AOF files.
 *
 *   npx tsx test/conformance/rdb/libraries.ts [first lines] [seed]
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { splitArguments } from '../../../src/base/quoting.js';
import { readLibrary } from '../../../src/persistence/functions/library.js';
import { ServerWithFiles } from '../../node/persistence/server-with-files.js';
import { FIRST_LINES } from '../../persistence/functions/samples.js';
import { feedAll, handMade, startLoading } from '../../persistence/files.js';
import { Checks } from '../../support/checks.mjs';
import { sliceOf } from '../../support/slice.mjs';
import { checkRdb, removeDir, type RealServer, makeTempDir, withRealServer } from './real.js';

const golden = (name: string): Buffer => readFileSync(new URL(`../../golden/rdb/${name}`, import.meta.url));
const COMMANDS = golden('libraries.txt')
  .toString('latin1')
  .split('\n')
  .filter((line) => line !== '' && !line.startsWith('#'))
  .map((line) => splitArguments(Buffer.from(line, 'latin1')) ?? []);

const [cases, seed = '1'] = process.argv.slice(2);
const checks = new Checks();

function compare(what: string, ours: string, theirs: string): void {
  const isSame = ours === theirs;
  checks.count(isSame);
  console.log(isSame ? `same: ${what}` : `DIFFERS: ${what}\n  ours   ${ours}\n  theirs ${theirs}`);
}

/** Normalizes a reply to `+library name` or `-error text`. */
const said = (reply: Buffer): string => {
  const [first = '', second = ''] = reply.toString('latin1').split('\r\n');
  return first.startsWith('$') ? `+${second}` : first.replace('-ERR ', '-');
};

/** Returns FUNCTION LIST sorted by library, because Redis' order is unspecified. */
const listed = async (server: RealServer): Promise<string> => {
  const text = (await server.ask('FUNCTION', 'LIST', 'WITHCODE')).toString('latin1');
  return text.split('*8\r\n$12\r\nlibrary_name').sort().join('|');
};

async function firstLines(server: RealServer): Promise<void> {
  for (const [code, expected] of sliceOf(FIRST_LINES, { cases, seed })) {
    const bytes = Buffer.from(code, 'latin1');
    await server.ask('FUNCTION', 'FLUSH');
    const theirs = said(await server.ask('FUNCTION', 'LOAD', bytes));
    const read = readLibrary(bytes);
    const ours = read.ok ? `+${read.library.name}` : `-${read.why}`;
    compare(`first line ${JSON.stringify(code.slice(0, 20))}, ${expected.slice(0, 20)}`, ours, theirs);
  }
}

/** Loads a handcrafted file in the format of the 7.0 release candidates. */
async function oldForm(dir: string): Promise<void> {
  const text = (bytes: string): number[] => [bytes.length, ...Buffer.from(bytes, 'latin1')];
  const code = "redis.register_function('f', function() return 1 end)";
  const file = handMade([246, ...text('mylib'), ...text('LUA'), 1, ...text('told of'), ...text(code)]);
  writeFileSync(join(dir, 'dump.rdb'), file);
  const { loader } = startLoading();
  feedAll(loader, file, 5);
  const ours = Buffer.from([...loader.libraries.all][0]?.code ?? []).toString('latin1');
  const reply = await withRealServer(dir, (server) => server.ask('FUNCTION', 'LIST', 'WITHCODE'));
  compare('a library of a release candidate', `${ours}\r\n`, reply.toString('latin1').slice(-ours.length - 2));
}

/** Creates a sextet node and restores a FUNCTION DUMP payload of Redis into it. */
function nodeWith(payload: Buffer, conf: readonly string[]): ServerWithFiles {
  const node = new ServerWithFiles(new Map(), { conf });
  const client = node.connect();
  client.run('FUNCTION', 'RESTORE', payload.subarray(payload.indexOf('\n') + 1, -2));
  client.run('SET', 'k', 'v');
  return node;
}

async function files(dir: string): Promise<void> {
  const [payload, list] = await withRealServer(dir, async (server) => {
    await server.ask('FUNCTION', 'FLUSH');
    await server.ask('FLUSHALL');
    await server.askAll(COMMANDS);
    return [await server.ask('FUNCTION', 'DUMP'), await listed(server)] as const;
  });
  const saved = nodeWith(payload, ['save ""']);
  saved.cmd('SAVE');
  writeFileSync(join(dir, 'dump.rdb'), saved.pages.get('dump.rdb') ?? Buffer.alloc(0));
  compare('redis-check-rdb of our file', checkRdb(join(dir, 'dump.rdb')), '');
  const [fromRdb, answer] = await withRealServer(
    dir,
    async (server) => [await listed(server), said(await server.ask('FCALL', 'g', '1', 'k'))] as const,
  );
  compare('libraries of our RDB file', fromRdb, list);
  compare('a function of our RDB file runs', '+v', answer);
  for (const preamble of ['yes', 'no']) {
    const logged = nodeWith(payload, ['save ""', 'appendonly yes', `aof-use-rdb-preamble ${preamble}`]);
    logged.pass(10);
    logged.cmd('BGREWRITEAOF');
    logged.pass(1000);
    await checkAof(logged, list, `of an AOF, aof-use-rdb-preamble ${preamble}`);
  }
}

async function checkAof(node: ServerWithFiles, list: string, what: string): Promise<void> {
  const dir = makeTempDir();
  mkdirSync(join(dir, 'appendonlydir'));
  for (const [path, bytes] of node.pages) writeFileSync(join(dir, path), bytes);
  const found = await withRealServer(dir, listed, '--appendonly', 'yes');
  compare(`libraries ${what}`, found, list);
  removeDir(dir);
}

const dir = makeTempDir();
await withRealServer(dir, firstLines);
await oldForm(dir);
await files(dir);
removeDir(dir);
checks.printSummary();
