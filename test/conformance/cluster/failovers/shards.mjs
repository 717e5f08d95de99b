/**
 * A cluster of three shards whose primaries are replaced one at a time while clients keep running.
 *
 *    A ◀── a        `takeOver`: A is killed or fails over, and all other nodes see a as the slot owner
 *    A ──▶ a        `comeBack`: A rejoins and syncs from a
 *
 * Clients look up the slot owner with CLUSTER SLOTS, and again whenever their connection closes (`SlotConnection`).
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { startCluster } from '../../../support/cluster.mjs';
import { until } from '../../../support/until.mjs';
import { connectClient, operatorLogin } from '../../../support/users.mjs';
import { cli } from '../nodes.mjs';

/** The pause before a client retries after an error. */
export const RETRY_MS = 10;
/** Primaries do not vote twice for replicas of one primary within two node timeouts. Includes a margin. */
const VOTE_PAUSE = 2.05;

export async function ownerOf(port, slot) {
  const line = connectClient(port);
  try {
    const ranges = await line.tryCall('CLUSTER', 'SLOTS');
    const range = Array.isArray(ranges) ? ranges.find(([from, to]) => slot >= from && slot <= to) : undefined;
    return range === undefined ? null : range[2][1];
  } catch {
    return null;
  } finally {
    line.close();
  }
}

/** A connection to the current owner of a slot. */
export class SlotConnection {
  #line = null;
  #asked = 0;

  constructor(nodes, slot) {
    Object.assign(this, { nodes, slot });
  }

  /** Returns the open connection, or reconnects as soon as a node reports the slot owner. */
  async line() {
    while (this.#line === null || this.#line.isClosed) {
      const port = await ownerOf(this.nodes[this.#asked++ % this.nodes.length].port, this.slot);
      if (port === null) await sleep(RETRY_MS);
      else this.#line = connectClient(port);
    }
    return this.#line;
  }

  end() {
    this.#line?.close();
  }
}

async function sees(port, slot, oldOwner) {
  const line = connectClient(port);
  try {
    const [info, ranges] = await Promise.all([line.tryCall('CLUSTER', 'INFO'), line.tryCall('CLUSTER', 'SLOTS')]);
    const owner = ranges.find(([from, to]) => slot >= from && slot <= to)?.[2][1];
    return owner !== undefined && owner !== oldOwner && String(info).startsWith('cluster_state:ok') ? owner : 0;
  } catch {
    return 0;
  } finally {
    line.close();
  }
}

export class Shards {
  /** The time at which each node was last replaced, by port. */
  #replacedAt = new Map();

  constructor(nodes, nodeTimeoutMs) {
    Object.assign(this, { nodes, nodeTimeoutMs });
  }

  static async start(kind, dir, nodeTimeoutMs) {
    const { nodes } = await startCluster({ replicas: 1, kind, dir, nodeTimeoutMs, login: operatorLogin });
    return new Shards(nodes, nodeTimeoutMs);
  }

  ownerOf(slot) {
    return ownerOf(this.nodes[0].port, slot);
  }

  async #follows(port, primary) {
    const info = await cli(port, 'info', 'replication');
    const { peerPort } = this.nodes.find((node) => node.port === Number(primary)).server;
    return info.includes('master_link_status:up') && info.includes(`master_port:${peerPort}`);
  }

  /** Finds `count` hash tags per shard, with their slots, interleaved by shard. */
  async tags(count) {
    const found = new Map();
    for (let i = 0; found.size < 3 || [...found.values()].some((tags) => tags.length < count); i++) {
      const slot = Number(await cli(this.nodes[0].port, 'cluster', 'keyslot', `t${i}`));
      const owner = await this.ownerOf(slot);
      const tags = found.get(owner) ?? [];
      if (owner !== null && tags.length < count) found.set(owner, [...tags, [`t${i}`, slot]]);
    }
    return Array.from({ length: count }, (_, i) => [...found.values()].map((tags) => tags[i])).flat();
  }

  async #replicaOf(primary) {
    for (const node of this.nodes) if (node.port !== primary && (await this.#follows(node.port, primary))) return node;
    return null;
  }

  /** Waits until the primaries may vote for a replica of this node again. */
  async #untilVotersMayVote(port) {
    const mayAt = (this.#replacedAt.get(port) ?? Number.NEGATIVE_INFINITY) + VOTE_PAUSE * this.nodeTimeoutMs;
    await sleep(Math.max(0, mayAt - performance.now()));
  }

  /** Replaces the slot's owner by SIGKILL or CLUSTER FAILOVER. `took` is the time in ms until all other nodes agree. */
  async takeOver(slot, isKill) {
    const old = await this.ownerOf(slot);
    const node = this.nodes.find(({ port }) => port === old);
    await this.#untilVotersMayVote(old);
    const replica = await this.#replicaOf(old);
    const begun = performance.now();
    if (isKill) await node.kill();
    else if ((await cli(replica.port, 'cluster', 'failover')) !== 'OK') throw new Error('CLUSTER FAILOVER was refused');
    const others = this.nodes.filter((each) => each !== node);
    for (const { port } of others)
      await until(() => sees(port, slot, old), { describe: () => `${port} sees no new owner or is not ok` });
    const took = performance.now() - begun;
    this.#replacedAt.set(old, performance.now());
    return { node, successorPort: await sees(others[0].port, slot, old), took };
  }

  async comeBack({ node, successorPort }) {
    if (node.server.hasExited()) await node.start();
    await until(() => this.#follows(node.port, successorPort), {
      describe: () => `${node.port} does not replicate ${successorPort}`,
    });
  }
}
