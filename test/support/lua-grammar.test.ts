/** The script fuzzer avoids the bugs of Redis 7.0.15 that sextet does not reproduce. */
import { expect, test } from 'vitest';
import { Random } from '../conformance/differential/grammar.mjs';
import { ScriptMaker } from '../conformance/differential/lua-grammar.mjs';

test('a generated script clears errno before each SORT and SORT_RO', () => {
  const maker = new ScriptMaker(new Random(1));
  const scripts = Array.from({ length: 2000 }, () => maker.script()).join('\n');
  const calls = scripts.match(/.{0,50}(call\(|call, |return )'SORT(_RO)?'/gi) ?? [];
  expect(calls.length).toBeGreaterThan(0);
  expect(calls.filter((call) => !call.includes("redis.pcall('SSCAN', 'none', 0) return"))).toEqual([]);
});
