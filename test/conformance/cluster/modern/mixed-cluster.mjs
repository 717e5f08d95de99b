/**
 * A cluster of sextet, Valkey and Redis 8 processes, and a client that checks every reply while slots and roles move.
 */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client } from '../../../support/client.mjs';
import { freePort, startServer } from '../../../support/launcher.mjs';
import { ReplyError } from '../../../support/resp.mjs';
import { until } from '../../../support/until.mjs';

/** The kind of the real server for each profile. */
export const REAL_KIND = { 'valkey-9': 'valkey', 'redis-8': 'redis8' };

export class MixedNode {
  /** `program` is 'real' for the real server of `family`, or the profile of a sextet node. */
  constructor(family, program, dir, config) {
    Object.assign(this, { family, program, dir, config });
  }

  async start() {
    const isReal = this.program === 'real';
    this.port ??= await freePort();
    this.busPort ??= await freePort();
    const config = {
      ...(isReal ? {} : { compat: this.program }),
      'cluster-enabled': 'yes',
      'cluster-port': this.busPort,
      'cluster-node-timeout': 15_000,
      'repl-diskless-sync-delay': 0,
      'repl-ping-replica-period': 1,
      'enable-debug-command': 'local',
      loglevel: 'notice',
      ...this.config,
    };
    this.server = await startServer({
      kind: isReal ? REAL_KIND[this.family] : 'ours',
      port: this.port,
      dir: this.dir,
      config,
    });
    this.client = await connect(this.port, this.config.requirepass);
    this.id = await this.call('CLUSTER', 'MYID');
    return this;
  }

  call(...args) {
    return this.client.call(...args);
  }

  async field(section, name) {
    const text = await this.call(...(section === 'cluster' ? ['CLUSTER', 'INFO'] : ['INFO', section]));
    return new RegExp(`^${name}:(.*)$`, 'm').exec(text)?.[1];
  }

  /** Waits until this replica has applied everything that its primary had written. */
  async untilSynced(primary) {
    const offset = Number(await primary.field('replication', 'master_repl_offset'));
    const isSynced = async () =>
      (await this.field('replication', 'master_link_status')) === 'up' &&
      Number(await this.field('replication', 'master_port')) === primary.port &&
      Number(await this.field('replication', 'slave_repl_offset')) >= offset;
    await until(isSynced, { describe: () => `${this.program} does not sync:\n${this.server.logTail()}` });
  }
}

async function connect(port, password) {
  const client = await Client.connect(port);
  if (password !== undefined) await client.call('AUTH', password);
  return client;
}

/** Starts one shard for each list of programs, primary first, and divides the slots evenly. Returns the shards. */
export async function startCluster(family, dir, programs, config = {}) {
  const start = (program, i, k) => new MixedNode(family, program, join(dir, `${i}-${k}`), config).start();
  const shards = await Promise.all(programs.map((shard, i) => Promise.all(shard.map((each, k) => start(each, i, k)))));
  const nodes = shards.flat();
  const bound = (i) => Math.floor((16_384 * i) / shards.length);
  for (const [i, node] of nodes.entries()) await node.call('CLUSTER', 'SET-CONFIG-EPOCH', i + 1);
  for (const [i, [primary]] of shards.entries())
    await primary.call('CLUSTER', 'ADDSLOTSRANGE', bound(i), bound(i + 1) - 1);
  for (const [i, node] of nodes.entries())
    for (const other of nodes.slice(i + 1)) await node.call('CLUSTER', 'MEET', '127.0.0.1', other.port, other.busPort);
  await untilAgreed(nodes);
  for (const [primary, ...replicas] of shards)
    for (const replica of replicas) {
      await replica.call('CLUSTER', 'REPLICATE', primary.id);
      await replica.untilSynced(primary);
    }
  await untilAgreed(nodes);
  return shards;
}

/**
 * Waits until all nodes are in state ok, agree on the members, their roles and their slots, and have all links. A vote
 * is sent on the voter's outbound link, so a node that has just restarted would lose an election without those links.
 */
export async function untilAgreed(nodes) {
  const viewOf = async (node) => {
    const lines = (await node.call('CLUSTER', 'NODES')).trim().split('\n');
    const rows = lines
      .map((line) => line.split(' '))
      .map((row) => [row[0], row[2].replace('myself,', ''), row[3], ...row.slice(7)]);
    return `${await node.field('cluster', 'cluster_state')} ${rows.length} ${rows.sort().join(' ')}`;
  };
  let views = [];
  const agree = async () => {
    views = await Promise.all(nodes.map(viewOf));
    return views.every(
      (view) =>
        view === views[0] && view.startsWith(`ok ${nodes.length} `) && !/fail|handshake|disconnected/.test(view),
    );
  };
  await until(agree, { intervalMs: 100, describe: () => views.join('\n') });
}

export function pairsOf(list) {
  return Array.isArray(list)
    ? Object.fromEntries(list.flatMap((name, i) => (i % 2 === 0 ? [[name, list[i + 1]]] : [])))
    : list;
}

/** Migrates a slot range atomically and waits until both sides report success. */
export async function migrate(source, target, from, to) {
  const isValkey = source.family === 'valkey-9';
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
        if (clients.get(port)?.isClosed !== false)
          clients.set(port, await connect(port, this.nodes[0].config.requirepass));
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
