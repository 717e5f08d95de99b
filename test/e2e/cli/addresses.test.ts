/**
 * Runs every subcommand with every way to name a server, against one cluster that needs TLS and a password. The
 * subcommands run in this process, because a process for each cell of the table would take minutes.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { parseCommandLine } from '../../../src/cli/command-line.js';
import { SERVER_OPTIONS } from '../../../src/terminal/endpoints.js';
import { configOf } from '../../../src/cli/proxy/proxy.js';
import { resolveServer } from '../../../src/cli/servers.js';
import { SUBCOMMANDS } from '../../../src/cli/subcommands.js';
import { Terminal } from '../../../src/terminal/terminal.js';
import { DevClient } from '../../../src/embed/dev/client.js';
import { ClusterDirectory } from '../../../src/deploy/directory/cluster-directory.js';
import { FakeStream } from '../../terminal/fake-stream.js';
import { freePort, startServer } from '../../support/launcher.mjs';
import { closeServers, serve } from '../../support/mock-server.js';
import { CLI_PATH, ROOT, RunningProcess } from './cli-runner.js';

vi.mock('../../../src/terminal/stop-request.js', async () => (await import('./mocks.js')).stopRequest());
vi.mock('../../../src/deploy/ports.js', async (original) => (await import('./mocks.js')).ports(original));

const temp = mkdtempSync(join(tmpdir(), 'sextet-addresses-'));
const [data, saved] = [join(temp, 'data'), join(temp, 'saved')];
const names = { DATA: data, SAVED: saved, CA: join(data, 'tls', 'ca.crt'), PORT: 0, CLOSED: 0, OTHER: 0, NEW: '' };
const expand = (text) => text.replace(/\$([A-Z]+)/g, (_, name) => names[name]);
const parse = (line) => parseCommandLine(line.split(' ').filter(Boolean).map(expand), process.env);
const spawn = (...args) => new RunningProcess(process.execPath, [CLI_PATH, ...args, '--dir', data]).ended;
let other = null;

async function run(line) {
  const output = new FakeStream(false);
  const { command, options } = parse(line);
  const outcome = await command.run(options, new Terminal(output, output, {}), temp).catch(({ message }) => message);
  return `${output.text}${outcome}`;
}

function setVariables(variables) {
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, expand(value));
}

beforeAll(async () => {
  expect(await spawn(...'up --detach --nodes 1 --replicas 0 --port 0 --tls --password pw'.split(' '))).toBe(0);
  other = await startServer({ config: { 'repl-diskless-sync-delay': 0 } });
  const PORT = new ClusterDirectory(data).describe().members[0].port;
  Object.assign(names, { PORT, CLOSED: await freePort(), OTHER: other.port });
  mkdirSync(join(temp, 'dist', 'lab'), { recursive: true });
  writeFileSync(join(temp, 'dist', 'lab', 'index.html'), '');
  await run('cli --dir $DATA set k here');
  await run('backup --dir $DATA --scan $SAVED');
});
beforeEach(({ task }) => {
  vi.unstubAllEnvs();
  setVariables({ SEXTET_DIR: join(temp, 'none'), SEXTET_EXEC_URLS: '', REDIS_URL: 'redis://127.0.0.1:$OTHER' });
  names.NEW = join(temp, task.id);
});
afterAll(async () => {
  await Promise.all([spawn('down'), other?.stop()]);
  rmSync(temp, { recursive: true });
});

/** `@` is the place of the address. The output shows that the subcommand has logged in to the cluster. */
// biome-ignore format: a table
const COMMANDS = [
  ['status @',                           /ok, 16384 of 16384/],
  ['cli @ get k',                        /here/],
  ['logs @',                             /^\d+:[MC] |logs to its standard output/],
  ['add-node --replica-of nobody @',     /No node matches "nobody"/],
  ['remove-node nobody @',               /No node matches "nobody"/],
  ['rebalance @',                        /already balanced/],
  ['failover nobody @',                  /No node matches "nobody"/],
  ['doctor @',                           /single-node cluster/],
  ['proxy @',                            null],
  ['copy --replace $SAVED @',            /Copied 1 key/],
  ['compare $URL @',                     /\b1 key.*\n0$/],
  ['backup --scan @ $NEW',               /Saved 1 key/],
  ['restore --replace $SAVED @',         /Copied 1 key/],
  ['lab @',                              /#live=/],
];
const WITHOUT_SERVER = [
  'up',
  'ls',
  'down',
  'reset',
  'env',
  'node',
  'fault',
  'exec',
  'race',
  'shims',
  'sim',
  'exercise',
  'project',
  'check-rdb',
  'check-aof',
  'rdb',
  'completion',
];
const LOGIN = '--password pw --cacert $CA';
const URL = 'rediss://:pw@127.0.0.1:$PORT?cacert=$CA';
const PASSWORDS = {
  SEXTET_PASSWORD: 'pw',
  REDISCLI_AUTH: 'pw',
  SEXTET_SOURCE_PASSWORD: 'pw',
  SEXTET_TARGET_PASSWORD: 'pw',
};
const EXEC = { SEXTET_EXEC_URLS: 'rediss://:pw@127.0.0.1:$PORT', SEXTET_EXEC_CA: '$CA' };

// biome-ignore format: a table
const FORMS = [
  { form: 'a port',                  args: `$PORT ${LOGIN}` },
  { form: 'host:port and variables', args: 'localhost:$PORT --cacert $CA', env: PASSWORDS, except: 'proxy' },
  { form: 'a URL',                   args: URL },
  { form: 'several hosts',           args: `--url rediss://:$CLOSED,:$PORT --user default ${LOGIN}` },
  { form: '--host and --port',       args: `--host localhost -p $PORT ${LOGIN}`, except: 'proxy' },
  { form: 'exec',                    args: '', env: { ...EXEC, SEXTET_PASSWORD: 'for others' } },
  { form: 'a port of exec',          args: '$PORT', env: EXEC },
  { form: 'the data directory',      args: '', env: { SEXTET_DIR: '$DATA' }, except: 'lab', isLocal: true },
  { form: 'a port of the directory', args: '$PORT', env: { SEXTET_DIR: '$DATA' }, isLocal: true },
  { form: '--dir inside exec',       args: '--dir $DATA', env: { SEXTET_EXEC_URLS: 'redis://:$OTHER' }, isLocal: true },
];

test('the table has every subcommand that connects to a server, and each has the connection options', () => {
  const connecting = SUBCOMMANDS.filter(({ name }) => !WITHOUT_SERVER.includes(name));
  expect(COMMANDS.map(([line]) => line.split(' ')[0])).toEqual(connecting.map(({ name }) => name));
  const missing = connecting.flatMap(({ name, options }) =>
    Object.keys(SERVER_OPTIONS).flatMap((key) => (key in options ? [] : `${name} --${key}`)),
  );
  expect(missing).toEqual(['proxy --host']);
});

test.each(['-p $PORT', '-u rediss://127.0.0.1:$PORT'])('cli %s does not log in by itself', async (address) => {
  setVariables({ SEXTET_DIR: '$DATA' });
  expect(await run(`cli ${address} --cacert $CA get k`)).toMatch(/NOAUTH/);
});

describe.each(COMMANDS)('%s', (template, expected) => {
  const [name] = template.split(' ');

  test.each(FORMS.filter(({ except }) => except !== name))('takes $form', async ({ args, env = {}, isLocal }) => {
    setVariables(env);
    const flag = template.includes('nobody') && /^[^-]/.test(args) ? '--url ' : '';
    const newNode = name === 'add-node' && !isLocal ? ' $CLOSED' : '';
    const line = template.replace('@', flag + args).replace('$URL', URL) + newNode;
    if (expected !== null) return expect(await run(line)).toMatch(expected);
    const { entryPoints, settings } = await configOf(parse(line).options, temp);
    expect(entryPoints.at(-1).port).toBe(names.PORT);
    expect(settings).toMatchObject({
      auth: 'pw',
      'require-client-auth': true,
      'tls-cluster': true,
      'tls-ca-cert-file': names.CA,
    });
  });

  test('ignores REDIS_URL', async () => {
    const output = await run(template.replace('@', '').replace('$URL', URL));
    expect(output).toMatch({ lab: /running at [^#]*$/ }[name] ?? /No cluster found/);
  });
});

test.each(['cli', 'proxy', 'copy', 'compare', 'backup', 'restore'])(
  '%s ignores the login variables of status',
  (name) => {
    setVariables({ SEXTET_USER: 'admin', SEXTET_PASSWORD: 'for others', SEXTET_TLS: '1' });
    expect(parse(`${name} $OTHER`).options).toMatchObject({ user: null, password: null, tls: false });
  },
);

test('among several deployments of exec, a subcommand takes the first, the cluster or all', async () => {
  setVariables({ ...EXEC, SEXTET_DIR: '$DATA', SEXTET_EXEC_URLS: `redis://:$OTHER ${EXEC.SEXTET_EXEC_URLS}` });
  expect(await run('cli exists k')).toBe('0\n0');
  expect(await run('cli -c exists k')).toBe('1\n0');
  expect(await run('rebalance')).toContain('already balanced');
  expect(await run('status')).toMatch(/ok, standalone.*ok, 16384/s);
  expect(await run('doctor')).toContain('2 servers checked: no problems');
});

test('the data directory comes before a server at the own default', async () => {
  setVariables({ SEXTET_DIR: '$DATA' });
  const defaultAddress = { host: '127.0.0.1', port: names.OTHER };
  expect(await resolveServer(null, parse('cli').options, temp, { defaultAddress })).toMatchObject({
    addresses: [{ port: names.PORT }],
    settings: { password: 'pw', tls: true },
  });
});

test.each(['copy', 'restore'])('%s names the target that it has chosen', async (name) => {
  expect(await run(`${name} $SAVED --replace --dir $DATA`)).toContain(expand('Using 127.0.0.1:$PORT as the target'));
});

test('a development server is found in --dir or in .sextet, but only while it runs', async () => {
  const [client, cwd] = [new DevClient(ROOT, () => {}), process.cwd()];
  onTestFinished(() => process.chdir(cwd));
  onTestFinished(() => client.close());
  process.chdir(temp);
  setVariables({ SEXTET_DIR: '', REDIS_URL: '' });
  await client.use({ password: 'dev' });
  for (const dir of ['', '--dir .sextet']) {
    expect(await run(`cli ${dir} set k v`)).toBe('OK\n0');
    expect(await run(`status ${dir}`)).toContain('ok, standalone');
    expect(await run(`doctor ${dir}`)).toContain('1 server checked');
    expect(await run(`logs ${dir}`)).toContain('Ready to accept');
    expect(await run(`backup ${dir} --scan $NEW-${dir.length}`)).toContain('Saved 1 key');
  }
  expect(await run('status --dir sextet-data')).toContain('No cluster found');
  await client.close();
  expect(await run('cli ping')).toContain('.sextet is not running');
});

test('a Sentinel URL leads to the primary', async () => {
  const bulk = (text) => `$${text.length}\r\n${text}\r\n`;
  const primary = `*2\r\n${bulk('127.0.0.1')}${bulk(String(names.OTHER))}`;
  const { port } = await serve((request) =>
    /INFO/.test(request) ? bulk('') : /main/.test(request) ? primary : '*-1\r\n',
  );
  onTestFinished(closeServers);
  const url = `redis+sentinel://:$CLOSED,:${port}`;
  expect(await run(`cli ${url}/main config get port`)).toContain(`${names.OTHER}`);
  expect(await run(`cli ${url}/typo ping`)).toContain('did not name a primary for the group "typo"');
  expect(await run(`failover ${url}/main`)).toContain('Run SENTINEL FAILOVER main');
});

test('only --auth lets the clients of the proxy in without a password', async () => {
  setVariables({ SEXTET_PASSWORD: 'for others' });
  const { settings } = await configOf(parse('proxy --dir $DATA --auth own').options, temp);
  expect(settings).toMatchObject({ auth: 'own', 'require-client-auth': false });
});

test.each([
  ['status $PORT --port $OTHER', 'cannot be combined'],
  ['cli --dir $DATA -a wrong get k', 'WRONGPASS'],
  ['backup $PORT', 'expected a new directory'],
  ['copy $OTHER --follow --dir $DATA', 'need the address of the target'],
  ['proxy $PORT --insecure', 'always verifies'],
  ['proxy redis://:a@:$PORT redis://:b@:$OTHER', 'the same login'],
])('%s fails', async (line, message) => expect(await run(line)).toContain(message));
