import { readFileSync } from 'node:fs';
import { expect, test, vi } from 'vitest';
import { AGGREGATORS } from '../../../src/modules/timeseries/query/bucket.js';
import { Samples } from '../../../src/modules/timeseries/storage/samples.js';
import { rewriteConfig } from '../../../src/node/config/rewrite.js';
import { startRefusal } from '../../../src/node/config/unsupported.js';
import { drawFrom, times } from '../../conformance/vectors/draw.mjs';
import { serverWithAof } from '../../node/persistence/aof/aof-server.js';
import { pair } from '../../support/replication.js';
import { decode } from '../../support/resp.mjs';
import { TestNode } from '../../support/test-node.js';

const ON = 'loadmodule redistimeseries.so';
const OTHERS = ['twa', 'min', 'countnan', 'countall'];
const RULE = 'TS.CREATE a; TS.CREATE b; TS.CREATERULE a b AGGREGATION sum 10';

/** `run` takes commands separated by semicolons, and returns the last reply as a flat list. */
function start(...conf: string[]) {
  const node = new TestNode(ON, 'enable-debug-command yes', ...conf);
  const client = node.connect();
  const run = (lines: string): string => {
    const reply = lines.split('; ').reduce((_, line) => client.cmd(line), '');
    return reply[0] === '-' ? reply : String(decode(Buffer.from(reply, 'latin1')));
  };
  const numbers = (line: string): number[] => run(line).split(',').filter(Boolean).map(Number);
  const dump = (key: string): Buffer => {
    const reply = client.runBytes(['DUMP', key]);
    return Buffer.from(reply.subarray(reply.indexOf(10) + 1, -2));
  };
  return { node, client, run, numbers, dump };
}

test.each([
  ['COMPRESSED', 1],
  ['COMPRESSED', 2 ** 31],
  ['UNCOMPRESSED', 100],
])('a %s series with steps of %i and its rules behave like a Map, and free all memory', (encoding, unit) => {
  const { below, pick, random } = drawFrom(unit);
  const { node, run, numbers } = start();
  const model = new Map<number, number>();
  const bucket = 20 * unit;
  run(`TS.CREATE k ENCODING ${encoding} CHUNK_SIZE 48 DUPLICATE_POLICY LAST LABELS a b`);
  for (const name of ['sum', ...OTHERS])
    run(`TS.CREATE ${name}; TS.CREATERULE k ${name} AGGREGATION ${name} ${bucket}`);
  for (let step = 0, now = 0; step < 400; step++) {
    const time = pick(below(now), now, (now += below(9 * unit)), now);
    if (below(8) === 0) {
      const [from, to] = [Math.max(0, time - below(3 * bucket)), time];
      const deleted = [...model.keys()].filter((at) => at >= from && at <= to && model.delete(at));
      expect(numbers(`TS.DEL k ${from} ${to}`)).toEqual([deleted.length]);
    } else {
      model.set(time, pick(1, below(99), random() - 0.5, below(1e4) / 100, Number.NaN, Number.NaN));
      run(`TS.ADD k ${time} ${model.get(time)}`);
    }
    if (step % 50 === 0) expect(run(`TS.ALTER k CHUNK_SIZE ${pick(48, 256)}; DEBUG RELOAD`)).toBe('OK');
    if (below(3) > 0) continue;
    const samples = [...model].sort(([a], [b]) => a - b);
    const older = samples.filter(([at]) => at <= time).reverse();
    expect(numbers(`TS.REVRANGE k - ${time}`).join()).toBe(older.join());
    const sums = new Map<number, number>();
    for (const [at, value] of samples)
      if (!Number.isNaN(value)) sums.set(at - (at % bucket), (sums.get(at - (at % bucket)) ?? 0) + value);
    expect(numbers('TS.RANGE sum - + LATEST').join()).toBe([...sums].join());
    for (const name of OTHERS)
      expect(run(`TS.RANGE ${name} - + LATEST`), name).toBe(run(`TS.RANGE k - + AGGREGATION ${name} ${bucket}`));
  }
  const other = start();
  for (const each of [run, other.run]) for (const key of ['k', 'sum', ...OTHERS]) each(`SET ${key} 1; DEL ${key}`);
  expect(node.node.engine.arena.used).toBe(other.node.node.engine.arena.used);
});

test('the label index follows the keys of each database', () => {
  const { below, pick } = drawFrom(1);
  const { node, run } = start();
  for (let step = 0; step < 600; step++) {
    const [a, b] = times(2, () => `k${below(5)}`);
    const labels = `LABELS x ${below(3)} x ${below(3)}`;
    const moves = [`RENAME ${a} ${b}`, `COPY ${a} ${b} REPLACE`, `MOVE ${a} ${below(2)}`, `SELECT ${below(2)}`];
    const removals = [`UNLINK ${a}`, `SET ${a} 1`, `PEXPIRE ${a} 1`, pick('FLUSHDB ASYNC', 'FLUSHALL', 'SWAPDB 0 1')];
    run(pick(`TS.CREATE ${a} ${labels}`, `TS.ALTER ${a} ${labels}`, pick(...moves), pick(...moves, ...removals)));
    node.advance(1);
    const found = run('TS.QUERYINDEX x=(0,1)');
    const keys = ['k0', 'k1', 'k2', 'k3', 'k4'];
    expect(found).toBe(keys.filter((key) => /,x,[01]/.test(run(`TS.INFO ${key}`))).join());
  }
});

test.each([
  ['TS.RANGE k - + AGGREGATION avg 10', '0,2,30,5'],
  ['TS.RANGE k - + AGGREGATION max,countNaN,countAll 10', '0,3,1,3,10,NaN,1,1,30,5,0,1'],
  ['TS.REVRANGE k - + COUNT 2 AGGREGATION sum,countNaN 10', '30,5,0,10,0,1'],
  ['TS.REVRANGE k - + AGGREGATION sum 10 EMPTY', '30,5,20,0,10,0,0,4'],
  ['TS.RANGE k 2 9 AGGREGATION twa 2 EMPTY COUNT 1', /^2,2\.76/],
  ['TS.ADD k 2 1 ON_DUPLICATE SUM', /cannot combine NaN/],
  ['TS.CREATERULE k d AGGREGATION min,max 10', /a rule takes exactly one aggregator/],
  ['TS.RANGE k 0 19 AGGREGATION last 10 EMPTY', '0,3,10,3'],
  ['TS.RANGE k 10 39 AGGREGATION last 10 EMPTY', '10,NaN,20,NaN,30,5'],
  ['TS.RANGE k 10 29 AGGREGATION count 5 EMPTY', '10,0'],
  ['TS.REVRANGE k - + AGGREGATION countNaN 10 EMPTY', '30,0,20,0,10,1,0,1'],
  ['TS.ADD k 45 -nan; TS.RANGE k 30 99 AGGREGATION twa 10 EMPTY', '30,.*,40,NaN'],
  ['TS.ADD k 40 nan; TS.INCRBY k 1', /NaN value/],
  ['TS.ADD k 40 nan; TS.DECRBY k 1; TS.GET k', '40,NaN'],
  ['TS.MRANGE - + AGGREGATION min,max 1 FILTER a=b GROUPBY a REDUCE sum', /GROUPBY is not allowed/],
  ['TS.ADD k 9007199254740992 1', /must be at most/],
  ['TS.ADD k 9007199254740991 1; TS.RANGE k - + AGGREGATION sum 1 EMPTY', /limited to 10000000 samples/],
])('%s gives %s', (line, expected) => {
  const reply = start().run(`TS.CREATE k; TS.MADD k 1 1 k 2 NaN k 3 3 k 11 nan k 31 5; ${line}`);
  expect(reply).toMatch(typeof expected === 'string' ? new RegExp(`^${expected}$`) : expected);
});

test('retention frees old chunks', () => {
  const { run, numbers } = start();
  run('TS.CREATE k RETENTION 10 CHUNK_SIZE 48');
  for (let i = 0; i < 1000; i++) run(`TS.ADD k ${i} 0.${i}`);
  expect(numbers('MEMORY USAGE k')[0]).toBeLessThan(1000);
});

test('a rule catches up when its destination is restored', () => {
  const { client, run, dump } = start();
  run(`${RULE}; TS.MADD a 1 1 a 11 2`);
  const payload = dump('b');
  run('DEL b; TS.MADD a 21 3 a 2 5');
  client.run('RESTORE', 'b', '0', payload);
  expect(run('TS.ADD a 31 1; TS.RANGE b - +')).toBe('0,6,10,2,20,3');
});

test.each(['a', 'b'])('a rule catches up without a further sample if %s is the last key to be moved', (last) => {
  const [from, to] = [start(), start()];
  const move = (key: string): void => {
    to.client.runBytes(['RESTORE', key, '0', from.dump(key)]);
    from.run(`DEL ${key}`);
  };
  from.run(`${RULE}; TS.MADD a 1 1 a 11 2`);
  move(last === 'a' ? 'b' : 'a');
  (last === 'a' ? from : to).run('TS.MADD a 21 3 a 31 4 a 2 5');
  move(last);
  expect([to.run('TS.RANGE b - +'), to.run('TS.GET b LATEST')]).toEqual(['0,6,10,2,20,3', '30,4']);
});

test('a rule catches up when MOVE brings its keys together', () => {
  const apart = `${RULE}; TS.MADD a 1 1 a 11 2; MOVE b 1; TS.MADD a 21 3 a 31 4`;
  expect(start().run(`${apart}; MOVE a 1; SELECT 1; TS.RANGE b - +`)).toBe('0,1,10,2,20,3');
});

test('rules follow RENAME in a script, but not COPY', () => {
  const script = "redis.call('RENAME','a','c')redis.call('RENAME','b','d')redis.call('TS.ADD','c',11,2)";
  expect(start().run(`${RULE}; TS.ADD a 1 1; EVAL ${script} 0; COPY c e; TS.ADD e 21 1; TS.RANGE d - +`)).toBe('0,1');
});

test('rules survive an AOF rewrite without a preamble', () => {
  const server = serverWithAof([ON, 'aof-use-rdb-preamble no']);
  for (const line of `${RULE}; TS.ADD a 1 1; BGREWRITEAOF; TS.ADD a 11 2; RENAME a c`.split('; ')) server.cmd(line);
  server.pass(200);
  expect(serverWithAof([ON], server.disk).cmd('TS.RANGE b - + LATEST')).toMatch(/:0\s+\+1.*:10\s+\+2/s);
});

test('a replica does not depend on its own directives', () => {
  const { all, primary, replica } = pair(ON);
  const settings = 'ts-compaction-policy max:10m:1h ts-duplicate-policy sum ts-retention-policy 500';
  for (const line of [`CONFIG SET ${settings}`, 'DEL k', 'TS.ADD k 1 1', 'TS.ADD k 1 2', 'TS.INCRBY k 1'])
    primary.run(...line.split(' '));
  all.advance(50);
  expect(replica.run('TS.GET', 'k_MAX_10')).toBe('*2\r\n:0\r\n+3\r\n');
  expect(replica.run('DUMP', 'k')).toBe(primary.run('DUMP', 'k'));
});

test.each([
  'LABELS a b DUPLICATE_POLICY last',
  'DUPLICATE_POLICY last LABELS kind duplicate_policy',
  'RETENTION 4 LABELS retention long labels uncompressed',
])('the AOF recreates a series with %s, and its compaction', (options) => {
  const server = serverWithAof([ON, 'ts-compaction-policy max:10m:1h']);
  expect(server.cmd(`TS.ADD k 1 1 ${options}`)).toBe(':1\r\n');
  server.pass(200);
  const restarted = serverWithAof([ON], server.disk);
  for (const line of ['TS.INFO k', 'TS.INFO k_MAX_10']) expect(restarted.cmd(line)).toBe(server.cmd(line));
});

test('the size limit does not apply to a command from the primary', () => {
  const { all, primary, replica } = pair(ON, 'ts-compaction-policy max:10m:1h');
  primary.run('TS.ADD', 'k'.repeat(8 << 20), '1', '1', 'LABELS', 'a', 'b');
  all.advance(50);
  expect(replica.run('INFO', 'commandstats')).toMatch(/ts.createrule:calls=1,.*failed_calls=0/i);
});

test('a NaN closes the bucket of a rule, and a bucket without numbers is not written, even after a reload', () => {
  const { run } = start();
  expect(run(`${RULE}; TS.MADD a 1 4 a 2 nan a 3 5 a 12 nan; TS.RANGE b - +`)).toBe('0,9');
  expect(run('DEBUG RELOAD; TS.ADD a 25 1; TS.RANGE b - + LATEST')).toBe('0,9,20,1');
});

test('LATEST includes the open bucket at time 0 in a range that ends at 0', () => {
  const { run } = start();
  run('TS.CREATE a; TS.CREATE b; TS.CREATERULE a b AGGREGATION max 10; TS.ADD a 3 7');
  expect(run('TS.RANGE b - 0 LATEST')).toBe('0,7');
});

test.each([
  ['redis-8', 'count', '1,1,2,0'],
  ['valkey-9', 'count', '1,1,2,NaN'],
  ['redis-8', 'countNaN', '1,1,2,2'],
  ['redis-8', 'countAll', '1,2,2,2'],
])('in %s, REDUCE %s over NaNs gives %s', (profile, reducer, expected) => {
  const { run } = start(`compat ${profile}`);
  run('TS.CREATE a LABELS g 1; TS.CREATE b LABELS g 1; TS.MADD a 1 7 a 2 nan b 1 nan b 2 nan');
  expect(run(`TS.MRANGE - + FILTER g=1 GROUPBY g REDUCE ${reducer}`)).toBe(`g=1,,${expected}`);
});

test.each(AGGREGATORS.slice(1))('a reload keeps the open %s bucket of a series that ends with a NaN', (name) => {
  // The retention hides the number of the first bucket, whose totals are 0. The second one has no number.
  const results = ['PING', 'DEBUG RELOAD'].map((between) =>
    start().run(
      `TS.CREATE a RETENTION 2; TS.CREATE b; TS.CREATERULE a b AGGREGATION ${name} 10; TS.MADD a 1 0 a 8 nan; ` +
        `${between}; TS.ADD a 12 nan; ${between}; TS.ADD a 25 4; TS.RANGE b - + LATEST`,
    ),
  );
  expect(results[0]).toMatch(/^0,\d/);
  expect(results[1]).toBe(results[0]);
});

test('only redis-8 shows the default duplicate policy in TS.INFO', () => {
  expect(start('compat redis-8').run('TS.CREATE k; TS.INFO k')).toContain('duplicatePolicy,block,');
  expect(start().run('TS.CREATE k; TS.INFO k')).toContain('duplicatePolicy,,');
});

test('only redis-8 refuses a hexadecimal value', () => {
  expect(start('compat redis-8').run('TS.ADD k 1 0x2A')).toMatch(/invalid value/);
  expect(start().run('TS.ADD k 1 0x2A; TS.GET k')).toBe('1,42');
});

test.each([
  ['sum', 3],
  ['twa', 8],
])('a %s rule finds the last number without decoding the NaNs after it', (name, limit) => {
  const { run } = start('ts-chunk-size-bytes 48');
  run(
    `${RULE.replace('sum', name)}; TS.ADD a 1 7; TS.MADD ${Array.from({ length: 2000 }, (_, i) => `a ${i + 2} nan`).join(' ')}`,
  );
  const reversals = vi.spyOn(Samples.prototype, 'reverse');
  expect(run('TS.ADD a 2001 1 ON_DUPLICATE LAST; TS.ADD a 2002 nan; TS.DEL a 2001 2001; TS.GET b LATEST')).toBe('0,7');
  expect(reversals.mock.calls.length).toBeLessThan(limit);
  reversals.mockRestore();
});

test('an invalid argument of loadmodule prevents the start', () => {
  expect(startRefusal(new TestNode(`${ON} RETENTION_POLICY 1h`).node.config)?.[0]).toContain('RETENTION_POLICY');
  const refusalOf = (args: string) => startRefusal(new TestNode(`${ON} ${args}`).node.config);
  expect(refusalOf('ENCODING compressed COMPACTION_POLICY')?.[0]).toContain('needs a value');
  expect(refusalOf('COMPACTION_POLICY')).toBeNull();
});

test('ts-compaction-policy takes countAll', () => {
  const { client, run } = start();
  client.run('CONFIG', 'SET', 'ts-compaction-policy', 'countall:1s:0;max:1s:0');
  expect(run('TS.ADD k 1 nan; TS.ADD k 1000 1; TS.GET k_COUNTALL_1000')).toBe('0,1');
  expect(run('EXISTS k_MAX_1000')).toBe('1');
});

test('redis-8 names the directive of an argument of loadmodule', () => {
  const node = new TestNode('compat redis-8', `${ON} NUM_THREADS 2 OSS_GLOBAL_PASSWORD hush`);
  expect(node.connect().cmd('CONFIG GET ts-num-threads')).toContain('\r\n2\r\n');
  expect(node.log.join()).toContain('NUM_THREADS is deprecated: use ts-num-threads');
  expect(node.log.join()).not.toContain('hush');
});

test.each([0, 5, 9])('a retention of %i survives CONFIG REWRITE despite an argument of loadmodule', (ms) => {
  const node = new TestNode(`${ON} UNKNOWN RETENTION_POLICY 5`);
  node.connect().cmd(`CONFIG SET ts-retention-policy ${ms}`);
  const lines = rewriteConfig('', node.node.config, { users: [], force: false }).match(/^(ts-|loadmodule).*/gm)!;
  expect(new TestNode(...lines).node.config.show(['ts-retention-policy'])[0][1]).toBe(String(ms));
});

test('key permissions apply to queries by labels and to the destination of a rule', () => {
  const { run } = start('compat redis-8', 'user u on nopass ~a +@timeseries');
  expect(run('TS.CREATE a LABELS x 1; TS.CREATE b LABELS x 1; AUTH u p; TS.QUERYINDEX x=1')).toBe('a');
  expect(run('TS.CREATERULE a b AGGREGATION sum 1')).toMatch(/^-NOPERM/);
  for (const query of ['TS.MGET', 'TS.MRANGE - +']) expect(run(`${query} FILTER x=1`)).toMatch(/^-NOPERM/);
  const older = start('user u on nopass ~a +@all');
  expect(older.run('TS.CREATE a LABELS x 1; TS.CREATE b LABELS x 1; AUTH u p; TS.MGET FILTER x=1')).toBe('a,,');
});

test('encoding version 9 is refused by name', () => {
  const { node, client, run, dump } = start();
  run('TS.CREATE k; DEBUG SET-SKIP-CHECKSUM-VALIDATION 1');
  const payload = dump('k');
  payload[9] = 9;
  expect(client.run('RESTORE', 'new', '0', payload) + node.log.join()).toMatch(/^-ERR.*TSDB-TYPE.*version 9/s);
});

test('the examples of the manual run', () => {
  const { run } = start();
  const page = readFileSync(new URL('../../../docs/data-types/TIMESERIES.md', import.meta.url), 'utf8');
  for (const line of page.match(/(?<=`)TS\.[^`]+/g)!) expect(run(line), line).not.toMatch(/ERR/);
});
