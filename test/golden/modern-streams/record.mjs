/**
 * Records what Valkey 9.1 and Redis 8.8 send to a replica for writes that Redis 7.0 cannot apply, into streams.json.
 * A sextet replica follows each primary meanwhile, and the script prints the command at which it halted.
 *
 *   node test/golden/modern-streams/record.mjs
 */
import { writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { callOnce } from '../../support/client.mjs';
import { startServer, stopAll } from '../../support/launcher.mjs';
import { until } from '../../support/until.mjs';

const END = 'end-of-case';
const BASE = ['repl-diskless-sync no', 'repl-ping-replica-period 3600'];
const CLUSTER = [...BASE, 'cluster-enabled yes', 'cluster-allow-replica-migration no', 'repl-diskless-sync-delay 0'];
const SLOT = '15495'; // of the hash tag {a}

const call = (client, line) => client.call(...line.split(' '));
const commands =
  (...lines) =>
  async ({ client }) => {
    for (const line of lines) await call(client, line);
  };
const script =
  (body) =>
  ({ client }) =>
    client.call('EVAL', body, '0');

async function restore({ client }) {
  await client.call('RESTORE', 'copy', '0', await dump(client));
}

async function dump(client) {
  const frame = Buffer.from(await client.callRaw('DUMP', '{b}before'), 'latin1');
  return frame.subarray(frame.indexOf('\n') + 1, -2);
}

/** Moves SLOT, with a string and a hash whose field expires, between the recorded primary and a second one. */
const migration = (direction, how) => async (primary, other) => {
  const [from, to] = direction === 'in' ? [other, primary] : [primary, other];
  const [fromId, toId] = [await call(from.client, 'CLUSTER MYID'), await call(to.client, 'CLUSTER MYID')];
  await commands('SET {a}string v', 'HSET {a}hash f v')(from);
  if (direction === 'in') await call(from.client, 'HEXPIRE {a}hash 1000 FIELDS 1 f');
  if (how === 'MIGRATE') {
    await call(to.client, `CLUSTER SETSLOT ${SLOT} IMPORTING ${fromId}`);
    await call(from.client, `MIGRATE 127.0.0.1 ${to.port} {a}string 0 5000`);
    return;
  }
  if (how === 'IMPORT') await call(to.client, `CLUSTER MIGRATION IMPORT ${SLOT} ${SLOT}`);
  else await call(from.client, `CLUSTER MIGRATESLOTS SLOTSRANGE ${SLOT} ${SLOT} NODE ${toId}`);
  const countKeys = async ({ client }) => Number(await call(client, `CLUSTER COUNTKEYSINSLOT ${SLOT}`));
  await until(async () => (await countKeys(to)) === 2 && (await countKeys(from)) === 0, { timeoutMs: 30_000 });
};

const BOTH = ['valkey', 'redis8'];
const HSETEX = 'HSETEX h EX 1000 FIELDS 1 f v';
/** Name, servers, configuration, the writes, and for a migration the side that owns SLOT at first. */
const CASES = [
  ['RESTORE', BOTH, BASE, restore],
  ['HINCRBYFLOAT', ['redis8'], BASE, commands('HINCRBYFLOAT h f 1.5')],
  ['HINCRBYFLOAT in MULTI', ['redis8'], BASE, commands('MULTI', 'SET x 1', 'HINCRBYFLOAT h f 1.5', 'EXEC')],
  [
    'HINCRBYFLOAT in a script',
    ['redis8'],
    BASE,
    script("redis.call('set','x',1) redis.call('hincrbyfloat','h','f',1)"),
  ],
  ['HSETEX in MULTI', BOTH, BASE, commands('MULTI', 'SET x 1', HSETEX, 'EXEC')],
  ['HEXPIRE', BOTH, BASE, commands('HSET h f v', 'HEXPIRE h 1000 FIELDS 1 f')],
  ['SET IFEQ', BOTH, BASE, commands('SET x 1', 'SET x 2 IFEQ 1')],
  ['SET IFEQ in MULTI', BOTH, BASE, commands('MULTI', 'SET x 1', 'SET x 2 IFEQ 1', 'DEL {b}before', 'EXEC')],
  ['MSETEX', BOTH, BASE, commands('MSETEX 1 x 1 EX 1000')],
  ['BITOP DIFF', ['redis8'], BASE, commands('SET x 1', 'BITOP DIFF y {b}before x')],
  ['AGGREGATE COUNT', ['redis8'], BASE, commands('ZADD z 1 m', 'ZUNIONSTORE y 1 z AGGREGATE COUNT')],
  ['XADD ACKED', ['redis8'], BASE, commands('XADD s ACKED MAXLEN 5 1-1 f v')],
  ['XDELEX', ['redis8'], BASE, commands('XADD s 1-1 f v', 'XDELEX s IDS 1 1-1')],
  ['BYPOLYGON', ['valkey'], BASE, commands('GEOADD g 1 1 m', 'GEOSEARCHSTORE y g BYPOLYGON 3 0 0 0 3 3 0')],
  ['SELECT 1', ['valkey'], [...CLUSTER, 'cluster-databases 2'], commands('SELECT 1', 'SET x 1', 'FLUSHDB', 'SELECT 0')],
  [
    'SELECT 1 in MULTI',
    ['valkey'],
    [...CLUSTER, 'cluster-databases 2'],
    script("redis.call('set','{b}x',1) redis.call('select',1) redis.call('set','{b}x',1) redis.call('flushdb')"),
  ],
  ['reshard to the primary', BOTH, CLUSTER, migration('in', 'MIGRATE'), 'other'],
  ['atomic migration to the primary', ['redis8'], CLUSTER, migration('in', 'IMPORT'), 'other'],
  ['atomic migration from the primary', ['redis8'], CLUSTER, migration('out', 'IMPORT'), 'primary'],
  ['atomic migration to the primary', ['valkey'], CLUSTER, migration('in', 'MIGRATESLOTS'), 'other'],
];

async function start(kind, config) {
  const server = await startServer({ kind, args: config.flatMap((line) => `--${line}`.split(' ')) });
  return { server, port: server.port, client: await server.connect() };
}

async function formCluster(primary, other, owner) {
  const slot = Number(SLOT);
  await call(primary.client, `CLUSTER ADDSLOTSRANGE 0 ${slot - 1} ${slot + 1} 16383`);
  await call((owner === 'other' ? other : primary).client, `CLUSTER ADDSLOTS ${slot}`);
  if (other !== null) await call(primary.client, `CLUSTER MEET 127.0.0.1 ${other.port}`);
  for (const { client } of other === null ? [primary] : [primary, other])
    await until(async () => String(await call(client, 'CLUSTER INFO')).includes('state:ok'), { timeoutMs: 30_000 });
}

/** Connects as a replica of version 7.0. Resolves, after the snapshot, to a function that returns the stream so far. */
async function tap(port) {
  let received = '';
  const socket = connect(port, '127.0.0.1').on('error', () => {});
  socket.on('data', (bytes) => (received += bytes.toString('latin1'))).write('PSYNC ? -1\r\n');
  const stream = () => {
    const header = /\$(\d+)\r\n/.exec(received);
    const from = header === null ? Number.POSITIVE_INFINITY : header.index + header[0].length + Number(header[1]);
    return from > received.length ? null : received.slice(from);
  };
  await until(() => stream() !== null, { timeoutMs: 30_000 });
  return stream;
}

async function record(replica, kind, [name, , config, write, owner]) {
  const primary = await start(kind, config);
  const other = owner === undefined ? null : await start(kind, config);
  const isCluster = config.includes('cluster-enabled yes');
  if (isCluster) await formCluster(primary, other, owner);
  const stream = await tap(primary.port);
  const info = async () => String(await callOnce(replica.port, 'INFO', 'replication'));
  await call(replica.client, `REPLICAOF 127.0.0.1 ${primary.port}`);
  await until(async () => (await info()).includes('link_status:up'), { timeoutMs: 30_000 });
  await call(replica.client, 'CONFIG SET masterauth wrong'); // keeps it halted: the full sync cannot start
  await call(primary.client, 'SET {b}before 1');
  await write(primary, other);
  await call(primary.client, `SET {b}after ${END}`);
  await until(() => stream().endsWith(`${END}\r\n`));
  await until(async () => /halted/.test(await info()) || (await call(replica.client, 'GET {b}after')) !== null);
  console.log(kind, name, '->', /slave_halted_command:(.*)/.exec(await info())?.[1] ?? 'applied');
  const recorded = { server: kind, name, isCluster, stream: stream() };
  await call(replica.client, 'REPLICAOF NO ONE');
  await replica.client.call('CONFIG', 'SET', 'masterauth', '');
  await Promise.all([primary.server.stop(), other?.server.stop()]);
  return recorded;
}

try {
  const replica = await start('ours', ['databases 1']);
  const streams = [];
  for (const each of CASES) for (const kind of each[1]) streams.push(await record(replica, kind, each));
  writeFileSync(new URL('streams.json', import.meta.url), `${JSON.stringify(streams, null, 2)}\n`);
} finally {
  await stopAll();
}
