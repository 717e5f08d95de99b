/**
 * Measures how long each kind of full sync blocks the event loop of the primary and the replica.
 *
 *   node test/conformance/replication/stalls.mjs [keys = 500000]
 *
 * The replica starts with the same number of old keys, unless it must be empty. loop-delay.cjs measures both loops in
 * ms, first while idle as a baseline. The target is at most 20 ms per iteration (CPU time on a busy machine).
 * test/node/replication/slices.test.ts checks the slicing independently of the machine.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { stopAll } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';
import { Peer } from './servers.mjs';

const KEYS = process.argv[2] ?? '500000';
const VALUE_BYTES = '32';
const LIMIT_MS = 120_000;
const IDLE_MS = 3000;
/** Freeing old keys and garbage collection continue for a while after the link is up. */
const AFTER_MS = 2000;

// biome-ignore format: a table
const WAYS = [
  // repl-diskless-sync  repl-diskless-load
  ['yes',                'disabled'],
  ['yes',                'on-empty-db'],
  ['yes',                'swapdb'],
  ['no',                 'disabled'],
];

const folder = mkdtempSync(join(tmpdir(), 'stalls-'));

async function start(name, config) {
  process.env.NODE_OPTIONS = `--require ${join(import.meta.dirname, 'loop-delay.cjs')}`;
  process.env.LOOP_DELAY_FILE = join(folder, name);
  const peer = await Peer.start('ours', { 'repl-timeout': '600', ...config });
  return { peer, file: process.env.LOOP_DELAY_FILE, pid: Number(await peer.field('process_id', 'server')) };
}

/** Returns the measurements since the last call. */
async function look({ file, pid }) {
  rmSync(file, { force: true });
  process.kill(pid, 'SIGUSR2');
  let text = '';
  await until(
    async () => {
      try {
        text = readFileSync(file, 'utf8');
      } catch {
        text = '';
      }
      return text !== '';
    },
    { timeoutMs: LIMIT_MS },
  );
  return text
    .split(' ')
    .map((figure) => figure.padStart(7))
    .join('');
}

async function measure(sending, loading) {
  const [primary, replica] = [
    await start('primary', { 'repl-diskless-sync': sending }),
    await start('replica', { 'repl-diskless-load': loading }),
  ];
  try {
    await primary.peer.ask('DEBUG', 'POPULATE', KEYS, 'key', VALUE_BYTES);
    if (loading !== 'on-empty-db') await replica.peer.ask('DEBUG', 'POPULATE', KEYS, 'old', VALUE_BYTES);
    await Promise.all([look(primary), look(replica)]);
    await sleep(IDLE_MS);
    const idle = await Promise.all([look(primary), look(replica)]);
    await replica.peer.follow(primary.peer);
    const isUp = async () => (await replica.peer.field('master_link_status', 'replication')) === 'up';
    await until(isUp, { timeoutMs: LIMIT_MS });
    await sleep(AFTER_MS);
    const busy = await Promise.all([look(primary), look(replica)]);
    console.log(`${sending.padEnd(8)} ${loading.padEnd(12)} ${busy.join('   ')}     ${idle.join('   ')}`);
  } finally {
    await Promise.all([primary.peer.stop(), replica.peer.stop()]);
  }
}

try {
  console.log('diskless              primary: max   p99.9     gc    cpu   replica                      idle: the same');
  console.log('sync     load');
  for (const [sending, loading] of WAYS) await measure(sending, loading);
} finally {
  await stopAll();
  rmSync(folder, { recursive: true, force: true });
}
