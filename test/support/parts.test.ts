/** The scripts behind the test tiers: a failing, silent or hanging runner must never count as a pass. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { affectedTests } from '../../scripts/affected-tests.mjs';
import { runParts, selectParts } from '../../scripts/part-runner.mjs';
import { AREAS, areasOf, partsOfAreas } from '../areas.mjs';
import { EXHAUSTIVE, RELEASE_ONLY } from './file-lists.mjs';
import { shardOf } from '../conformance/official/unit-queue.mjs';
import { FUZZERS } from '../fuzzers.mjs';
import { PARTS } from '../parts.mjs';

const ROOT = join(import.meta.dirname, '..', '..');
const RUNNER_DIRECTORIES = ['test/conformance/', 'test/integration/', 'test/release/'];

function directoryWith(files: Record<string, string>): string {
  const dir = mkdtempSync(join(tmpdir(), 'sextet-parts-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(dir, path)), { recursive: true });
    writeFileSync(join(dir, path), text);
  }
  return dir;
}

describe('the test suite runner', () => {
  async function run(programs: readonly string[], limitSeconds = 200) {
    const cwd = directoryWith(Object.fromEntries(programs.map((text, i) => [`${i}.cjs`, text])));
    const parts = [{ name: 'part', commands: programs.map((_, i) => `COUNT=7 ${i}.cjs`) }];
    const lines: string[] = [];
    const print = (line: string) => lines.push(line);
    const totals = await runParts(parts, { cwd, logDirectory: cwd, print, limitSeconds });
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

  test('the report has the cause of a single failure, and the names of three', async () => {
    const failure = (name) => `console.log('  failed  ${name}\\n' + 'progress\\n'.repeat(10) + 'the cause');`;
    const report = async (...names) =>
      (await run([`${names.map(failure).join('')}console.log('0 passed, 1 failed')`])).output;
    expect(await report('a')).toContain('the cause');
    expect(await report('a', 'b', 'c')).toMatch(/failed {2}a.*failed {2}b.*failed {2}c/s);
  });

  test('a skipped command passes nothing, and its reason is reported', async () => {
    const result = await run(["console.log('SKIPPED: needs root\\n0 passed, 0 failed')"]);
    expect(result).toMatchObject({ passed: 0, failed: 0, output: expect.stringContaining('SKIPPED: needs root') });
  });

  test('a command that hangs is terminated and counts as a failure', async () => {
    const result = await run(['setInterval(() => {}, 1000)'], 0.05);
    expect(result).toMatchObject({ failed: 1, output: expect.stringContaining('timed out') });
  });

  test('a part without a summary is one check, which its exit code decides', async () => {
    const cwd = directoryWith({ 'good.cjs': '', 'bad.cjs': 'process.exitCode = 1' });
    const parts = [{ name: 'tool', commands: ['good.cjs', 'bad.cjs'], hasNoSummary: true }];
    const options = { cwd, logDirectory: cwd, print: () => {}, limitSeconds: 200 };
    expect(await runParts(parts, options)).toEqual({ passed: 1, failed: 1 });
  });

  test('no more parts than jobs run at a time, and a part with workers runs alone with all jobs', async () => {
    // Each of the first two parts waits for the other, so they must run side by side.
    const program = `const fs = require('node:fs');
      const log = (text) => fs.appendFileSync('log', text + '\\n');
      log('+' + process.argv.slice(2).join(' '));
      while (fs.readFileSync('log', 'utf8').split('+').length < 3);
      log('-');
      console.log('1 passed, 0 failed');`;
    const cwd = directoryWith({ 'part.cjs': program });
    const parts = [...'wabcd'].map((name) => ({ name, commands: ['part.cjs'] }));
    parts[0].workersOption = '--workers';
    await runParts(parts, { cwd, logDirectory: cwd, print: () => {}, limitSeconds: 200, jobs: 2 });
    const events = readFileSync(join(cwd, 'log'), 'utf8').trim().split('\n');
    let running = 0;
    const counts = events.map((event) => (running += event === '-' ? -1 : 1));
    expect(Math.max(...counts)).toBe(2);
    expect([events.at(-2), counts.at(-2)]).toEqual(['+--workers 2', 1]);
  });

  test.each([
    [1, '1'],
    [4, '2'],
  ])('with %i jobs, a part with at most two workers gets %s', async (jobs, workers) => {
    const cwd = directoryWith({ 'part.cjs': 'console.log(process.argv.at(-1) + " passed, 0 failed");' });
    const parts = [{ name: 'w', commands: ['part.cjs'], workersOption: '--workers', maxWorkers: 2 }];
    const { passed } = await runParts(parts, { cwd, logDirectory: cwd, print: () => {}, limitSeconds: 200, jobs });
    expect(`${passed}`).toBe(workers);
  });

  test.runIf(process.platform === 'linux')("a part's line has the CPU time of its descendants", async () => {
    const work = 'while (process.cpuUsage().user < 600_000) for (let i = 0; i < 1e6; i++);';
    const { output } = await run([`require('node:child_process').execFileSync(process.execPath, ['-e', '${work}'])`]);
    expect(output).toMatch(/\(CPU [1-9]\d* s\)/);
  });

  test('selectParts() selects suites by name or group prefix, and throws for an unknown name', () => {
    const parts = [{ name: 'rdb-fuzz' }, { name: 'rdb-memory' }, { name: 'browser' }];
    expect(selectParts(parts, ['rdb'])).toEqual(parts.slice(0, 2));
    expect(selectParts(parts, ['browser'])).toEqual(parts.slice(2));
    expect(() => selectParts(parts, ['rd'])).toThrow('No such part: rd');
  });
});

describe('the PARTS table of test suites', () => {
  const commands = PARTS.flatMap(({ long, release, ci }) => [...long, ...release, ...ci]);
  const programOf = (command) => /(test|scripts|bench|node_modules)\/\S+/.exec(command)![0];
  const programs = new Set(commands.map(programOf));

  test('refers only to programs that exist', () => {
    expect([...programs].filter((path) => !existsSync(join(ROOT, path)))).toEqual([]);
  });

  test('has every part in exactly one job of the nightly workflow', () => {
    const [, input] = /'END'\n(.*)END/s.exec(readFileSync(join(ROOT, '.github/workflows/suites.yml'), 'utf8'));
    const output = String(execFileSync(process.execPath, ['--input-type=module'], { cwd: ROOT, input }));
    const selected = JSON.parse(output.replace('parts=', '')).flatMap((job) => selectParts(PARTS, [job]));
    expect(selected.map(({ name }) => name).sort()).toEqual(PARTS.map(({ name }) => name).sort());
  });

  test('tells no command to start more than one worker, because the runner counts them', () => {
    expect(commands.filter((command) => /--(jobs|maxWorkers) (?!1\b)/.test(command))).toEqual([]);
    const single = PARTS.filter((part) => !part.workersOption).flatMap(({ long, release, ci }) => [long, release, ci]);
    expect(single.flat().filter((command) => /vitest\.mjs run(?!.* --maxWorkers 1)/.test(command))).toEqual([]);
  });

  test('has no part that neither the gate, nor a release, nor a hunt runs', () => {
    const hunted = Object.values(FUZZERS).map(programOf);
    // If several parts share a runner, its fuzzer may use the mode of another part.
    const isHunted = (part) => {
      const program = programOf(part.long[0]);
      const users = PARTS.filter(({ ci, release, long }) =>
        [...ci, ...release, ...long].map(programOf).includes(program),
      );
      return hunted.includes(program) && users.length === 1;
    };
    const unplaced = PARTS.filter((part) => part.ci.length + part.release.length === 0 && !isHunted(part));
    expect(unplaced.map(({ name }) => name)).toEqual([]);
  });

  test('has each part in an area, and each file that only a release runs', () => {
    const inAreas = partsOfAreas(Object.keys(AREAS)).map(({ name }) => name);
    const others = PARTS.filter(({ name }) => !inAreas.includes(name));
    expect(others.map(({ name }) => name)).toEqual([
      'types',
      'lint',
      'vitest-quick',
      'vitest-rest-unit',
      'vitest-samples',
    ]);

    const files = RELEASE_ONLY.map((path) => path.slice('test/'.length));
    const starts = Object.values(AREAS).flatMap(({ slow, e2e }) => [...slow, ...e2e.map((start) => `e2e/${start}`)]);
    expect(files.filter((file) => !starts.some((start) => file.startsWith(start)))).toEqual([]);
    expect(starts.filter((start) => !files.some((file) => file.startsWith(start)))).toEqual([]);
  });

  test.each(RUNNER_DIRECTORIES)('includes every runner in %s', (dir) => {
    // These only measure.
    const exempt = ['replication/measure.mjs', 'replication/stalls.mjs'];
    const files = readdirSync(join(ROOT, dir), { recursive: true, encoding: 'utf8' })
      .map((path) => path.replaceAll('\\', '/'))
      .filter((path) => /\.(mjs|ts)$/.test(path) && !path.includes('node_modules') && !exempt.includes(path))
      .map((path) => `${dir}${path}`);
    // A runner shows its own command line in its header.
    const runners = files.filter((path) => readFileSync(join(ROOT, path), 'utf8').includes(` ${path}`));
    expect(runners.length).toBeGreaterThan(2);
    expect(runners.filter((path) => !programs.has(path))).toEqual([]);
  });
});

describe('the areas', () => {
  const tracked = ['src', 'python', 'project', 'examples', 'scripts', 'bin', 'site', 'docs']
    .flatMap((dir) => readdirSync(join(ROOT, dir), { recursive: true }).map((path) => `${dir}/${path}`))
    .map((path) => path.replaceAll('\\', '/'))
    .concat(readdirSync(ROOT));

  test('cover every source file, and name no source that does not exist', () => {
    const sources = Object.values(AREAS).flatMap((area) => area.sources);
    const code = tracked.filter((path) => /^src\/.*\.tsx?$/.test(path));
    expect(code.filter((path) => !sources.some((start) => path.startsWith(start)))).toEqual([]);
    expect(sources.filter((start) => !tracked.some((path) => path.startsWith(start)))).toEqual([]);
  });

  test.each([
    [['src/replication/psync.ts'], ['replication']],
    [
      ['src/node/replication/sync-loader.ts', 'src/node/node.ts'],
      ['server', 'replication'],
    ],
    [['src/client/connection.ts'], ['copy', 'redis-cli']],
    [['test/conformance/aof/kills.mjs'], ['persistence']],
    [['test/base/glob.test.ts'], []],
  ])('of %s are %s', (paths, names) => expect(areasOf(paths)).toEqual(names));
});

test('the lists of slow files name existing files', () => {
  expect([...EXHAUSTIVE, ...RELEASE_ONLY].filter((path) => !existsSync(join(ROOT, path)))).toEqual([]);
});

test('each Vitest file runs in exactly one part, and each one that needs a browser gets it in a release', () => {
  const { scripts } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
  const required = selectParts(PARTS, ['vitest-rest']).map(({ ci, release }) => release[0] ?? ci[0]);
  const projects = `${scripts.test} ${required.join(' ')}`.match(/--project \S+/g).flatMap((text) => text.split(' '));
  const args = ['node_modules/vitest/vitest.mjs', 'list', '--filesOnly', ...projects];
  const selected = String(execFileSync(process.execPath, args, { cwd: ROOT })).match(/test\/\S+/g);
  const files = ['src', 'test']
    .flatMap((dir) => readdirSync(join(ROOT, dir), { recursive: true }).map((path) => `${dir}/${path}`))
    .map((path) => path.replaceAll('\\', '/'))
    .filter((path) => /\.(test|spec)\.\w+$/.test(path) && !RUNNER_DIRECTORIES.some((dir) => path.startsWith(dir)));
  expect(selected.sort()).toEqual(files.sort());

  const filters = PARTS.find(({ name }) => name === 'browser').release[0].split(' ');
  const inBrowser = files.filter((path) => /^import .*(inBrowser|browserPath)/m.test(readFileSync(join(ROOT, path))));
  expect(inBrowser.filter((path) => !filters.some((filter) => path.startsWith(filter)))).toEqual([]);
});

test('shards have similar durations and contain each unit once, also a unit without a duration', () => {
  const shard = (text) => shardOf(['a', 'b', 'c', 'new'], text, { a: 20, b: 100, c: 50 });
  expect([shard('1/2'), shard('2/2')]).toEqual([['b'], ['c', 'new', 'a']]);
  for (const text of ['0/2', '3/2', '2']) expect(() => shard(text)).toThrow('--shard must be');
});

describe('affectedTests()', () => {
  const PROJECT = {
    'src/a.ts': '',
    'src/package/start.ts': "import { a } from '../a.js';",
    'test/direct.test.ts': "import { a } from '../src/a.js';",
    'test/types.test.ts': "import type { A } from '../src/a.js';",
    'test/reader.test.ts': "read('golden/' + name);",
    'test/golden/reply.txt': '',
    'test/e2e/spawns.test.ts': '',
  };
  const affectedBy = (path: string, files: Record<string, string> = PROJECT) =>
    affectedTests({ files: Object.keys(files), changed: [path], deleted: [] }, directoryWith(files));

  test('selects tests that import the changed file and tests that run the built server', () => {
    const selected = ['test/direct.test.ts', 'test/e2e/spawns.test.ts'];
    expect(affectedBy('src/a.ts')).toEqual({ selected, deferred: [] });
  });

  test('selects tests that read a changed data file', () => {
    expect(affectedBy('test/golden/reply.txt').selected).toEqual(['test/reader.test.ts']);
  });

  test("selects the manual's tests for a page, a table that they import and a deleted file, but not for other code", () => {
    const docs = 'test/lint/docs.test.ts';
    const files = { ...PROJECT, 'README.md': '', [docs]: "import { b } from '../../src/package/start.js';" };
    expect(affectedBy('README.md', files).selected).toEqual([docs]);
    expect(affectedBy('src/package/start.ts', files).selected).toContain(docs);
    expect(Object.values(affectedBy('src/a.ts', files)).flat()).not.toContain(docs);
    const change = { files: Object.keys(files), changed: [], deleted: ['src/old.ts'] };
    expect(affectedTests(change, directoryWith(files)).selected).toEqual([docs]);
  });

  test("selects a subcommand's own test before others that share a word of its path", () => {
    const many = Array.from({ length: 50 }, (_, i) => [`test/cli/${i}.test.ts`, "import '../../src/cli/main.js';"]);
    const own = 'test/e2e/deploy/status.test.ts';
    const files = { 'src/cli/main.ts': "import './status.js';", 'src/cli/status.ts': '', [own]: '' };
    expect(affectedBy('src/cli/status.ts', { ...files, ...Object.fromEntries(many) }).selected[0]).toBe(own);
  });

  test('defers the least directly affected tests when the selection exceeds the budget', () => {
    const many = Array.from({ length: 50 }, (_, i) => [`test/${i}.test.ts`, PROJECT['test/direct.test.ts']]);
    const { selected, deferred } = affectedBy('src/a.ts', { ...PROJECT, ...Object.fromEntries(many) });
    expect(selected.length + deferred.length).toBe(52);
    expect(deferred.at(-1)).toBe('test/e2e/spawns.test.ts');
  });
});
