/** Ten races of shop.mjs. Each has the routes that its actors call, before and after the fix. */
import assert from 'node:assert/strict';
import sextet from '../../../lib/sextet.cjs';
import { startShop } from './shop.mjs';

const SCHEMA = `
  CREATE TABLE IF NOT EXISTS products (id int PRIMARY KEY, price int);
  CREATE TABLE IF NOT EXISTS orders (id serial, confirmed bool DEFAULT false)`;
const RESET = `DELETE FROM orders; ALTER SEQUENCE orders_id_seq RESTART;
  DELETE FROM products; INSERT INTO products VALUES (1, 10)`;

const INVARIANTS = {
  'The cache is stale': async (rowsOf, post) => (await post('read')) === (await rowsOf('products'))[0].price,
  'There is not exactly one order': async (rowsOf) => (await rowsOf('orders')).length === 1,
  'The order is not confirmed': async (rowsOf) => (await rowsOf('orders'))[0].confirmed,
};
const [STALE, TWICE, UNCONFIRMED] = Object.keys(INVARIANTS);

/** A comma separates actors, and a space the requests of one actor. */
export const RACES = [
  ['enqueue before commit', UNCONFIRMED, 'enqueue-commit', 'commit-enqueue'],
  ['write-through', STALE, 'write-set,write-set', 'write-set-locked,write-set-locked'],
  ['cache-aside with DEL', STALE, 'read,write-del', 'read-leased,write-del'],
  ['cache-aside with SET', STALE, 'read,write-set', 'read-nx,write-set'],
  ['DEL before the write', STALE, 'del-write,read-leased', 'write-del,read-leased'],
  ['DEL before the commit', STALE, 'del-commit,read-leased', 'commit-del,read-leased'],
  ['an idempotency key', TWICE, 'pay-checked,pay-checked', 'pay-claimed,pay-claimed'],
  ['a lock without NX', TWICE, 'buy-checked,buy-checked', 'buy,buy'],
  ['a lock that the loser releases', TWICE, 'buy-always-unlock,buy-always-unlock buy-always-unlock', 'buy,buy buy'],
  ['unlock before commit', TWICE, 'unlock-commit,unlock-commit', 'commit-unlock,commit-unlock'],
].map(([name, error, broken, fixed]) => ({ name, error, broken, fixed }));

/** Starts a new server and application, as a replay by a user does. */
export async function exploreShop(database, routes, error, options) {
  const server = await sextet.startServer();
  const shop = await startShop(server.url, await server.relay(database.url));
  const rowsOf = async (table) => (await shop.pool.query(`SELECT * FROM ${table}`)).rows;
  const post = async (path) => (await fetch(`${shop.url}/${path}`, { method: 'POST' })).json();
  const actors = routes.split(',').map((paths, i) => async () => {
    for (const path of paths.split(' ')) await post(`${path}?price=${20 + i}`);
  });
  async function test({ together }) {
    await shop.pool.query(RESET);
    await together(...actors);
    assert(await INVARIANTS[error](rowsOf, post), error);
  }
  try {
    await shop.pool.query(SCHEMA);
    return await sextet.explore(server, test, { timeoutMs: 30_000, ...options });
  } finally {
    await shop.close();
    await server.close();
  }
}
