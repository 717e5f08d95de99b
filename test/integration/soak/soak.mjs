/**
 * One soak: a cluster, its writers, and the rounds of faults.
 *
 *    write ──▶ start a migration ──▶ fault ──▶ write ──▶ stop writing ──▶ settle ──▶ check the ledgers
 *
 * Every round is checked, because the next full sync would hide a replica that has diverged.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from '../../support/checks.mjs';
import { formCluster, startNodes } from '../../support/cluster.mjs';
import { REFERENCE_OF } from '../../support/programs.mjs';
import { until } from '../../support/until.mjs';
import { randomInts } from '../../conformance/replication/traffic.mjs';
import { expectRunning, FAULTS, kill, restart } from './faults.mjs';
import { MemoryWatch, PROBED_SEXTET } from './memory.mjs';
import { ATOMIC, KEY_BY_KEY } from './migrations.mjs';
import { Network } from './network.mjs';
import { eventually, expectEqualContents, ownerOf, settle } from './state.mjs';
import { Writer } from './writer.mjs';
import { GENERATIONS, ledgersOf, writesOf } from './writes.mjs';

const NODE_TIMEOUT_MS = 1500;
const OVERLOAD = { afterMs: 20_000, nodeTimeoutMs: 10_000 };
const WRITERS = 9;

/** The small limits cause frequent AOF rewrites, and both partial and full resyncs. */
const CONFIG = {
  appendonly: 'yes',
  'auto-aof-rewrite-min-size': '256kb',
  'repl-backlog-size': '64kb',
  'repl-ping-replica-period': 1,
  'cluster-node-timeout': NODE_TIMEOUT_MS,
  'cluster-require-full-coverage': 'no',
  'enable-debug-command': 'local',
  logfile: 'server.log',
};

/** Which of the six nodes are real servers. Two consecutive nodes form a shard. */
export const REAL_NODES = { ours: [], mixed: [1, 2, 5], real: [0, 1, 2, 3, 4, 5] };

export class Soak {
  network = new Network();
  nodes = [];
  writers = [];
  stats = { failovers: 0, 'slots moved': 0, restarts: 0, 'temp files removed': 0, 'ledger writes kept': 0, lost: 0 };
  /** The faults that have not been drawn yet. Every kind occurs once before any kind repeats. */
  #deck = [];
  #state;

  constructor({ profile, servers, seed, rate, dir }) {
    Object.assign(this, { profile, servers, rate, dir, random: randomInts(seed) });
  }

  async start() {
    const { profile, servers, dir } = this;
    const layout = [[], [], []];
    for (let i = 0; i < 6; i++) {
      const { port, config } = await this.network.addNode();
      const kind = REAL_NODES[servers].includes(i) ? REFERENCE_OF[profile] : 'ours';
      const load = { 'repl-diskless-sync': i % 3 === 0 ? 'no' : 'yes', appendfsync: i === 4 ? 'always' : 'everysec' };
      layout[i >> 1].push({
        kind,
        port,
        command: kind === 'ours' ? PROBED_SEXTET : undefined,
        config: { ...config, ...load },
      });
    }
    const hasModules = servers === 'ours';
    const args = hasModules ? ['--loadmodule', 'rejson.so', '--loadmodule', 'redisbloom.so'] : [];
    const shards = await Promise.all(
      layout.map((members) => startNodes(members, { profile, dir, args, config: CONFIG })),
    );
    const nodes = (this.nodes = shards.flat());
    await formCluster(shards);
    // A restart would hide a leak, so these two nodes are killed only at the end.
    this.watches = [shards[0][0], shards[1][1]].map((node) => new MemoryWatch(node));
    const [writes, intervalMs] = [writesOf({ profile, hasModules }), (1000 * WRITERS) / this.rate];
    for (let i = 0; i < WRITERS; i++) {
      const tag = `{t${i}}`;
      const slot = await nodes[0].call('CLUSTER', 'KEYSLOT', tag);
      const writer = new Writer({ nodes, tag, slot, writes, intervalMs });
      for (const write of writes) await writer.send(write(tag, this.random));
      this.writers.push(writer);
    }
    this.#state = await settle(nodes, this.writers);
  }

  /**
   * Runs a step. On an overloaded machine, pings take longer than the short node timeout and elections never end. So
   * the nodes get a longer timeout for the rest of a slow step.
   */
  async patiently(step) {
    const setNodeTimeout = (ms) =>
      Promise.allSettled(this.nodes.map((node) => node.call('CONFIG', 'SET', 'cluster-node-timeout', ms)));
    await setNodeTimeout(NODE_TIMEOUT_MS);
    const timer = setInterval(setNodeTimeout, OVERLOAD.afterMs, OVERLOAD.nodeTimeoutMs);
    await step().finally(() => clearInterval(timer));
  }

  /** Draws the next round. Each round has its own generator, so that timing cannot change later draws. */
  plan(number) {
    if (this.#deck.length === 0) this.#deck = Object.keys(FAULTS);
    const [fault] = this.#deck.splice(this.random(this.#deck.length), 1);
    const random = randomInts(this.random(2 ** 31));
    const pick = (items) => items[random(items.length)];
    const { roles } = this.#state;
    const primaries = roles.filter(({ primary }) => primary === null).map(({ node }) => node);
    const isSpared = (node) => fault.startsWith('kill') && this.watches.some((watch) => watch.node === node);
    const victim = pick([...this.nodes, ...primaries].filter((node) => !isSpared(node)));
    const durationMs = random(3 * NODE_TIMEOUT_MS);
    const { tag, slot } = pick(this.writers);
    const source = ownerOf(roles, slot);
    const target = pick(primaries.filter((node) => node !== source));
    const method = pick([KEY_BY_KEY, ATOMIC[this.profile] ?? KEY_BY_KEY]);
    const move = { method, tag, slot, source, target, leadMs: random(2 ** random(10)) };
    const title =
      `${fault} of the ${primaries.includes(victim) ? 'primary' : 'replica'} ${victim.name} for ${durationMs} ms, ` +
      `while slot ${slot} moves ${method.name} from ${source.name} to ${target.name}`;
    return { title, fault, victim, durationMs, move, random, generation: number % GENERATIONS };
  }

  async play(round) {
    const { nodes, writers, network, stats } = this;
    const { fault, move, generation, random } = round;
    await this.#clearLedgers(generation);
    for (const writer of writers) writer.start(generation, randomInts(random(2 ** 31)));
    try {
      await this.#untilWritten();
      const moving = move.method.start(move).catch(() => {}); // the fault may interrupt any step
      await sleep(move.leadMs);
      await FAULTS[fault]({ ...round, nodes, network, stats });
      stats[fault] = (stats[fault] ?? 0) + 1;
      await moving;
      await this.#untilWritten();
      await Promise.all(writers.map((writer) => writer.stop()));
      const before = this.#state;
      this.#state = await settle(nodes, writers, () => move.method.finish(nodes, move));
      this.#checkLedgers(before, round);
      this.#countChanges(before, move);
      for (const watch of this.watches) await watch.sample();
    } finally {
      for (const writer of writers) writer.stop();
      nodes.forEach(expectRunning); // a crash explains any other failure
    }
  }

  /** With all nodes down at once, the data can only come from the AOF. */
  async restartAll() {
    await Promise.all(this.nodes.map(kill));
    await Promise.all(this.nodes.map((node) => restart(node, this.stats)));
    const { contents } = await settle(this.nodes, this.writers);
    expectEqualContents(this.#state.contents, contents, 'the data before (<) and after (>) differs');
  }

  countWrites(outcome) {
    return this.writers.reduce((sum, { stats }) => sum + stats[outcome], 0);
  }

  #untilWritten() {
    const count = this.countWrites('acknowledged') + this.rate / 2;
    return until(() => this.countWrites('acknowledged') >= count, { describe: () => 'the cluster takes no writes' });
  }

  async #clearLedgers(generation) {
    for (const writer of this.writers) {
      const command = ['DEL', ...ledgersOf(writer.tag, generation).map(({ key }) => key)];
      await eventually(async () => expect((await writer.send([command])) === 'acknowledged', 'DEL is refused'));
    }
  }

  /**
   * Replication is asynchronous, so a fault may lose writes of its own round. It must not lose older ones, except in a
   * slot that moves without waiting for the target's replica: by MIGRATE, or atomically with a real server.
   */
  #checkLedgers(before, { generation, move }) {
    const expectNone = (items, what) => expect(items.length === 0, `${items.length} ${what}:\n${items.join('\n')}`);
    const all = (field) => this.writers.flatMap((writer) => writer[field]);
    const found = new Set();
    const twice = this.#state.entries.filter((entry) => found.has(entry) || !found.add(entry));
    expectNone(twice, 'writes were applied twice');
    const refused = all('refused').filter((entry) => found.has(entry));
    expectNone(refused, 'refused writes were applied');
    expectNone(all('errors'), 'unexpected error replies');
    const isMoveSafe = move.method !== KEY_BY_KEY && this.servers === 'ours';
    const mustStay = (entry) => !entry.includes(`:${generation} `) && (isMoveSafe || !entry.startsWith(move.tag));
    const lost = before.entries.filter((entry) => mustStay(entry) && !found.has(entry));
    expectNone(lost, 'replicated writes were lost');
    for (const entry of all('acknowledged')) this.stats[found.has(entry) ? 'ledger writes kept' : 'lost']++;
  }

  #countChanges(before, { slot, source }) {
    const { roles } = this.#state;
    this.stats.failovers += roles.filter(({ primary }, i) => !primary && before.roles[i].primary).length;
    const sourcePrimary = roles.find(({ node }) => node === source).primary ?? source;
    if (ownerOf(roles, slot) !== sourcePrimary) this.stats['slots moved']++;
  }
}
