/**
 * Compares the memory per key and per connection with Redis, as the growth of resident memory in new servers.
 *
 * Keys have 16 bytes and values 32, written by pipelined SETs. The servers' own accounting is not used. Each connection
 * sends one PING, so that lazily allocated state is included.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { callOnce, Client } from '../../test/support/client.mjs';
import { residentKiB } from '../../test/support/process-stats.mjs';
import { measureClusterMemory, measureFlush } from '../cluster/cluster-memory.mjs';
import { fixed, thousands } from '../numbers.mjs';

const BATCH = 20_000;
const VALUE = 'v'.repeat(32);
const SETTLE_MS = 2_000;
const CONNECT_AT_ONCE = 100;
/** The share of `--keys` for the comparison with Valkey: 1,500,000 keys by default. */
const CLUSTER_SHARE = 3 / 8;

const keyOf = (i) => `key:${String(i).padStart(12, '0')}`;
const setKey = (i) => `*3\r\n$3\r\nSET\r\n$16\r\n${keyOf(i)}\r\n$32\r\n${VALUE}\r\n`;
const fieldsOf = (i) => `name user${i} age ${i % 90} town somewhere`;
const setHash = (i) => `HSET ${keyOf(i)} ${fieldsOf(i)}\r\n`;
const addEntry = (i) => `XADD s * ${fieldsOf(i)}\r\n`;
const addLong = (i) => `XADD s * f ${keyOf(i).padEnd(1000, 'v')}\r\n`;

// biome-ignore format: a table
const SHAPES = [
  // data                                  share of --keys   threshold           request i
  ['keys of 16 bytes with values of 32',   1,                'memory per key',   setKey],
  ['hashes of three fields',               1 / 4,            'memory of a type', setHash],
  ['entries of three fields in a stream',  1 / 4,            'memory of a type', addEntry],
  ['entries of 1,000 bytes in a stream',   1 / 16,           'memory of a type', addLong],
];

/** Measures the bytes per key on both servers, and their ratio, for each shape of data. */
export async function measureKeys(setting, verdicts) {
  const found = [];
  for (const shape of SHAPES) found.push(await measureShape(shape, setting, verdicts));
  const cluster = await measureClusterMemory({ ...setting, keys: Math.round(setting.keys * CLUSTER_SHARE) }, verdicts);
  return { ...found[0], types: found.slice(1), cluster, flush: await measureFlush(setting, verdicts) };
}

export async function measureShape([what, share, bar, requestOf], setting, verdicts) {
  const keys = Math.round(setting.keys * share);
  const bytes = {};
  const resident = {};
  for (const kind of ['ours', 'real']) {
    const server = await setting.start(kind);
    await callOnce(server.port, 'PING');
    await sleep(SETTLE_MS);
    const before = residentKiB(server.pid);
    await fill(server.port, keys, requestOf);
    await sleep(SETTLE_MS);
    resident[kind] = residentKiB(server.pid);
    bytes[kind] = ((resident[kind] - before) * 1024) / keys;
    await server.stop();
  }
  const ratio = bytes.ours / bytes.real;
  const verdict = verdicts.judge(bar, what, ratio);
  console.log(`\nmemory, ${thousands(keys)} ${what}`);
  for (const kind of ['ours', 'real'])
    console.log(
      `  ${kind.padEnd(6)}${fixed(bytes[kind], 1)} bytes each, resident ${fixed(resident[kind] / 1024, 0)} MiB`,
    );
  console.log(`  ratio ${fixed(ratio)} ${verdict}, of resident memory ${fixed(resident.ours / resident.real)}`);
  return { what, keys, bytes, resident, ratio };
}

/** Fills the server over one connection, and waits for each batch to complete. */
export async function fill(port, keys, requestOf = setKey) {
  const client = await Client.connect(port);
  for (let from = 0; from < keys; from += BATCH) {
    const parts = [];
    for (let i = from; i < Math.min(from + BATCH, keys); i++) parts.push(requestOf(i));
    await client.exchange(parts.join(''));
  }
  client.close();
}

/** Measures the KiB per idle connection, after one PING on each. */
export async function measureConnections({ count, start }, verdicts) {
  const kib = {};
  for (const kind of ['ours', 'real']) {
    const server = await start(kind, { maxclients: String(count + 100) });
    await sleep(SETTLE_MS);
    const before = residentKiB(server.pid);
    const clients = [];
    while (clients.length < count) {
      const some = Array.from({ length: Math.min(CONNECT_AT_ONCE, count - clients.length) }, () => greet(server.port));
      clients.push(...(await Promise.all(some)));
    }
    await sleep(SETTLE_MS);
    kib[kind] = (residentKiB(server.pid) - before) / count;
    for (const client of clients) client.close();
    await server.stop();
  }
  const verdict = verdicts.judge('idle connection', `${thousands(count)} of them`, kib.ours);
  console.log(
    `\n${thousands(count)} idle connections: ${fixed(kib.ours, 1)} KiB each ${verdict}, redis ${fixed(kib.real, 1)}`,
  );
  return { count, kib };
}

async function greet(port) {
  const client = new Client(port);
  await client.call('PING');
  return client;
}
