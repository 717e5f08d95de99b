/** A restore that writes only the changed keys must leave the same server as one that writes them all. */
import { expect, test } from 'vitest';
import type { CommandArgs } from '../../src/embed/connection.js';
import type { InProcessInstance } from '../../src/embed/in-process/instance.js';
import type { Server, ServerOptions } from '../../src/embed/public.js';
import type { TestServer } from '../../src/embed/server.js';
import { expiring } from '../../src/package/start.js';
import { LINES, POOLS } from '../conformance/differential/commands.mjs';
import { makeRequest, parseLine, Random } from '../conformance/differential/grammar.mjs';
import { PROFILE_LINES } from '../conformance/differential/profile-commands.mjs';
import { poolsOf, THEMES } from '../conformance/differential/themes.mjs';
import { JsonGenerator } from '../conformance/modules/json-generator.mjs';
import { commandsOfCase } from '../conformance/modules/probabilistic-cases.mjs';
import { FAMILIES } from '../conformance/vectors/cases.mjs';
import { ioredis, startTestCluster, startTestServer } from './scenarios/helpers.js';

const SEEDS = process.env.SEXTET_LONG ? 25 : 1;
const SEED_COMMANDS = 300;
const ROUNDS = 20;
const COMMANDS_PER_ROUND = 8;
const PADDING = Object.fromEntries(Array.from({ length: 10 }, (_, i) => [`pad${i}`, i < 8 ? i : expiring(i, 5000)]));
const OPTIONS = {
  clock: 'manual',
  compat: 'redis-8',
  modules: ['json', 'bloom', 'timeseries', 'search'],
  data: PADDING,
  config: { 'enable-debug-command': true },
} as const satisfies ServerOptions;
/** Commands that would block the connection or change its protocol. */
const UNUSABLE = /^\(?(B[LRZ]|WAIT|HELLO|CLIENT|RESET|QUIT|MULTI|WATCH)|BLOCK|SUBSCRIBE/;

type Generator = (seed: number, length: number) => unknown[];

function fromGrammar(lines: string[], pools: object): Generator {
  const trees = lines.filter((line) => !UNUSABLE.test(line)).map(parseLine);
  return (seed, length) => {
    const random = new Random(seed);
    return Array.from({ length }, () => makeRequest(random.pick(trees), random, pools));
  };
}

const GENERATORS: Record<string, Generator> = {
  core: fromGrammar([...LINES, ...PROFILE_LINES['redis-8']], POOLS),
  hashes: fromGrammar(
    [...LINES, ...PROFILE_LINES['redis-8']].filter((line) => line.includes(' hash')),
    POOLS,
  ),
  databases: fromGrammar(THEMES.changes, poolsOf('')),
  groups: fromGrammar(THEMES.groups, poolsOf('')),
  json(seed, length) {
    const generator = new JsonGenerator(seed);
    return Array.from({ length }, () => generator.command());
  },
  probabilistic: (seed, length) => commandsOfCase(seed, length).commands,
  series: FAMILIES.series.commands,
  arrays: FAMILIES.arrays.commands,
  'vector sets': FAMILIES.sets.commands,
};

const instanceOf = (server: Server) => (server as unknown as { running: InProcessInstance }).running;
const flushCountOf = (server: Server) => instanceOf(server).node.engine.flushCount;

async function run(server: Server, lines: string): Promise<void> {
  for (const line of lines.split('; ')) await server.command(...line.split(' '));
}

async function runIgnoringErrors(server: Server, commands: unknown[]): Promise<void> {
  const usable = (commands as CommandArgs[]).filter(([name]) => name !== 'HELLO');
  await Promise.allSettled(usable.map((args) => instanceOf(server).execute(args)));
}

function stateOf(server: Server): Promise<string[]> {
  return (server as TestServer).withAdminConnection(async (runner) => {
    const ask = (...args: CommandArgs) =>
      runner.execute(args).then((reply) => (Buffer.isBuffer(reply) ? reply.toString('latin1') : String(reply)), String);
    const usage = instanceOf(server).node.engine.usage === 'lru' ? 'IDLETIME' : 'FREQ';
    const queries = [['OBJECT', usage], ['OBJECT', 'ENCODING'], ['PTTL'], ['DUMP']];
    const [, , info, ...state] = await Promise.all([
      ask('CLIENT', 'NO-TOUCH', 'ON'),
      ask('READONLY'),
      ask('INFO', 'keyspace'),
      ask('FT._LIST'),
      instanceOf(server).node.isCluster ? '' : ask('CONFIG', 'GET', 'replicaof', 'maxmemory'),
    ]);
    for (const [, database = ''] of info.matchAll(/db(\d+):/g)) {
      await ask('SELECT', database);
      const keys = (await runner.execute(['KEYS', '*'])) as Buffer[];
      const describe = async (key: Buffer) =>
        `${database} ${key} ${await Promise.all(queries.map((query) => ask(...query, key)))}`;
      state.push(...(await Promise.all(keys.map(describe))));
    }
    return state.sort();
  });
}

/** Takes a snapshot, and returns the state after its first restore, which is a full one. */
async function baselineOf(server: Server): Promise<string[]> {
  await server.restore(await server.snapshot());
  return stateOf(server);
}

async function restore(server: Server): Promise<'full' | 'partial'> {
  const before = flushCountOf(server);
  await server.restore();
  return flushCountOf(server) === before ? 'partial' : 'full';
}

test.for(Object.entries(GENERATORS))('random commands are undone as by a full restore: %s', async ([, generate]) => {
  let partialCount = 0;
  for (let seed = 4; seed < 4 + SEEDS; seed++) {
    const server = await startTestServer(OPTIONS);
    const commands = generate(seed, SEED_COMMANDS + ROUNDS * COMMANDS_PER_ROUND);
    await runIgnoringErrors(server, commands.splice(0, SEED_COMMANDS));
    await server.fill(PADDING);
    const expected = await baselineOf(server);
    for (let round = 1; round <= ROUNDS; round++) {
      const batch = commands.splice(0, COMMANDS_PER_ROUND);
      if (round % 10 === 0) await server.advance(250_000);
      await runIgnoringErrors(server, batch);
      if ((await restore(server)) === 'partial') partialCount++;
      expect(await stateOf(server), `seed ${seed}: ${batch.join('; ')}`).toEqual(expected);
    }
    await server.close();
  }
  expect(partialCount).toBeGreaterThan((SEEDS * ROUNDS) / 3);
});

const SERIES = 'TS.CREATE a; TS.CREATE b; TS.CREATERULE a b AGGREGATION sum 10; TS.ADD a 1 1';
const INDEX = 'FT.CREATE index SCHEMA f TEXT';

test.for([
  ['PFADD h a', 'PFCOUNT h', 'partial'],
  ['ZADD z 1 2', 'SORT_RO z', 'partial'],
  ['XADD x 1 f v; XGROUP CREATE x g 0; XGROUP CREATECONSUMER x g c', 'XREADGROUP GROUP g c STREAMS x >', 'partial'],
  [SERIES, 'TS.ADD a 20 1', 'partial'],
  [SERIES, 'RENAME b c', 'partial'],
  [SERIES, 'TS.DELETERULE a b', 'partial'],
  ['CONFIG SET maxmemory-policy allkeys-lfu', 'GET pad0', 'partial'],
  ['PING', 'CONFIG SET maxmemory-policy allkeys-lfu; GET pad0', 'partial'],
  ['PING', 'CONFIG SET maxmemory-policy volatile-random maxmemory 1; PING', 'partial'],
  ['PING', 'REPLICAOF 127.0.0.1 0', 'partial'],
  ['CONFIG SET maxmemory 20mb', 'SETRANGE pad0 30000000 x', 'partial'],
  ['PING', 'DEBUG POPULATE 3', 'partial'],
  ['PING', 'DEBUG POPULATE 30', 'full'],
  ['PING', 'SET pad0 x; DEBUG RELOAD', 'full'],
  ['PING', 'SWAPDB 0 1', 'full'],
  ['PING', INDEX, 'full'],
  [INDEX, 'FT.DROPINDEX index', 'full'],
] as const)('after %s, the restore of %s is %s', async ([seed, change, kind]) => {
  const server = await startTestServer(OPTIONS);
  await run(server, seed);
  const expected = await baselineOf(server);
  await run(server, change);
  expect([await restore(server), await stateOf(server)]).toEqual([kind, expected]);
});

test.for(['WATCH pad0', 'CLIENT TRACKING ON', 'subscribe __keyevent@0__:restore'])(
  'a client that has sent %s sees a full restore',
  async (line) => {
    const server = await startTestServer({ data: PADDING, config: { 'notify-keyspace-events': 'EA' } });
    await server.restore(await server.snapshot());
    expect(await restore(server)).toBe('partial');
    await ioredis(server).call(...(line.split(' ') as [string]));
    expect(await restore(server)).toBe('full');
  },
);

test.for([
  ['PING', 'hz', true],
  ['CONFIG SET hz 20', 'hz', false],
  ['MODULE LOAD redisbloom.so', 'bf-initial-size', false],
] as const)('a snapshot after a restore and %s has the present %s', async ([line, name, isReused]) => {
  const server = await startTestServer({ compat: 'redis-8', modules: [], config: { 'enable-module-command': true } });
  await server.restore(await server.snapshot());
  const { recorder } = instanceOf(server);
  const previous = recorder.config;
  await server.command(...(line.split(' ') as [string]));
  const expected = await server.command('CONFIG', 'GET', name);
  const snapshot = await server.snapshot();
  await server.command('CONFIG', 'SET', name, 77);
  await server.restore(snapshot);
  expect(await server.command('CONFIG', 'GET', name)).toEqual(expected);
  expect(recorder.config === previous).toBe(isReused);
});

test('TTLs and idle times start again on a clock that keeps running, also in the AOF', async () => {
  let now = 1e12;
  const config = { ...OPTIONS.config, appendonly: true };
  const server = await startTestServer({ ...OPTIONS, config, clock: () => now });
  const expected = await baselineOf(server);
  for (const ms of [1, 2000, 9000, 300]) {
    now += ms;
    expect([await restore(server), await stateOf(server)]).toEqual(['partial', expected]);
  }
  await run(server, 'DEBUG LOADAOF');
  expect(await stateOf(server)).toEqual(expected);
});

/** The field TTLs of all hashes and the idle times of all consumer groups, with the data that they belong to. */
async function relativeTimesOf(server: Server): Promise<unknown[]> {
  const state: unknown[] = [];
  for (const database of [0, 1]) {
    await server.command('SELECT', database);
    for (const [key, type] of [...(await server.keys())].sort()) {
      if (type === 'hash') {
        const fields = ((await server.command('HKEYS', key)) as string[]).sort();
        state.push(key, fields, await server.command('HMGET', key, ...fields));
        state.push(await server.command('HPTTL', key, 'FIELDS', fields.length, ...fields));
      } else if (type === 'stream')
        for (const [, group] of (await server.command('XINFO', 'GROUPS', key)) as [string, string][]) {
          state.push(key, await server.command('XPENDING', key, group, '-', '+', 1000));
          state.push(await server.command('XINFO', 'CONSUMERS', key, group));
        }
    }
  }
  return state;
}

test.for(['redis-8', 'valkey-9'] as const)('field TTLs and idle times in streams start again: %s', async (compat) => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    let now = 1e12;
    const server = await startTestServer({ compat, data: PADDING, clock: () => now });
    for (const name of ['hashes', 'groups']) await runIgnoringErrors(server, GENERATORS[name]!(seed, SEED_COMMANDS));
    await server.fill({ large: Object.fromEntries(Array.from({ length: 600 }, (_, i) => [`f${i}`, i])) });
    await run(server, 'HEXPIRE large 60 FIELDS 2 f1 f7; SELECT 1; HSET small a 1 b 2; HPEXPIRE small 50 FIELDS 1 b');
    await run(server, 'XADD jobs 1 f v; XGROUP CREATE jobs g 0; XREADGROUP GROUP g ann STREAMS jobs >');
    await run(server, 'XGROUP CREATECONSUMER jobs g bob');
    now += 20;
    const expected = await relativeTimesOf(server);
    await server.snapshot();
    for (const [i, ms] of [100_000, 7, 0, -500_000].entries()) {
      now += ms;
      expect([await restore(server), await relativeTimesOf(server)]).toEqual([i === 0 ? 'full' : 'partial', expected]);
    }
  }
});

test('a partial restore resets avg_ttl', async () => {
  const server = await startTestServer(OPTIONS);
  await baselineOf(server);
  await server.advance(1000);
  expect(await server.command('INFO', 'keyspace')).not.toContain('avg_ttl=0');
  expect(await restore(server)).toBe('partial');
  expect(await server.command('INFO', 'keyspace')).toContain('avg_ttl=0');
});

test('the record of one snapshot is not used for another', async () => {
  const server = await startTestServer(OPTIONS);
  const first = await server.snapshot();
  await run(server, 'SET pad0 second');
  await baselineOf(server);
  await server.restore(first);
  expect(await server.command('GET', 'pad0')).toBe('0');
});

test('replicas follow a partial restore, and a change on a replica makes its shard restore everything', async () => {
  const cluster = await startTestCluster({ ...OPTIONS, primaries: 1, replicas: 1 });
  const [primary, replica] = cluster.nodes as unknown as [Server, Server];
  await run(primary, 'PFADD h a');
  await cluster.restore(await cluster.snapshot());
  const expected = await stateOf(primary);
  for (const [node, change, flushes] of [
    [primary, 'DEL pad0; SET new 1', 0],
    [replica, 'READONLY; GET pad1', 0],
    [replica, 'READONLY; PFCOUNT h', 1],
    [primary, 'INCR pad2', 0],
  ] as const) {
    const before = flushCountOf(primary);
    await cluster.advance(2000);
    await run(node, change);
    await cluster.restore();
    expect(flushCountOf(primary) - before, change).toBe(flushes);
    expect(await Promise.all(cluster.nodes.map(stateOf))).toEqual([expected, expected]);
  }
});
