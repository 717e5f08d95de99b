/**
 * Compares throughput, CPU per request and p99.9 latency with a real server, on redis-benchmark's default tests.
 *
 * Each test runs on both servers back to back, and the order alternates between rounds. Temporary load therefore
 * affects both, and the median of the ratios is more reliable than any single value. CPU time covers all threads,
 * including V8's compiler and garbage collector, and stays meaningful on a busy machine.
 */
import { execFile } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { Client } from '../../test/support/client.mjs';
import { cpuTicks } from '../../test/support/process-stats.mjs';
import { fixed, geoMean, median, sum, thousands } from '../numbers.mjs';

/** In redis-benchmark's order, so that pushes come before pops. */
export const TESTS = (
  'PING_INLINE PING_MBULK SET GET INCR LPUSH RPUSH LPOP RPOP SADD HSET SPOP ZADD ZPOPMIN ' +
  'LRANGE_100 LRANGE_300 LRANGE_500 LRANGE_600 MSET'
).split(' ');

/**
 * 100,000 requests at depth 1 is redis-benchmark's default. The clock includes connecting the fifty clients and their
 * first batch, which would dominate the p99.9 of a shorter run.
 */
const REQUESTS = { 1: 100_000, 16: 1_600_000, 64: 1_600_000 };
const SLOWER = { LRANGE_100: 0.15, LRANGE_300: 0.06, LRANGE_500: 0.06, LRANGE_600: 0.06, MSET: 0.3 };
const CLIENTS = 50;
const RUN_LIMIT_MS = 300_000;

/**
 * @typedef {{ words: string[], share?: number }} Call A command to use instead of a default test.
 *   `share` scales the request count.
 * @param {{ ours: object, real: object, depths: number[], tests: string[], rounds: number, scale: number,
 *   calls?: Record<string, Call>, prepare?: Buffer[], bars?: string }} plan `prepare` creates the keys, and `bars` is
 *   the prefix of the threshold names.
 * @param {import('../thresholds.mjs').Verdicts} verdicts
 */
export async function measureThroughput(plan, verdicts) {
  for (const server of [plan.ours, plan.real]) {
    await sendAll(server, plan.prepare);
    for (const test of plan.tests) await runTest(server, test, 16, plan); // warms up the JIT compiler
  }
  const result = {};
  for (const depth of plan.depths) {
    const rows = await runRounds(plan, depth);
    printDepth(plan, depth, rows, verdicts);
    result[`P=${depth}`] = rows;
  }
  return result;
}

async function runRounds(plan, depth) {
  const { ours, real, tests, rounds, prepare = [] } = plan;
  const samples = new Map(tests.map((test) => [test, []]));
  for (let round = 0; round < rounds; round++) {
    for (const server of [ours, real]) await sendAll(server, ['FLUSHALL\r\n', ...prepare]);
    for (const test of tests) {
      const sample = {};
      for (const server of round % 2 === 0 ? [ours, real] : [real, ours]) {
        sample[server === ours ? 'ours' : 'real'] = await runTest(server, test, depth, plan);
      }
      samples.get(test).push(sample);
    }
    process.stderr.write(`P=${depth}: round ${round + 1} of ${rounds}\n`);
  }
  return [...samples].map(([test, taken]) => summarize(test, taken));
}

function summarize(test, taken) {
  const ratios = taken.map(({ ours, real }) => ours.perSecond / real.perSecond);
  const cpuOf = (kind) => sum(taken.map((sample) => sample[kind].cpuUs)) / sum(taken.map((s) => s[kind].requests));
  return {
    test,
    ours: median(taken.map(({ ours }) => ours.perSecond)),
    real: median(taken.map(({ real }) => real.perSecond)),
    ratio: median(ratios),
    lowest: Math.min(...ratios),
    highest: Math.max(...ratios),
    cpuOursUs: cpuOf('ours'),
    cpuRealUs: cpuOf('real'),
    cpu: cpuOf('ours') / cpuOf('real'),
    tail: median(taken.map(({ ours, real }) => ours.tailMs / real.tailMs)),
    tailOursMs: median(taken.map(({ ours }) => ours.tailMs)),
    tailRealMs: median(taken.map(({ real }) => real.tailMs)),
  };
}

function runTest(server, test, depth, { scale, calls }) {
  const { words: call = ['-t', test.toLowerCase()], share = SLOWER[test] ?? 1 } = calls?.[test] ?? {};
  const requests = Math.max(2000, Math.round((REQUESTS[depth] ?? 400_000) * share * scale));
  return runBenchmark(server, requests, ['-P', depth, ...call]);
}

/** Runs redis-benchmark once. Returns requests per second, the server's CPU time and the p99.9 latency. */
export async function runBenchmark(server, requests, call) {
  const before = cpuUs(server.pid);
  const words = ['-p', server.port, '-c', CLIENTS, '-n', requests, '-r', 1_000_000, '--precision', 3];
  const text = await run('redis-benchmark', [...words, ...call].map(String));
  const cpu = cpuUs(server.pid) - before;
  // `-t lrange_100` first fills the list: the last block is the test itself
  const block = text.slice(text.lastIndexOf('====== '));
  const perSecond = Number(/throughput summary: ([\d.]+)/.exec(block)?.[1]);
  const steps = [...block.matchAll(/([\d.]+)% <= ([\d.]+) milliseconds \(cumulative/g)];
  const tailMs = Number(steps.find(([, percent]) => Number(percent) >= 99.9)?.[2]);
  if (!(perSecond > 0) || !(tailMs >= 0)) throw new Error(`redis-benchmark ${call} on ${server.kind} says:\n${text}`);
  return { perSecond, tailMs: Math.max(tailMs, 0.001), cpuUs: cpu, requests };
}

/** Sends setup requests one by one. Throws on an error reply, which would invalidate the measurement. */
async function sendAll({ port }, requests = []) {
  const client = await Client.connect(port);
  for (const request of requests) {
    client.write(request);
    const reply = await client.read();
    if (reply instanceof Error) throw new Error(`${request.slice(0, 100)}: ${reply.message}`);
  }
  client.close();
}

/** CPU microseconds of all threads: exact where the kernel keeps it, else in ticks of 10 ms. */
export function cpuUs(pid) {
  try {
    const threads = readdirSync(`/proc/${pid}/task`);
    const nanos = threads.map((id) => Number(readFileSync(`/proc/${pid}/task/${id}/schedstat`, 'utf8').split(' ')[0]));
    if (sum(nanos) > 0) return sum(nanos) / 1000;
  } catch {
    // a thread may end between the two reads, and not every kernel has schedstat
  }
  return cpuTicks(pid) * 10_000;
}

function run(program, args) {
  return new Promise((resolve, reject) => {
    execFile(program, args, { maxBuffer: 1 << 26, timeout: RUN_LIMIT_MS }, (error, out, err) => {
      if (error) reject(new Error(`${program} ${args.join(' ')}: ${error.message}\n${err}`));
      else resolve(out);
    });
  });
}

function printDepth({ rounds, depths, bars: kind = '' }, depth, rows, verdicts) {
  console.log(`\nP=${depth}, ${CLIENTS} clients, ${rounds} rounds (of ${depths.map((d) => `P=${d}`).join(', ')})`);
  console.log(
    'test           ours req/s   peer req/s  ratio  range        cpu us,  peer, ratio   p99.9 ms,  peer, ratio',
  );
  for (const row of rows) {
    const bars = [verdicts.judge(`${kind}P=${depth} each test`, row.test, row.ratio)];
    bars.push(verdicts.judge(`${kind}P=${depth} cpu`, row.test, row.cpu));
    const verdict = bars.includes('short') ? 'short' : (bars[0] ?? '');
    console.log(
      `${row.test.padEnd(13)}${thousands(row.ours).padStart(12)}${thousands(row.real).padStart(13)}` +
        `${fixed(row.ratio).padStart(7)}  ${`${fixed(row.lowest)}-${fixed(row.highest)}`.padEnd(11)}` +
        `${fixed(row.cpuOursUs).padStart(8)}${fixed(row.cpuRealUs).padStart(7)}${fixed(row.cpu).padStart(7)}` +
        `${fixed(row.tailOursMs, 3).padStart(11)}${fixed(row.tailRealMs, 3).padStart(8)}${fixed(row.tail).padStart(7)}` +
        `  ${verdict}`,
    );
  }
  const means = { ratio: geoMean(rows.map((r) => r.ratio)), cpu: geoMean(rows.map((r) => r.cpu)) };
  const tail = geoMean(rows.map((r) => r.tail));
  const verdict = verdicts.judge(`${kind}P=${depth} geo-mean`, '', means.ratio);
  const tailVerdict = verdicts.judge(`${kind}p99.9`, `P=${depth}`, tail);
  const rest = `cpu ${fixed(means.cpu)}, p99.9 ${fixed(tail)} ${tailVerdict}`;
  console.log(`geo-mean: throughput ${fixed(means.ratio)} ${verdict}, ${rest}`);
}
