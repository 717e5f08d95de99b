/**
 * `--parts search`: indexing, memory, and text, tag and numeric queries on WordNet's nouns, beside Redis 8 with its
 * Search module. `--scale 10` stores each noun ten times. Times are the server's CPU time, from INFO.
 */
import { startWithModules } from '../../test/conformance/modules/real-modules.mjs';
import { residentKiB } from '../../test/support/process-stats.mjs';
import { encode } from '../../test/support/resp.mjs';
import { fixed, median, thousands } from '../numbers.mjs';
import { measureCursor } from './cursor.mjs';
import { nouns } from './data.mjs';

const SCHEMA = 'word TAG definition TEXT category TAG SORTABLE size NUMERIC SORTABLE'.split(' ');
const BATCH = 500;
const DEPTH = 16;
const ROUND_MICROS = 150_000;

const QUERIES = {
  'common word': ['water'],
  'rare word': ['volcano'],
  'two words': ['small tree'],
  phrase: ['"north america"'],
  'union, BM25STD': ['river|lake|sea', 'SCORER', 'BM25STD'],
  prefix: ['electr*'],
  fuzzy: ['%watter%'],
  'common tag': ['@category:{13}'],
  'unique tag': ['@word:{aardvark}'],
  range: ['@size:[100 110]'],
  'sorted range': ['@size:[100 110]', 'SORTBY', 'size'],
  'word, tag and range': ['water @category:{6} @size:[50 150]'],
  GROUPBY: ['*', 'GROUPBY', 1, '@category', 'REDUCE', 'COUNT', 0],
};

const commandOf = (args) => [args.includes('GROUPBY') ? 'FT.AGGREGATE' : 'FT.SEARCH', 'nouns', ...args];

async function infoNumber(client, section, ...names) {
  const info = await client.call('INFO', section);
  return names.reduce((sum, name) => sum + Number(info.match(`${name}:([\\d.]+)`)[1]), 0);
}

const cpuMicros = async (client) => (await infoNumber(client, 'cpu', 'used_cpu_sys', 'used_cpu_user')) * 1e6;

async function send(client, bytes) {
  const replies = await client.exchange(bytes);
  if (replies.toString('latin1', 0, 1) === '-') throw new Error(replies.toString('latin1', 0, 200));
}

/** Document i gets the noun i + shift. */
function writes(all, count, shift) {
  return Array.from({ length: count / BATCH }, (_, batch) => {
    const commands = Array.from({ length: BATCH }, (_, n) => {
      const i = batch * BATCH + n;
      const noun = all[(i + shift) % all.length];
      const args = ['HSET', `noun:${i}`, ...Object.entries(noun).flat(), 'size', noun.definition.length].map(String);
      return `*${args.length}\r\n${args.map((arg) => `$${arg.length}\r\n${arg}\r\n`).join('')}`;
    });
    return Buffer.from(commands.join(''), 'latin1');
  });
}

async function timeWrites({ client }, batches) {
  const before = await cpuMicros(client);
  for (const batch of batches) await send(client, batch);
  return ((await cpuMicros(client)) - before) / (batches.length * BATCH);
}

async function timeQuery({ client }, args, micros) {
  const batch = Buffer.concat(Array(DEPTH).fill(encode(...commandOf(args))));
  const before = await cpuMicros(client);
  for (let batches = 1; ; batches++) {
    await send(client, batch);
    if (batches > 8 && batches % 8 !== 0) continue;
    const spent = (await cpuMicros(client)) - before;
    if (spent >= micros) return spent / (batches * DEPTH);
  }
}

async function start(kind) {
  const server = await startWithModules(['search'], { kind });
  const client = await server.connect();
  await client.call('FT.CONFIG', 'SET', 'TIMEOUT', 0);
  await client.call('FT.CREATE', 'nouns', 'SCHEMA', ...SCHEMA);
  return { server, client, used: await infoNumber(client, 'memory', 'used_memory'), resident: residentKiB(server.pid) };
}

export async function measureSearch({ rounds, scale }, verdicts) {
  const all = nouns();
  const count = Math.max(1, Math.floor((all.length * scale) / BATCH)) * BATCH;
  const sides = [await start('ours'), await start('redis8')];
  const both = async (measure) => [await measure(sides[0]), await measure(sides[1])];
  const rows = [];
  const report = (name, unit, [ours, real]) => {
    const ratio = unit === 'B' ? ours / real : real / ours;
    const verdict = verdicts.judge(unit === 'B' ? 'search memory' : 'search', name, ratio);
    const cells = [ours, real].map((value) => `${fixed(value, 1)} ${unit}`.padStart(13));
    console.log(`${name.padEnd(24)}${cells.join('')}${fixed(ratio).padStart(7)}  ${verdict}`);
    rows.push({ name, unit, ours, real });
  };
  console.log(`${`${thousands(count)} documents`.padEnd(24)}         ours      redis 8  ratio`);
  const inserts = writes(all, count, 0);
  report('HSET, new key', 'us', await both((side) => timeWrites(side, inserts)));
  report(
    'used_memory',
    'B',
    await both(async ({ client, used }) => ((await infoNumber(client, 'memory', 'used_memory')) - used) / count),
  );
  report(
    'resident memory',
    'B',
    await both(({ server, resident }) => ((residentKiB(server.pid) - resident) * 1024) / count),
  );
  // All queries warm up first, so that none is measured on code that was compiled for it alone.
  for (const args of Object.values(QUERIES)) await timeQuery(sides[0], args, ROUND_MICROS * 3);
  for (const [name, args] of Object.entries(QUERIES)) {
    const totals = await both(async ({ client }) => (await client.call(...commandOf(args)))[0]);
    if (totals[0] !== totals[1]) throw new Error(`The servers find ${totals.join(' and ')} documents for ${args[0]}`);
    const times = [];
    for (let round = 0; round < rounds; round++) times.push(await both((side) => timeQuery(side, args, ROUND_MICROS)));
    report(
      name,
      'us',
      [0, 1].map((side) => median(times.map((pair) => pair[side]))),
    );
  }
  const cursors = await both(({ client }) => measureCursor(client, count, rounds, () => cpuMicros(client)));
  report(
    'cursor, first page',
    'us',
    cursors.map(({ first }) => first),
  );
  report(
    'cursor, each row',
    'us',
    cursors.map(({ each }) => each),
  );
  const updates = writes(all, Math.min(count, 80 * BATCH), 40_001);
  report('HSET, new text', 'us', await both((side) => timeWrites(side, updates)));
  await both(({ server }) => server.stop());
  return rows;
}
