/** The stops of `sextet race`. test/integration/relay/race-stores.mjs has those that need real stores. */
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { isAllowed, parseAllowed } from '../../../src/explore/race/allowed.js';
import { springVariables } from '../../../src/explore/race/spring.js';
import { hasProc } from '../../../src/system/processes.js';
import { runRace } from '../../support/run-race.mjs';

test.each([
  ['localhost:6379', '::1', 6379, undefined, true],
  ['[::1]:6379', '127.0.0.1', 6379, undefined, true],
  ['127.0.0.1:6379 (redis-server)', '127.0.0.1', 6379, undefined, true],
  ['rediss://:p@ss@127.0.0.1/3', '127.0.0.1', 6379, undefined, true],
  ['127.0.0.1:6379', '127.0.0.1', 6380, undefined, false],
  ['127.0.0.1:6379', '127.0.0.2', 6379, undefined, false],
  ['unix:///run/a/redis.sock?db=1', '/run/a/redis.sock', 0, undefined, true],
  ['/run/a/redis.sock', 'redis.sock', 0, undefined, true],
  ['./redis.sock', 'redis.sock', 0, undefined, true],
  ['/run/a/redis.sock', '/run/b/redis.sock', 0, undefined, false],
  ['jdbc:postgresql://localhost/audit', 'localhost', 5432, 'audit', true],
  ['localhost:5432/audit', '127.0.0.1', 5432, 'shop', false],
  ['localhost:5432', '127.0.0.1', 5432, 'shop', true],
])('--allow %s permits %s %i %s: %s', async (text, host, port, database, expected) => {
  expect(isAllowed(await parseAllowed(text), { host, port }, database)).toBe(expected);
});

test.each(['', 'redis', '6379', ':6379', 'localhost:0', 'localhost:70000', 'redis://', 'http://u:secret@localhost:1'])(
  '--allow refuses "%s"',
  (text) => expect(parseAllowed(text)).rejects.toThrow(/^--allow expects (?!.*secret)/),
);

test("Spring's variables lead to the copy, and keep the user's own", () => {
  const env = { PORT: '1', REDIS_URL: 'redis://r:2', DATABASE_URL: 'postgres://', PGHOST: 'p', PGPORT: '3' };
  const variables = springVariables(env, { SPRING_DATASOURCE_USERNAME: 'web' }, 'copy');
  expect(variables).not.toHaveProperty('SPRING_DATASOURCE_USERNAME');
  expect(variables).toMatchObject({
    SERVER_PORT: '1',
    SPRING_DATA_REDIS_URL: `redis://r:2/\${spring.data.redis.database:0}`,
    SPRING_DATASOURCE_URL: 'jdbc:postgresql://p:3/copy',
    SPRING_FLYWAY_URL: 'jdbc:postgresql://p:3/copy',
    SPRING_FLYWAY_USER: 'web',
  });
  expect(springVariables(env, {})).not.toHaveProperty('SPRING_DATASOURCE_URL');
});

/** `/once` succeeds once in the life of the process, and `/own` connects to the user's store for a moment. */
const APPLICATION = `
  const use = (port) =>
    new Promise((done) => net.connect(port, '127.0.0.1').end('INCR n\\r\\n').resume().on('close', done));
  let logins = 0;
  http.createServer(async ({ url }, response) => {
    if (url === '/once') console.log('login', ++logins);
    if (url === '/own') await use(process.argv[1]);
    await use(process.env.REDIS_PORT);
    response.writeHead(logins > 1 ? 429 : 200).end();
  }).listen(process.env.PORT, '127.0.0.1');`;

async function race(requests: string, port: number, ...flags: string[]) {
  const cwd = mkdtempSync(join(tmpdir(), 'sextet-race-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  writeFileSync(join(cwd, 'a.http'), requests);
  const command = [process.execPath, '-e', APPLICATION, String(port)];
  const env = { PATH: process.env.PATH, CACHE_URL: `redis://127.0.0.1:${port}` };
  const { code, stdout } = await runRace(['a.http', '--json', ...flags, '--', ...command], { cwd, env });
  return { code, ...JSON.parse(stdout) };
}

test.runIf(hasProc())('a stop at a store prints JSON, and its advice works', { timeout: 60_000 }, async () => {
  const store = createServer((socket) => socket.resume()).listen(0, '127.0.0.1');
  onTestFinished(() => void store.close());
  await once(store, 'listening');
  const { port } = store.address() as AddressInfo;
  const stop = await race('POST /own', port);
  expect(stop).toMatchObject({ code: 1, passed: false, complete: false, failures: [], warnings: [] });
  const [, address] = /Data there may have changed.*--allow (\S+)/s.exec(stop.stopped)!;
  expect(await race('POST /own', port, '--allow', address!)).toMatchObject({ code: 0, passed: true, warnings: [] });
});

test('the search gets an unused application, and shows its output if the setup fails', {
  timeout: 60_000,
}, async () => {
  const { code, stopped } = await race('# @setup\nPOST /once\n###\nPOST /buy', 1);
  expect(code).toBe(1);
  expect(stopped).toMatch(/got 429\nIt succeeded at first.*\n +login 1\n +login 2\n.*may have changed/);
});
