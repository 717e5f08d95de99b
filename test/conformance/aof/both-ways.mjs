/**
 * Checks that sextet and Redis load each other's AOF, including one that was rewritten under load.
 *
 *    npx tsx test/conformance/aof/both-ways.mjs [rounds] [first seed]      ends with "N passed, N failed"
 *
 *    ours ── random commands, BGREWRITEAOF, commands ──▶ appendonlydir ──▶ redis-check-aof ──▶ redis-server
 *    redis-server ── the same ────────────────────────▶ appendonlydir ──────────────────────▶ ours
 *
 * Each round randomly picks the RDB preamble, timestamp annotations, and SHUTDOWN or SIGKILL. DEBUG DIGEST must match
 * on both servers.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { seeded } from '../../golden/seeded.mjs';
import { printSummary } from '../../support/checks.mjs';
import { startServer, stopAll } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';
import { randomCommands } from '../rdb/real.js';

const rounds = Number(process.argv[2] ?? 4);
const firstSeed = Number(process.argv[3] ?? 1);
const AT_ONCE = 200;
const KEYS = 150;

async function open(kind, dir, config) {
  const server = await startServer({
    kind,
    dir,
    config: { appendonly: 'yes', 'enable-debug-command': 'yes', ...config },
  });
  return { server, client: await server.connect() };
}

async function fill(client, random) {
  const commands = randomCommands(random, KEYS, Date.now());
  const middle = Math.floor(commands.length / 2);
  for (let i = 0; i < commands.length; i += AT_ONCE) {
    if (i <= middle && middle < i + AT_ONCE) await client.call('BGREWRITEAOF');
    await client.pipeline(commands.slice(i, i + AT_ONCE));
  }
  const info = () => client.call('INFO', 'persistence');
  await until(async () => !/aof_rewrite_(in_progress|scheduled):1/.test(await info()));
  await client.pipeline([['MULTI'], ['INCR', 'in:transaction'], ['RPUSH', 'in:list', 'a', 'b'], ['EXEC']]);
  await client.call('DEL', 'in:list');
  await until(async () => /aof_buffer_length:0\r/.test(await info())); // a kill would lose the buffer
}

async function end({ server, client }, how) {
  if (how === 'shutdown') {
    client.send('SHUTDOWN', 'NOSAVE');
    await until(() => server.hasExited());
  }
  await server.stop('SIGKILL');
}

/** Returns a description of the failure, or '' on success. */
async function oneWay(from, to, seed) {
  const random = seeded(seed);
  const dir = mkdtempSync(join(tmpdir(), 'aof-ways-'));
  const other = mkdtempSync(join(tmpdir(), 'aof-ways-'));
  try {
    const config = {
      'aof-use-rdb-preamble': random() < 0.5 ? 'yes' : 'no',
      'aof-timestamp-enabled': random() < 0.5 ? 'yes' : 'no',
      'rdb-key-save-delay': '200', // lets commands arrive while the base file is written
      appendfsync: random() < 0.5 ? 'always' : 'everysec',
    };
    const writer = await open(from, dir, config);
    await writer.client.call('DEBUG', 'SET-ACTIVE-EXPIRE', '0');
    await fill(writer.client, random);
    // Redis' command rewrite does not always preserve a sorted set exactly, so the reference is what Redis reloads.
    if (from === 'real') await writer.client.call('DEBUG', 'LOADAOF');
    const written = await writer.client.call('DEBUG', 'DIGEST');
    await end(writer, random() < 0.5 ? 'kill' : 'shutdown');
    const manifest = join(dir, 'appendonlydir', 'appendonly.aof.manifest');
    const check = spawnSync('redis-check-aof', [manifest], { encoding: 'utf8' });
    if (check.status !== 0) return `redis-check-aof: ${check.stdout}${check.stderr}`;
    cpSync(join(dir, 'appendonlydir'), join(other, 'appendonlydir'), { recursive: true });
    const reader = await open(to, other, {});
    const read = await reader.client.call('DEBUG', 'DIGEST');
    const keys = await reader.client.call('DBSIZE');
    await end(reader, 'shutdown');
    return read === written && keys > 0 ? '' : `${keys} keys, ${written} became ${read}`;
  } finally {
    for (const each of [dir, other]) rmSync(each, { recursive: true, force: true });
  }
}

let passed = 0;
let failed = 0;
try {
  for (let seed = firstSeed; seed < firstSeed + rounds; seed++)
    for (const [from, to] of [
      ['ours', 'real'],
      ['real', 'ours'],
      ['ours', 'ours'],
    ]) {
      const failure = await oneWay(from, to, seed);
      if (failure === '') passed++;
      else {
        failed++;
        console.log(`seed ${seed}, ${from} to ${to}: ${failure}`);
      }
    }
} finally {
  await stopAll();
}
printSummary(passed, failed);
