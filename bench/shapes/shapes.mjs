/**
 * Crosses commands and background jobs with four shapes of data, at two sizes, to find costs that grow with the data.
 *
 * A cell is the CPU time per command, or per key and element for a job. Its growth is the cost at ten times the
 * size divided by the cost at the usual size. Cache misses make most costs grow, so it is compared with Valkey's.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { fixed, significant, thousands } from '../numbers.mjs';
import { Verdicts } from '../thresholds.mjs';
import { evictingSets } from './hard-cases.mjs';
import { scatter, filler, startSubject } from './subject.mjs';

const USUAL_SIZE = 50_000;
const PATIENCE = 4;
/** A lower cost counts as this one, because a single garbage collection multiplies it. */
const NOISE_MICROS = 0.2;
const CONFIG = { 'repl-diskless-sync-delay': 0, 'aof-use-rdb-preamble': 'no' };

/** Every shape has strings, and `collections` keys of each other type with `elements` each. */
const manyKeys = (size) => ({ prefix: '', strings: size, collections: Math.ceil(size / 200), elements: 10 });
export const SHAPES = {
  fresh: manyKeys,
  aged: (size) => ({ ...manyKeys(size), isAged: true }),
  tag: (size) => ({ ...manyKeys(size), prefix: '{tag}' }),
  huge: (size) => ({ prefix: '', strings: 1000, collections: 1, elements: Math.ceil(size / 4) }),
};

const FILL = ['RPUSH @list m#', 'HSET @hash m# value', 'SADD @set m#', 'ZADD @zset # m#', 'XADD @stream #-1 f value'];

/** In a template, `@key` is a string key, `@list` and the like are collections, and `#` is the number of an element. */
function compile(template, { prefix, strings }) {
  const words = template.split(' ').map((word, k) => {
    if (word === '@key') return (i) => `${prefix}key:${scatter(i * 16 + k, strings)}`;
    if (word[0] === '@') return (_, collection) => `${prefix}${word.slice(1)}:${collection}`;
    const [before, after] = word.split('#');
    return after === undefined ? () => word : (_, __, element) => before + element + after;
  });
  return (i, collection, element) => words.map((word) => word(i, collection, element));
}

async function fill(subject, data) {
  const { prefix, strings, collections, elements } = data;
  await subject.call('DEBUG', 'POPULATE', strings, `${prefix}key`, 64);
  for (const commandOf of FILL.map((template) => compile(template, data)))
    await subject.send(collections * elements, (i) => commandOf(i, i % collections, Math.floor(i / collections)));
  if (!data.isAged) return;
  await subject.send(strings * 1.5, (i) => {
    const key = `key:${scatter(i, strings)}`;
    if (i % 5 === 0) return ['DEL', key];
    const value = filler(scatter(-i, i % 64 === 1 ? 4000 : 200));
    return i % 16 === 1 ? ['SET', key, value, 'EX', 3600] : ['SET', key, value];
  });
}

/** One command, or two that undo each other on the same key and element. */
const commands =
  (...templates) =>
  (subject, data) => {
    const compiled = templates.map((template) => compile(template, data));
    return subject.microsPerCommand((n) => {
      const i = Math.floor(n / compiled.length);
      return compiled[n % compiled.length](i, scatter(i, data.collections), scatter(-i, data.elements));
    }, PATIENCE);
  };

const job = (work) => async (subject, data) =>
  (await subject.microsOf(() => work(subject, data))) / (data.strings + FILL.length * data.collections * data.elements);

async function scanAll(subject, { prefix }) {
  for (const command of [['SCAN'], ['HSCAN', `${prefix}hash:0`]]) {
    let cursor = '0';
    do [cursor] = await subject.call(...command, cursor, 'MATCH', '*none', 'COUNT', 1000);
    while (cursor !== '0');
  }
}

/** Runs a background save, and writes to a collection of each type while it runs. */
const saving = (command, field) => async (subject, data) => {
  await subject.call(command);
  await subject.send(FILL.length, (i) => compile(FILL[i].replace('#-1', '*'), data)(0, 0, 0));
  await subject.untilInfo('persistence', field, 0);
};

/** Receives and discards the snapshot, as a replica without a disk would receive it. */
async function fullSync({ server }) {
  const replica = await server.connect();
  await replica.call('REPLCONF', 'capa', 'eof');
  replica.send('PSYNC', '?', -1);
  await replica.readUntil('$EOF:');
  await replica.readUntil(await replica.readBytes(40));
  replica.close();
}

/** The cost per key that is removed within a second. A server that removes none is charged for one. */
async function expiry(subject, { prefix }) {
  const count = 10_000;
  await subject.call('CONFIG', 'RESETSTAT');
  const micros = await subject.microsOf(async () => {
    await subject.send(count, (i) => ['SET', `${prefix}brief:${i}`, 'value', 'PX', 50]);
    for (let n = 0; n < 10 && (await subject.info('stats', 'expired_keys')) < count; n++) await sleep(100);
  });
  const expired = await subject.info('stats', 'expired_keys');
  await subject.send(count, (i) => ['DEL', `${prefix}brief:${i}`]);
  return micros / Math.max(1, expired);
}

/** In the order in which they run. The later ones change the data. */
export const OPERATIONS = {
  get: commands('GET @key'),
  mget: commands(`MGET${' @key'.repeat(10)}`),
  randomkey: commands('RANDOMKEY'),
  rename: commands('RENAME @hash @renamed', 'RENAME @renamed @hash'),
  expire: commands('EXPIRE @zset 3600', 'PERSIST @zset'),
  'push-pop': commands('RPUSH @list m#', 'LPOP @list'),
  lindex: commands('LINDEX @list #'),
  'hdel-hset': commands('HDEL @hash m#', 'HSET @hash m# value'),
  srandmember: commands('SRANDMEMBER @set'),
  zincrby: commands('ZINCRBY @zset # m#'),
  zrange: commands('ZRANGE @zset # #'),
  xrange: commands('XRANGE @stream # + COUNT 1'),
  'set-20kb': commands(`SET @large ${filler(20_000)}`, 'DEL @large'),
  scan: job(scanAll),
  bgsave: job(saving('BGSAVE', 'rdb_bgsave_in_progress')),
  rewrite: job(saving('BGREWRITEAOF', 'aof_rewrite_in_progress')),
  'del-set': commands('DEL @key', `SET @key ${filler(64)}`),
  expiry,
  async eviction(subject, { prefix }) {
    const micros = await subject.microsPerCommand(await evictingSets(subject, prefix), PATIENCE);
    await subject.call('CONFIG', 'SET', 'maxmemory', 0, 'maxmemory-policy', 'noeviction');
    return micros;
  },
  'full-sync': job(async (subject) => {
    await fullSync(subject);
    await subject.untilInfo('persistence', 'rdb_bgsave_in_progress', 0);
  }),
  reload: job((subject) => subject.call('DEBUG', 'RELOAD')),
  flush: job((subject) => subject.call('FLUSHALL', 'SYNC')),
};

async function costsOf(subject, data, names) {
  await fill(subject, data);
  const costs = {};
  for (const [name, measure] of Object.entries(OPERATIONS))
    if (names.includes(name)) costs[name] = await measure(subject, data);
  await subject.call('FLUSHALL', 'SYNC');
  return costs;
}

/** V8's compiler would inflate the costs at the usual size, and so hide their growth. */
async function startWarm(start, size, names) {
  const subject = await startSubject(start, { config: CONFIG });
  for (const shapeOf of [SHAPES.huge, SHAPES.aged]) await costsOf(subject, shapeOf(size), names);
  return subject;
}

/** A growth below 1 only shows that fixed costs are spread over more data. */
const relativeGrowth = ({ ours, valkey }) => ours.growth / Math.max(1, valkey.growth);

/** Noise only adds time, so a cell that misses its threshold is measured again and keeps its lowest costs. */
async function measureShape(shapeOf, size, names, subjects) {
  const cells = Object.fromEntries(names.map((name) => [name, {}]));
  const measure = async (server, selected) => {
    const usuals = await costsOf(subjects.get(server), shapeOf(size), selected);
    const larges = await costsOf(subjects.get(server), shapeOf(size * 10), selected);
    for (const name of selected) {
      const earlier = cells[name][server];
      const usual = Math.min(usuals[name], earlier?.usual ?? usuals[name]);
      const large = Math.min(larges[name], earlier?.large ?? larges[name]);
      cells[name][server] = { usual, large, growth: Math.max(large, NOISE_MICROS) / Math.max(usual, NOISE_MICROS) };
    }
  };
  for (const server of subjects.keys()) await measure(server, names);
  const missed = names.filter((name) => new Verdicts().judge('growth', name, relativeGrowth(cells[name])) === 'short');
  if (missed.length > 0) for (const server of ['ours', 'valkey']) await measure(server, missed);
  return cells;
}

export async function measureShapes({ shapes, names, servers, scale }, verdicts) {
  const print = (title, cells, verdict = '') =>
    console.log(`${title.padEnd(12)}${cells.map((cell) => cell.padStart(28)).join('')}  ${verdict}`);
  const size = Math.ceil(USUAL_SIZE * scale);
  console.log(`\nShapes: µs of CPU at the sizes ${thousands(size)} and ${thousands(size * 10)}, and the growth`);
  const subjects = new Map();
  for (const [server, start] of Object.entries(servers)) subjects.set(server, await startWarm(start, size, names));
  const results = {};
  for (const shape of shapes) {
    print(shape.toUpperCase(), Object.keys(servers));
    const cells = await measureShape(SHAPES[shape], size, names, subjects);
    for (const [name, cell] of Object.entries(cells)) {
      const verdict = verdicts.judge('growth', `${shape} ${name}`, relativeGrowth(cell));
      const texts = Object.values(cell).map(
        (it) => `${significant(it.usual)} → ${significant(it.large)} ×${fixed(it.growth, 1)}`,
      );
      print(name, texts, verdict === 'short' ? 'GROWS FASTER' : '');
    }
    results[shape] = cells;
  }
  for (const { server } of subjects.values()) await server.stop();
  return results;
}
