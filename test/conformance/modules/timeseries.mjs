/**
 * Moves time series to and from RedisTimeSeries, with a rule for each aggregator. Both sides then get more samples, so
 * the open buckets and the state of the encoder must have arrived too. A cluster is compared with one real server.
 */
import { join } from 'node:path';
import { Checks, expect, expectSame } from '../../support/checks.mjs';
import { moveSlot, startCluster } from '../../support/cluster.mjs';
import { startProxy } from '../../support/proxy.mjs';
import { decode } from '../../support/resp.mjs';
import { until } from '../../support/until.mjs';
import { Scene } from '../copy/guarantees/scene.mjs';
import { finish } from '../../support/harness.mjs';
import { agree } from '../vectors/cases.mjs';
import { drawFrom, times } from '../vectors/draw.mjs';
import { AGGREGATORS } from '../vectors/series-cases.mjs';
import { startWithModules } from './real-modules.mjs';

const SOURCES = ['{b}raw', 'a', 'c'];
const SETUP = [
  'TS.CREATE {b}raw CHUNK_SIZE 128 LABELS all 1 kind raw',
  'TS.CREATE a UNCOMPRESSED CHUNK_SIZE 64 RETENTION 900 LABELS all 1 kind raw',
  'TS.CREATE c DUPLICATE_POLICY LAST IGNORE 20 30 LABELS all 1 kind raw',
  'TS.CREATE empty LABELS all 1',
  ...[...AGGREGATORS, 'twa'].flatMap((name) => [
    `TS.CREATE {b}${name} LABELS all 1`,
    `TS.CREATERULE {b}raw {b}${name} AGGREGATION ${name} 300 7`,
  ]),
];
const QUERIES = [
  'TS.MRANGE - + WITHLABELS FILTER all=1',
  'TS.MREVRANGE - + AGGREGATION max 50 FILTER all=1 GROUPBY kind REDUCE sum',
  'TS.QUERYINDEX all=1 kind=',
];
const WITH_RULES = [...QUERIES, 'TS.MGET LATEST FILTER all=1', ...SOURCES.map((key) => `TS.INFO ${key}`)];
const { below } = drawFrom(1);
const scene = new Scene();
let now = 1_700_000_000_000;

const samples = () =>
  times(150, (i) => `TS.ADD ${SOURCES[i % 3]} ${(now += 1 + below(9))} ${below(1000) / 10}`).concat(
    `TS.INCRBY a 2.5 TIMESTAMP ${++now}`,
    `TS.MADD c ${now - 99} 1 c ${now - 98} 2`,
    `TS.DEL c ${now - 70} ${now - 50}`,
  );

async function send(lines, ...clients) {
  for (const client of clients) {
    const replies = await client.pipeline(lines.map((line) => line.split(' ')));
    expectSame(
      replies.map(String).filter((reply) => reply[0] === '-'),
      [],
      'errors',
    );
  }
}

async function expectAlike(a, b, lines = WITH_RULES) {
  for (const command of lines.map((line) => line.split(' '))) {
    const replies = [await a.callRaw(...command), await b.callRaw(...command)];
    expect(String(replies[0])[0] === '*' && agree(command, ...replies), `${command.join(' ')} differs`);
  }
}

async function start(kind, args = []) {
  const config = { 'repl-diskless-sync-delay': 0 };
  const server = await startWithModules(['timeseries'], { kind, args, config });
  return { server, client: await server.connect() };
}

async function checkCopy(checks, source, target, direction) {
  const clients = [source.client, target.client];
  const run = (tool, ...flags) => scene.start(tool, source.server.port, target.server.port, ...flags);
  const expectRulesToContinue = async () => {
    await expectAlike(...clients);
    await send(samples(), ...clients);
    await expectAlike(...clients);
  };
  for (const flags of [[], ['--scan']])
    await checks.check(`${['copy', ...flags].join(' ')} carries rules ${direction}`, async () => {
      await target.client.call('FLUSHALL');
      await run('copy', ...flags).exits(0);
      await expectRulesToContinue();
    });
  await checks.check(`a copy of an AOF applies the rules of its base ${direction}`, async () => {
    await send(['CONFIG SET appendfsync always appendonly yes'], source.client);
    await until(async () =>
      /aof_rewrite_in_progress:0\s+aof_rewrite_scheduled:0/.test(await source.client.call('INFO')),
    );
    await send(samples(), source.client);
    await scene.start('copy', join(source.server.dir, 'appendonlydir'), target.server.port, '--replace').exits(0);
    await expectRulesToContinue();
  });
  await checks.check(`copy --follow keeps rules and destinations in step ${direction}`, async () => {
    const follower = run('copy', '--follow', '--replace');
    await follower.prints(/^Following/m);
    const rounds = [
      ['TS.CREATE s', 'TS.CREATE d', 'TS.CREATERULE s d AGGREGATION sum 10', 'TS.ADD s 1 1', ...samples()],
      ['MULTI', 'TS.ADD s 11 1', 'DEL s', 'EXEC', 'RENAME {b}sum {b}total'],
      ['EXPIRE {b}avg 1000'],
    ];
    for (const [i, lines] of rounds.entries()) {
      await send([...lines, `SET round${i} 1`], source.client);
      await follower.until(() => target.client.call('EXISTS', `round${i}`));
    }
    await follower.stop();
    await run('compare').exits(0);
    await expectRulesToContinue();
  });
  await checks.check(`compare finds a sample and a rule that differ ${direction}`, async () => {
    await send([`TS.ADD a ${now} 1 ON_DUPLICATE SUM`, 'TS.DELETERULE {b}raw {b}avg'], target.client);
    const output = await run('compare', '--rechecks', 0).exits(1, /\{b\}raw.*rule only in A: "\{b\}avg" avg 300 7/);
    expect(output.includes('2 differences'), output);
  });
  await checks.check(`copy --skip adds no rule to keys of the target ${direction}`, async () => {
    await run('copy', '--skip').exits(0);
    expect(!String(await target.client.callRaw('TS.INFO', '{b}raw')).includes('{b}avg'), 'the rule is back');
  });
}

async function checkRestrictedCopy(checks) {
  const [source, target] = [await start('redis8'), await start('redis8')];
  await checks.check('copy loses no sample if the target refuses MULTI and TS.ADD', async () => {
    await send([...SETUP, ...samples()], source.client);
    await send(['ACL SETUSER default -multi -ts.add'], target.client);
    await scene.start('copy', source.server.port, target.server.port, '--scan').exits(1, /cannot be created: NOPERM/);
    await expectAlike(source.client, target.client, QUERIES);
  });
  await checks.check('copy notes that retention can change the open bucket of a twa rule', async () => {
    await send(['TS.ALTER {b}raw RETENTION 400'], source.client);
    await send(['ACL SETUSER default +@all', 'FLUSHALL'], target.client);
    await scene.start('copy', source.server.port, target.server.port, '--scan').exits(0, /open bucket lacks/);
  });
  await checks.check('compare names a series that differs and exceeds a limit of sextet', async () => {
    await send(['TS.ADD nanos 1700000000000000000 1'], source.client);
    await send(['TS.CREATE nanos'], target.client);
    const compare = scene.start('compare', source.server.port, target.server.port, '--rechecks', 0);
    await compare.exits(1, /nanos .*a timestamp exceeds the limit/);
  });
}

async function checkStandalone(checks, from, to) {
  const { server, client } = await start(from);
  await send([...SETUP, ...samples()], client);
  await client.call('SAVE');
  const target = await start(to, ['--dir', server.dir]);
  await checks.check(`${to} continues from a file of ${from}`, async () => {
    await send(samples(), client, target.client);
    await expectAlike(client, target.client);
  });
  await checkCopy(checks, { server, client }, target, `from ${from} to ${to}`);
  await checks.check(`${to} replicates ${from}`, async () => {
    await target.client.call('REPLICAOF', '127.0.0.1', server.port);
    await until(async () => (await target.client.call('INFO', 'replication')).includes('master_link_status:up'));
    const changes = ['TS.ADD new * 1 LABELS all 1', 'TS.MADD new 5 1 new 5 2 none 1 1', 'RENAME {b}max {b}top'];
    await send([...changes, 'TS.INCRBY bare 1', 'TS.DELETERULE {b}raw {b}min', ...samples(), 'SET done 1'], client);
    await until(() => target.client.call('EXISTS', 'done'));
    await expectAlike(client, target.client);
  });
}

/** The payloads of sextet carry their rules, so only a real source makes the copy create them in a real target. */
async function checkRebuiltBuckets() {
  const [source, target] = [await start('redis8'), await start('redis8')];
  await send([...SETUP, ...samples()], source.client);
  await scene.start('copy', source.server.port, target.server.port, '--scan').exits(0);
  await expectAlike(source.client, target.client);
  await send(samples(), source.client, target.client);
  await expectAlike(source.client, target.client);
}

async function eventsOf(kind, lines) {
  const { server, client } = await start(kind);
  const listener = await server.connect();
  await listener.call('PSUBSCRIBE', '*');
  await send(
    [
      ...['Ed', 'Eg'].flatMap((flags) => ['FLUSHALL', `CONFIG SET notify-keyspace-events ${flags}`, ...lines]),
      'PUBLISH finished 1',
    ],
    client,
  );
  const events = [];
  while (!events.at(-1)?.includes('finished'))
    events.push(
      decode(await listener.readFrame())
        .slice(2)
        .join(' ')
        .replace('__keyevent@0__:', ''),
    );
  return events;
}

async function checkCluster(checks) {
  const { server, client: real } = await start('redis8');
  const { nodes } = await startCluster({ primaries: 2, args: ['--loadmodule', 'redistimeseries.so'] });
  const proxy = await (await startProxy(nodes[0].port)).connect();
  await checks.check('each node and the proxy answer for all shards', async () => {
    await send([...SETUP, ...samples()], real, proxy);
    for (const { client } of nodes) await expectAlike(client, real, QUERIES);
    await expectAlike(proxy, real);
  });
  await checks.check('rules continue after their slot has moved', async () => {
    await moveSlot(await nodes[0].call('CLUSTER', 'KEYSLOT', 'b'), nodes[0], nodes[1]);
    await send(samples(), real, proxy);
    await expectAlike(proxy, real);
  });
  await checks.check('copy names a rule that spans slots, and creates the others', async () => {
    await send(['TS.CREATE s', 'TS.CREATE d', 'TS.CREATERULE s d AGGREGATION sum 10'], real);
    await scene
      .start('copy', server.port, nodes[0].port, '--replace', '--scan')
      .exits(1, /"d" needs both keys in one slot/);
    await expectAlike(proxy, real);
  });
}

await finish(
  async () => {
    const checks = new Checks();
    await checkStandalone(checks, 'ours', 'redis8');
    await checkStandalone(checks, 'redis8', 'ours');
    await checks.check('keyspace events are the same', async () => {
      const adds = ['TS.ADD {b}raw 9 1', 'TS.MADD {b}raw 999 1', 'TS.ADD n 1 1', 'TS.INCRBY n 1', 'TS.DECRBY m 1'];
      const lines = [...SETUP.slice(0, 6), ...adds, 'TS.DEL n 1 1', 'TS.ALTER n', 'TS.DELETERULE {b}raw {b}min'];
      expectSame(await eventsOf('ours', lines), await eventsOf('redis8', lines), 'events');
    });
    await checks.check('copy rebuilds the open buckets in the real module', checkRebuiltBuckets);
    await checkRestrictedCopy(checks);
    await checkCluster(checks);
    checks.printSummary();
  },
  () => scene.close(),
);
