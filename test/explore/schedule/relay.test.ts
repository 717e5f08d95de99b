/** `relay()` with a toy database. test/integration/relay has the real ones. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import type { Cluster, ExploreContext, Server } from '../../../src/embed/public.js';
import { Postgres } from '../../../src/embed/relay/postgres.js';
import { isHousekeeping, isPlainRead } from '../../../src/embed/relay/sql.js';
import { parseTarget } from '../../../src/embed/relay/target.js';
import { explore, explorePairs } from '../../../src/package/start.js';
import { errorOf, firstFailure, ioredis, newCluster, newServer, PATIENT } from './helpers.js';
import { captureReports } from '../explore-output.js';

captureReports();

/** The database has one value. `?` reads it, any other request replaces it, and the reply ends the connection. */
async function newShop(target: Server | Cluster) {
  let value = 'old';
  const database = createServer((socket) =>
    socket.on('data', (request) => {
      if (String(request) !== '?') value = String(request);
      socket.end(value);
    }),
  );
  await once(database.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void database.close());
  const direct = { host: '127.0.0.1', port: (database.address() as AddressInfo).port };
  const address = await target.relay(direct);
  const redis = ioredis(target);
  function query(request: string): Promise<string> {
    const socket = connect(address);
    socket.write(request);
    return text(socket);
  }
  const fill = async () => redis.set('cache', await query('?'));
  const update = () => query('secret').then(() => redis.del('cache'));
  return { direct, address, query, fill, update };
}

test.each([
  ['server', newServer],
  ['cluster', newCluster],
])('a stale cache is found with one client on a %s, and replays', async (_, start) => {
  const target = await start();
  const { query, fill, update } = await newShop(target);
  async function run({ together }: ExploreContext) {
    await query('old');
    await together(fill, update);
    assert.notEqual(await target.command('GET', 'cache'), 'old');
  }
  expect(await firstFailure(explore(target, run, PATIENT))).toBe('race@3B');
  const { message } = await errorOf(explore(target, run, { ...PATIENT, only: 'race@3B' }));
  expect(message).toContain('request to 127.0.0.1:');
  expect(message).not.toContain('secret');
});

test('work that continues after an actor has returned is ordered and awaited', async () => {
  const server = await newServer();
  const { query, fill } = await newShop(server);
  async function run({ together }: ExploreContext) {
    await query('old');
    await together(() => void query('new').then(fill));
    assert.equal(await server.command('GET', 'cache'), 'new');
  }
  expect((await explore(server, run, PATIENT)).text).toContain('was complete');
});

test('actors that use only the database are raced', async () => {
  const server = await newServer();
  const { query } = await newShop(server);
  const append = async () => query(`${await query('?')}+`);
  const appending = (count: number) => async (context: ExploreContext) => {
    await query('n');
    await context.together(...Array(count).fill(append));
    assert.equal(await query('?'), `n${'+'.repeat(count)}`);
  };
  expect(await firstFailure(explore(server, appending(2), PATIENT))).toBe('race@3B');
  const { text } = await explore(server, appending(1), { ...PATIENT, faults: 'all', accept: ['crash'] });
  expect(text).toMatch(/over 2 relayed requests.*\nThe search was complete/);
  await expect(explore(server, append, PATIENT)).rejects.toThrow('only inside together()');
});

test('pairs that use only the database, or only Redis, are complete', async () => {
  const server = await newServer();
  const { query } = await newShop(server);
  const redis = ioredis(server);
  const actions = { look: () => redis.get('k'), save: () => query('new') };
  const options = { ...PATIENT, depth: 1, setup: () => query('old'), actions, state: () => query('?') };
  expect((await explorePairs(server, options)).complete).toBe(true);
  expect((await explorePairs(server, { ...options, only: 'save+save:race@2B' })).complete).toBe(false);
  expect(process.emitWarning).not.toHaveBeenCalled();
});

test('pairs are incomplete if only their setup uses the relay', async () => {
  const server = await newServer();
  const { query } = await newShop(server);
  const redis = ioredis(server);
  const options = { setup: () => query('old'), actions: { count: () => redis.incr('n') }, state: () => redis.get('n') };
  expect(await explorePairs(server, { ...PATIENT, ...options })).toMatchObject({
    complete: false,
    text: expect.stringMatching(/was incomplete.*Note: No actor used the relay/s),
  });
});

test('the summary names a relay that the application has bypassed', async () => {
  const server = await newServer();
  const { direct, fill } = await newShop(server);
  const redis = ioredis(server);
  const textOf = async (actor) => (await explore(server, ({ together }) => together(actor), PATIENT)).text;
  expect(await textOf(() => redis.get('a'))).toContain(`No actor used the relay to 127.0.0.1:${direct.port}.`);
  expect(await textOf(fill)).not.toContain('No actor used');
});

test('Postgres rows are counted when a row limit suspends the portal, as in fetchval of asyncpg', () => {
  const postgres = new Postgres();
  const row = 'D\0\0\0\x0b\0\x01\0\0\0\x017';
  postgres.rowsIn(Buffer.from(`${row}C\0\0\0\x0dSELECT 1\0${row}${row}`));
  postgres.rowsIn(Buffer.from('s\0\0\0\x04'));
  expect(postgres.result).toBe('2 rows');
});

test("the reset of asyncpg's pool is a step only if it releases a lock", () => {
  const reset = 'SELECT pg_advisory_unlock_all(); CLOSE ALL; UNLISTEN *; RESET ALL;';
  expect([isHousekeeping(reset, false), isHousekeeping(reset, true)]).toEqual([true, false]);
});

test.each([
  ['SELECT count(*) FROM "a" WHERE ("id" IN ($1, $2)) AND n = (SELECT max(n) FROM b);', true],
  ['SELECT n FROM a FOR UPDATE', false],
  ['SELECT n FROM a LOCK IN SHARE MODE', false],
  ['SELECT n INTO b FROM a', false],
  ["SELECT coalesce(nextval('ids'), 0)", false],
  ['SELECT "shop"."charge" (1)', false],
  ['SELECT n FROM a; DELETE FROM a', false],
  ['WITH gone AS (DELETE FROM a RETURNING n) SELECT n FROM gone', false],
])('%s is a plain read: %s', (line, isPlain) => {
  expect(isPlainRead(line)).toBe(isPlain);
});

test('a search is complete only if the database is reset and readable', async () => {
  const server = await newServer();
  const { direct, query, fill, update } = await newShop(server);
  const summaryOf = async (run: (context: ExploreContext) => unknown) =>
    (await explore(server, run, { ...PATIENT, depth: 0 })).text;
  expect(await summaryOf(({ together }) => together(fill, update))).toMatch(/incomplete.*runs differ.*SET cache/);
  expect(await summaryOf(({ together }) => query(crypto.randomUUID()).then(() => together(fill, update)))).toContain(
    `was complete at depth 0.\nIt ordered the requests to Redis and 127.0.0.1:${direct.port},`,
  );
  expect(await summaryOf(({ together }) => together(update, () => query('\x16\x03\x01')))).toMatch(/incomplete.*TLS/);
});

test('a service has one relay, which closes with the server', async () => {
  const [server, other] = [await newServer(), await newServer()];
  const { direct, address } = await newShop(server);
  expect(await server.relay({ ...direct, user: 'a' })).toEqual({ ...address, user: 'a' });
  expect(await server.relay(address)).toEqual(address);
  await server.close();
  await expect(other.relay(address)).rejects.toThrow('ECONNREFUSED');
  await expect(server.relay(direct)).rejects.toThrow('was closed');
});

test.each([
  ['postgresql+asyncpg://a:p%40@ss@db/x?sslmode=prefer', 'db', 5432, 'db'],
  ['jdbc:mariadb://[::1]:3307/x?user=a@b', '::1', 3307, '[::1]:3307'],
])('only the address changes in %s', (url, host, port, address) => {
  expect(parseTarget(url)).toMatchObject({ host, port });
  expect(parseTarget(url).through(1)).toBe(url.replace(address, '127.0.0.1:1'));
});

test.each([
  ['postgres://a:secret@db/x?sslmode=require', 'Turn TLS off'],
  [{ host: 'db', port: 1, ssl: {} }, 'Turn TLS off'],
  ['postgres://a:secret@db/x?host=/run/postgresql', 'one TCP address'],
  ['postgres://a:secret@one,two/x', 'one TCP address'],
  [undefined, 'one TCP address'],
])('%j is refused', (target, message) => {
  expect(() => parseTarget(target)).toThrow(message);
  expect(() => parseTarget(target)).not.toThrow('secret');
});
