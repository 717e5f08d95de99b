/** Sample data for `sextet copy`, and a reader that uses ordinary commands only, as an independent comparison. */
import { createHash } from 'node:crypto';
import { seeded } from '../../golden/seeded.mjs';

export const FAR = 4_000_000_000_000;
export const LIBRARY = "#!lua name=sample\nredis.register_function('one', function() return 1 end)";

const range = (n, of) => Array.from({ length: n }, (_, i) => of(i)).flat();
const primariesOf = (client) => (client.isCluster ? client.nodes('master') : [client]);

function noise(bytes, seed) {
  const random = seeded(seed);
  return Buffer.from(Uint32Array.from({ length: bytes / 4 }, () => random() * 2 ** 32).buffer);
}

/** A stream with deleted entries, of which one is still pending, and an idle consumer. */
function stream(key, entries, value) {
  return [
    ...range(entries, (i) => [['XADD', key, `${i + 1}-1`, 'field', value(i)]]),
    ['XGROUP', 'CREATE', key, 'workers', '0'],
    ['XGROUP', 'CREATECONSUMER', key, 'workers', 'idle'],
    ['XREADGROUP', 'GROUP', 'workers', 'busy', 'COUNT', 3, 'STREAMS', key, '>'],
    ['XDEL', key, '2-1', `${entries}-1`],
  ];
}

/** Every type in each of its encodings. With `huge`, also values that are too large for one RESTORE. */
export async function seed(client, { hasFunctions = true, hasFieldTtls = false, huge = false } = {}) {
  const kibibyte = (i) => noise(1024, i + 1);
  const commands = [
    [
      'MSET',
      '{s}integer',
      -70_000,
      '{s}empty',
      '',
      '{s}compressible',
      'abc'.repeat(500),
      '{s}medium',
      noise(20_000, 1),
    ],
    ['SET', Buffer.from([0, 255, 13, 10, 27]), noise(100, 2), 'PXAT', FAR],
    ['SET', 'long name '.repeat(50), 'x'],
    ['RPUSH', 'list', 'a', 1, ''],
    ['RPUSH', 'long list', ...range(3000, (i) => `element ${i}`)],
    ['SADD', 'integers', 1, -5, 2 ** 40],
    ['SADD', 'set', 'a', 'b', 7],
    ['SADD', 'large set', ...range(600, (i) => `member ${i}`)],
    ['ZADD', 'zset', 1e-10, 'tiny', 0.1 + 0.2, 'inexact', '-inf', 'lowest', 3, 'integer'],
    ['ZADD', 'large zset', ...range(600, (i) => [i / 7, `member ${i}`])],
    ['HSET', 'hash', 'a', 1, 'b', 'text'],
    ['HSET', 'large hash', ...range(600, (i) => [`field ${i}`, i])],
    ['PEXPIREAT', 'hash', FAR + 1],
    ...stream('stream', 250, (i) => i),
    ['XGROUP', 'CREATE', 'empty stream', 'group', '$', 'MKSTREAM'],
    ['PFADD', 'hyperloglog', 'a', 'b'],
  ];
  if (hasFieldTtls)
    for (const [key, fields] of [
      ['fields', 3],
      ['many fields', 600],
    ])
      commands.push(
        ['HSET', key, ...range(fields, (i) => [`f${i}`, i])],
        ['HPEXPIREAT', key, FAR + 2, 'FIELDS', 2, 'f0', 'f2'],
      );
  if (huge)
    commands.push(
      ['SET', 'huge string', noise(5 << 20, 3), 'PXAT', FAR],
      ['SET', 'huge compressible', range(400_000, (i) => `line number ${i}`).join('\n')],
      ['RPUSH', 'huge list', ...range(5000, (i) => [kibibyte(i)])],
      ['SADD', 'huge set', ...range(5000, (i) => [kibibyte(i)])],
      ['ZADD', 'huge zset', ...range(5000, (i) => [i / 3, kibibyte(i)])],
      ['HSET', 'huge hash', ...range(5000, (i) => [`f${i}`, kibibyte(i)])],
      ...(hasFieldTtls ? [['HPEXPIREAT', 'huge hash', FAR + 3, 'FIELDS', 1, 'f4000']] : []),
      ...stream('huge stream', 5000, kibibyte),
    );
  // ioredis finds no key in a command that it does not know, but follows the redirect.
  const send = ([name, ...args]) => client.call(name, args);
  await Promise.all(range(300, (i) => [send(['SET', `key:${i}`, `value ${i}`])]));
  // Consecutive XADDs go to one node, so they can be pipelined.
  const sent = [];
  for (const command of commands) {
    sent.push(send(command));
    if (command[0] !== 'XADD') await Promise.all(sent.splice(0));
  }
  if (hasFunctions) for (const node of primariesOf(client)) await node.call('FUNCTION', 'LOAD', LIBRARY);
}

const text = (reply) =>
  Array.isArray(reply) ? reply.map(text) : Buffer.isBuffer(reply) ? reply.toString('latin1') : reply;
const pairs = (flat) => range(flat.length / 2, (i) => [flat.slice(2 * i, 2 * i + 2)]);
const pick = (flat, names) => pairs(flat).filter(([name]) => names.includes(name));

async function contentOf(ask, type, key, { hasCounters, hasFieldTtls }) {
  if (type === 'none') return null; // deleted since KEYS
  if (type === 'string') return ask('GET', key);
  if (type === 'list') return ask('LRANGE', key, 0, -1);
  if (type === 'set') return (await ask('SMEMBERS', key)).sort();
  if (type === 'zset')
    return pairs(await ask('ZRANGE', key, 0, -1, 'WITHSCORES')).map(([member, score]) => [
      member,
      String(Number(score.replace('inf', 'Infinity'))),
    ]);
  if (type === 'hash') {
    const fields = (await ask('HKEYS', key)).sort();
    const names = fields.map((field) => Buffer.from(field, 'latin1'));
    const times = hasFieldTtls ? await ask('HPEXPIRETIME', key, 'FIELDS', names.length, ...names) : [];
    return [fields, await ask('HMGET', key, ...names), times];
  }
  const info = await ask('XINFO', 'STREAM', key, 'FULL', 'COUNT', 0);
  const counters = hasCounters ? ['entries-added', 'max-deleted-entry-id', 'entries-read'] : [];
  const [[, groups]] = pick(info, ['groups']);
  const consumersOf = (group) =>
    pick(group, ['consumers'])[0][1].map((one) => pick(one, ['name', 'seen-time', 'pending']));
  return [
    pick(info, ['length', 'last-generated-id', 'entries', ...counters]),
    groups.map((group) => [pick(group, ['name', 'last-delivered-id', 'pending', ...counters]), consumersOf(group)]),
  ];
}

/** Returns the type, TTL and a hash of the content of every key. Without `hasCounters`, it works on Redis 6.2. */
export async function readAll(client, { hasCounters = true, hasFieldTtls = false } = {}) {
  await client.ping();
  const all = {};
  for (const node of primariesOf(client)) {
    const ask = async (name, ...args) => text(await node.callBuffer(name, args));
    const read = async (key) => {
      const type = await ask('TYPE', key);
      const content = JSON.stringify(await contentOf(ask, type, key, { hasCounters, hasFieldTtls }));
      const ttl = hasCounters ? await ask('PEXPIRETIME', key) : (await ask('PTTL', key)) > 0;
      all[text(key)] = `${type} ${ttl} ${createHash('sha1').update(content).digest('hex')}`;
    };
    await Promise.all((await node.keysBuffer('*')).map(read));
    const libraries = hasCounters ? await ask('FUNCTION', 'LIST', 'WITHCODE') : [];
    const codes = libraries.map((library) => pick(library, ['library_code'])[0][1]).sort();
    all[`functions: ${codes}`] = 'on some primary';
  }
  return all;
}

/** Returns the sorted names that differ between two results of `readAll`. */
export function differences(a, b) {
  return [...new Set([...Object.keys(a), ...Object.keys(b)])].filter((name) => a[name] !== b[name]).sort();
}
