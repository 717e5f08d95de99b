/** The output of the official suite is counted correctly, and the baselines catch every missing test. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import {
  countNames,
  findProblems,
  grown,
  readList,
  readReasons,
  reasonFor,
  writeList,
} from '../conformance/official/baseline.mjs';
import { readInstances, readOutput } from '../conformance/official/unit.mjs';

const SUITE_OUTPUT = `Starting test server at port 21079
[ready]: 4242
Testing unit/type/string
[ok]: SET and GET an item (1 ms)
[ok]: a name (with 2 brackets) (0 ms)
[err]: GETEX EX option in tests/unit/type/string.tcl
Expected '1' to be equal to '2'
    while executing
[skip]: BLPOP waits
[ignore]: Not supported on external server
[ok]: SET and GET an item (12 ms)
[1/1 done]: unit/type/string (1 seconds)

                   The End

!!! WARNING The following tests failed:

*** [err]: GETEX EX option in tests/unit/type/string.tcl
Expected '1' to be equal to '2'
`;

describe('parsing the output of the official Redis test suite', () => {
  test('counts each result once', () => {
    const parsed = readOutput(SUITE_OUTPUT);
    expect(parsed.passed).toEqual(['SET and GET an item', 'a name (with 2 brackets)', 'SET and GET an item']);
    expect(parsed.failed.map(({ name }) => name)).toEqual(['GETEX EX option']);
    expect(parsed.failed[0]?.why).toContain("Expected '1'");
    expect(parsed.failed[0]?.why).not.toContain('WARNING');
    expect([parsed.skipped, parsed.ignored]).toEqual([['BLPOP waits'], ['Not supported on external server']]);
    expect(parsed.ending).toBe('');
  });

  test('reports why a test file ended early', () => {
    expect(readOutput('[ok]: a (1 ms)\n[exception]: Executing test client: I/O error\n').ending).toContain('I/O error');
    expect(readOutput('[ok]: a (1 ms)\n').ending).toBe('ended without a word');
  });
});

test("the cluster suite's output is parsed despite timestamps and interleaved messages", () => {
  const parsed = readInstances(
    '14:17:44> (init) Restart killed instances: redis/3 \u001b[0;32;49mOK\u001b[0m\n' +
      'killing stale instance 77\n' +
      '14:17:45> Cluster is up: OK\n' +
      '14:17:50> Slots are moved: Moving: slot 5\n' +
      'FAILED: caught an error in the test ERR no\n' +
      '14:17:51> Instance #5 is: a slave: OK\n' +
      '14:17:52> Failover during load: ...WWOK\n' +
      '14:17:55> Waits: for ever\n',
  );
  expect(parsed.passed).toEqual([
    '(init) Restart killed instances',
    'Cluster is up',
    'Instance #5 is',
    'Failover during load',
  ]);
  expect(parsed.failed.map(({ name }) => name)).toEqual(['Slots are moved', 'Waits']);
  expect(parsed.failed[0]?.why).toContain('ERR no');
});

test('a failed assertion counts once, and a later error outside of a check still counts', () => {
  const output = '14:17:45> Is up: FAILED: no\n(Jumping to next unit)\nFAILED: caught an error in the test \n';
  expect(readInstances(output).failed.map(({ name }) => name)).toEqual(['Is up']);
  expect(readInstances(`${output}FAILED: caught an error in the test ERR no\n`).failed).toHaveLength(2);
});

const reason = (name: string) => ({ unit: 'u', name, reason: 'why' });
const run = (passed: string, failed = '', ending = '', unit = 'u') => ({
  unit,
  passed: [...passed],
  failed: [...failed].map((name) => ({ name, why: '' })),
  ending,
  seconds: 1,
});
const lists = {
  baseline: new Map([...countNames('u', [...'abb']), ...countNames('v', ['c'])]),
  reference: countNames('u', [...'abbxr']),
  reasons: [reason('x'), reason('/^[yz]$')],
};

describe('findProblems', () => {
  // biome-ignore format: a table
  test.each([
    ['accepts a run that matches the baseline',      run('abbr'),              []],
    ['accepts a new passing test',                   run('abbrn'),             []],
    ['accepts failures with a listed reason',        run('abbr', 'xy'),        []],
    ['reports a baseline test that fails',           run('bbr', 'a'),          ['failed u :: a']],
    ['reports a baseline test that did not run',     run('bbr'),               ['lost u :: a']],
    ['reports a missing test with a duplicate name', run('abr'),               ['lost u :: b']],
    ['reports a failure without a listed reason',    run('abbr', 'n'),         ['failed u :: n']],
    ['reports a Redis test that did not run',        run('abb'),               ['not run u :: r']],
    ['reports a test file that timed out',           run('abbr', '', 'late'),  ['aborted u :: late']],
    ['ignores a reason listed for another file',     run('c', 'x', '', 'v'),   ['failed v :: x']],
  ])('%s', (_, result, problems) => {
    expect(findProblems(result, lists).map(({ kind, key }) => `${kind} ${key}`)).toEqual(problems);
  });

  test('accepts fewer iterations of a time-limited test loop, provided that none fails', () => {
    const unit = 'integration/psync2';
    const cycles = (n: number) => Array.from({ length: n }, (_, i) => [`--- CYCLE ${i + 1} ---`, 'a']).flat();
    const baseline = countNames(unit, cycles(5));
    expect(findProblems({ ...run('', '', '', unit), passed: cycles(1) }, { baseline })).toEqual([]);
    expect(findProblems({ ...run('', 'a', '', unit), passed: cycles(4) }, { baseline })).toHaveLength(1);
  });
});

test('grown() adds newly passing tests to the baseline and never removes any', () => {
  expect(grown(lists.baseline, countNames('u', ['d', 'b']))).toEqual(new Map([...lists.baseline, ['u :: d', 1]]));
});

describe('the checked-in lists', () => {
  const path = (name: string) => join(import.meta.dirname, '../conformance/official', `${name}.txt`);
  const missing = readReasons(path('missing'));

  test.each([
    ['', 'skip'],
    ['-cluster', 'skip'],
    ['-spawned', 'skip-spawned'],
  ])('each test in real%s.txt is either in the baseline or has a listed reason for its absence', (mode, skips) => {
    const baseline = readList(path(`passing${mode}`));
    const reasons = [...missing, ...readReasons(path(skips))];
    const keys = [...readList(path(`real${mode}`)).keys(), ...baseline.keys()];
    expect(keys.length).toBeGreaterThan(3000);
    expect(keys.filter((key) => baseline.has(key) === (reasonFor(reasons, key) !== undefined))).toEqual([]);
  });

  test('the spawned baseline has each name of the external one, so a release needs only the spawned suite', () => {
    const spawned = readList(path('passing-spawned'));
    expect([...readList(path('passing')).keys()].filter((key) => !spawned.has(key))).toEqual([]);
  });
});

describe('list files', () => {
  const dir = mkdtempSync(join(tmpdir(), 'sextet-baseline-'));
  afterAll(() => rmSync(dir, { recursive: true }));
  const path = join(dir, 'list.txt');

  test('readList() returns the entries that writeList() wrote', () => {
    const counts = new Map([
      ['u :: # of ×3 things', 1],
      ['u :: b', 2],
    ]);
    writeList(path, counts, ['head']);
    expect(readList(path)).toEqual(counts);
  });

  test('readList() rejects a missing file', () => {
    expect(() => readList(join(dir, 'none.txt'))).toThrow(/ENOENT.*none\.txt/);
  });

  test('readReasons() rejects an entry without a reason', () => {
    writeFileSync(path, '# head\n\n# waits\nu :: BLPOP\n');
    expect(readReasons(path)).toEqual([{ unit: 'u', name: 'BLPOP', reason: 'waits' }]);
    writeFileSync(path, '# waits\nu :: BLPOP\n\nu :: BRPOP\n');
    expect(() => readReasons(path)).toThrow('under a reason');
  });
});
