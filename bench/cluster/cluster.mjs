/**
 * Measures the time from `sextet up` until all six nodes report `cluster_state:ok`, then their idle CPU and memory.
 *
 * The pids come from INFO, so the benchmark does not depend on how the nodes are started. Finally it sends Ctrl-C, and
 * all six nodes must exit.
 */
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { callOnce } from '../../test/support/client.mjs';
import { isPortFree, PROJECT } from '../../test/support/launcher.mjs';
import { cpuTicks, residentKiB } from '../../test/support/process-stats.mjs';
import { until } from '../../test/support/until.mjs';
import { fixed } from '../numbers.mjs';

export const NODES = 6;
/** The range in which consecutive free ports are sought. The bus ports use Redis' default offset. */
const FIRST_PORT = 21_000;
const LAST_PORT = 22_000;
const BUS_STEP = 10_000;
const UP_LIMIT_MS = 30_000;
const DOWN_LIMIT_MS = 15_000;
/** A new cluster is not idle during its first seconds. */
const SETTLE_MS = 5_000;

/** @param {{ idleMs: number }} plan */
export async function measureCluster({ idleMs }, verdicts) {
  const first = await freeRange();
  const dir = mkdtempSync(join(tmpdir(), 'sextet-bench-'));
  const begunAt = performance.now();
  const front = spawn('npm', ['start', '--silent', '--', '--port', String(first), '--dir', dir], {
    cwd: PROJECT,
    env: { ...process.env, NODE_EXTRA_CA_CERTS: undefined }, // see start.mjs
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const said = [];
  for (const stream of [front.stdout, front.stderr]) stream.on('data', (chunk) => said.push(chunk));
  const gone = new Promise((resolve) => front.once('exit', resolve));
  const pids = [];
  try {
    const ports = Array.from({ length: NODES }, (_, i) => first + i);
    await Promise.all(ports.map((port) => untilOk(port, () => Buffer.concat(said).toString())));
    const upMs = performance.now() - begunAt;
    pids.push(...(await Promise.all(ports.map(processOf))));
    await sleep(SETTLE_MS);
    const early = Math.max(...pids.map((pid) => residentKiB(pid) / 1024));
    const idle = await idleShare(pids, idleMs);
    const memory = pids.map((pid) => residentKiB(pid) / 1024);
    const own = pids.map((pid) => residentKiB(pid, 'RssAnon') / 1024);
    report({ upMs, idle, early, memory, own, idleMs }, verdicts);
    const leftBehind = await interrupt(front, gone, pids);
    verdicts.judge('left by Ctrl-C', '', leftBehind);
    return { upMs, idle, early, memory, own, leftBehind };
  } finally {
    await interrupt(front, gone, pids);
    rmSync(dir, { recursive: true, force: true });
  }
}

/** Sends SIGINT to the process group, as Ctrl-C does. Surviving nodes are killed and reported. */
async function interrupt(front, gone, pids) {
  if (front.exitCode === null && front.signalCode === null) process.kill(-front.pid, 'SIGINT');
  const timer = setTimeout(() => process.kill(-front.pid, 'SIGKILL'), DOWN_LIMIT_MS);
  await gone;
  clearTimeout(timer);
  const left = pids.filter(isAlive);
  for (const pid of left) process.kill(pid, 'SIGKILL');
  if (left.length > 0) console.log(`  Ctrl-C left ${left.length} processes behind: ${left.join(', ')}`);
  return left.length;
}

function isAlive(pid) {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

/**
 * Finds six consecutive free ports with free bus ports. Ephemeral ports are unsuitable, because thousands of closed
 * connections may still hold theirs.
 */
export async function freeRange() {
  for (let first = FIRST_PORT; first < LAST_PORT; first += NODES) {
    const ports = Array.from({ length: NODES }, (_, i) => [first + i, first + i + BUS_STEP]).flat();
    const free = await Promise.all(ports.map(isPortFree));
    if (free.every(Boolean)) return first;
  }
  throw new Error('no six consecutive free ports');
}

function untilOk(port, output) {
  const isOk = async () => (await callOnce(port, 'CLUSTER', 'INFO').catch(() => '')).includes('cluster_state:ok');
  const describe = () => `port ${port} has no cluster_state:ok. Output of npm start:\n${output()}`;
  return until(isOk, { timeoutMs: UP_LIMIT_MS, intervalMs: 10, describe });
}

async function processOf(port) {
  const answer = await callOnce(port, 'INFO', 'server');
  const pid = Number(/process_id:(\d+)/.exec(answer)?.[1]);
  if (!(pid > 0)) throw new Error(`INFO of port ${port} names no process_id`);
  return pid;
}

/** Returns the CPU usage of each process over `idleMs`, in percent of one core. */
async function idleShare(pids, idleMs) {
  const before = pids.map(cpuTicks);
  const begunAt = performance.now();
  await sleep(idleMs);
  const elapsed = performance.now() - begunAt;
  return pids.map((pid, i) => ((cpuTicks(pid) - before[i]) * 10 * 100) / elapsed);
}

function report({ upMs, idle, early, memory, own, idleMs }, verdicts) {
  const worst = { idle: Math.max(...idle), memory: Math.max(...memory) };
  console.log('\nsix nodes by npm start');
  console.log(`  up: ${fixed(upMs, 0)} ms ${verdicts.judge('npm start to ok', '', upMs)}`);
  const seconds = `over ${idleMs / 1000} s`;
  const shares = idle.map((share) => fixed(share, 1)).join(' ');
  console.log(
    `  idle CPU ${seconds}, % of a core: ${shares} ${verdicts.judge('idle node', 'the busiest', worst.idle)}`,
  );
  const soon = `after ${SETTLE_MS / 1000} s`; // before V8 shrinks the heap of an idle process
  console.log(`  resident ${soon}, the biggest: ${fixed(early, 0)} MB ${verdicts.judge('idle memory', soon, early)}`);
  const sizes = memory.map((size) => fixed(size, 0)).join(' ');
  console.log(`  resident at the end, MB: ${sizes} ${verdicts.judge('idle memory', 'the biggest', worst.memory)}`);
  console.log(`  private memory, MB: ${own.map((size) => fixed(size, 0)).join(' ')}`);
}
