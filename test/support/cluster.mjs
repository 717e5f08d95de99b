/**
 * Forms clusters of server processes for runners and benchmarks.
 *
 *    const { nodes } = await startCluster({ primaries: 3, replicas: 1, kind: 'real', dir });
 *    const { shards } = await startCluster({ layout: [[{ kind: 'valkey' }, { profile: 'valkey-9' }]] });
 */
import { join } from 'node:path';
import { callOnce, Client } from './client.mjs';
import { freePort, startServer } from './launcher.mjs';
import { BUS_PORT_OFFSET } from './ports.mjs';
import { until } from './until.mjs';

export const SLOTS = 16_384;

/** A cluster node that can be restarted on the same port. It keeps its files only if it has a `dir`. */
export class ClusterNode {
  /** The current or last process. */
  server = null;
  id = '';
  #client = null;

  /**
   * Takes the options of `startServer`, and `nodeTimeoutMs`, a `profile` that applies to sextet only, and `login` with
   * the arguments of AUTH. `kind`, `profile` and `config` may be changed between starts.
   */
  constructor({
    kind = 'ours',
    profile,
    port,
    dir,
    config = {},
    login = [],
    nodeTimeoutMs = 15_000,
    ...serverOptions
  }) {
    Object.assign(this, { kind, profile, port, dir, config, login, nodeTimeoutMs, serverOptions });
  }

  /** Wraps a running server that has cluster mode enabled. */
  static of(server) {
    return Object.assign(new ClusterNode({ kind: server.kind, port: server.port }), { server });
  }

  get name() {
    return `${this.kind} ${this.port}`;
  }

  /** The port at which other nodes reach this one. */
  get announcedPort() {
    return this.config['cluster-announce-port'] ?? this.server.peerPort;
  }

  /** The connection that `call` uses. It is opened again after it has closed. */
  get client() {
    if (this.#client === null || this.#client.isClosed) this.#client = this.connect();
    return this.#client;
  }

  async start() {
    this.disconnect();
    this.port ??= await freePort();
    const { kind, profile, port, dir } = this;
    const config = {
      ...(kind === 'ours' && profile !== undefined ? { compat: profile } : {}),
      'cluster-enabled': 'yes',
      'cluster-node-timeout': this.nodeTimeoutMs,
      'repl-diskless-sync-delay': 0,
      loglevel: 'notice',
      ...this.config,
    };
    this.server = await startServer({ ...this.serverOptions, kind, port, dir, config });
    this.id = await this.call('CLUSTER', 'MYID');
    return this;
  }

  /** Simulates a crash. */
  kill() {
    return this.server.stop('SIGKILL');
  }

  /** Opens another connection and logs in. */
  connect() {
    const client = new Client({ port: this.port, ...this.serverOptions.client });
    if (this.login.length > 0) client.call('AUTH', ...this.login).catch(() => {}); // the next command fails too
    return client;
  }

  disconnect() {
    this.#client?.close();
  }

  call(...args) {
    return this.client.call(...args);
  }

  /** The fields of an INFO section, or of CLUSTER INFO for `cluster`. */
  async info(section) {
    const text = await this.call(...(section === 'cluster' ? ['CLUSTER', 'INFO'] : ['INFO', section]));
    return Object.fromEntries([...text.matchAll(/^(\w+):(.*)$/gm)].map(([, name, value]) => [name, value]));
  }

  async field(section, name) {
    return (await this.info(section))[name];
  }

  meet({ port, announcedPort, config }) {
    const busPort = config['cluster-announce-bus-port'] ?? config['cluster-port'] ?? port + BUS_PORT_OFFSET;
    const isDefault = busPort === announcedPort + BUS_PORT_OFFSET;
    return this.call('CLUSTER', 'MEET', '127.0.0.1', announcedPort, ...(isDefault ? [] : [busPort]));
  }

  /** Waits until this replica has applied everything that its primary had written. */
  async untilSynced(primary) {
    const offset = Number(await primary.field('replication', 'master_repl_offset'));
    const isSynced = async () => {
      const info = await this.info('replication');
      const isLinked = info.master_link_status === 'up' && Number(info.master_port) === primary.announcedPort;
      return isLinked && Number(info.slave_repl_offset) >= offset;
    };
    await until(isSynced, { describe: () => `${this.name} does not sync:\n${this.server.logTail()}` });
  }
}

/**
 * Starts nodes that do not know each other, one for each set of `ClusterNode` options in `members`. The shared options
 * apply to all of them, and each node gets a subdirectory of `dir`.
 */
export function startNodes(members, { dir, ...shared } = {}) {
  const start = async (member) => {
    const port = member.port ?? (await freePort());
    const config = { ...shared.config, ...member.config };
    return new ClusterNode({ ...shared, dir: dir && join(dir, String(port)), ...member, port, config }).start();
  };
  return Promise.all(members.map(start));
}

/**
 * Starts nodes and calls `formCluster`.
 *
 * `replicas` counts per primary. For nodes that differ, `layout` lists the options of each shard's nodes, primary
 * first. The other options are those of `startNodes`. In the result, `nodes` has the primaries first.
 */
export async function startCluster({ primaries = 3, replicas = 0, layout, ...shared } = {}) {
  layout ??= Array(primaries).fill(Array(1 + replicas).fill({}));
  const shards = await Promise.all(layout.map((members) => startNodes(members, shared)));
  return formCluster(shards);
}

/**
 * Joins running nodes or servers, given by shard with the primary first, and waits until all agree and all replicas are
 * in sync. The first `owners` shards share the slots, as `redis-cli --cluster create` divides them.
 */
export async function formCluster(members, { owners = members.length } = {}) {
  const shards = members.map((shard) => shard.map((one) => (one instanceof ClusterNode ? one : ClusterNode.of(one))));
  const nodes = [...shards.map(([primary]) => primary), ...shards.flatMap((shard) => shard.slice(1))];
  const bound = (i) => Math.round((SLOTS * i) / owners);
  for (const [i, node] of nodes.entries()) {
    node.id = await node.call('CLUSTER', 'MYID');
    await node.call('CLUSTER', 'SET-CONFIG-EPOCH', i + 1);
  }
  for (const [i, [primary]] of shards.slice(0, owners).entries()) {
    // ADDSLOTSRANGE would exclude servers before Redis 7.0.
    const slots = Array.from({ length: bound(i + 1) - bound(i) }, (_, offset) => bound(i) + offset);
    await primary.call('CLUSTER', 'ADDSLOTS', ...slots);
  }
  await Promise.all(nodes.map((node) => meetAll(node, nodes)));
  await untilAgreed(nodes);
  const replicate = async (replica, primary) => {
    await replica.call('CLUSTER', 'REPLICATE', primary.id);
    await replica.untilSynced(primary);
  };
  await Promise.all(shards.flatMap(([primary, ...others]) => others.map((replica) => replicate(replica, primary))));
  await untilAgreed(nodes);
  for (const node of nodes) node.disconnect();
  return { nodes, shards };
}

/** A node drops a handshake after the node timeout, which a busy machine can exceed. It ignores a MEET until then. */
function meetAll(node, nodes) {
  const knowsAll = async () => {
    const known = await node.call('CLUSTER', 'NODES');
    const strangers = nodes.filter(({ id }) => !known.includes(id));
    for (const other of strangers) await node.meet(other);
    return strangers.length === 0;
  };
  return until(knowsAll, { intervalMs: 200, describe: () => node.call('CLUSTER', 'NODES') });
}

/**
 * Waits until all nodes are in state ok, agree on the members, their roles and their slots, and have all links. A vote
 * is sent on the voter's outbound link, so a node that has just restarted would lose an election without those links.
 */
export async function untilAgreed(nodes, { timeoutMs } = {}) {
  const viewOf = async (node) => {
    const text = await node.client.tryCall('CLUSTER', 'NODES');
    if (typeof text !== 'string') return text.message; // -LOADING during a full sync
    const rows = text
      .trim()
      .split('\n')
      .map((line) => line.split(' '))
      .map((row) => [row[0], row[2].replace('myself,', ''), row[3], ...row.slice(7)]);
    const state = /cluster_state:(\w+)/.exec(await node.client.tryCall('CLUSTER', 'INFO'))?.[1];
    return `${state} ${rows.length} ${rows.sort().join(' ')}`;
  };
  let views = [];
  const agree = async () => {
    views = await Promise.all(nodes.map(viewOf));
    const isHealthy = views[0].startsWith(`ok ${nodes.length} `) && !/\bfail|handshake|disconnected/.test(views[0]);
    return isHealthy && views.every((view) => view === views[0]);
  };
  await until(agree, { timeoutMs, intervalMs: 100, describe: () => views.join('\n') });
}

/** Moves a slot key by key, as `redis-cli --cluster reshard` does. `others` are the remaining primaries. */
export async function moveSlot(slot, source, target, others = []) {
  const [sourceId, targetId] = await Promise.all([source, target].map(({ port }) => callOnce(port, 'CLUSTER', 'MYID')));
  await callOnce(target.port, 'CLUSTER', 'SETSLOT', slot, 'IMPORTING', sourceId);
  await callOnce(source.port, 'CLUSTER', 'SETSLOT', slot, 'MIGRATING', targetId);
  await moveKeys(slot, source, target);
  for (const { port } of [target, source, ...others])
    await callOnce(port, 'CLUSTER', 'SETSLOT', slot, 'NODE', targetId);
}

/** Moves few keys at a time, so that clients meet the slot while it is split. */
export async function moveKeys(slot, source, { port, announcedPort = port }, flags = []) {
  for (;;) {
    const keys = await callOnce(source.port, 'CLUSTER', 'GETKEYSINSLOT', slot, 2);
    if (keys.length === 0) return;
    await callOnce(source.port, 'MIGRATE', '127.0.0.1', announcedPort, '', 0, 60_000, ...flags, 'KEYS', ...keys);
  }
}
