/** The scripts behind the test tiers: a failing, silent or hanging runner must never count as a pass. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { describe, expect, onTestFinished, test } from 'vitest';
import { affectedTests } from '../../scripts/affected-tests.mjs';
import { CI_LANES, ciLimitSeconds, runParts, selectParts } from '../../scripts/part-runner.mjs';
import { hasTurn, rotate, rotationOf } from '../../scripts/rotation.mjs';
import { readList, unitOf } from '../conformance/baseline.mjs';
import { limitSecondsOf, shardOf } from '../conformance/unit-queue.mjs';
import { PARTS, TURNS } from '../parts.mjs';

const ROOT = join(import.meta.dirname, '..', '..');

function directoryWith(files: Record<string, string>): string {
  const dir = mkdtempSync(join(tmpdir(), 'sextet-parts-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(dir, path)), { recursive: true });
    writeFileSync(join(dir, path), text);
  }
  return dir;
}

function gitIn(cwd: string) {
  const config = ['user.name=a', 'user.email=a@example.com', 'commit.gpgsign=false'].flatMap((each) => ['-c', each]);
  return (...args: string[]) => execFileSync('git', [...config, ...args], { cwd, stdio: 'pipe' });
}

describe('the test suite runner', () => {
  async function run(programs: readonly string[], limitSeconds = 200) {
    const cwd = directoryWith(Object.fromEntries(programs.map((text, i) => [`${i}.cjs`, text])));
    const parts = [{ name: 'part', about: '', long: programs.map((_, i) => `COUNT=7 ${i}.cjs`) }];
    const lines: string[] = [];
    const print = (line: string) => lines.push(line);
    const totals = await runParts(parts, { ci: false, cwd, logDirectory: cwd, print, limitSeconds });
    return { ...totals, output: lines.join('\n') };
  }

  test.each([
    ['uses the last summary', "console.log('9 passed, 9 failed\\n' + process.env.COUNT + ' passed, 0 failed')", 7, 0],
    ['parses a Vitest summary', "console.log('      Tests  2 failed | 40 passed (42)'); process.exitCode = 1", 40, 2],
    ['counts failures even if the exit code is 0', "console.log('3 passed, 2 failed')", 3, 2],
    ['counts a crash after the summary as a failure', "console.log('3 passed, 0 failed'); process.exitCode = 1", 3, 1],
    ['counts a run without tests as a failure', "console.log('0 passed, 0 failed')", 0, 1],
  ])('runParts() %s', async (_, program, passed, failed) => {
    expect(await run([program])).toMatchObject({ passed, failed });
  });

  test('a command that prints nothing fails, even if the previous command printed a summary', async () => {
    const result = await run(["console.log('3 passed, 0 failed')", '']);
    expect(result).toMatchObject({ passed: 3, failed: 1, output: expect.stringContaining('ran no test') });
  });

  test('a skipped command passes nothing, and its reason is reported', async () => {
    const result = await run(["console.log('SKIPPED: needs root\\n0 passed, 0 failed')"]);
    expect(result).toMatchObject({ passed: 0, failed: 0, output: expect.stringContaining('SKIPPED: needs root') });
  });

  test('a command that hangs is terminated and counts as a failure', async () => {
    const result = await run(['setInterval(() => {}, 1000)'], 0.05);
    expect(result).toMatchObject({ failed: 1, output: expect.stringContaining('timed out') });
  });

  test('selectParts() selects suites by name or group prefix, and throws for an unknown name', () => {
    const parts = [{ name: 'rdb-fuzz' }, { name: 'rdb-memory' }, { name: 'browser' }];
    expect(selectParts(parts, ['rdb'])).toEqual(parts.slice(0, 2));
    expect(selectParts(parts, ['browser'])).toEqual(parts.slice(2));
    expect(() => selectParts(parts, ['rd'])).toThrow('No such part: rd');
  });
});

/** The commands of a part's slice in consecutive rotations, from an arbitrary start. */
const commandsOver = (part, count: number): string[] =>
  Array.from({ length: count }, (_, i) => 4711 + i)
    .filter((rotation) => hasTurn(part, rotation))
    .flatMap((rotation) => rotate(part, rotation).ci.commands);

describe('the PARTS table of test suites', () => {
  const commands = PARTS.flatMap(({ long, ci }) => [...long, ...(ci?.commands ?? [])]);
  const programs = new Set(commands.map((command) => /\S+\.(m?js|ts)/.exec(command)![0]));

  test('refers only to programs that exist', () => {
    expect([...programs].filter((path) => !existsSync(join(ROOT, path)))).toEqual([]);
  });

  test('gives every part a CI slice, or the reason why it has none', () => {
    expect(PARTS.filter(({ ci, noSlice }) => !ci?.commands.length && !noSlice).map(({ name }) => name)).toEqual([]);
  });

  test('declares slices that fit into 25 minutes together with the other steps of .ci/run', () => {
    const secondsOf = (rotation: number) =>
      PARTS.filter((part) => hasTurn(part, rotation)).reduce(
        (sum, part) => sum + (part.ci?.seconds ?? 0) * (part.runsAlone ? CI_LANES : 1),
        0,
      );
    const slices = Math.max(...Array.from({ length: 60 }, (_, rotation) => secondsOf(rotation)));
    const seconds = { packages: 40, install: 25, types: 10, lint: 10, test: 130, rest: 270, parts: slices / CI_LANES };
    const steps = readFileSync(join(ROOT, '.ci/run'), 'utf8').match(/(?<=^step )\w+/gm);
    expect(steps).toEqual(Object.keys(seconds));
    // The last minute is left for shares that are longer than the mean.
    expect(Object.values(seconds).reduce((a, b) => a + b)).toBeLessThanOrEqual(24 * 60);
  });

  test('rotates through all shards of a slice', () => {
    const shards = commands.flatMap((command) => /--shard[ =](\S+)/.exec(command)?.[1] ?? []);
    expect(shards.length).toBeGreaterThan(0);
    expect(shards.filter((shard) => !/^\{1\.\.(\d+)\}\/\1$/.test(shard))).toEqual([]);
  });

  /** Each baseline, with the part that checks it and the option that selects it there. */
  const BASELINES = [
    ['passing.txt', 'official-external', ''],
    ['passing-cluster.txt', 'official-cluster-mode', ''],
    ['passing-spawned.txt', 'official-spawned', ''],
    ['passing-runtest-cluster.txt', 'official-runtest-cluster', '--server ours'],
    ['passing-runtest-cluster-alternate.txt', 'official-runtest-cluster', '--server alternate'],
    ['sentinel/passing.txt', 'official-sentinel', ''],
    ...['valkey-9', 'redis-8'].flatMap((profile) =>
      readdirSync(join(ROOT, 'test/conformance/profiles', profile))
        .flatMap((file) => /^passing-(.*)\.txt$/.exec(file)?.[1] ?? [])
        .map((mode) => [`profiles/${profile}/passing-${mode}.txt`, `profile-official-${mode}`, `--profile ${profile}`]),
    ),
  ];

  test.each(BASELINES)('rotates through every unit of %s, with no empty share', (baseline, name, option) => {
    const units = [...new Set([...readList(join(ROOT, 'test/conformance', baseline)).keys()].map(unitOf))];
    const part = PARTS.find((each) => each.name === name);
    const slices = commandsOver(part, 60).filter((command) => command.includes(option));
    expect(slices.filter((command) => command.includes('--unit'))).toEqual([]);
    const shares = slices.map((command) => shardOf(units, /--shard (\S+)/.exec(command)[1]));
    expect(shares).not.toContainEqual([]);
    expect(new Set(shares.flat())).toEqual(new Set(units));
  });

  test.each(BASELINES)('lets a machine three times slower finish each share of %s', (baseline, name, option) => {
    const units = [...new Set([...readList(join(ROOT, 'test/conformance', baseline)).keys()].map(unitOf))];
    const part = PARTS.find((each) => each.name === name);
    const profile = /--profile (\S+)/.exec(option)?.[1] ?? 'redis-7.0';
    const mode = name.split('official-')[1].replace('cluster-mode', 'external');
    const recorded = JSON.parse(readFileSync(join(ROOT, 'test/conformance/durations.json'), 'utf8'));
    const durations = recorded[`${profile} ${mode}`];
    const slowSeconds = (share) => share.reduce((sum, unit) => sum + 3 * (durations[unit] ?? 0), 0);
    for (const command of commandsOver(part, 60).filter((each) => each.includes(option))) {
      const share = shardOf(units, /--shard (\S+)/.exec(command)[1], durations);
      expect(slowSeconds(share), command).toBeLessThan(ciLimitSeconds(part));
    }
    expect(units.filter((unit) => slowSeconds([unit]) >= limitSecondsOf(unit, durations))).toEqual([]);
  });

  test('has every official suite in the nightly workflow', () => {
    const names = readFileSync(join(ROOT, '.github/workflows/suites.yml'), 'utf8').match(/(?<=- )\S*official\S*/g);
    expect(selectParts(PARTS, names)).toEqual(selectParts(PARTS, ['official', 'profile-official']));
  });

  test('includes every runner in test/conformance', () => {
    // These only measure.
    const exempt = ['replication/measure.mjs', 'replication/stalls.mjs'];
    const files = readdirSync(join(ROOT, 'test/conformance'), { recursive: true, encoding: 'utf8' })
      .map((path) => path.replaceAll('\\', '/'))
      .filter((path) => /\.(mjs|ts)$/.test(path) && !path.includes('node_modules') && !exempt.includes(path))
      .map((path) => `test/conformance/${path}`);
    // A runner shows its own command line in its header.
    const runners = files.filter((path) => readFileSync(join(ROOT, path), 'utf8').includes(` ${path}`));
    expect(runners.length).toBeGreaterThan(20);
    expect(runners.filter((path) => !programs.has(path))).toEqual([]);
  });
});

test('test/exhaustive.txt names existing files, and leaves another test in each of their directories', () => {
  const listed = readFileSync(join(ROOT, 'test/exhaustive.txt'), 'utf8').match(/^test\S+/gm);
  expect(listed.filter((path) => !existsSync(join(ROOT, path)))).toEqual([]);
  const keepsTest = (dir) =>
    readdirSync(join(ROOT, dir)).some((name) => name.endsWith('.test.ts') && !listed.includes(`${dir}/${name}`));
  expect(listed.map(dirname).filter((dir) => !keepsTest(dir))).toEqual([]);
});

describe('the rotation', () => {
  test('consecutive numbers select every combination of the choices in a command', () => {
    const part = { name: '', ci: { commands: ['x {a|b c} {1..2}/2 A|B'] } };
    const commands = [0, 1, 2, 3, 4].map((rotation) => rotate(part, rotation).ci.commands[0]);
    expect(commands).toEqual(['x a 1/2 A|B', 'x b c 1/2 A|B', 'x a 2/2 A|B', 'x b c 2/2 A|B', 'x a 1/2 A|B']);
  });

  /** All commands that a slice stands for. */
  function expand(command: string): string[] {
    const [choice, text] = /\{(.*?)\}/.exec(command) ?? [];
    if (choice === undefined) return [command];
    const last = /^1\.\.(\d+)$/.exec(text)?.[1];
    const values = last ? Array.from({ length: Number(last) }, (_, i) => String(i + 1)) : text.split('|');
    return values.flatMap((value) => expand(command.replace(choice, value)));
  }

  test.each(TURNS.map((names) => [names]))('each commit runs one of %j', (names) => {
    const parts = PARTS.filter(({ name }) => names.includes(name));
    const running = names.map((_, rotation) => parts.filter((part) => hasTurn(part, rotation)).map(({ name }) => name));
    expect(running).toEqual(names.map((name) => [name]));
  });

  test('60 consecutive commits run every share of every part', () => {
    for (const part of PARTS.filter(({ ci }) => ci))
      expect(new Set(commandsOver(part, 60)), part.name).toEqual(new Set(part.ci.commands.flatMap(expand)));
  });

  test.each(['replication-pairs', 'cluster-mixed'])('five consecutive commits run every suite of %s', (name) => {
    const part = PARTS.find((each) => each.name === name);
    const table = readFileSync(join(ROOT, part.long[0]), 'utf8').split('await runSuites(')[1];
    const selected = commandsOver(part, 5).flatMap((command) => command.split('--only ')[1].split(','));
    expect(new Set(selected)).toEqual(new Set(table.match(/(?<=^ {2}'?)[\w-]+(?='?:)/gm)));
  });

  test('the number grows by one with each commit, and stays when the commit is amended', () => {
    const dir = directoryWith({});
    const git = gitIn(dir);
    const commit = (text: string, ...flags: string[]): number => {
      writeFileSync(join(dir, 'file'), text);
      git('add', 'file');
      git('commit', '--message', text, ...flags);
      return rotationOf(dir);
    };
    git('init');
    expect([commit('a'), commit('b'), commit('c', '--amend'), commit('d')]).toEqual([1, 2, 2, 3]);

    git('clone', '--depth', '1', pathToFileURL(dir).href, 'shallow');
    expect(rotationOf(join(dir, 'shallow'))).toBe(Number.parseInt(String(git('rev-parse', 'HEAD:')).slice(0, 6), 16));
  });

  test('shards have similar durations and contain each unit once, also a unit without a duration', () => {
    const shard = (text) => shardOf(['a', 'b', 'c', 'new'], text, { a: 20, b: 100, c: 50 });
    expect([shard('1/2'), shard('2/2')]).toEqual([['b'], ['c', 'new', 'a']]);
    for (const text of ['0/2', '3/2', '2']) expect(() => shard(text)).toThrow('--shard must be');
  });
});

describe('affectedTests()', () => {
  const PROJECT = {
    'src/a.ts': '',
    'src/embed/start.ts': "import { a } from '../a.js';",
    'test/direct.test.ts': "import { a } from '../src/a.js';",
    'test/types.test.ts': "import type { A } from '../src/a.js';",
    'test/reader.test.ts': "read('golden/' + name);",
    'test/golden/reply.txt': '',
    'test/e2e/spawns.test.ts': '',
  };
  const affectedBy = (path: string, files: Record<string, string> = PROJECT) =>
    affectedTests([path], Object.keys(files), directoryWith(files));

  test('selects tests that import the changed file and tests that run the built server', () => {
    const selected = ['test/direct.test.ts', 'test/e2e/spawns.test.ts'];
    expect(affectedBy('src/a.ts')).toEqual({ selected, deferred: [] });
  });

  test('selects tests that read a changed data file', () => {
    expect(affectedBy('test/golden/reply.txt').selected).toEqual(['test/reader.test.ts']);
  });

  test('defers the least directly affected tests when the selection exceeds the budget', () => {
    const many = Array.from({ length: 50 }, (_, i) => [`test/${i}.test.ts`, PROJECT['test/direct.test.ts']]);
    const { selected, deferred } = affectedBy('src/a.ts', { ...PROJECT, ...Object.fromEntries(many) });
    expect(selected.length + deferred.length).toBe(52);
    expect(deferred.at(-1)).toBe('test/e2e/spawns.test.ts');
  });
});
