/** Development mode with real processes. The tests mostly wait for servers to exit, so they run concurrently. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, statSync } from 'node:fs';
import { cpSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { build } from 'esbuild';
import { afterAll, describe, expect, test } from 'vitest';
import { DevClient } from '../../../src/embed/dev/client.js';
import { stopIfIdle } from '../../../src/embed/dev/join.js';
import { isAlive } from '../../../src/deploy/up/launch.js';
import { askLauncher } from '../../../src/deploy/running/directory-claim.js';
import { callOnce } from '../../support/client.mjs';
import { LONG } from '../../support/tries.js';
import { until } from '../../support/until.mjs';
import { CLI_PATH, ENVIRONMENT, isWindows, ROOT, RunningProcess } from '../cli/cli-runner.js';

const parent = mkdtempSync(join(tmpdir(), 'sextet-dev-'));
const processes: RunningProcess[] = [];
const clients: DevClient[] = [];

process.setMaxListeners(0); // each client listens for `beforeExit`

afterAll(async () => {
  for (const { child } of processes) child.kill('SIGKILL');
  await Promise.all([...processes.map(({ ended }) => ended), ...clients.map((client) => client.close())]);
  rmSync(parent, { recursive: true, force: true, maxRetries: 5 });
});

/** Each process has its own group, as a job in a terminal does. */
function startNode(args: string[], variables = {}) {
  const env = { ...ENVIRONMENT, REDIS_URL: '', VITEST: '', ...variables };
  processes.push(new RunningProcess(process.execPath, args, { env, cwd: parent, detached: true }));
  return processes.at(-1);
}

async function startApp(options, variables = {}) {
  const app = startNode([join(import.meta.dirname, 'dev-user.cjs'), JSON.stringify(options)], variables);
  await app.waitForOutput('\n');
  return Object.assign(app, { url: app.out.trim() });
}

/** To the server, each client is another process. */
function newClient(warnings = []) {
  clients.push(new DevClient(ROOT, undefined, (message) => warnings.push(message)));
  return clients.at(-1);
}

const call = ({ url }, ...args) => callOnce(Number(new URL(url).port), ...args);
const pidOf = async (user) => Number(/process_id:(\d+)/.exec(await call(user, 'INFO', 'server'))[1]);
const policyOf = async (user) => (await call(user, 'CONFIG', 'GET', 'appendfsync'))[1];
const untilReplaced = (user, pid) =>
  until(async () => !isAlive(pid) && (await call(user, 'PING').catch(() => null)) === 'PONG');

describe.skipIf(isWindows).concurrent('a development server', () => {
  test('outlives its starter and a joiner, comes back after kill -9, and stops after its last user', async () => {
    const starter = await startApp({ modules: ['json'] });
    const [joiner, last] = await Promise.all([startApp({}), startApp({})]);
    expect([joiner.url, last.url]).toEqual([starter.url, starter.url]);
    expect(readFileSync(join(parent, '.sextet', '.gitignore'), 'utf8')).toBe('*\n');
    const first = await pidOf(starter);
    for (const { child } of [starter, joiner]) process.kill(-child.pid, 'SIGKILL');
    await Promise.all([starter.ended, joiner.ended]);
    expect(await pidOf(last)).toBe(first);

    await call(last, 'JSON.SET', 'doc', '$', '[1]');
    process.kill(first, 'SIGKILL');
    await untilReplaced(last, first);
    expect(await call(last, 'JSON.GET', 'doc')).toBe('[1]');

    const second = await pidOf(last);
    process.kill(-last.child.pid, 'SIGINT');
    await until(() => !isAlive(second));
    expect(readFileSync(join(parent, '.sextet', 'server.log'), 'utf8')).not.toContain('SIGINT');
    expect(last.err).toBe('');
  });

  test('keeps acknowledged writes through kill -9 while a background fsync is slow', async () => {
    const dir = join(parent, 'slow-disk');
    const preload = `--require ${JSON.stringify(join(import.meta.dirname, 'stalled-fsync.cjs'))}`;
    const app = await startApp({ dir }, { NODE_OPTIONS: preload });
    const pid = await pidOf(app);
    expect(await policyOf(app)).toBe('everysec');
    await call(app, 'INCR', 'writes');
    await until(() => readFileSync(join(dir, 'server.log'), 'utf8').includes('An fsync has stalled'));
    expect(await call(app, 'INCR', 'writes')).toBe(2);
    process.kill(pid, 'SIGKILL');
    await untilReplaced(app, pid);
    expect(await call(app, 'GET', 'writes')).toBe('2');
  });

  test('syncs each write only on request, whatever its directory was used with before', async () => {
    const [client, other, dir] = [newClient(), newClient(), join(parent, 'policy')];
    const always = { dir, config: { appendfsync: 'always' } };
    expect(await policyOf(await client.use(always))).toBe('always');
    await client.close();
    const server = await client.use({ dir });
    expect(await policyOf(server)).toBe('everysec');
    expect(await policyOf(await other.use(always))).toBe('always');
    const pid = await pidOf(server);
    process.kill(pid, 'SIGKILL');
    await untilReplaced(server, pid);
    await until(async () => (await policyOf(server)) === 'always');
    await expect(other.use({ dir, config: { appendfsync: 'no' } })).rejects.toThrow('other options: appendfsync');
  });

  test('starts once for simultaneous calls, by a long path or a link, and while its last user leaves', async () => {
    const [dir, link] = [join(parent, 'é "a" $b '.repeat(20), 'c'.repeat(200)), join(parent, 'link')];
    mkdirSync(dir, { recursive: true });
    symlinkSync(dir, link);
    const urls = new Set();
    let leaving = [];
    for (let round = 1; round <= (LONG ? 20 : 2); round++) {
      const users = [newClient(), newClient()];
      const left = Promise.all(leaving.map((user) => user.close()));
      const servers = await Promise.all([users[0].use({ dir }), users[1].use({ dir: link }), users[0].use({ dir })]);
      await left;
      for (const { url } of servers) urls.add(url);
      expect(await call(servers[0], 'INCR', 'rounds')).toBe(round);
      leaving = users;
    }
    expect(urls.size).toBe(1);
    expect((await askLauncher(link, () => {})).trouble).toMatch(/^A development server/);
  });

  test('refuses other options while it is in use, and applies them afterwards', async () => {
    const dir = join(parent, 'options');
    const app = await startApp({ dir, config: { maxmemory: '50mb' } });
    const client = newClient();
    const others = { dir, compat: 'redis-8', password: 'top secret' };
    await expect(client.use(others)).rejects.toThrow('other options: compat, password. Stop');
    for (const name of ['HEXPIRE', 'JSON.GET']) await expect(call(app, name)).rejects.toThrow('unknown command');
    app.child.stdin.end();
    expect(await app.ended).toBe(0);
    expect(app.err).toMatch(/compat: 'redis-8'.*modules: 'all'/s);
    const server = await client.use(others);
    expect(server.url).toBe(app.url.replace('//', '//default:top%20secret@'));
    await expect(call(server, 'PING')).rejects.toThrow('NOAUTH');
    await expect(client.use({ dir, modules: ['json'] })).rejects.toThrow('other options: modules.');
    for (const name of ['redis.conf', 'settings.json']) expect(statSync(join(dir, name)).mode & 0o77).toBe(0);
  });

  test('names the modules that it has when a user with an inexact `like` joins it', async () => {
    const dir = join(parent, 'like');
    await newClient().use({ dir, like: 'redis:8', modules: ['json'] });
    const app = await startApp({ dir, like: 'redis:7' });
    await until(() => app.err.includes('No profile matches'));
    expect(app.err).toContain('with the modules json.');
    const exec = startNode([CLI_PATH, 'exec', '--like', 'redis:7', '--dir', dir, '--', process.execPath, '-v']);
    expect(await exec.ended).toBe(0);
    expect(exec.err).toContain('also has the modules json.');
  });

  test('starts empty when its directory is gone, and moves only if its port is taken', async () => {
    const [dir, moved] = [join(parent, 'before'), join(parent, 'after')];
    const warnings = [];
    const client = newClient(warnings);
    const server = await client.use({ dir });
    await call(server, 'SET', 'k', 'v');
    const pid = await pidOf(server);
    renameSync(dir, moved);
    await untilReplaced(server, pid);
    expect(await call(server, 'DBSIZE')).toBe(0);
    await expect(client.use({ dir: moved, port: server.port })).rejects.toThrow('Address already in use');
    expect(await call(await client.use({ dir: moved }), 'GET', 'k')).toBe('v');
    expect(warnings).toEqual([expect.stringContaining(`Port ${server.port} is in use`)]);
  });

  test('keeps its endpoint across a start without one, and its port after the directory was deleted', async () => {
    const [client, dir] = [newClient(), join(parent, 'stable')];
    const useOnce = (options) => client.use({ dir, ...options }).finally(() => client.close());
    const { port, rest } = await useOnce({ rest: true });
    await useOnce({});
    expect((await useOnce({ rest: true })).rest).toEqual(rest);
    rmSync(dir, { recursive: true });
    expect((await useOnce({})).port).toBe(port);
  });

  test('warns when it creates a directory below another of the same name, and stops on request once it is idle', async () => {
    const [outer, inner] = [join(parent, 'nested', 'data'), join(parent, 'nested', 'sub', 'data')];
    await newClient().use({ dir: outer });
    const app = await startApp({ dir: inner });
    app.child.stdin.end();
    await app.ended;
    expect(app.err).toContain(`To use the data in ${outer}`);
    expect(await stopIfIdle(realpathSync(inner))).toMatch(/stopped|not-running/);
    expect(readFileSync(join(inner, 'server.log'), 'utf8')).toMatch(/bye bye...\n$/);
  });

  const remove = (path) => rmSync(path, { recursive: true });
  const replace = (path) => {
    renameSync(path, `${path}-old`);
    cpSync(`${path}-old`, path, { recursive: true });
  };
  test.for([
    ['deleted', '', remove],
    ['deleted', 'appendonlydir', remove],
    ['deleted', 'appendonlydir/appendonly.aof.manifest', remove],
    ['replaced', '', replace],
    ['replaced', 'appendonlydir', replace],
  ])('acknowledges no write to files that were %s: "%s"', async ([, name, damage]) => {
    const dir = join(mkdtempSync(join(parent, 'damaged-')), 'data');
    const server = await newClient().use({ dir });
    const pid = await pidOf(server);
    await call(server, 'BGREWRITEAOF');
    await until(async () => (await call(server, 'INFO', 'persistence')).includes('aof_rewrite_in_progress:0'));
    await call(server, 'SET', 'k', 'v');
    expect(await pidOf(server)).toBe(pid);
    damage(join(dir, name));
    const reply = await call(server, 'SET', 'late', 'v').catch(() => null);
    await untilReplaced(server, pid);
    expect(await call(server, 'GET', 'late')).toBe(reply === 'OK' ? 'v' : null);
  });

  test('is not started if REDIS_URL is set', async () => {
    const { url } = await startApp({ dir: 'unused' }, { REDIS_URL: 'rediss://cache.invalid' });
    expect([url, existsSync(join(parent, 'unused'))]).toEqual(['rediss://cache.invalid', false]);
  });

  test.each([
    [{ like: 'upstash' }, true],
    [{ like: 'upstash', rest: false }, false],
  ])('with %j, warns that REDIS_URL prevents the REST endpoint: %s', async (options, warns) => {
    const script = `require(process.argv[1]).redisUrl(${JSON.stringify(options)})`;
    const variables = { REDIS_URL: 'redis://cache.invalid', UPSTASH_REDIS_REST_URL: '', KV_REST_API_URL: '' };
    const app = startNode(['-e', script, join(ROOT, 'lib', 'dev.cjs')], variables);
    expect([await app.ended, app.err.includes('no REST endpoint')]).toEqual([0, warns]);
  });

  test('starts no server in production unless the call allows it', async () => {
    const script = `const dev = require(process.argv[1]);
      (async () => {
        for (const [name, allowInProduction] of [['redisUrl'], ['restCredentials', false], ['redisUrl', 'false']])
          await dev[name]({ dir: 'refused', allowInProduction }).catch((error) => error.message).then(console.log);
        console.log(await dev.redisUrl({ dir: 'allowed', allowInProduction: true }));
        await dev.redisUrl({ dir: 'allowed' }).then(console.log, (error) => console.log(error.message));
      })()`;
    const variables = { NODE_ENV: 'production', UPSTASH_REDIS_REST_URL: '', KV_REST_API_URL: '' };
    const app = startNode(['-e', script, join(ROOT, 'lib', 'dev.cjs')], variables);
    await app.ended;
    expect(app.out.trimEnd().split('\n')).toEqual([
      expect.stringMatching(/^NODE_ENV is production, but REDIS_URL is not set\..*allowInProduction/),
      expect.stringMatching(/^NODE_ENV is production, but UPSTASH_REDIS_REST_URL is not set\./),
      expect.stringMatching(/^NODE_ENV is production/),
      expect.stringMatching(/^redis:/),
      expect.stringMatching(/^NODE_ENV is production/),
    ]);
    expect([app.err, existsSync(join(parent, 'refused'))]).toEqual(['', false]);
  });

  test('serves a bundled application, and checks the options of each call', async () => {
    const project = join(parent, 'bundled');
    const outfile = join(project, 'out', 'app.mjs');
    const contents = `import { restCredentials } from './lib/dev.cjs';
      for (const compat of ['redis-8', 'valkey-9'])
        await restCredentials({ dir: 'bundled/data', compat }).then(({ url }) => url, String).then(console.log);`;
    await build({ stdin: { contents, resolveDir: ROOT }, outfile, bundle: true, platform: 'node', format: 'esm' });
    const run = async () => {
      const app = startNode([outfile], { UPSTASH_REDIS_REST_URL: '', KV_REST_API_URL: '' });
      await app.ended;
      return app;
    };
    expect((await run()).out).toContain('UPSTASH_REDIS_REST_URL is not set, and the package sextet');
    mkdirSync(join(project, 'node_modules'));
    symlinkSync(ROOT, join(project, 'node_modules', 'sextet'));
    expect((await run()).out).toMatch(/^http:.*\n.*other options: compat/);
  });

  test('serves the command of sextet exec --dir, and has stopped when that exits', async () => {
    const exec = async (flags: string, script: string, variables = {}) => {
      const args = ['exec', '--dir', 'exec', ...flags.split(' '), 'sh', '-c', script, process.execPath, CLI_PATH];
      const run = startNode([CLI_PATH, ...args], variables);
      return { code: await run.ended, out: run.out, err: run.err };
    };
    const script = 'printf "INCR runs\\nHEXPIRE\\nINFO server\\n" | "$0" "$1" cli; exit 3';
    const first = await exec('--', script);
    expect(first).toMatchObject({ code: 3, err: expect.stringMatching(/^sextet: .*--compat redis-8.*\n$/) });
    await until(() => !isAlive(Number(/process_id:(\d+)/.exec(first.out)[1])));
    expect(await exec('--compat redis-8 --', script)).toMatchObject({ out: expect.stringMatching(/^2\n/), err: '' });
    expect(readFileSync(join(parent, 'exec', 'server.log'), 'utf8')).toMatch(/bye bye...\n$/);
    expect(await exec('--cluster --', 'true')).toMatchObject({ code: 2, err: expect.stringContaining('--cluster is') });
    expect(await exec('--', 'echo $REDIS_URL', { REDIS_URL: 'redis://cache.invalid' })).toMatchObject({
      out: 'redis://cache.invalid\n',
      err: expect.stringContaining('already set'),
    });
  });

  test('names the cause of a failed start', async () => {
    const [client, dir] = [newClient(), join(parent, 'invalid')];
    writeFileSync(join(parent, 'file'), '');
    await expect(client.use({ dir: parent })).rejects.toThrow('it contains other files');
    await expect(client.use({ dir: join(parent, 'file') })).rejects.toThrow(/^Cannot use .*file for a dev/);
    await expect(client.use({ dir, modulse: [] })).rejects.toThrow("Did you mean 'modules'?");
    await expect(client.use({ dir, config: { Port: 1 } })).rejects.toThrow("Use the option 'port'");
    await expect(client.use({ dir, config: { maxmemory: 'much' } })).rejects.toThrow('must be a memory value');
  });

  test('starts no server for Vite in production, except in a preview', async () => {
    const script = `const [vite, { sextet }] = await Promise.all(process.argv.slice(1).map((url) => import(url)));
      for (const [isPreview, allowInProduction] of [[false], [true, false], [true]]) {
        const config = { configFile: false, plugins: [sextet({ dir: 'preview', allowInProduction })] };
        const resolved = vite.resolveConfig(config, 'serve', 'production', 'production', isPreview);
        console.log(await resolved.then(() => process.env.REDIS_URL, (error) => error.message));
      }`;
    const urls = ['node_modules/vite/dist/node/index.js', 'lib/vite.cjs'].map((path) => join(ROOT, path));
    const app = startNode(['--input-type=module', '-e', script, ...urls], { NODE_ENV: 'production' });
    await app.ended;
    expect(app.out).toMatch(/^(NODE_ENV is production.*\n){2}redis:.*\n$/);
  });

  test('serves an application in Vite', async () => {
    const app = startNode([join(import.meta.dirname, 'vite-user.mjs')]);
    expect([await app.ended, app.err]).toEqual([0, '']);
    expect(app.out).toMatch(/^\d+\n$/);
    await until(() => !isAlive(Number(app.out)));
  });
});
