/** The bloom module against RedisBloom's recorded replies, and where it differs from RedisBloom on purpose. */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { logarithm } from '../../../src/modules/bloom/types/logarithm.js';
import { pair } from '../../support/replication.js';
import { TestNode } from '../../support/test-node.js';

const BLOOM = 'loadmodule redisbloom.so';
const OK = '+OK\r\n';
const connect = (...conf: string[]) => new TestNode(BLOOM, ...conf).connect();
const bytesOf = (text: string) => Buffer.from(text, 'latin1');

const golden = readFileSync(new URL('../../golden/modules/probabilistic.txt', import.meta.url), 'utf8');
const cases = golden
  .split(/^== /m)
  .slice(1)
  .map((text) => text.trimEnd().split('\n'))
  .map(([title, ...lines]) => ({ title, steps: lines.map((line): [string[], string] => JSON.parse(line)) }));

test.each(cases)('the replies match those of RedisBloom: $title', ({ title, steps }) => {
  const client = connect();
  client.run('HELLO', title.slice(-1));
  for (const [command, reply] of steps) expect(client.run(...command.map(bytesOf)), command.join(' ')).toBe(reply);
});

test('the logarithm is rounded as the C library rounds it', () => {
  // Printed by Python's math.log. Math.log differs for the first.
  const expected = [
    [0.0003125, -8.070906088787817],
    [0.9, -0.10536051565782628],
    [0.9999999999999999, -1.1102230246251565e-16],
    [1e-320, -736.8272408909739],
  ];
  expect(expected.map(([x]) => [x, logarithm(x)])).toEqual(expected);
});

test.each([
  ['BF', 'BF.RESERVE k 0.01 10', 'BF.MADD k'],
  ['CF', 'CF.RESERVE k 16 EXPANSION 2', 'CF.INSERT k ITEMS'],
])('%s.LOADCHUNK rebuilds a filter that has grown from the pieces of SCANDUMP', (family, create, add) => {
  const client = connect();
  client.cmd(create);
  client.cmd(`${add} ${Array.from({ length: 100 }, (_, i) => i).join(' ')}`);
  let pieces = 0;
  for (let iterator = '0'; ; pieces++) {
    const reply = client.run(`${family}.SCANDUMP`, 'k', iterator);
    iterator = reply.split('\r\n')[1].slice(1);
    if (iterator === '0') break;
    const data = reply.slice(reply.indexOf('\n', reply.indexOf('$')) + 1, -2);
    expect(client.run(`${family}.LOADCHUNK`, 'copy', iterator, bytesOf(data))).toBe(OK);
  }
  expect(pieces).toBeGreaterThan(3);
  expect(client.cmd('DUMP copy')).toBe(client.cmd('DUMP k'));
});

test.each([
  ['BF.RESERVE k 0.01 9223372036854775807', 'ERR Insufficient memory to create filter'],
  ['BF.INSERT k CAPACITY 1000000000 ITEMS a', 'ERR Insufficient memory to create filter'],
  ['BF.RESERVE k 5e-324 1', 'ERR Insufficient memory to create filter'],
  ['BF.RESERVE k 0.01 10 EXPANSION 4294967296', 'ERR could not create filter'],
  ['CF.RESERVE k 9223372036854775807', 'ERR Insufficient memory to create filter'],
  ['CMS.INITBYDIM k 4294967296 4294967296', 'CMS: Insufficient memory to create the key'],
  ['CMS.INITBYPROB k 1e-300 0.5', 'CMS: Insufficient memory to create the key'],
  ['TOPK.RESERVE k 1000001', 'TopK: invalid k'],
  ['TOPK.RESERVE k 1 1 101 0.9', 'TopK: invalid depth'],
  ['TOPK.RESERVE k 1 4000000000 1 0.9', 'ERR Insufficient memory to create topk data structure'],
  ['TDIGEST.CREATE k COMPRESSION 9223372036854775807', 'ERR T-Digest: allocation failed'],
])('%s is refused and creates no key', (command, error) => {
  const client = connect();
  expect([client.cmd(command), client.cmd('EXISTS k')]).toEqual([`-${error}\r\n`, ':0\r\n']);
});

test('a Bloom filter whose next layer would be too large refuses the item and keeps the others', () => {
  const client = connect();
  client.cmd('BF.RESERVE k 0.01 1 EXPANSION 4000000000');
  expect(client.cmd('BF.MADD k a b')).toBe('*2\r\n:1\r\n-ERR problem inserting into filter\r\n');
  expect(client.cmd('BF.MEXISTS k a b')).toBe('*2\r\n:1\r\n:0\r\n');
});

test.each(['BF', 'CF'])('a %s filter whose item count was forged to the maximum can still be saved', (family) => {
  const client = connect();
  client.cmd(`${family}.ADD k a`);
  const reply = client.cmd(`${family}.SCANDUMP k 0`);
  const header = bytesOf(reply.slice(reply.indexOf('\n', reply.indexOf('$')) + 1, -2));
  header.writeBigUInt64LE(2n ** 53n - 1n);
  expect(client.run(`${family}.LOADCHUNK`, 'forged', '1', header)).toBe(OK);
  expect(client.cmd(`${family}.ADD forged b`)).toBe(':1\r\n');
  const dump = client.cmd('DUMP forged');
  expect(client.run('RESTORE', 'copy', '0', bytesOf(dump.slice(dump.indexOf('\n') + 1, -2)))).toBe(OK);
});

test('the arguments of loadmodule set the defaults and the limit for cuckoo filters', () => {
  const client = new TestNode(`${BLOOM} INITIAL_SIZE 400 error_rate 0.004 CF_MAX_EXPANSIONS 1`).connect();
  client.cmd('BF.ADD k a');
  expect(client.cmd('BF.DEBUG k')).toContain('capacity:400 size:1 ratio:0.002');
  expect([client.cmd('CF.ADD c a'), client.cmd('CF.ADD c b')]).toEqual([':1\r\n', '-Maximum expansions reached\r\n']);
});

describe('differences from RedisBloom', () => {
  test('a t-digest with one observation answers queries, also after DUMP and RESTORE', () => {
    const client = connect();
    client.cmd('TDIGEST.CREATE k');
    client.cmd('TDIGEST.ADD k 7');
    const dump = client.cmd('DUMP k');
    expect(client.run('RESTORE', 'copy', '0', bytesOf(dump.slice(dump.indexOf('\n') + 1, -2)))).toBe(OK);
    for (const key of ['k', 'copy']) expect(client.cmd(`TDIGEST.QUANTILE ${key} 0.5`)).toBe('*1\r\n$1\r\n7\r\n');
  });

  test("the only observation of a t-digest is recovered from RedisBloom's dump, which lacks it", () => {
    const dump =
      '07814c3212f9360f100004000000000000244004000000000000f03f04000000000000f03f024046020002010200040000000000' +
      '00000004000000000000f03f000a00581719280469b995';
    const client = connect();
    expect(client.run('RESTORE', 'k', '0', Buffer.from(dump, 'hex'))).toBe(OK);
    expect(client.cmd('TDIGEST.QUANTILE k 0.5')).toBe('*1\r\n$1\r\n1\r\n');
  });

  test('TOPK.INCRBY sends a complete array after a bad increment', () => {
    const client = connect();
    client.cmd('TOPK.RESERVE k 2');
    expect(client.cmd('TOPK.INCRBY k a 1 b x c 1')).toMatch(/^\*2\r\n\$-1\r\n-TopK: increment must be [^\r]*\r\n$/);
  });

  test('a replica makes the same random choices in a top-k list as its primary', () => {
    const { all, primary, replica } = pair(BLOOM);
    primary.run('TOPK.RESERVE', 't', '3', '4', '2', '0.9');
    for (let i = 0; i < 300; i++) primary.run('TOPK.ADD', 't', i % 3 === 0 ? 'frequent' : `rare ${i % 41}`);
    all.advance(50);
    expect(primary.run('TOPK.LIST', 't')).toMatch(/^\*3\r\n\$8\r\nfrequent\r\n/);
    expect(replica.run('DUMP', 't')).toBe(primary.run('DUMP', 't'));
  });

  test.each(['CMS', 'TDIGEST'])('ACL key rules apply to the sources of %s.MERGE', (family) => {
    const client = connect('user default on nopass +@all ~mine');
    expect(client.cmd(`${family}.MERGE mine 1 theirs`)).toMatch(/^-NOPERM/);
  });
});
