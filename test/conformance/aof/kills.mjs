/**
 * Repeatedly kills a server under write load, and checks that acknowledged writes survive the restart.
 *
 *    node test/conformance/aof/kills.mjs [--rounds 20] [--seed 1] [--fsync always|everysec] [--server ours|real]
 *
 *    writers ── RPUSH list n ──▶ server (with occasional BGREWRITEAOF) ── SIGKILL ──▶ restart ──▶ check each list
 *
 * Each writer appends 1, 2, 3 … to its own list, so a list must have no gaps. With `always`, every acknowledged write
 * must be present. With `everysec`, a write can wait for a running fsync, so up to two seconds may be lost. The largest
 * loss is printed.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { seeded } from '../../golden/seeded.mjs';
import { Checks } from '../../support/checks.mjs';
import { Client } from '../../support/client.mjs';
import { startServer, stopAll } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';
import { wholeNumber } from '../../support/slice.mjs';

const WRITERS = 8;
const IN_FLIGHT = 4;
const MIN_LIFETIME_MS = 50;
const MAX_LIFETIME_MS = 1500;
const ALLOWED_LOSS_MS = 2000;

const { values: options } = parseArgs({
  options: {
    rounds: { type: 'string', default: '20' },
    seed: { type: 'string', default: '1' },
    fsync: { type: 'string', default: 'always' },
    server: { type: 'string', default: 'ours' },
  },
});

/** Appends increasing numbers until the connection closes, and records when each one was acknowledged. */
class Writer {
  constructor(port, name) {
    this.line = new Client(port);
    this.name = name;
    this.acknowledgedAt = [];
    this.next = 1;
    this.ended = Promise.all(Array.from({ length: IN_FLIGHT }, () => this.run()));
  }

  async run() {
    for (;;) {
      const number = this.next++;
      const reply = await this.line.tryCall('RPUSH', this.name, number).catch(() => null);
      if (reply !== number) return;
      this.acknowledgedAt[number] = performance.now();
    }
  }

  get acknowledged() {
    return Math.max(0, this.acknowledgedAt.length - 1);
  }
}

const dir = mkdtempSync(join(tmpdir(), 'sextet-kills-'));
const config = {
  appendonly: 'yes',
  appendfsync: options.fsync,
  'auto-aof-rewrite-percentage': '100',
  'auto-aof-rewrite-min-size': '200kb',
  loglevel: 'notice',
};
const start = () => startServer({ kind: options.server, dir, config });
const random = seeded(wholeNumber(options.seed));

/** Starts the server, kills it under load, and reports the lost writes and the age of the oldest one. */
async function round(number) {
  const server = await start();
  const operator = new Client(server.port);
  await operator.tryCall('FLUSHALL');
  const writers = Array.from({ length: WRITERS }, (_, i) => new Writer(server.port, `list:${i}`));
  await until(() => writers.every((writer) => writer.acknowledged > 0));
  const life = MIN_LIFETIME_MS + random() * (MAX_LIFETIME_MS - MIN_LIFETIME_MS);
  if (number % 2 === 0) setTimeout(() => operator.tryCall('BGREWRITEAOF').catch(() => {}), random() * life);
  await sleep(life); // the seed picks the time of the kill
  const killedAt = performance.now();
  process.kill(server.pid, 'SIGKILL');
  await Promise.all(writers.map((writer) => writer.ended));
  operator.close();
  await server.stop();
  return check(writers, killedAt);
}

async function check(writers, killedAt) {
  const server = await start();
  const line = new Client(server.port);
  const outcome = { acknowledged: 0, missing: 0, lossMs: 0, gaps: 0 };
  for (const { name, acknowledged, acknowledgedAt } of writers) {
    const found = await line.tryCall('LRANGE', name, '0', '-1');
    if (found.some((each, i) => Number(each) !== i + 1)) outcome.gaps++;
    outcome.acknowledged += acknowledged;
    if (found.length >= acknowledged) continue;
    outcome.missing += acknowledged - found.length;
    outcome.lossMs = Math.max(outcome.lossMs, killedAt - acknowledgedAt[found.length + 1]);
  }
  line.close();
  await server.stop('SIGKILL'); // the loaded data is still in the AOF
  return outcome;
}

const checks = new Checks();
const total = { acknowledged: 0, missing: 0, lossMs: 0, gaps: 0 };
try {
  for (let number = 1; number <= Number(options.rounds); number++) {
    const { acknowledged, missing, lossMs, gaps } = await round(number);
    const isKept = gaps === 0 && (options.fsync === 'always' ? missing === 0 : lossMs <= ALLOWED_LOSS_MS);
    checks.count(isKept);
    total.acknowledged += acknowledged;
    total.missing += missing;
    total.gaps += gaps;
    total.lossMs = Math.max(total.lossMs, lossMs);
    if (missing > 0 || gaps > 0) console.log(`round ${number}: ${missing} missing, ${gaps} lists with gaps`);
  }
} finally {
  await stopAll();
  rmSync(dir, { recursive: true, force: true });
}
const { acknowledged, missing, lossMs, gaps } = total;
console.log(
  `${options.server}, ${options.fsync}: ${options.rounds} kills, ${acknowledged} writes acknowledged, ${missing} missing, ` +
    `the oldest ${(lossMs / 1000).toFixed(3)} s before the kill, ${gaps} lists with gaps`,
);
checks.printSummary();
