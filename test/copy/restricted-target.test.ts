/** A target that refuses commands, keys or large requests. The world fails on any command that has no row. */
import { randomBytes } from 'node:crypto';
import { expect, test } from 'vitest';
import { STAGING, TARGET_COMMANDS } from '../../src/copy/core/commands.js';
import { ask } from '../../src/copy/simulation/side.js';
import { libraryOf } from '../../src/copy/simulation/workload.js';
import { runToEnd, worldOf } from './scene.js';

const FLUSH = { flushesTarget: true, existing: 'replace' } as const;
const noise = (bytes: number) => randomBytes(bytes).toString('base64').slice(0, bytes);
const EVERY_KIND = `SET short 1; SADD set a; ZADD sorted 1 a; RPUSH list a; PEXPIRE list 9999999; HSET hash a 1 b 2
  HPEXPIRE hash 9999999 FIELDS 1 a; XADD stream 1 a 1; XGROUP CREATE stream g 0; SETRANGE long 1100000 a
  TS.CREATE raw; TS.CREATE sums; TS.CREATERULE raw sums AGGREGATION sum 10; TS.ADD raw 1 1
  FT.CREATE index PREFIX 1 doc: SCHEMA title TEXT; FT.ALIASADD alias index; FT.SYNUPDATE index g a b
  FT.DICTADD words a`;

test('whichever command is denied, a flush either does not happen or is followed by a complete copy', async () => {
  const lines = ['compat redis-8'];
  const world = worldOf({ sourceLines: lines, targetLines: lines, hasBloom: true });
  const { source, target } = world;
  for (const line of EVERY_KIND.split(/\s*[;\n]\s*/)) source.run(line.split(' '));
  source.run(['FUNCTION', 'LOAD', libraryOf('library', 1)]);
  ask(source.primaries[0], ['SELECT', '1'], ['SET', 'other', '1']);
  const expected = source.contents();
  const completed: string[] = [];
  for (const name of ['WAIT', 'MSET', 'CONFIG', ...Object.keys(TARGET_COMMANDS).filter((one) => one !== STAGING)]) {
    const rule = `-${name.replace(' ', '|')}`;
    for (const args of [['FLUSHALL'], ['FUNCTION', 'FLUSH'], ['SET', 'old', '1']]) target.run(args);
    expect(String(target.run(['ACL', 'SETUSER', 'copier', '+@all', rule]))).toBe('OK');
    // Every value is built with commands.
    const { end, output } = await runToEnd(world, { mode: 'once', job: { ...FLUSH, maxPayloadBytes: 0 } });
    if (end?.isSuccess) expect(target.contents(), rule).toEqual(expected);
    else expect([...target.contents().keys()], `${rule}: ${output}`).toEqual(['old']);
    if (end?.isSuccess) completed.push(name);
  }
  expect(completed).toEqual(expect.arrayContaining(['WAIT', 'MSET', 'CONFIG', 'DUMP', 'FUNCTION DELETE']));
  expect(completed).not.toContain('RENAMENX');
});

test.each([false, true])(
  'without a flush, only the value that needs a denied command is lost (dry: %s)',
  async (isDryRun) => {
    const world = worldOf({ targetRules: '-renamenx' });
    world.source.run(['SETRANGE', 'large', '5000000', 'a']);
    world.source.run(['SET', 'small', '1']);
    const { output, report } = await runToEnd(world, { mode: 'once', job: { isDryRun } });
    expect(output).toMatch(/not copied: large .*refuses RENAMENX/);
    expect([report.copied, report.problems]).toEqual([1, 1]);
  },
);

test.each([
  ['proto-max-bulk-len 1mb', ''],
  ['proto-max-bulk-len 1mb', '-config'],
  ['client-query-buffer-limit 1mb', ''],
])('a target with %s %s gets large values in pieces', async (line, targetRules) => {
  const world = worldOf({ targetLines: [line], targetRules });
  world.source.run(['RPUSH', 'list', ...Array.from({ length: 12 }, () => noise(100_000))]);
  world.source.run(['SET', 'string', noise(1 << 20)]);
  world.source.run(['SETRANGE', 'sparse', '2000000', 'a']);
  expect((await runToEnd(world, { mode: 'once' })).output).not.toContain('not copied');
  expect(world.describeDifference()).toBeNull();
});

test.each(['once', 'follow'] as const)('an element above the limit prevents the flush (%s)', async (mode) => {
  const world = worldOf({ targetLines: ['proto-max-bulk-len 1mb'] });
  world.source.run(['RPUSH', 'list', noise(1_100_000)]);
  world.target.run(['SET', 'old', '1']);
  const { output } = await runToEnd(world, { mode, job: FLUSH });
  expect(output).toMatch(/an element has 1100000 bytes, and the target accepts 1048576.*not been flushed/s);
  expect(world.target.run(['EXISTS', 'old'])).toBe(1);
});

test.each(['~app:* ~sextet-copy-in-progress:*', '~app:* ~sextet-*', '~*:*', '~app:* ~sextet-copy-in-progress:* %R~*'])(
  'a key outside the patterns %s of the user prevents the flush',
  async (patterns) => {
    const world = worldOf();
    world.target.run(['ACL', 'SETUSER', 'copier', 'resetkeys', ...patterns.split(' ')]);
    world.source.run(['MSET', 'app:1', '1', 'other', '1']);
    world.target.run(['SET', 'old', '1']);
    expect((await runToEnd(world, { mode: 'once', job: FLUSH })).output).toContain('NOPERM');
    expect(world.target.run(['EXISTS', 'old'])).toBe(1);
  },
);
