/** The ways to switch on the REST endpoint that need processes. test/rest has the protocol. */
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseEnv } from 'node:util';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { DevClient } from '../../../src/embed/dev/client.js';
import { CLI_PATH, ENVIRONMENT, isWindows, ROOT, RunningProcess } from '../cli/cli-runner.js';

const cwd = mkdtempSync(join(tmpdir(), 'sextet-rest-'));
afterAll(() => rmSync(cwd, { recursive: true, force: true, maxRetries: 5 }));

async function node(args, variables = {}) {
  const env = { ...ENVIRONMENT, REDIS_URL: '', UPSTASH_REDIS_REST_URL: '', KV_REST_API_URL: '', ...variables };
  const running = new RunningProcess(process.execPath, args, { env, cwd });
  return `${await running.ended} ${running.out}${running.err}`;
}

/** Child processes run the source of this function too. */
async function ask({ KV_REST_API_URL: url, KV_REST_API_TOKEN: token }) {
  const body = JSON.stringify(['eval', '#!lua flags=allow-key-locking\nreturn 7', 0]);
  return (await fetch(`${url}?_token=${token}`, { method: 'POST', body })).text();
}
const ASK = `(${ask})(process.env).then(console.log)`;
const ANSWER = '{"result":7}';
const library = (name) => `require(${JSON.stringify(join(ROOT, 'lib', name))})`;

test.each(['--standalone', '--nodes=1'])('up %s keeps its endpoint and tokens until --no-rest', async (mode) => {
  const dir = join(cwd, mode);
  const sextet = (line) => node([CLI_PATH, ...line.split(' '), '--dir', dir]);
  onTestFinished(async () => void (await sextet('down')));
  const output = await sextet(`up ${mode} --replicas 0 --detach --port 0 --rest-port 0 --password secret`);
  expect(output).toMatch(/^0 .*The REST endpoint is running/s);
  const env = parseEnv(readFileSync(join(dir, 'rest.env'), 'utf8'));
  expect(output).not.toContain(env.KV_REST_API_TOKEN);
  if (!isWindows) expect(statSync(join(dir, 'rest.env')).mode & 0o777).toBe(0o600);
  await sextet('down');
  await sextet('up --detach');
  expect(await ask(env)).toBe(ANSWER);
  const { rest } = JSON.parse((await sextet('status --json')).slice(2));
  expect(rest).toMatchObject({ url: env.KV_REST_API_URL, running: true });
  if (mode === '--standalone') expect(await sextet('add-node --replica')).toMatch(/^0 /);
  else expect(await sextet('up --detach --no-proxy')).toMatch(/^2 .*needs the proxy/);
  await sextet('down');
  expect(await sextet('up --detach --no-rest')).toMatch(/^0 /);
  await expect(ask(env)).rejects.toThrow();
  expect(existsSync(join(dir, 'rest.env'))).toBe(false);
});

test.each(['--standalone', '--cluster', '--dir=exec'])('exec %s --rest sets the variables', async (mode) => {
  expect(await node([CLI_PATH, 'exec', mode, '--rest', '--', process.execPath, '-e', ASK])).toBe(`0 ${ANSWER}\n`);
});

test('exec --dir --rest keeps an inherited endpoint, and needs one beside an inherited REDIS_URL', async () => {
  const args = [CLI_PATH, 'exec', '--dir=exec', '--rest', '--', process.execPath, '-p', 'process.env.KV_REST_API_URL'];
  expect(await node(args, { KV_REST_API_URL: 'given' })).toMatch(/^0 given\n.*already set/);
  expect(await node(args, { REDIS_URL: 'given' })).toMatch(/^1 .*REDIS_URL is set, .*no REST endpoint/);
});

test('a fixture sets the variables until it closes', async () => {
  const script = `const shared = ${library('shared.cjs')}.sharedServer({ rest: true });
    shared.open().then(() => ${ASK}).then(() => shared.close()).then(() => console.log(process.env.KV_REST_API_URL))`;
  expect(await node(['-e', script], { KV_REST_API_URL: 'before' })).toBe(`0 ${ANSWER}\nbefore\n`);
});

test('a development server keeps its endpoint across restarts, and shares it', async () => {
  const [client, dir] = [new DevClient(ROOT), join(cwd, 'dev')];
  onTestFinished(() => client.close());
  const { rest } = await client.use({ dir, rest: true });
  await client.close();
  expect((await client.use({ dir, rest: true })).rest).toEqual(rest);
  await expect(client.use({ dir, rest: { token: 'other' } })).rejects.toThrow('other options: rest');
  const script = `${library('dev.cjs')}.restCredentials({ dir: 'dev' }).then(({ url }) => (console.log(url), ${ASK}))`;
  expect(await node(['-e', script])).toBe(`0 ${rest.url}\n${ANSWER}\n`);
});

test('restCredentials returns the variables of production, and starts nothing', async () => {
  const script = `${library('dev.cjs')}.restCredentials().then(({ url, token }) => console.log(url, token))`;
  expect(await node(['-e', script], { UPSTASH_REDIS_REST_URL: 'u', UPSTASH_REDIS_REST_TOKEN: 't' })).toBe('0 u t\n');
  expect(existsSync(join(cwd, '.sextet'))).toBe(false);
});
