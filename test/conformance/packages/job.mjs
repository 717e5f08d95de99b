/**
 * What the programs here share: clients of the servers that they are given, named checks, and a worker that dies.
 *
 *   node bullmq.mjs alone 12000                one server, or several that know nothing of each other
 *   node bullmq.mjs cluster 12000              any node of a cluster
 *   node bullmq.mjs alone 12000 --lost sums    the worker of the queue `sums` that is to be killed
 *
 * What a program starts or leaves open is ended with its process group, by the runner.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { parseArgs } from 'node:util';
import { until } from '../../support/until.mjs';
import { Checks, expectSame } from '../cluster/checks.mjs';
import { take } from './shelf.mjs';

const { Redis } = take('ioredis');
const HOST = '127.0.0.1';
const CHECK_LIMIT_MS = 40_000;
/** A failover by hand is given up after five seconds. */
const FAILOVER_LIMIT_MS = 5_500;
const BEGUN = 'begun\n';

const { values, positionals } = parseArgs({ options: { lost: { type: 'string' } }, allowPositionals: true });
const [sim, ...places] = positionals;

export const ports = places.map(Number);
export const isCluster = sim === 'cluster';
/** The queue whose worker this process is, until it is killed; undefined in all others. */
export const lostQueue = values.lost;

/** A client of ioredis; `ofCluster` is for that of a cluster alone. */
export function connect(options = {}, port = ports[0], ofCluster = {}) {
  const client = isCluster
    ? new Redis.Cluster([{ host: HOST, port }], { redisOptions: options, ...ofCluster })
    : new Redis({ host: HOST, port, ...options });
  client.on('error', () => {}); // its commands fail as well, or are sent again
  return client;
}

/** Runs the checks one after the other, and ends the program. */
export async function prove(jobs) {
  const checks = new Checks();
  for (const [name, run] of Object.entries(jobs)) await checks.check(name, () => inTime(run()));
  console.log(`${checks.passed} passed, ${checks.failed} failed`);
  process.exit(checks.failed === 0 ? 0 : 1);
}

function inTime(work) {
  const late = new Promise((_, reject) => {
    setTimeout(() => reject(new Error(`not done in ${CHECK_LIMIT_MS / 1000} s`)), CHECK_LIMIT_MS).unref();
  });
  return Promise.race([work, late]);
}

/** Lets another process take a job of this queue, and kills it while it works on it. */
export async function loseWorker(queue) {
  const args = [process.argv[1], ...positionals, '--lost', queue];
  const worker = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  const [said] = await once(worker.stdout, 'data');
  worker.kill('SIGKILL');
  await once(worker, 'exit');
  expectSame(String(said), BEGUN, 'the worker said');
}

/** The work of a worker that is to be killed. */
export function workForEver() {
  process.stdout.write(BEGUN);
  return new Promise(() => {});
}

/** Lets the replica take over from the primary that has this key; asks again where it was too slow. */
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
  const heir = new Redis(port, HOST);
  const hasTakenOver = async () => (await heir.role())[0] === 'master';
  while (!(await hasTakenOver())) {
    await heir.cluster('FAILOVER');
    await until(hasTakenOver, { timeoutMs: FAILOVER_LIMIT_MS }).catch(() => {});
  }
  for (const client of [node, heir]) client.disconnect();
}
