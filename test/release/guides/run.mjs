/**
 * Runs the `console` blocks of the manual and compares their output. transcript.mjs describes the blocks.
 *
 *   node --import tsx test/release/guides/run.mjs [--only COPY,PROXY]
 *
 * Each page runs in an empty project that has sextet and the packages of this checkout. The ports 7000 to 7099 are
 * replaced by free ones, and `sextet up` starts at the first of them. A page that names `valkey-server` gets Valkey's
 * programs, and one whose files use DATABASE_URL gets Postgres and more packages. actionlint checks each
 * GitHub workflow.
 */
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, delimiter, dirname, join } from 'node:path';
import { PAGES } from '../../../scripts/include-examples.mjs';
import { expect, Unexpected } from '../../support/checks.mjs';
import { startPostgres } from '../../support/databases.mjs';
import { PROJECT, serverCommand } from '../../support/launcher.mjs';
import { PORT_RANGES, reserve } from '../../support/ports.mjs';
import { installFromConda } from '../../support/programs.mjs';
import { until } from '../../support/until.mjs';
import { run, withTempDir } from '../../conformance/cluster/nodes.mjs';
import { fetchApplicationPackages } from '../../integration/relay/packages.mjs';
import { runSuites } from '../../support/suites.mjs';
import { FIRST_PORT, freeRange, movePorts } from './ports.mjs';
import { exitCodeOf, firstMissingLine, matchesOutput, stepsOf } from './transcript.mjs';

const LIMIT_MS = 180_000;
const PACKAGES = ['ioredis', 'redis', 'vitest', 'vite'];

function createProject(dir) {
  const bin = join(dir, 'node_modules', '.bin');
  mkdirSync(bin, { recursive: true });
  writeFileSync(join(dir, 'package.json'), '{ "type": "module" }');
  symlinkSync(PROJECT, join(dir, 'node_modules', 'sextet'));
  for (const name of PACKAGES) symlinkSync(join(PROJECT, 'node_modules', name), join(dir, 'node_modules', name));
  symlinkSync(join(PROJECT, 'node_modules', '.bin', 'vitest'), join(bin, 'vitest'));
  for (const [name, path] of Object.entries(JSON.parse(readFileSync(join(PROJECT, 'package.json'))).bin))
    symlinkSync(join(PROJECT, path), join(bin, name));
  return bin;
}

/** Kills what a failed example has left running. A daemon has left its process group, but not its environment. */
function killLeftovers(dir) {
  for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
    try {
      if (readFileSync(`/proc/${pid}/environ`, 'latin1').includes(`GUIDE_DIR=${dir}\0`)) process.kill(pid, 'SIGKILL');
    } catch {
      // the process has ended, or belongs to another user
    }
  }
}

async function lintWorkflow(file, cwd) {
  const prefix = await installFromConda('actionlint', '1.7.12', 'leave this page out with --only');
  const { code, out } = await run(join(prefix, 'bin', 'actionlint'), [file], { cwd, limitMs: LIMIT_MS });
  expect(code === 0, `actionlint exited with ${code}:\n${out}`);
}

async function runPage(checks, name, steps, parentDir) {
  const printed = steps.flatMap(({ output = [] }) => output).join('\n');
  const first = await until(() => freeRange(printed), { intervalMs: 500, describe: () => 'no port range is free' });
  const [cwd, globalBin] = [join(parentDir, 'app'), join(parentDir, 'bin')];
  // As after a global installation, so that the messages name `sextet` instead of `npx sextet`.
  symlinkSync(createProject(cwd), globalBin);
  const usesValkey = steps.some(({ command }) => command?.includes('valkey-server'));
  const path = [globalBin, ...(usesValkey ? [dirname((await serverCommand('valkey'))[0])] : []), process.env.PATH];
  const inherited = Object.entries(process.env).filter(
    ([variable]) => !/^(SEXTET_|REDIS_|npm_|INIT_CWD)/.test(variable),
  );
  const env = { ...Object.fromEntries(inherited), PATH: path.join(delimiter), NO_COLOR: '1', GUIDE_DIR: parentDir };
  const database = steps.some(({ text }) => text?.includes('DATABASE_URL')) ? await startPostgres() : null;
  if (database !== null) {
    env.DATABASE_URL = database.url;
    for (const each of ['pg', 'express', 'bullmq'])
      symlinkSync(join(fetchApplicationPackages(), 'node_modules', each), join(cwd, 'node_modules', each));
  }
  const toFree = (text) => movePorts(text, FIRST_PORT, first);
  for (const { file, text, command, input, output } of steps) {
    if (file !== undefined) {
      mkdirSync(dirname(join(cwd, file)), { recursive: true });
      writeFileSync(join(cwd, file), toFree(text));
      if (file.startsWith('.github/workflows/')) await checks.check(`${name}: ${file}`, () => lintWorkflow(file, cwd));
      continue;
    }
    await checks.check(`${name}: ${command}`, async () => {
      const moved = /\bsextet sim\b/.test(command) ? command : toFree(command); // simulated nodes open no port
      const typed = moved.replace(/\bsextet cli\b(?! --raw| --json)/, '$& --no-raw'); // as on a terminal
      const port = /\bsextet up\b/.test(command) && { SEXTET_PORT: String(first) };
      const options = { cwd, env: { ...env, ...port }, limitMs: LIMIT_MS, input: toFree(input.join('\n')) };
      // A reader stays in one shell. Without its PATH, a page that installs the shims would test the real Redis.
      const script = `exec 2>&1; trap 'printf %s "$PATH" > "$GUIDE_DIR/path"' EXIT; ${typed}`;
      const { code, out } = await run('bash', ['-c', script], options);
      if (code === 0) env.PATH = readFileSync(join(parentDir, 'path'), 'utf8');
      const shown = movePorts(out, first, FIRST_PORT);
      expect(code === exitCodeOf(command), `it exited with ${code}:\n${shown}`);
      if (matchesOutput(output, shown)) return;
      throw new Unexpected(`expected ${firstMissingLine(output, shown) ?? 'no more lines'}, but it printed:\n${shown}`);
    });
  }
  await database?.stop();
}

const suites = PAGES.flatMap((path) => {
  const [name, steps] = [
    path === 'README.md' ? 'overview' : basename(path, '.md'),
    stepsOf(readFileSync(join(PROJECT, path), 'utf8')),
  ];
  const suite = (checks) => withTempDir((dir) => runPage(checks, name, steps, dir).finally(() => killLeftovers(dir)));
  return steps.some(({ command }) => command !== undefined) ? [[name, suite]] : [];
});
if (!(await reserve(PORT_RANGES.guides.first))) throw new Error('Another run of the guides is using their ports');
await runSuites('guides', ['redis-cli', 'curl'], Object.fromEntries(suites));
