/**
 * Runs every subcommand against every kind of data directory. Most subcommands run in this process, because a
 * process for each cell of the table would take minutes.
 */
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { parseCommandLine } from '../../../src/cli/command-line.js';
import { configOf } from '../../../src/cli/proxy/proxy.js';
import { SUBCOMMANDS } from '../../../src/cli/subcommands.js';
import { Terminal } from '../../../src/terminal/terminal.js';
import { DevClient } from '../../../src/embed/dev/client.js';
import { UserError } from '../../../src/system/user-error.js';
import { FakeStream } from '../../terminal/fake-stream.js';
import { startServer } from '../../support/launcher.mjs';
import { CLI_PATH, ENVIRONMENT, ROOT, RunningProcess } from '../cli/cli-runner.js';

vi.mock('../../../src/terminal/stop-request.js', async () => (await import('../cli/mocks.js')).stopRequest());
vi.mock('../../../src/deploy/ports.js', async (original) => (await import('../cli/mocks.js')).ports(original));

const [temp, cwd] = [realpathSync(mkdtempSync(join(tmpdir(), 'sextet-directories-'))), process.cwd()];
let other = null;

/** Returns the exit code, a space and the output. */
async function run(line) {
  const names = { SAVED: join(temp, 'saved'), OTHER: String(other.port), NODE: process.execPath };
  const args = line
    .split(' ')
    .filter(Boolean)
    .map((arg) => names[arg] ?? arg);
  if (['up', 'exec'].includes(args[0])) {
    const child = new RunningProcess(process.execPath, [CLI_PATH, ...args], { env: { ...ENVIRONMENT, REDIS_URL: '' } });
    return `${await child.ended} ${child.out}${child.err}`;
  }
  const output = new FakeStream(false);
  const { command, options } = parseCommandLine(args, {});
  try {
    if (command.name === 'proxy') return `0 ${(await configOf(options, temp)).entryPoints.length} entry point`;
    const code = await command.run(options, new Terminal(output, output, {}), temp);
    // As in diff, the code 1 of `compare` means a difference, and its failures have 2.
    return `${command.name === 'compare' && code === 2 ? 1 : code} ${output.text}`;
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    return `1 ${output.text}${error.message}`;
  }
}

function write(dir, name) {
  mkdirSync(dir, { recursive: true });
  writeFileSync(join(dir, name), '{');
}

function enterProject() {
  process.chdir(mkdtempSync(join(temp, 'project-')));
  writeFileSync('package.json', '{}');
  mkdirSync('src');
}

async function develop() {
  const client = new DevClient(ROOT, () => {});
  onTestFinished(() => client.close());
  await client.use({ password: 'secret' });
  return client;
}

beforeAll(async () => {
  vi.stubEnv('SEXTET_EXEC_URLS', '');
  write(join(temp, 'dist', 'lab'), 'index.html');
  symlinkSync(join(ROOT, 'bin'), join(temp, 'bin'), 'junction');
  other = await startServer();
  await run('cli -p OTHER set k v');
  await run('backup --scan OTHER SAVED');
});
afterAll(async () => {
  process.chdir(cwd);
  await other?.stop();
  rmSync(temp, { recursive: true });
});

const NONE = /^1 No cluster found in sextet-data/;
const CORRUPT = /^1 .*cluster.json is corrupt/;
const NO_PRIMARY = /^1 No primary is running.* up"/;
const DOWN = /^1 .*(is down|must be running|No nodes are running).* up"/s;
const IDLE = /^1 The development server .* is not running. Start your application/;
const SINGLE = /^1 .*always a single node. Run ".* up" to create a cluster/;
const NO_NODE = /^1 No node matches "nobody"/;
const NO_SLOTS = /^1 .*not in cluster mode/;
const MANAGED = /^1 .*[Ss]entinel/;
const OF_DEV = /^1 .*belongs to a development server/;
const OF_UP = /^1 .*belongs to "sextet up"/;
const NO_FILE = /^1 .*(Cannot (open|read)|not a backup)/s;

/**
 * `@` is the place of an optional --dir, and DIR is the directory. A kind takes the first of its `columns` that the row
 * has. The rows run in this order.
 */
// biome-ignore format: a table
const COMMANDS = {
  'status @':                       { running: /^0 .*: ok.*connect a Redis GUI to redis:/s, stopped: DOWN },
  'status @ --json':                { running: /^0 \{.*"state": "ok"/s, stopped: /^1 \{.*"down"/s,
                                      idle: /^1 \{.*"down"/s },
  'doctor @':                       { running: /^0 .*checked/s, stopped: DOWN },
  'logs @':                         { up: /^0 .*\d+:[MSX] /s, development: /^0 .*Ready to accept/s },
  'logs @ nobody':                  { up: NO_NODE, development: /^1 .*Omit the node name/ },
  'restore @ SAVED':                { running: /^0 .*Copied 1 key/s },
  'copy @ --replace SAVED':         { running: /^0 .*Copied 1 key/s },
  'cli --dir DIR get k':            { running: /^0 v/ },
  'compare @ OTHER':                { running: /^0 .*1 key/s },
  'backup @ --scan new':            { running: /^0 .*Saved 1 key/s },
  'lab --dir DIR':                  { development: SINGLE, cluster: /^0 .*#live=/s, running: NO_SLOTS },
  'proxy @':                        { development: SINGLE, cluster: /^0 1 entry point/,
                                      running: /^1 .*needs a cluster/ },
  'add-node @ --replica-of nobody': { development: SINGLE, running: NO_NODE, stopped: DOWN },
  'remove-node @ node-1':           { development: SINGLE, sentinel: /^1 .*Fail over first/, up: /^1 .*only node/ },
  'failover @ node-1':              { development: SINGLE, sentinel: MANAGED, running: /^1 .*replica/, stopped: DOWN },
  'rebalance @':                    { development: SINGLE, cluster: /^0 .*balanced/, running: NO_SLOTS, stopped: DOWN },
  'node resume nobody @':           { development: OF_DEV, up: NO_NODE },
  'fault @ heal all':               { development: OF_DEV, up: /^0 No faults are in force/ },
  'check-rdb DIR':                  { any: NO_FILE },
  'check-aof DIR':                  { any: NO_FILE },
  'rdb DIR':                        { development: /^1 .*(of a development server.*backup --dir|No such file)/s,
                                      up: /^1 .*of "sextet up".*backup --dir/s, any: NO_FILE },
  'exec --dir DIR -- NODE -p 42':   { development: /^0 42/, missing: /^0 42/, foreign: /^1 .*other files/, any: OF_UP },
  'env --dir DIR':                  { running: /^0 .*REDIS_URL=/s, any: /^1 / },
  'reset --dir DIR':                { development: OF_DEV, running: /^0 .*Deleted all keys/s, stopped: DOWN },
  'up --dir DIR --detach':          { development: OF_DEV, running: /^0 .*already/s, corrupt: CORRUPT, any: /^0 / },
  'down @':                         { idle: /^0 .*not running/, development: /^1 .*Stop your application/,
                                      running: /^0 Stopped \d node/, stopped: /^0 No nodes are running/,
                                      missing: /^0 No cluster found/, foreign: /^0 No cluster found/ },
};
/** What a kind gets from the rows that do not name it. */
const REFUSALS = { missing: NONE, foreign: NONE, corrupt: CORRUPT, stopped: NO_PRIMARY, idle: IDLE };

const ONE_NODE = '--nodes 1 --replicas 0';
const up = async (flags) => expect(await run(`up --detach --port 0 --password secret ${flags}`)).toMatch(/^0 /);
const enterSubfolder = () => process.chdir('src');

// biome-ignore format: a table
const KINDS = [
  // kind                                   columns                 setup
  ['a missing directory',                   'missing',              () => {}],
  ["another program's directory",           'foreign',              () => write('sextet-data', 'notes.txt')],
  ['a corrupt directory',                   'corrupt',              () => write('sextet-data', 'cluster.json')],
  ['a running cluster',                     'cluster running up',   () => up(ONE_NODE)],
  ['a running standalone server',           'running up',           () => up('--standalone')],
  ['a running Sentinel group',              'sentinel running up',  () => up('--sentinel --replicas 1')],
  ['a stopped cluster',                     'stopped up',           () => up(ONE_NODE).then(() => run('down'))],
  ['a stopped standalone server',           'stopped up',           () => up('--standalone').then(() => run('down'))],
  ['a running development server',          'development running',  develop],
  ['a development server from a subfolder', 'development running',  () => develop().then(enterSubfolder)],
  ['a stopped development server',          'idle development',     () => develop().then((client) => client.close())],
];

test('the table has every subcommand that can be given a directory', () => {
  const covered = Object.keys(COMMANDS).map((line) => line.split(' ')[0]);
  expect(SUBCOMMANDS.map(({ name }) => name).filter((name) => !covered.includes(name))).toEqual([
    'ls',
    'shims',
    'race',
    'sim',
    'exercise',
    'project',
    'completion',
  ]);
});

test.for(KINDS)('every subcommand handles %s', async ([, columnNames, setUp]) => {
  const columns = [...columnNames.split(' '), 'any'];
  const [state] = columns;
  const dir = columns.includes('development') ? '.sextet' : 'sextet-data';
  enterProject();
  onTestFinished(() => run(`down --dir ${dir}`));
  await setUp();
  for (const [template, row] of Object.entries(COMMANDS)) {
    const expected = columns.map((column) => row[column]).find(Boolean) ?? REFUSALS[state];
    const startsNodes = template.startsWith('up') && !columns.includes('up');
    const line = template.replace('DIR', dir) + (startsNodes ? ` --port 0 ${ONE_NODE}` : '');
    const output = await run(line.replace('@', ''));
    expect.soft(output, line).toMatch(expected);
    if (/^status/.test(line)) expect.soft(output, line).not.toContain('secret');
    // A failure changes nothing, so --dir must give the same answer.
    if (line.includes('@') && output.startsWith('1'))
      expect.soft(await run(line.replace('@', `--dir ${dir}`)), `${line} with --dir`).toMatch(expected);
    if (state in REFUSALS && /^(up|exec)/.test(line)) await undoStart(state, dir, setUp);
  }
});

async function undoStart(state, dir, setUp) {
  await run(`down --dir ${dir}`);
  if (state !== 'missing' && state !== 'foreign') return;
  rmSync(dir, { recursive: true, force: true });
  setUp();
}

test('in a project with both directories, status and down name the development server', async () => {
  enterProject();
  onTestFinished(() => run('down'));
  await Promise.all([up('--standalone'), develop()]);
  for (const command of ['status', 'down']) {
    const [, advice] = /For the development server, run ".*(\b\w+ --dir .sextet)"/.exec(await run(command));
    expect(await run(advice)).toMatch(/development server (of|in) .sextet/);
  }
});
