/**
 * Checks that the memory of `copy`, `compare`, `backup` and `restore` does not follow the size of a key or of an AOF.
 * The source has one huge key of each type. No process of a command may grow to the limit. Linux only.
 *
 *   --mb N        the size of each key. Default: 256
 *   --limit N     in MB. Default: 256
 *   --types a,b   the types of the keys. Default: string,list,set,zset,hash,stream
 *   --only a,b    the checks whose names contain one of these texts
 */
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Checks, expect } from '../../support/checks.mjs';
import { residentKiB } from '../../support/process-stats.mjs';
import { until } from '../../support/until.mjs';
import { ask, startCli, startDeployment } from './deployments.mjs';

const { values: options } = parseArgs({
  options: {
    mb: { type: 'string', default: '256' },
    limit: { type: 'string', default: '256' },
    types: { type: 'string' },
    only: { type: 'string', default: '' },
  },
});

const ELEMENT_BYTES = 4096;
const ELEMENTS = (Number(options.mb) << 20) / ELEMENT_BYTES;
/** Adds element i to the key of each type. */
const ADD = {
  string: (element) => ['APPEND', 'string', element],
  list: (element) => ['RPUSH', 'list', element],
  set: (element) => ['SADD', 'set', element],
  zset: (element, i) => ['ZADD', 'zset', i / 3, element],
  hash: (element, i) => ['HSET', 'hash', i, element],
  stream: (element, i) => ['XADD', 'stream', `${i + 1}-0`, 'field', element],
};
const types = options.types?.split(',') ?? Object.keys(ADD);
for (const type of types) expect(type in ADD, `--types takes some of ${Object.keys(ADD)}`);

const dir = mkdtempSync(join(tmpdir(), 'sextet-memory-'));
const config = { 'enable-debug-command': 'yes', rdbcompression: 'no', 'auto-aof-rewrite-percentage': 0 };
const [source, target] = await Promise.all([0, 1].map(() => startDeployment({ kind: 'real', config })));
const [from, to] = [source, target].map(({ servers }) => servers[0]);
const client = await from.connect({ timeoutMs: 0 });

async function send(count, commandOf) {
  for (let at = 0; at < count; at += 256)
    await client.pipeline(Array.from({ length: Math.min(256, count - at) }, (_, i) => commandOf(at + i)));
}

const addElements = async (first, count) => {
  for (const type of types) await send(count, (i) => ADD[type](randomBytes(ELEMENT_BYTES), first + i));
};

/** The peak of the largest among a process and its children. */
function peakKiB(pid) {
  try {
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').split(' ').filter(Boolean);
    return Math.max(residentKiB(pid, 'VmHWM') || 0, ...children.map(peakKiB));
  } catch {
    return 0; // it has ended
  }
}

const digestOf = async (server) => {
  const own = await server.connect({ timeoutMs: 0 });
  return own.call('DEBUG', 'DIGEST').finally(() => own.close());
};
let expected = null;
const checks = new Checks();

/** With `fills`, the command starts with an empty target and must leave the source's data there. */
async function measure(args, { fills = true, prepare = async () => {} } = {}) {
  await prepare();
  if (fills) await ask(to, 'FLUSHALL', 'ASYNC');
  const run = startCli(args, { cwd: dir });
  let peak = 0;
  const sampler = setInterval(() => (peak = Math.max(peak, peakKiB(run.child.pid) / 1024)), 50);
  const { code, output } = await run.ended;
  clearInterval(sampler);
  expect(code === 0, output);
  expect(!fills || (await digestOf(to)) === (expected ??= await digestOf(from)), 'the data differs');
  expect(peak < Number(options.limit), `a process grew to ${peak.toFixed(0)} MB`);
  return `${peak.toFixed(0)} MB`;
}

async function check(name, ...command) {
  if (options.only.split(',').some((text) => name.includes(text))) await checks.check(name, () => measure(...command));
}

/** Every huge key gets a command after the base, and small keys of the same total size as one of them follow. */
async function writeAof() {
  await ask(from, 'CONFIG', 'SET', 'appendonly', 'yes');
  const isRewritten = async () =>
    /aof_rewrite_in_progress:0\s+aof_rewrite_scheduled:0/.test(await ask(from, 'INFO', 'persistence'));
  await until(isRewritten, { timeoutMs: 600_000, intervalMs: 200 });
  await addElements(ELEMENTS, 1);
  await send(ELEMENTS, (i) => ['SET', `small:${i}`, randomBytes(ELEMENT_BYTES)]);
  await ask(from, 'CONFIG', 'SET', 'appendonly', 'no');
  expected = null;
}

function writeShakeFile() {
  const [reader, writer] = [source, target].map(({ address }) => `address = "127.0.0.1:${address}"`);
  const filter = '[filter]\nblock_command = ["FLUSHALL"]';
  writeFileSync(join(dir, 'shake.toml'), `[scan_reader]\n${reader}\n[redis_writer]\n${writer}\n${filter}\n`);
}

await addElements(0, ELEMENTS);
const sides = [source.address, target.address];
await check('copy with PSYNC', ['copy', ...sides]);
await check('compare', ['compare', ...sides], { fills: false });
await check('copy with SCAN', ['copy', ...sides, '--scan']);
await check('backup with PSYNC', ['backup', source.address, 'snapshot'], { fills: false });
rmSync(join(dir, 'snapshot'), { recursive: true, force: true });
await check('backup with SCAN', ['backup', source.address, 'scan', '--scan'], { fills: false });
await check('restore of the backup with SCAN', ['restore', 'scan', target.address]);
await check('redis-shake commands', ['copy', 'shake.toml'], { prepare: writeShakeFile });
await check('copy of an AOF', ['copy', join(from.dir, 'appendonlydir'), target.address], { prepare: writeAof });
client.close();
await Promise.all([source.stop(), target.stop()]);
rmSync(dir, { recursive: true, force: true });
checks.printSummary();
