/**
 * Compares with Redis how a background save affects clients, and how long loading takes.
 *
 * Fifty clients without pipelining send half reads and half writes over all keys: first normally, then during BGSAVE,
 * then during an AOF rewrite. The servers alternate, and results are medians of the rounds. Memory is the PSS of the
 * server and its child, so pages shared after a fork count once. Finally each server restarts from its saved file.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import net from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { callOnce } from '../../test/support/client.mjs';
import { KINDS } from '../latency/pairs.mjs';
import { fill } from './memory.mjs';
import { fixed, median, thousands } from '../numbers.mjs';

const CLIENTS = 50;
const NORMAL_MS = 3_000;
const LOOK_MS = 200;
const SETTLE_MS = 1_000;
const VALUE = 'w'.repeat(32);
const WRITTEN = '+OK\r\n'.length;
const READ = `$32\r\n${VALUE}\r\n`.length;
/** Latencies are counted in steps of 10 us, up to 2 s. */
const STEP_US = 10;
const STEPS = 200_000;

/** Closed-loop clients that send requests until they are stopped. */
class Load {
  #counts = new Uint32Array(STEPS);
  #total = 0;
  #since = performance.now();
  #isOver = false;

  constructor(port, keys) {
    for (let i = 0; i < CLIENTS; i++) this.#client(port, keys);
  }

  #client(port, keys) {
    const socket = net.connect(port, '127.0.0.1');
    socket.setNoDelay(true);
    let missing = 0;
    let sentAt = 0;
    const next = () => {
      const key = `key:${String(Math.floor(Math.random() * keys)).padStart(12, '0')}`;
      const writes = Math.random() < 0.5;
      missing = writes ? WRITTEN : READ;
      sentAt = performance.now();
      socket.write(
        writes ? `*3\r\n$3\r\nSET\r\n$16\r\n${key}\r\n$32\r\n${VALUE}\r\n` : `*2\r\n$3\r\nGET\r\n$16\r\n${key}\r\n`,
      );
    };
    socket.on('data', (chunk) => {
      missing -= chunk.length;
      if (missing > 0) return;
      const step = Math.floor(((performance.now() - sentAt) * 1000) / STEP_US);
      this.#counts[Math.min(step, STEPS - 1)]++;
      this.#total++;
      if (this.#isOver) socket.destroy();
      else next();
    });
    socket.on('connect', next);
  }

  /** Resets the counters. */
  begin() {
    this.#counts.fill(0);
    this.#total = 0;
    this.#since = performance.now();
  }

  figures() {
    const seconds = (performance.now() - this.#since) / 1000;
    let left = this.#total * 0.001;
    let step = STEPS - 1;
    while (step > 0 && (left -= this.#counts[step]) > 0) step--;
    let worst = STEPS - 1;
    while (worst > 0 && this.#counts[worst] === 0) worst--;
    return { perSecond: this.#total / seconds, tailMs: (step * STEP_US) / 1000, worstMs: (worst * STEP_US) / 1000 };
  }

  stop() {
    this.#isOver = true;
  }
}

// biome-ignore format: a table
const FIGURES = [
  // measurement                          threshold        value for one round
  ['p99.9 during the save, ours / redis', 'saving p99.9',  ({ ours, real }) => ours.during.tailMs / real.during.tailMs],
  ['throughput, during / normal',         'saving speed',  ({ ours }) => ours.during.perSecond / ours.before.perSecond],
  ['the same of redis',                   '',              ({ real }) => real.during.perSecond / real.before.perSecond],
  ['extra memory in %',                   'saving memory', ({ ours }) => (ours.peakKiB / ours.baseKiB - 1) * 100],
  ['time of the save, ours / redis',      'saving time',   ({ ours, real }) => ours.saveMs / real.saveMs],
  ['time of the rewrite, ours / redis',   'saving time',   ({ ours, real }) => ours.rewriteMs / real.rewriteMs],
];

/** @returns each server's last round and load time; `taken` has all rounds. */
export async function measureSaving({ keys, rounds, start }, verdicts) {
  const folders = Object.fromEntries(KINDS.map((kind) => [kind, mkdtempSync(join(tmpdir(), 'sextet-saving-'))]));
  const startOver = (kind) => start(kind, {}, folders[kind]);
  const report = (what, bar, value) =>
    console.log(`  ${what.padEnd(37)}${fixed(value)} ${verdicts.judge(bar, what, value)}`);
  try {
    console.log(`\nsaving ${thousands(keys)} keys under ${CLIENTS} clients, half of them writing`);
    const taken = await runRounds(startOver, keys, rounds);
    for (const [what, bar, of] of FIGURES) report(what, bar, median(taken.map(of)));
    const found = { taken };
    for (const kind of KINDS)
      found[kind] = { ...taken.at(-1)[kind], loadMs: await measureLoad(() => startOver(kind), keys) };
    report('load time, ours / redis', 'load time', found.ours.loadMs / found.real.loadMs);
    return found;
  } finally {
    for (const folder of Object.values(folders)) rmSync(folder, { recursive: true, force: true });
  }
}

async function runRounds(start, keys, rounds) {
  const servers = { ours: await start('ours'), real: await start('real') };
  for (const kind of KINDS) await fill(servers[kind].port, keys);
  const taken = Array.from({ length: rounds }, () => ({}));
  for (const [round, found] of taken.entries()) {
    for (const kind of round % 2 === 0 ? KINDS : KINDS.toReversed()) {
      found[kind] = await measureSave(servers[kind], keys);
      console.log(`  ${kind.padEnd(6)}${lineOf(found[kind])}`);
    }
  }
  for (const kind of KINDS) await servers[kind].stop(); // without save points nothing more is written
  return taken;
}

function lineOf({ before, during, saveMs, rewriteMs, baseKiB, peakKiB }) {
  const speeds = `${thousands(before.perSecond)}/s, then ${thousands(during.perSecond)}/s`;
  const tails = `p99.9 ${fixed(before.tailMs)} ms, then ${fixed(during.tailMs)} (worst ${fixed(during.worstMs)})`;
  const times = `saved in ${fixed(saveMs / 1000)} s, rewritten in ${fixed(rewriteMs / 1000)} s`;
  return `${speeds}; ${tails}; ${times}; memory ${fixed(baseKiB / 1024, 0)} MiB, then ${fixed(peakKiB / 1024, 0)}`;
}

async function measureSave(server, keys) {
  const load = new Load(server.port, keys);
  await sleep(SETTLE_MS);
  load.begin();
  await sleep(NORMAL_MS);
  const before = load.figures();
  const baseKiB = sharedKiB(server.pid);
  load.begin();
  const begunAt = performance.now();
  await callOnce(server.port, 'BGSAVE');
  let peakKiB = baseKiB;
  while (await isSaving(server.port)) {
    peakKiB = Math.max(peakKiB, sharedKiB(server.pid));
    await sleep(LOOK_MS);
  }
  const saveMs = performance.now() - begunAt;
  const during = load.figures();
  const rewriteMs = await timeRewrite(server.port);
  load.stop();
  await sleep(LOOK_MS);
  return { before, during, saveMs, rewriteMs, baseKiB, peakKiB };
}

async function timeRewrite(port) {
  const begunAt = performance.now();
  await callOnce(port, 'BGREWRITEAOF');
  while (await isSaving(port)) await sleep(LOOK_MS);
  return performance.now() - begunAt;
}

/** Returns the time from process start until all keys are loaded. */
async function measureLoad(start, keys) {
  const server = await start();
  const loaded = await callOnce(server.port, 'DBSIZE');
  if (loaded !== keys) throw new Error(`${server.kind} loaded ${loaded} of ${keys} keys`);
  await server.stop();
  return server.startedMs;
}

async function isSaving(port) {
  const info = await callOnce(port, 'INFO', 'persistence');
  return /(rdb_bgsave|aof_rewrite)_in_progress:1/.test(info);
}

/** Returns the total PSS of a process and its children. */
function sharedKiB(pid) {
  let sum = 0;
  for (const id of [pid, ...childrenOf(pid)]) {
    try {
      sum += Number(/^Pss:\s+(\d+)/m.exec(readFileSync(`/proc/${id}/smaps_rollup`, 'utf8'))[1]);
    } catch {
      // a child may have ended meanwhile
    }
  }
  return sum;
}

function childrenOf(pid) {
  return readdirSync(`/proc/${pid}/task`).flatMap((task) =>
    readFileSync(`/proc/${pid}/task/${task}/children`, 'utf8').split(' ').filter(Boolean).map(Number),
  );
}
