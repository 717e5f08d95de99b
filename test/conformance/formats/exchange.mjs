/**
 * Exchanges data with Valkey 9.1 and Redis 8.8, in every profile and in both directions.
 *
 *   node test/conformance/formats/exchange.mjs [--rounds 3] [--commands 3000] [--seed 1]
 *                                              [--servers valkey,redis8] [--own-profile]
 *
 *   replies     the same random commands get the same replies from the server and from its profile
 *   inbound     sextet replicates the server, loads its RDB and AOF files, and restores its payloads
 *   outbound    the server does the same with a sextet node of its profile
 *
 * A node of another profile lacks the commands that show field TTLs, so its data is compared after a node of the
 * server's profile has loaded its RDB file. `--own-profile` leaves out those nodes.
 */
import { deepStrictEqual } from 'node:assert';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { seeded } from '../../golden/seeded.mjs';
import { Checks, expect } from '../../support/checks.mjs';
import { startServer, stopAll } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';
import { commandSource, formatReply, SMALL_LIMITS } from './commands.mjs';

const SERVERS = { valkey: 'valkey-9', redis8: 'redis-8' };
const PROFILES = ['redis-7.0', 'valkey-9', 'redis-8'];
const CONFIG = { ...SMALL_LIMITS, 'repl-diskless-sync-delay': 0, 'propagation-error-behavior': 'panic' };

const text = (value) => ({ type: 'string', default: value });
const { values: options } = parseArgs({
  options: {
    rounds: text('3'),
    commands: text('3000'),
    seed: text('1'),
    servers: text('valkey,redis8'),
    'own-profile': { type: 'boolean' },
  },
});
const COUNT = Number(options.commands);
const root = mkdtempSync(join(tmpdir(), 'sextet-formats-'));
const checks = new Checks();

/** Starts a real server by its kind, or sextet by its profile. `from` is a node whose files it gets. */
async function start(who, config = {}, from = null) {
  const dir = mkdtempSync(join(root, 'node-'));
  if (from !== null) cpSync(join(from.dir, from.path), join(dir, from.path), { recursive: true });
  const isReal = who in SERVERS;
  const all = { ...CONFIG, ...config, ...(isReal ? {} : { compat: who }) };
  const server = await startServer({ kind: isReal ? who : 'ours', dir, config: all });
  const client = await server.connect();
  const stop = () => {
    client.close();
    return server.stop('SIGKILL');
  };
  return { who, dir, server, client, stop };
}

/** Everything that a client can read, except what a replica or an AOF legitimately lacks. */
async function stateOf({ client }) {
  const state = {};
  for (const key of await client.call('KEYS', '*')) {
    const type = await client.call('TYPE', key);
    state[key] = [await client.call('PEXPIRETIME', key), await READERS[type](client, key)];
  }
  return state;
}

const READERS = {
  list: (client, key) => client.call('LRANGE', key, 0, -1),
  set: async (client, key) => (await client.call('SMEMBERS', key)).sort(),
  async hash(client, key) {
    const fields = (await client.call('HKEYS', key)).sort();
    const times = await client.call('HPEXPIRETIME', key, 'FIELDS', fields.length, ...fields);
    return [fields, await client.call('HMGET', key, ...fields), times];
  },
  async stream(client, key) {
    const entries = await client.call('XRANGE', key, '-', '+');
    const info = await client.call('XINFO', 'STREAM', key);
    const idmp = ['idmp-maxsize', 'iids-tracked'].map((name) => info.includes(name) && info[info.indexOf(name) + 1]);
    const groups = [];
    for (const [, name, , , , , , last] of await client.call('XINFO', 'GROUPS', key)) {
      // An AOF of commands cannot hold deleted pending entries, and rereads do not update a replica's counts.
      const pending = await client.call('XPENDING', key, name, '-', '+', 1000);
      const live = pending.filter(([id]) => entries.some(([other]) => other === id));
      groups.push([name, last, live.map(([id, owner]) => [id, owner])]);
    }
    return [entries, idmp, groups];
  },
};

async function write({ client }, next, isRedis8) {
  await client.pipeline(Array.from({ length: COUNT }, next));
  const fields = Array.from({ length: 2000 }, (_, i) => [`f${i}`, i]).flat();
  await client.call('HSETEX', 'big', 'PXAT', 4_000_000_000_000, 'FIELDS', 2000, ...fields);
  await client.call('HSET', 'big', 'f7', 'persistent');
  await client.call('HSETEX', 'brief', 'PX', 20, 'FIELDS', 2000, ...fields);
  for (const iid of isRedis8 ? ['a', 'b', 'a'] : []) await client.call('XADD', 'events', 'IDMP', 'p', iid, '*', 'f', 1);
  await until(async () => (await client.call('EXISTS', 'brief')) === 0);
}

async function compareReplies(kind, seed) {
  const nodes = [await start(kind), await start(SERVERS[kind])];
  const commands = Array.from({ length: COUNT }, commandSource(seeded(seed), kind === 'redis8'));
  try {
    for (const [i, args] of commands.entries()) {
      const replies = await Promise.all(nodes.map(({ client }) => client.tryCall(...args)));
      const [expected, actual] = replies.map((reply) => formatReply(args[0], reply));
      if (actual === expected) continue;
      const key = args.find((arg) => /^[hslx]\d$/.test(arg));
      const history = commands.slice(0, i + 1).filter((other) => other.includes(key));
      const lines = history.slice(-10).map((other) => other.join(' '));
      throw new Error(`${lines.join('\n')}\nexpected ${expected}\nactual   ${actual}`);
    }
  } finally {
    await Promise.all(nodes.map((node) => node.stop()));
  }
}

/** Compares a node with `expected` and stops it. `reader` is the server or profile that can show all of its data. */
async function expectState(node, reader, expected) {
  try {
    if (node.who === reader || node.who in SERVERS) return deepStrictEqual(await stateOf(node), expected);
    await node.client.call('SAVE');
    await expectState(await start(reader, {}, { dir: node.dir, path: 'dump.rdb' }), reader, expected);
  } finally {
    await node.stop();
  }
}

const infoOf = ({ client }) => client.call('INFO', 'everything');

async function rewriteAof(node, preamble) {
  await node.client.call('CONFIG', 'SET', 'aof-use-rdb-preamble', preamble);
  await node.client.call('BGREWRITEAOF');
  await until(async () => /aof_rewrite_in_progress:0\s+aof_rewrite_scheduled:0/.test(await infoOf(node)));
}

/** Passes the data of a `source` node to each of `targets`, in every way. */
async function transfer(source, targets, kind, seed) {
  const reader = SERVERS[kind];
  const next = commandSource(seeded(seed), kind === 'redis8');
  const primary = await start(source, { appendonly: 'yes', appendfsync: 'no' });
  const each = async (what, make) => {
    const expected = await stateOf(primary);
    for (const target of targets)
      await checks.check(`${what} from ${source} to ${target}, seed ${seed}`, async () =>
        expectState(await make(target), reader, expected),
      );
  };
  const aof = (target) => start(target, { appendonly: 'yes' }, { dir: primary.dir, path: 'appendonlydir' });
  await write(primary, next, kind === 'redis8');
  const replicas = {};
  for (const target of targets)
    replicas[target] = await start(target, { replicaof: `127.0.0.1 ${primary.server.port}` });
  const isLinked = async (node) => (await infoOf(node)).includes('master_link_status:up');
  for (const target of targets) await until(() => isLinked(replicas[target]));
  await write(primary, next, kind === 'redis8');
  await primary.client.call('WAIT', targets.length, 20_000);
  await each('replication', (target) => replicas[target]);
  await each('an incremental AOF', aof);
  for (const preamble of ['yes', 'no']) {
    await rewriteAof(primary, preamble);
    await each(`an AOF base with aof-use-rdb-preamble ${preamble}`, aof);
  }
  await primary.client.call('SAVE');
  await each('an RDB file', (target) => start(target, {}, { dir: primary.dir, path: 'dump.rdb' }));
  await each('DUMP payloads', async (target) => restoreAll(primary, await start(target)));
  await primary.stop();
}

async function restoreAll({ client }, target) {
  for (const key of await client.call('KEYS', '*')) {
    const frame = await client.callRaw('DUMP', key);
    const at = Math.max(0, await client.call('PEXPIRETIME', key));
    await target.client.call('RESTORE', key, at, frame.subarray(frame.indexOf('\n') + 1, -2), 'ABSTTL');
  }
  return target;
}

try {
  for (let seed = Number(options.seed); seed < Number(options.seed) + Number(options.rounds); seed++) {
    for (const kind of options.servers.split(',')) {
      const profile = SERVERS[kind];
      expect(profile !== undefined, `--servers takes some of ${Object.keys(SERVERS)}`);
      await checks.check(`replies of ${profile}, seed ${seed}`, () => compareReplies(kind, seed));
      await transfer(kind, options['own-profile'] ? [profile] : PROFILES, kind, seed);
      await transfer(profile, [kind], kind, seed);
    }
  }
} finally {
  await stopAll();
  rmSync(root, { recursive: true, force: true });
}
checks.printSummary();
