/** Right and wrong answers to each exercise. A wrong answer names the situation that exposes it, and the harm. */
import { findExercise } from '../../../src/learn/exercises/catalogue.js';
import { SOLUTIONS } from '../../../src/learn/exercises/solutions.js';
import type { ExerciseName } from '../../../src/learn/exercises/types.js';

/** An expression over the inputs, or a replacement in the reference solution. */
type Code = string | readonly [from: string, to: string];

interface Answers {
  readonly right: readonly [label: string, code: Code];
  readonly wrong: readonly (readonly [label: string, code: Code, situation: string, harm: RegExp])[];
}

export function sourceOf(name: ExerciseName, code: Code): string {
  if (typeof code === 'string') return findExercise(name)!.starter.replace(/return .*;/, () => `return ${code};`);
  const { source } = SOLUTIONS[name];
  if (!source.includes(code[0])) throw new Error(`The solution of ${name} does not contain ${code[0]}`);
  return source.replace(...code);
}

const DIES = 'A primary dies';
const TAKEOVERS = 'Two takeovers at once';
const DOWN = /stays down/;
const LOST = /write is lost/;
const MISROUTED = /wrong node/;
const FAILS = /fails although/;
const STALE = /wrong value/;

// biome-ignore format: a table
export const ANSWERS: Readonly<Record<ExerciseName, Answers>> = {
  slot: {
    right: ['a regular expression', 'crc16(/{([^}]*)}/.exec(key)?.[1] || key) & 0x3fff'],
    wrong: [
      ['no tags', 'crc16(key) % 16384', 'Hash tags', MISROUTED],
      ['modulo 16383', ['16384', '16383'], 'Keys at the ends of slot ranges', MISROUTED],
      ['no tag at the start', ['open >= 0', 'open > 0'], 'Hash tags', MISROUTED],
      ['no tag of one letter', ['> open + 1', '> open + 2'], 'Hash tags', MISROUTED],
      ['hashes an empty tag', ['> open + 1', '> open'], 'Empty tags', MISROUTED],
      ['skips an empty tag', 'crc16(/{([^}]+)}/.exec(key)?.[1] ?? key) % 16384', 'Empty tags', MISROUTED],
      ['a dot for any character', 'crc16(/{(.*?)}/.exec(key)?.[1] || key) % 16384', 'Line breaks', MISROUTED],
      ['needs no opening brace', ['open >= 0 && ', ''], 'Unpaired braces', MISROUTED],
      ['last closing brace', ["indexOf('}', open + 1)", "lastIndexOf('}')"], 'Several braces', MISROUTED],
      ['first closing brace', ["'}', open + 1", "'}'"], 'Several braces', MISROUTED],
    ],
  },
  failure: {
    right: ['outnumbers the rest', 'reports > primaries - reports'],
    wrong: [
      ['one report', 'reports >= 1', 'One link breaks', /stops serving/],
      ['half', 'reports >= primaries / 2', 'Two of four primaries lose a link', /stops serving/],
      ['at most three', 'reports >= Math.min(3, primaries - 1)', 'Three of seven primaries lose a link', /stops/],
      ['all', 'reports === primaries', DIES, DOWN],
      ['half plus one, not rounded', 'reports >= primaries / 2 + 1', DIES, DOWN],
      ['all others', 'reports >= primaries - 1', 'Two of five primaries die', DOWN],
    ],
  },
  vote: {
    right: ['compares with the request', ['lastVoteEpoch >= currentEpoch', 'lastVoteEpoch === requestEpoch']],
    wrong: [
      ['needs a newer claim', ['>= ownerEpoch', '> ownerEpoch'], DIES, DOWN],
      ['ignores isManual', [' && !isManual', ''], 'An operator asks for a failover', /times out/],
      ['FAIL or manual, not both', [' && !isManual', ' === !isManual'], 'An operator replaces a failed primary', DOWN],
      ['votes twice', ['>= currentEpoch', '> currentEpoch'], 'Two replicas run in one epoch', /both won/],
      ['votes twice if manual', ['(lastVote', '(!isManual && lastVote'], 'Two manual failovers start at once', /both/],
      ['votes only once ever', ['>= currentEpoch', '> 0'], 'A request arrives late', DOWN],
      ['ignores FAIL', ['!primaryHasFailed', 'false'], 'The primary comes back', LOST],
      ['ignores a newer owner', ['claimEpoch >= ownerEpoch', 'true'], 'A replica missed the failover', LOST],
      ['trusts a manual claim', ['ownerEpoch;', 'ownerEpoch || isManual;'], 'An operator picks a stale replica', LOST],
      ['grants a late request', ['< currentEpoch', '<= lastVoteEpoch'], 'A request arrives late', DOWN],
    ],
  },
  rank: {
    right: ['sorts, doubles', '2 * (otherOffsets.push(offset), otherOffsets.sort((a, b) => b - a).indexOf(offset))'],
    wrong: [
      ['reversed', ['other > offset', 'other < offset'], '7004 has the most data', LOST],
      ['counts from 1', ['.length', '.length + 1'], 'There is only one replica', /longer than necessary/],
      ['counts equals', ['other > offset', 'other >= offset'], 'All replicas have the same data', /longer than/],
      ['looks at one rival', 'otherOffsets[0] > offset ? 1 : 0', '7004 has the most data', LOST],
      ['sorts as text', '[offset, ...otherOffsets].sort().reverse().indexOf(offset)', '7004 has the most data', LOST],
      ['only 0 or 1', ['.length', '.length ? 1 : 0'], 'The best replica dies too, and 7005 is next', LOST],
      ['in bytes', 'Math.max(offset, ...otherOffsets) - offset', 'The best replica dies too, and 7005 is next', DOWN],
    ],
  },
  collision: {
    right: ['the greater ID', 'myId > otherId'],
    wrong: [
      ['both bump', 'true', TAKEOVERS, /collide again/],
      ['IDs as numbers', 'Number(myId) < Number(otherId)', TAKEOVERS, /two owners/],
      ['IDs as decimals', 'parseInt(myId) < parseInt(otherId)', 'The IDs start alike', /two owners/],
      ['first digit', 'myId[0] < otherId[0]', 'The IDs start alike', /two owners/],
      ['first byte', 'myId.slice(0, 2) < otherId.slice(0, 2)', 'The IDs start alike', /two owners/],
      ['last digit', 'myId[39] <= otherId[39]', 'The IDs end alike', /collide again/],
    ],
  },
  claim: {
    right: ['subtracts', 'claimEpoch - ownerEpoch >= 1'],
    wrong: [
      ['the lower epoch', 'claimEpoch < ownerEpoch', DIES, DOWN],
      ['only the next epoch', 'claimEpoch === ownerEpoch + 1', DIES, DOWN],
      ['the last claim', 'true', 'The old primary returns', LOST],
      ['any other epoch', 'claimEpoch !== ownerEpoch', 'The old primary returns', LOST],
      ['an equal epoch', 'claimEpoch >= ownerEpoch', TAKEOVERS, /to each other/],
      ['two epochs ahead', 'claimEpoch > ownerEpoch + 1', TAKEOVERS, /never agree/],
    ],
  },
  redirect: {
    right: ['reordered', "isMigrating && !hasKey ? 'ASK' : isMine || (asking && isImporting) ? 'serve' : 'MOVED'"],
    wrong: [
      ['no ASK', ["'ASK'", "'serve'"], 'A key has already moved', STALE],
      ['always ASK', [' && !hasKey', ''], 'A key has not moved yet', STALE],
      ['ASK for MOVED', ["'MOVED'", "'ASK'"], 'A slot stays where it is', /never corrects/],
      ['MOVED for ASK', ["'ASK'", "'MOVED'"], 'A key has already moved', FAILS],
      ['ignores isMigrating', ['isMigrating && ', ''], 'A slot stays where it is', FAILS],
      ['ignores ASKING', [' && asking', ''], 'A key has not moved yet', STALE],
      ['ignores isImporting', ['isImporting && ', ''], 'ASKING reaches other nodes', /belongs on 7001/],
      ['creates no keys', ['&& asking', '&& asking && hasKey'], 'A key is created during the migration', FAILS],
      ['serves any copy', ['&& asking', '&& (asking || hasKey)'], 'The target has a stale copy', STALE],
    ],
  },
  client: {
    right: ['always reloads, and backs off', `
      reply === 'ERROR' || attempts > 7 || (reply === 'NO_REPLY' && (!isReadOnly || attempts > 3))
      ? { action: 'fail', refresh: true }
      : reply === 'ASK' ? { action: 'follow', asking: true }
      : { action: 'retry', refresh: true, waitMs: 50.5 * 2 ** attempts }`.trim()],
    wrong: [
      ['forgets MOVED', [', remember: true', ''], 'A slot has moved', /map is wrong/],
      ['caches ASK', ['asking: true', 'asking: true, remember: true'], 'A slot is half moved', /map is wrong/],
      ['no ASKING', [', asking: true', ''], 'A slot is half moved', FAILS],
      ['retries no write', ["reply === 'NO_REPLY' && ", ''], 'A migration separates two keys', FAILS],
      ['never refreshes', ["'retry', refresh: true", "'retry'"], 'The primary dies', FAILS],
      ['gives up early', ['15000', '7000'], 'Another shard is down', FAILS],
      ['gives up just too early', ['15000', '7500'], 'The primary dies', FAILS],
      ['gives up late', ['15000', '31000'], 'The cluster does not recover', /hangs/],
      ['resends no read', [' && !isReadOnly', ''], 'The primary hangs during a read', FAILS],
      ['resends INCR', ['!isReadOnly', 'false'], 'The reply to INCR is lost', /ran twice/],
      ['fails, keeps the map', ["'fail', refresh: true", "'fail'"], 'The primary hangs during a write', /timing out/],
      ['retries any error', ["reply === 'ERROR' || ", ''], 'The command is wrong', /never succeed/],
      ['never gives up', ['15000', 'Infinity'], 'The cluster does not recover', /hangs/],
      ['never waits', "{ action: 'retry' }", 'A slot has moved', /floods/],
    ],
  },
};

/** Returns code that delays the simulation once while the cluster forms, as a slow device does. It logs "delayed". */
export const delayFormation = (ms: number): string => `
  const { set } = Map.prototype;
  Map.prototype.set = function (...args) {
    Map.prototype.set = set;
    for (const endAt = Date.now() + ${ms}; Date.now() < endAt; );
    console.log('delayed');
    return this.set(...args);
  };
`;
