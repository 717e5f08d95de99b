/** The families of random cases, and how far a reply may differ from the real server's. */
import { isDeepStrictEqual as same } from 'node:util';
import { decode, decodeTagged } from '../../support/resp.mjs';
import { arrayCommands } from './array-cases.mjs';
import { times } from './draw.mjs';
import { shapeCommands, vectorCommands } from './field-cases.mjs';
import { seriesCommands } from './series-cases.mjs';
import { setCommands } from './set-cases.mjs';

/** Search and TimeSeries run in a profile that behaves as the real modules, which are older than those of Redis 8. */
export function profileOf(family) {
  if (family === 'series') return 'redis-7.0'; // Redis refuses the DUMP payloads of Valkey 9
  return FAMILIES[family].modules.length === 0 ? 'redis-8' : 'valkey-9';
}

export const FAMILIES = {
  sets: { modules: [], commands: (seed, length) => [['HELLO', seed % 3 === 0 ? 3 : 2], ...setCommands(seed, length)] },
  arrays: { modules: [], commands: arrayCommands },
  series: { modules: ['timeseries'], commands: seriesCommands },
  vectors: { modules: ['search', 'json'], commands: vectorCommands },
  shapes: { modules: ['search'], commands: shapeCommands },
};
/** The cases in test/golden/modules/vectors-*.txt. */
export const RECORDED = { cases: 8, length: 50 };
export const goldenFile = (family) => new URL(`../../golden/modules/vectors-${family}.txt`, import.meta.url);

const isClose = (a, b) => Math.abs(a - b) <= 1e-5 * (1 + Math.abs(b));
const rowsOf = (items, width) => times(items.length / width, (i) => items.slice(i * width, (i + 1) * width));
const typesOf = (tagged) => [tagged].flat(9).map((item) => item[0]);
/** The path of a loaded module and the order of modules vary. */
const modulesOf = (hello) =>
  hello
    .at(-1)
    .map((module) => module.with(5, module[5] !== ''))
    .sort();

/** Rows are `[name, score, …]`. Ties may be in any order, and any of those that tie for last may be there. */
function isSameRanking(ours, real) {
  const isKnown = ([name, score, ...rest]) =>
    real.some((row) => row[0] === name && isClose(score, row[1]) && same(rest, row.slice(2))) ||
    (isClose(score, real.at(-1)[1]) && !real.some((row) => row[0] === name));
  return ours.length === real.length && ours.every((row, i) => isClose(row[1], real[i][1]) && isKnown(row));
}

/** The last digits of a computed sample may differ. Equal numbers must be written alike. */
function isSameSeries(ours, real) {
  if (!Array.isArray(ours) || !Array.isArray(real)) return ours === real;
  if (ours.length !== real.length) return false;
  if (typeof real[0] !== 'number') return real.every((item, i) => isSameSeries(ours[i], item));
  const error = Math.abs(ours[1] - real[1]) / (1 + Math.abs(real[1]));
  return same(ours, real) || (ours[0] === real[0] && error > 0 && error < 1e-9);
}
const SERIES_READS = ['TS.GET', 'TS.MGET', 'TS.RANGE', 'TS.REVRANGE', 'TS.MRANGE', 'TS.MREVRANGE'];

/** Each gets both decoded replies, which are arrays. */
const COMPARE = {
  HELLO(ours, real) {
    const isExpected = (module) => module[1] !== 'vectorset' || ours[3].startsWith('8.');
    return same(modulesOf(ours), modulesOf(real).filter(isExpected));
  },
  ARINFO: (ours, real) => real.every((x, i) => x === ours[i] || (i % 2 === 1 && /dir|dense|sparse/.test(real[i - 1]))),
  ...Object.fromEntries(SERIES_READS.map((name) => [name, isSameSeries])),
  'TS.INFO': (ours, real) => real.every((x, i) => same(x, ours[i]) || /memoryUsage|chunkCount/.test(real[i - 1])),
  VLINKS: (ours) => ours.length > 0 && ours.every(Array.isArray),
  VRANDMEMBER: (ours, real, command) =>
    ours.length === real.length && (command[2] !== 99 || same(ours.sort(), real.sort())),
  VEMB: (ours, real) =>
    ours.length === real.length && ours.every((x, i) => x === real[i] || Number(x) === Number(real[i])),
  VINFO: (ours, real) => real.every((x, i) => x === ours[i] || /max-|uid/.test(real[i - 1])),
  VSIM(ours, real, command) {
    const width = 1 + command.includes('WITHSCORES') + command.includes('WITHATTRIBS');
    const [a, b] = [ours, real].map((reply) => rowsOf(reply.flat(), width));
    if (command.includes('WITHSCORES')) return ours.length === real.length && isSameRanking(a, b);
    return command.includes('COUNT') ? a.length === b.length : same(a.sort(), b.sort());
  },
  'FT.SEARCH'(ours, real, command) {
    const [a, b] = [ours, real].map((reply) => rowsOf(reply.slice(1), 2).map(([key, fields]) => [key, fields[1]]));
    return ours[0] === real[0] && (command.includes('SORTBY') ? isSameRanking(a, b) : same(a.sort(), b.sort()));
  },
};

/** Compares two frames. */
export function agree(command, ours, real) {
  if (ours.equals(real) || [ours, real].every((frame) => frame.includes('invalid geometry: '))) return true;
  if (ours[0] !== real[0] || !(command[0] in COMPARE)) return false;
  const replies = [ours, real].map(decode);
  if (command[0] === 'VRANDMEMBER' && replies.every((reply) => typeof reply === 'string')) return true;
  if (command[0] === 'VINFO' && !same(typesOf(decodeTagged(ours)), typesOf(decodeTagged(real)))) return false;
  return replies.every(Array.isArray) && COMPARE[command[0]](...replies, command);
}
