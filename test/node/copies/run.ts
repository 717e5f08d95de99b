/** One seeded run of copies.test.ts: a primary, two replicas and two tracking clients. */
import assert from 'node:assert/strict';
import { seeded } from '../../golden/seeded.mjs';
import { type PeerNode, TestNetwork } from '../../support/test-network.js';
import type { TestConnection } from '../../support/test-node.js';
import { ServerWithFiles } from '../persistence/server-with-files.js';
import { ClientCache } from './client-cache.js';
import { ALL_TEMPLATES, BLOCKING, CACHEABLE } from './commands.js';
import { DATABASES, everything, MEMBERS, readsOf } from './readable.js';

export const STANDALONE = 'cluster-enabled no';
const MODULES = ['rejson', 'redisbloom', 'redistimeseries', 'redisearch'].map((name) => `loadmodule ${name}.so`);
export const SETUPS: Readonly<Record<string, readonly string[]>> = {
  'redis-7.0': [STANDALONE],
  'valkey-9': ['compat valkey-9', STANDALONE],
  'redis-8': ['compat redis-8', STANDALONE],
  'redis-8 with modules': ['compat redis-8', STANDALONE, ...MODULES],
  'a valkey-9 cluster': ['compat valkey-9', 'cluster-enabled yes', `cluster-databases ${DATABASES}`],
};
/** The low limits make small values use the large encodings too. */
const COMMON = [
  'save ""',
  'repl-diskless-sync-delay 0',
  'stream-node-max-entries 3',
  'hash-max-listpack-entries 6',
  'zset-max-listpack-entries 6',
  'list-max-listpack-size 4',
];
const STEPS_PER_ROUND = 250;
const LIBRARY = `#!lua name=lib
redis.register_function('append', function(keys, args) return redis.call('APPEND', keys[1], args[1]) end)`;
const MALFORMED = /^-ERR (syntax error|wrong number of arguments|unknown subcommand)/;

export function commandsOf(client: TestConnection): string[] {
  return (
    client
      .cmd('COMMAND LIST')
      .toLowerCase()
      .match(/^[a-z].*/gm) ?? []
  );
}

/** The names under which the command of a template can be in the table. */
export function namesOf(template: string): string[] {
  const [name, subcommand] = template.toLowerCase().split(' ');
  return [name!, `${name}|${subcommand}`];
}

export class Run {
  private readonly network: TestNetwork;
  private readonly primary: PeerNode;
  private readonly client: TestConnection;
  private readonly caches: ClientCache[];
  private readonly conf: readonly string[];
  private readonly templates: readonly string[];
  private readonly random: () => number;
  private readonly isCluster: boolean;
  private readonly streamIds = ['0-1'];
  private readonly recentKeys = ['{t}s0'];
  private readonly history: string[] = [];
  private db = 0;

  constructor(setup: readonly string[], seed: number) {
    this.random = seeded(seed);
    this.conf = [...COMMON, ...setup];
    this.isCluster = !setup.includes(STANDALONE);
    this.network = new TestNetwork(3, seed, ...this.conf);
    this.primary = this.network.node(0);
    this.client = this.primary.connect();
    this.primary.run('CONFIG', 'SET', 'appendonly', 'yes');
    this.replicate();
    this.caches = [0, 1].map((i) => new ClientCache(this.network.node(i)));
    const known = new Set(commandsOf(this.client));
    this.templates = ALL_TEMPLATES.filter((template) => known.has(namesOf(template)[0]!));
  }

  private replicate(): void {
    const { network, primary } = this;
    const replicas = network.nodes.slice(1);
    if (this.isCluster) {
      primary.run('CLUSTER', 'ADDSLOTSRANGE', '0', '16383');
      for (const { port } of replicas) primary.run('CLUSTER', 'MEET', '127.0.0.1', String(port));
      network.advance(2100);
      for (const replica of replicas) replica.run('CLUSTER', 'REPLICATE', primary.text('CLUSTER', 'MYID'));
    } else for (const replica of replicas) replica.run('REPLICAOF', '127.0.0.1', String(primary.port));
    this.settle();
  }

  /** Waits until the replicas have the whole stream and no snapshot is running. */
  private settle(): void {
    const { network, primary } = this;
    const isInSync = (replica: PeerNode): boolean =>
      replica.node.replication.isConnected &&
      replica.node.replication.history.offset === primary.node.replication.history.offset;
    const { saving, aof } = primary.node.storage;
    for (let ms = 0; ms < 5000; ms += 3) {
      network.advance(3);
      if (network.nodes.slice(1).every(isInSync) && !saving.isBusy && aof.state === 'on') return;
    }
    assert.fail(this.describe(network.nodes.flatMap(({ log }) => log.slice(-4)).join('\n')));
  }

  private below(n: number): number {
    return Math.floor(this.random() * n);
  }

  private pick<T>(items: readonly T[]): T {
    return items[this.below(items.length)]!;
  }

  private fillIn(word: string): string {
    const payloadOf = (...args: string[]): string => this.client.run(...args).replace(/^.*\r\n|\r\n$/g, '');
    if (word === 'v') return 'v'.repeat(this.below(5) === 0 ? this.below(100) : this.below(4));
    if (word === 'm') return this.pick(MEMBERS);
    if (word === 'n') return String(1 + this.below(this.pick([9, 1000])));
    if (word === 'u') return `{t}u${this.below(3)}`;
    if (word === 'W') return String(this.primary.host.wallMs() + this.below(2000) - 200);
    if (word === 'i') return this.pick(this.streamIds.slice(-8));
    if (word === 'PAYLOAD') return payloadOf('DUMP', this.fillIn('k'));
    if (word === 'LIBRARIES') return payloadOf('FUNCTION', 'DUMP');
    if (word === 'LIBRARY') return `${LIBRARY} -- ${this.below(100)}`;
    if (/^k$/i.test(word)) return this.pick(this.recentKeys.slice(-30));
    if (word.startsWith('q:')) return `{t}${word.slice(2)}${this.below(word === 'q:ts' ? 2 : 1)}`;
    return /^[slhtzx]$/i.test(word) ? `{t}${word.toLowerCase()}${this.below(5) >> 2}` : word;
  }

  private step(): void {
    const { client, history } = this;
    const template = this.pick(this.templates);
    if (/^(FLUSH|CLUSTER)/.test(template) && this.below(4) > 0) return;
    const args = template.split(' ').map((word, i, words) => (words[i - 1] === 'INCR' ? word : this.fillIn(word)));
    history.push(`${this.primary.host.wallMs()} db ${this.db}: ${args.join(' ').slice(0, 120)}`);
    const reply = this.send(template, args);
    if (template.startsWith('SELECT')) this.db = Number(args[1]);
    if (template.startsWith('XADD')) this.streamIds.push(...(reply.match(/^\d+-\d+/m) ?? []));
    if (this.below(3) === 0) this.network.advance(this.below(10) === 0 ? 100 : 2);
    const keys = args.filter((arg) => arg.startsWith('{t}'));
    this.checkCaches(keys.length === 0 || this.below(20) === 0 ? null : keys);
    this.recentKeys.push(...keys);
    const cache = this.pick(this.caches);
    if (CACHEABLE.includes(template)) cache.read(this.db, args);
    // A read can hide a fault, for example by deleting an expired key, so most commands are followed by none.
    if (this.below(3) === 0) for (const read of keys.flatMap((key) => readsOf(client, key))) cache.read(this.db, read);
  }

  /** Sends a command alone, in a transaction or from a script. */
  private send(template: string, args: readonly string[]): string {
    const { client } = this;
    const bytes = args.map((arg) => Buffer.from(arg, 'latin1'));
    const way = template.startsWith('SELECT') ? 'alone' : this.pick(['alone', 'alone', 'alone', 'multi', 'script']);
    if (way === 'script') return client.run('EVAL', 'return redis.pcall(unpack(ARGV))', '0', ...bytes);
    if (way === 'multi') return client.cmd('MULTI') + client.run(...bytes) + client.cmd('EXEC');
    if (!BLOCKING.includes(template)) return client.run(...bytes);
    const blocked = this.primary.connect();
    return blocked.cmd(`SELECT ${this.db}`) + blocked.run(...bytes);
  }

  /** An invalidation may wait for the replication stream, or for the active expiry of a key or a field. */
  private checkCaches(keys: readonly string[] | null): void {
    for (const cache of this.caches) {
      const stale = cache.stale(keys);
      if (stale.length === 0) continue;
      this.network.advance(300);
      this.settle();
      const left = cache.stale(keys).filter((name) => stale.includes(name));
      if (left.length > 0) assert.fail(this.describe(`a tracking client keeps ${left[0]}`, left));
    }
  }

  /** Names a copy, and lists the last commands on the keys that the given reads name. */
  private describe(copy: string, reads: readonly string[] = []): string {
    const key = /\{t\}\S+/.exec(reads.join(' '))?.[0] ?? '';
    const commands = this.history.filter((line) => line.includes(key) || /SWAPDB|FLUSH/.test(line));
    return `${copy}, after\n${commands.slice(-25).join('\n')}\n`;
  }

  private expectSame(copy: string, server: { connect(): TestConnection }, withActivity = false): void {
    const [actual, expected] = [server, this.primary].map((each) => everything(each.connect(), withActivity));
    const differing = Object.keys({ ...actual, ...expected }).filter((read) => actual![read] !== expected![read]);
    const [read] = differing;
    if (read === undefined) return;
    const replies = `  primary: ${expected![read]}
  copy:    ${actual![read]}`;
    assert.fail(`${this.describe(`${copy} differs in ${read}`, [read])}${replies}`);
  }

  private expectSameInFiles(copy: string, appendonly: 'yes' | 'no'): void {
    const { pages, nowMs } = this.primary.host;
    const files = new Map([...pages].filter(([path]) => !path.startsWith('nodes.conf')));
    const conf = [...this.conf, STANDALONE, `appendonly ${appendonly}`];
    const server = new ServerWithFiles(files, { conf, startMs: nowMs });
    server.host.finishIteration();
    const errors = server.log.filter((line) => line.includes('CRITICAL'));
    if (!server.isReady || errors.length > 0) assert.fail(this.describe(`${copy}: ${errors[0] ?? server.log.at(-1)}`));
    this.expectSame(copy, server, appendonly === 'no');
  }

  private restartReplica(): void {
    const { network, primary } = this;
    this.settle();
    network.node(2).run('SAVE');
    network.restart(2, ...this.conf, ...(this.isCluster ? [] : [`replicaof 127.0.0.1 ${primary.port}`]));
    // The stream has no SELECT before this write, so the replica must remember the database.
    this.client.run('APPEND', '{t}restarts', '.');
    this.settle();
    assert.equal(primary.node.replication.scheduler.counts.full, 2, 'a full sync would repair the replica');
  }

  round(): void {
    const { network, primary } = this;
    for (let i = 0; i < STEPS_PER_ROUND; i++) this.step();
    this.settle();
    this.expectSame('the replica', network.node(1));
    this.expectSameInFiles('the AOF', 'yes');
    primary.run('SAVE');
    this.expectSameInFiles('the RDB file', 'no');
    for (const preamble of this.pick([
      ['yes', 'no'],
      ['no', 'yes'],
    ])) {
      primary.run('CONFIG', 'SET', 'aof-use-rdb-preamble', preamble);
      assert.match(primary.run('BGREWRITEAOF'), /started/);
      this.settle();
      this.expectSameInFiles(`the rewritten AOF with aof-use-rdb-preamble ${preamble}`, 'yes');
    }
    this.client.run('APPEND', '{t}restarts', '.');
    this.restartReplica();
    this.expectSame('the restarted replica', network.node(2));
  }

  /** Returns the templates that the server cannot parse, because they would test nothing. */
  malformed(): string[] {
    const fill = (template: string): string[] => template.split(' ').map((word) => this.fillIn(word));
    return this.templates.filter((template) => MALFORMED.test(this.primary.connect().run(...fill(template))));
  }
}
