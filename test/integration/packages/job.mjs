/**
 * Shared code of the package checks: clients for the given servers, named checks, and a worker to kill.
 *
 *   node bullmq.mjs alone 12000                one or more standalone servers
 *   node bullmq.mjs cluster 12000              any node of a cluster
 *   node bullmq.mjs alone 12000 --lost sums    a worker of the queue `sums` that will be killed
 *
 * The runner kills the program's process group, so the programs need no cleanup.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { parseArgs } from 'node:util';
import { Checks, expectSame } from '../../support/checks.mjs';
import { until } from '../../support/until.mjs';
import { requirePackage } from './install.mjs';

const { Redis } = requirePackage('ioredis');
const HOST = '127.0.0.1';
const CHECK_LIMIT_MS = 40_000;
/** A manual failover times out after five seconds. */
const FAILOVER_LIMIT_MS = 5_500;
const BEGUN = 'begun\n';

const { values, positionals } = parseArgs({ options: { lost: { type: 'string' } }, allowPositionals: true });
const [sim, ...places] = positionals;

export const ports = places.map(Number);
export const isCluster = sim === 'cluster';
/** The queue name if this process is the worker to be killed, otherwise undefined. */
export const lostQueue = values.lost;

/** Creates an ioredis client. `ofCluster` holds options that apply only to a cluster client. */
export function connect(options = {}, port = ports[0], ofCluster = {}) {
  const client = isCluster
    ? new Redis.Cluster([{ host: HOST, port }], { redisOptions: options, ...ofCluster })
    : new Redis({ host: HOST, port, ...options });
  client.on('error', () => {}); // affected commands fail or are resent
  return client;
}

/** Runs the checks in sequence, then exits. */
export async function runChecks(jobs) {
  const checks = new Checks();
  for (const [name, run] of Object.entries(jobs)) await checks.check(name, () => inTime(run()));
  checks.printSummary();
  process.exit();
}

function inTime(work) {
  const late = new Promise((_, reject) => {
    setTimeout(() => reject(new Error(`not done in ${CHECK_LIMIT_MS / 1000} s`)), CHECK_LIMIT_MS).unref();
  });
  return Promise.race([work, late]);
}

/** Starts a worker process for the queue, and kills it while it processes a job. */
export async function loseWorker(queue) {
  const args = [process.argv[1], ...positionals, '--lost', queue];
  const worker = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  const [output] = await once(worker.stdout, 'data');
  worker.kill('SIGKILL');
  await once(worker, 'exit');
  expectSame(String(output), BEGUN, "the worker's output");
}

/** A job handler that never finishes, for the worker that will be killed. */
export function workForEver() {
  process.stdout.write(BEGUN);
  return new Promise(() => {});
}

/** Fails over the primary that owns this key, and retries if the failover times out. */
export async function failOver(key) {
  const node = new Redis(ports[0], HOST);
  const slot = await node.cluster('KEYSLOT', key);
  const [, port] = await until(
    async () => {
      const ranges = await node.cluster('SLOTS');
      const [, , , replica] = ranges.find(([from, to]) => from <= slot && slot <= to);
      return replica;
    },
    { timeoutMs: CHECK_LIMIT_MS },
  );
  const successor = new Redis(port, HOST);
  const hasTakenOver = async () => (await successor.role())[0] === 'master';
  while (!(await hasTakenOver())) {
    await successor.cluster('FAILOVER');
    await until(hasTakenOver, { timeoutMs: FAILOVER_LIMIT_MS }).catch(() => {});
  }
  for (const client of [node, successor]) client.disconnect();
}
