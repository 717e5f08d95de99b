/** The comparator of the command fuzzer accepts what two correct servers can reply, and rejects everything else. */
import { describe, expect, test } from 'vitest';
import { areClose, spanToleranceOf } from '../conformance/differential/clocks.mjs';
import { Comparator, probeFor } from '../conformance/differential/comparator.mjs';
import { withoutLag, wokeWithoutEntries } from '../conformance/differential/departures.mjs';

const SKEW_MS = 50;
const array = (...elements: unknown[]) => ['*', ...elements];
const bulks = (text: string, type = '*') => [type, ...(text.match(/\S+/g) ?? []).map((word) => `$${word}`)];
const page = (cursor: number, text: string) => array(`$${cursor}`, bulks(text));

/** Stands in for RESTORE: a payload is a type byte and one character per element, and `!` is corrupt. */
async function restore(payload: string) {
  return payload.includes('!') ? undefined : bulks([...payload.slice(1)].sort().join(' '));
}

const newComparator = () => new Comparator({ skewMs: SKEW_MS, restore });

async function accepts(line: string, theirs: unknown, ours: unknown, probed?: unknown): Promise<boolean> {
  const comparator = newComparator();
  const args = line.split(' ');
  if (probed !== undefined) await comparator.accepts(probeFor(args) ?? [], probed, probed);
  return comparator.accepts(args, theirs, ours);
}

const hello = (type: string, proto: number, id: number) => [type, '$proto', `:${proto}`, '$id', `:${id}`];
const pending = (idle: number, count = 1) => array(array('$1-1', '$anna', `:${idle}`, `:${count}`));
const consumer = (count: number, idle: number) => array(array('$pending', `:${count}`, '$idle', `:${idle}`));
const SET = bulks('a b c');
const HASH = bulks('f 1 g 2');
const ZSET3 = array(array('$a', ',1'), array('$b', ',2'));
const KEYS = page(0, 'a b c');

type Row = [command: string, why: string, theirs: unknown, ours: unknown, probed?: unknown];

// biome-ignore format: a table
const ACCEPTED: Row[] = [
  ['HELLO 3', 'a different client ID', hello('%', 3, 5), hello('%', 3, 9)],
  ['SMEMBERS k', 'a different hash table order', SET, bulks('c a b'), '$hashtable'],
  ['HGETALL k', 'a different hash table order', HASH, bulks('g 2 f 1'), '$hashtable'],
  ['SRANDMEMBER k', 'a different member', '$a', '$c', SET],
  ['SRANDMEMBER k -2', 'a repeated member', bulks('a b'), bulks('c c'), SET],
  ['HRANDFIELD k 1 WITHVALUES', 'a different field', bulks('f 1'), bulks('g 2'), HASH],
  ['ZRANDMEMBER k 1 WITHSCORES', 'a different pair', array(array('$a', ',1')), array(array('$b', ',2')), ZSET3],
  ['RANDOMKEY', 'a different key', '$a', '$b', KEYS],
  ['SCAN 0 COUNT 1', 'a different subset of the keys', page(4, 'a'), page(7, 'b c'), KEYS],
  ['ZSCAN k 0 COUNT 1', 'a different subset of the members', page(4, 'a 1'), page(7, 'b 2'), ZSET3],
  ['TTL k', 'a rounding difference', ':5', ':4'],
  ['PTTL k', 'a difference within the clock skew', ':5000', ':4950'],
  ['PEXPIRETIME k', 'a difference within the clock skew', ':1700000000000', ':1700000000050'],
  ['XPENDING k g - + 9', 'a difference within the clock skew', pending(0), pending(50)],
  ['XINFO CONSUMERS k g', 'a difference within the clock skew', consumer(1, 0), consumer(1, 50)],
  ['DUMP k', 'a different hash table order', '$\x02ab', '$\x02ba'],
];

// biome-ignore format: a table
const REJECTED: Row[] = [
  ['GET k', 'a different value', '$a', '$b'],
  ['GET k', 'a null array instead of a null bulk string', 'nil', '*-1'],
  ['LRANGE k 0 -1', 'a different element order', bulks('a b'), bulks('b a')],
  ['HELLO 4', 'success instead of an error', '-NOPROTO unsupported protocol version', '+OK'],
  ['HELLO 3', 'an array instead of a map', hello('%', 3, 5), hello('*', 3, 5)],
  ['HELLO 3', 'a different protocol version', hello('%', 3, 5), hello('%', 2, 5)],
  ['SMEMBERS k', 'a different member', SET, bulks('a b x'), '$hashtable'],
  ['SMEMBERS k', 'an array instead of a set', bulks('a b', '~'), bulks('a b'), '$hashtable'],
  ['SMEMBERS k', 'an unsorted intset', bulks('1 2'), bulks('2 1'), '$intset'],
  ['HGETALL k', 'swapped values', HASH, bulks('f 2 g 1'), '$hashtable'],
  ['HKEYS k', 'a different listpack order', bulks('f g'), bulks('g f'), '$listpack'],
  ['SRANDMEMBER k', 'a member that was never added', '$a', '$x', SET],
  ['SRANDMEMBER k', 'an unexpected null reply', '$a', 'nil', SET],
  ['SRANDMEMBER k', 'a different member when the contents of the set are unknown', '$a', '$b'],
  ['SRANDMEMBER k 2', 'a repeated member', bulks('a b'), bulks('c c'), SET],
  ['SRANDMEMBER k 2', 'too few members', bulks('a b'), bulks('c'), SET],
  ['HRANDFIELD k', 'a value instead of a field', '$f', '$1', HASH],
  ['HRANDFIELD k 1 WITHVALUES', 'a wrong value', bulks('f 1'), bulks('g 1'), HASH],
  ['ZRANDMEMBER k 1 WITHSCORES', 'a wrong score', array(array('$a', ',1')), array(array('$b', ',1')), ZSET3],
  ['ZRANDMEMBER k 1 WITHSCORES', 'a string score', array(array('$a', ',1')), array(array('$a', '$1')), ZSET3],
  ['RANDOMKEY', 'a key that does not exist', '$a', '$x', KEYS],
  ['RANDOMKEY', 'an unexpected null reply', '$a', 'nil', KEYS],
  ['SCAN 0 COUNT 1', 'a key that does not exist', page(4, 'a'), page(4, 'x'), KEYS],
  ['SCAN 0 COUNT 1', 'an iteration that ends early', page(4, 'a'), page(0, 'a'), KEYS],
  ['SCAN 0', 'an empty result when one key exists', page(0, 'a'), page(0, ''), page(0, 'a')],
  ['SCAN 0 MATCH a', 'a key that does not match', page(0, 'a'), page(3, 'b'), KEYS],
  ['SCAN 0 COUNT 100000', 'an iteration that ignores COUNT', KEYS, page(3, 'a'), KEYS],
  ['SCAN x', 'success instead of an error', '-ERR invalid cursor', KEYS, KEYS],
  ['HSCAN k 0', 'a wrong value', page(4, 'f 1'), page(4, 'f 2'), HASH],
  ['TTL k', '-1 (no TTL) instead of a positive TTL', ':5', ':-1'],
  ['TTL k', 'no TTL instead of 0', ':0', ':-1'],
  ['TTL k', 'a missing key instead of no TTL', ':-1', ':-2'],
  ['TTL k', 'a difference beyond the clock skew', ':5', ':7'],
  ['PTTL k', 'a difference beyond the clock skew', ':5000', ':4949'],
  ['PEXPIRETIME k', 'a difference beyond the clock skew', ':1700000000000', ':1700000009000'],
  ['XPENDING k g - + 9', 'a difference beyond the clock skew', pending(0), pending(51)],
  ['XPENDING k g - + 9', 'a different delivery count', pending(0, 1), pending(0, 2)],
  ['XINFO CONSUMERS k g', 'a difference beyond the clock skew', consumer(1, 0), consumer(1, 51)],
  ['XINFO CONSUMERS k g', 'a different pending count', consumer(1, 0), consumer(2, 0)],
  ['DUMP k', 'a different member', '$\x02ab', '$\x02ac'],
  ['DUMP k', 'a different list', '$\x12ab', '$\x12abc'],
  ['DUMP k', 'a different stream of the same length', '$\x13ab', '$\x13ac'],
  ['DUMP k', 'a different value type', '$\x02ab', '$\x04ab'],
  ['DUMP k', 'a payload that RESTORE refuses', '$\x02ab', '$\x02a!'],
  ['DUMP k', 'different bytes for a string', '$\x00ab', '$\x00ba'],
];

test.each(ACCEPTED)('for %s, the comparator accepts %s', async (line, _, theirs, ours, probed?) => {
  expect(await accepts(line, theirs, ours, probed)).toBe(true);
});

test.each(REJECTED)('for %s, the comparator rejects %s', async (line, _, theirs, ours, probed?) => {
  expect(await accepts(line, theirs, ours, probed)).toBe(false);
});

describe('comparisons that depend on earlier requests', () => {
  test.each(['PEXPIREAT k 33177117420000', 'EXPIREAT k 33177117420', 'SET k v EXAT 33177117420'])(
    'the expiry time must be exact after %s',
    async (line) => {
      const comparator = newComparator();
      await comparator.accepts(line.split(' '), '+OK', '+OK');
      expect(await comparator.accepts(['PEXPIRETIME', 'k'], ':33177117420000', ':33177117420001')).toBe(false);
      expect(await comparator.accepts(['EXPIRETIME', 'k'], ':33177117420', ':33177117421')).toBe(false);
    },
  );

  test.each([
    ['$b', true],
    ['$x', false],
  ])('EXEC replies are compared per queued command (member %s is accepted: %s)', async (member, isAccepted) => {
    const comparator = newComparator();
    await comparator.accepts(['MULTI'], '+OK', '+OK');
    for (const name of ['SMEMBERS', 'SRANDMEMBER']) await comparator.accepts([name, 'k'], '+QUEUED', '+QUEUED');
    expect(await comparator.accepts(['EXEC'], array(SET, '$a'), array(SET, member))).toBe(isAccepted);
  });

  test.each([
    ['XADD k 1-1 f v', false],
    ['XDEL k 1-1', true],
    ['XADD k MAXLEN 1 1-1 f v', true],
  ])('after %s, a different consumer group lag is accepted: %s', async (line, isAccepted) => {
    const group = (count: number, lag: unknown) => array(array('$pending', `:${count}`, '$lag', lag));
    const comparator = newComparator();
    await comparator.accepts(line.split(' '), ':1', ':1');
    expect(await comparator.accepts(['XINFO', 'GROUPS', 'k'], group(0, ':1'), group(0, 'nil'))).toBe(isAccepted);
    expect(await comparator.accepts(['XINFO', 'GROUPS', 'k'], group(0, ':1'), group(1, ':1'))).toBe(false);
  });

  test('INFO replies must have equal statistics and an equal increase in rdb_changes_since_last_save', async () => {
    const info = (changes: number, hits: number) =>
      `$\r\nrdb_changes_since_last_save:${changes}\r\nkeyspace_hits:${hits}`;
    const comparator = newComparator();
    expect(await comparator.accepts(['INFO'], info(10, 0), info(20, 0))).toBe(true);
    expect(await comparator.accepts(['INFO'], info(11, 1), info(21, 1))).toBe(true);
    expect(await comparator.accepts(['INFO'], info(11, 1), info(22, 1))).toBe(false);
    expect(await comparator.accepts(['INFO'], info(11, 1), info(21, 2))).toBe(false);
  });
});

describe('deliberate differences in multi-client scenarios', () => {
  test('withoutLag() masks only the ENTRIESREAD value of a propagated XGROUP SETID', () => {
    const masked = (id: string, read: number) => withoutLag(bulks(`XGROUP SETID k g ${id} ENTRIESREAD ${read}`));
    expect(masked('1-1', 1)).toEqual(masked('1-1', 2));
    expect(masked('1-1', 1)).not.toEqual(masked('1-2', 1));
  });

  const EMPTY = array(array('$k', array()));
  const BLOCKS = 'XREAD BLOCK 0 STREAMS k $ XDEL k 1';
  // biome-ignore format: a table
  test.each<[string, string, unknown[], unknown[], boolean]>([
    ['accepts an empty RESP2 reply', BLOCKS,                      ['+OK', EMPTY],                    ['+OK'], true],
    ['accepts an empty RESP3 reply', BLOCKS,                      [['%', '$k', array()]],            [],      true],
    ['accepts a later timeout',      'XREAD BLOCK 0 XSETID k 9',  [EMPTY],                           ['*-1'], true],
    ['rejects another reply',        BLOCKS,                      [EMPTY],                           [':1'],  false],
    ['rejects a non-empty reply',    BLOCKS,                      [array(array('$k', bulks('1-1')))], [],     false],
    ['rejects an earlier mismatch',  BLOCKS,                      ['+OK', EMPTY],                    [':1'],  false],
    ['rejects identical replies',    BLOCKS,                      [EMPTY],                           [EMPTY], false],
    ['rejects a run without XDEL',   'XREAD BLOCK 0 STREAMS k $', [EMPTY],                           [],      false],
  ])('wokeWithoutEntries() %s', (_, text, theirs, ours, isAllowed) => {
    expect(wokeWithoutEntries(text, theirs, ours)).toBe(isAllowed);
  });
});

// biome-ignore format: a table
test.each([
  ['PTTL k',       ':100000',        ':99000',         true],
  ['TTL k',        ':100000',        ':99999',         true],
  ['SET k v EX 9', '$1700000000000', '$1700000001000', true],
  ['TTL k',        ':100000',        ':99000',         false],
  ['PTTL k',       ':100000',        '$100000',        false],
  ['INCR k',       ':100000',        ':100001',        false],
  ['SET k v EX 9', '$1700000000000', '$1700000009000', false],
])('for %s, areClose(%j, %j) returns %s', (request, theirs, ours, isClose) => {
  expect(areClose(theirs, ours, spanToleranceOf(request))).toBe(isClose);
});
