/** Pools of several drivers behind one interface, and a counter that needs a row lock. A `?` marks a parameter. */
import assert from 'node:assert/strict';
import { Redis } from 'ioredis';
import sextet from '../../../lib/sextet.cjs';
import { load } from './packages.mjs';

function pooled(pool, connect, send) {
  return {
    query: (...args) => send(pool, ...args),
    async transaction(work) {
      const connection = await connect();
      try {
        await connection.query('BEGIN');
        await work((...args) => send(connection, ...args));
        await connection.query('COMMIT');
      } finally {
        connection.release();
      }
    },
    close: () => pool.end(),
  };
}

/** Named statements, whose text crosses the connection only once. */
export function pg(connectionString) {
  const pool = new (load('pg').Pool)({ connectionString });
  const send = async (db, text, values) =>
    (await db.query({ name: values && text, text: text.replace('?', '$1'), values })).rows;
  return pooled(pool, () => pool.connect(), send);
}

function postgresJs(url) {
  const sql = load('postgres').default(`${url}?sslmode=prefer`, { onnotice() {} });
  const on = (db) => (text, values) => db.unsafe(text.replace('?', '$1'), values ?? [], { prepare: true });
  return { query: on(sql), transaction: (work) => sql.begin((db) => work(on(db))), close: () => sql.end() };
}

function mysql2(url) {
  const pool = load('mysql2/promise').createPool(url);
  const send = async (db, ...args) => (await db.execute(...args))[0];
  return pooled(pool, () => pool.getConnection(), send);
}

const knex = (client) => (connection) => {
  const pool = load('knex')({ client, connection });
  const on = (db) => (text, values) => db.raw(text, values ?? []).then((result) => result.rows ?? result[0]);
  return {
    query: on(pool),
    transaction: (work) => pool.transaction((db) => work(on(db))),
    close: () => pool.destroy(),
  };
};

export const DRIVERS = {
  postgres: Object.entries({ 'postgres.js': postgresJs, pg, knex: knex('pg') }),
  mariadb: Object.entries({ mysql2, knex: knex('mysql2') }),
};

export async function withPool(database, connect, use) {
  const server = await sextet.startServer();
  const [db, redis] = [connect(await server.relay(database.url)), new Redis(server.url)];
  try {
    await db.query('CREATE TABLE IF NOT EXISTS counters (id int PRIMARY KEY, n int)');
    await db.query('DELETE FROM counters');
    await db.query('INSERT INTO counters VALUES (1, 0)');
    const explore = (test, options) => sextet.explore(server, test, { timeoutMs: 30_000, ...options });
    return await use({ redis, db, explore });
  } finally {
    redis.disconnect();
    await db.close();
    await server.close();
  }
}

/** Two requests with five round trips each. An update is lost unless `lock` is `FOR UPDATE`. */
export function exploreCounter({ redis, db, explore }, lock, options) {
  async function increment() {
    await redis.incr('requests');
    await db.transaction(async (query) => {
      const [{ n }] = await query(`SELECT n FROM counters WHERE id = ? ${lock}`, [1]);
      await query('UPDATE counters SET n = ? WHERE id = 1', [n + 1]);
    });
  }
  return explore(async ({ together, crashed }) => {
    await db.query('UPDATE counters SET n = 0');
    await together(increment, increment);
    assert.equal((await db.query('SELECT n FROM counters'))[0].n, 2 - crashed.length, 'An update was lost');
  }, options);
}
