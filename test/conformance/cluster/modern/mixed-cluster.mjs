/**
 * A cluster of sextet, Valkey and Redis 8 processes, and a client that checks every reply while slots and roles move.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { startCluster } from '../../../support/cluster.mjs';
import { freePort } from '../../../support/launcher.mjs';
import { REFERENCE_OF } from '../../../support/programs.mjs';
import { ReplyError } from '../../../support/resp.mjs';
import { until } from '../../../support/until.mjs';

const CONFIG = { 'repl-ping-replica-period': 1, 'enable-debug-command': 'local' };

/** The `ClusterNode` options for a `program`: 'real' for the real server of `family`, or a profile of sextet. */
export function programOf(family, program) {
  return program === 'real' ? { kind: REFERENCE_OF[family], profile: family } : { kind: 'ours', profile: program };
}

/** Starts one shard for each list of programs, primary first, with explicit bus ports. Returns the shards. */
export async function startMixedCluster(family, dir, programs, config = {}) {
  const memberOf = async (program) => ({ ...programOf(family, program), config: { 'cluster-port': await freePort() } });
  const layout = await Promise.all(programs.map((shard) => Promise.all(shard.map(memberOf))));
  const login = config.requirepass === undefined ? [] : [config.requirepass];
  const { shards } = await startCluster({ layout, dir, login, config: { ...CONFIG, ...config } });
  return shards;
}

export function pairsOf(list) {
  return Array.isArray(list)
    ? Object.fromEntries(list.flatMap((name, i) => (i % 2 === 0 ? [[name, list[i + 1]]] : [])))
    : list;
}

/** Migrates a slot range atomically and waits until both sides report success. */
export async function migrate(source, target, from, to) {
  const isValkey = source.profile === 'valkey-9';
  if (isValkey) await source.call('CLUSTER', 'MIGRATESLOTS', 'SLOTSRANGE', from, to, 'NODE', target.id);
  else await target.call('CLUSTER', 'MIGRATION', 'IMPORT', from, to);
  const status = isValkey ? ['GETSLOTMIGRATIONS'] : ['MIGRATION', 'STATUS', 'ALL'];
  let jobs = [];
  const isDone = async () => {
    jobs = await Promise.all(
      [source, target].map(async (node) => pairsOf((await node.call('CLUSTER', ...status))[0] ?? [])),
    );
    if (isValkey && jobs[0].state === 'failed') throw new Error(`the migration failed: ${JSON.stringify(jobs)}`);
    const [first, second] = jobs.map((job) => job.name ?? job.id);
    return first === second && jobs.every(({ state }) => state === 'success' || state === 'completed');
  };
  await until(isDone, { intervalMs: 5, describe: () => JSON.stringify(jobs) });
  return jobs;
}

/**
 * Increments counters and follows redirects. Each counter has one writer, so a reply that is not the previous one plus
 * 1 shows a lost or repeated write. After a broken connection the increment may or may not have happened.
 */
export class Load {
  problems = [];
  writes = 0;
  /** The number of each kind of error reply. */
  errors = {};
  #values = new Map();
  #ports = new Map();
  #isRunning = true;

  constructor(nodes, keys, writers = 8) {
    this.nodes = nodes;
    const shares = Array.from({ length: writers }, (_, w) => keys.filter((_key, i) => i % writers === w));
    this.done = Promise.all(shares.map((share) => this.#write(share)));
  }

  async #write(keys) {
    const clients = new Map();
    while (this.#isRunning) for (const key of keys) if (this.#isRunning) await this.#increment(key, clients);
    for (const key of keys) await this.#increment(key, clients);
    for (const client of clients.values()) client.close();
  }

  async #increment(key, clients) {
    let port = this.#ports.get(key) ?? this.nodes[0].port;
    let isAsking = false;
    for (let doubts = 0, tries = 0; tries < 2000; tries++) {
      let reply;
      try {
        if (clients.get(port)?.isClosed !== false) {
          clients.set(port, this.nodes.find((node) => node.port === port).connect());
          await clients.get(port).tryCall('PING'); // a refused connection leaves no doubt about the increment
        }
        if (isAsking) await clients.get(port).call('ASKING');
        reply = await clients
          .get(port)
          .tryCall('INCR', key)
          .catch((error) => {
            doubts++;
            throw error;
          });
      } catch {
        reply = new ReplyError('DISCONNECTED');
      }
      if (!(reply instanceof ReplyError)) return this.#check(key, reply, doubts, isAsking ? undefined : port);
      const [code, , address] = reply.message.split(' ');
      this.errors[code] = (this.errors[code] ?? 0) + 1;
      isAsking = code === 'ASK';
      const isRedirect = isAsking || code === 'MOVED';
      port = isRedirect ? Number(address.split(':')[1]) : this.nodes[tries % this.nodes.length].port;
      if (!isRedirect || tries > 2) await sleep(10);
    }
    this.problems.push(`${key} cannot be written`);
  }

  #check(key, value, doubts, port) {
    const before = this.#values.get(key) ?? 0;
    if (value <= before || value > before + 1 + doubts) this.problems.push(`${key} went from ${before} to ${value}`);
    this.#values.set(key, value);
    this.#ports.set(key, port);
    this.writes++;
  }

  /** Increments every counter once more, and stops. */
  async stop() {
    this.#isRunning = false;
    await this.done;
  }
}
