/** An Express application with one Redis client, a Postgres pool and a BullMQ worker. It knows nothing of sextet. */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { load } from './packages.mjs';

const SET_IF_LEASED = "return redis.call('GET', KEYS[2]) == ARGV[2] and redis.call('SET', KEYS[1], ARGV[1])";

function cacheRoutes({ redis, pool, transaction }) {
  const select = async () => (await pool.query('SELECT price FROM products WHERE id = $1', [1])).rows[0].price;
  const update = (db, price) => db.query('UPDATE products SET price = $1 WHERE id = 1', [price]);
  const invalidate = () => redis.del('price:1', 'lease:1');
  const cached = (fill) => async () => Number((await redis.get('price:1')) ?? (await fill()));
  async function fill(...flags) {
    const price = await select();
    await redis.set('price:1', price, ...flags);
    return price;
  }
  const writeThrough = (db, price) => update(db, price).then(() => redis.set('price:1', price));
  return {
    read: cached(fill),
    'read-nx': cached(() => fill('NX')),
    'read-leased': cached(async () => {
      const token = randomUUID();
      await redis.set('lease:1', token, 'EX', 10);
      const price = await select();
      await redis.eval(SET_IF_LEASED, 2, 'price:1', 'lease:1', price, token);
      return price;
    }),
    'write-del': (price) => update(pool, price).then(invalidate),
    'del-write': (price) => invalidate().then(() => update(pool, price)),
    'del-commit': (price) => transaction((db) => update(db, price).then(invalidate)),
    'commit-del': (price) => transaction((db) => update(db, price)).then(invalidate),
    'write-set': (price) => writeThrough(pool, price),
    'write-set-locked': (price) => transaction((db) => writeThrough(db, price)),
  };
}

function orderRoutes({ redis, pool, transaction, queue }) {
  const insert = (db) => db.query('INSERT INTO orders DEFAULT VALUES RETURNING id').then(({ rows }) => rows[0]);
  const claim = (key) => redis.set(key, 1, 'EX', 30, 'NX');
  const unlock = () => redis.del('lock');
  async function sellLast(db) {
    if ((await db.query('SELECT id FROM orders')).rowCount === 0) await insert(db);
  }
  return {
    async 'pay-checked'() {
      if (await redis.exists('payment:1')) return;
      await insert(pool);
      await redis.set('payment:1', 1);
    },
    'pay-claimed': async () => (await claim('payment:1')) && insert(pool),
    async 'buy-checked'() {
      if (await redis.exists('lock')) return;
      await redis.set('lock', 1, 'EX', 30);
      await sellLast(pool).finally(unlock);
    },
    async 'buy-always-unlock'() {
      try {
        if (await claim('lock')) await sellLast(pool);
      } finally {
        await unlock();
      }
    },
    buy: async () => (await claim('lock')) && sellLast(pool).finally(unlock),
    'unlock-commit': async () => (await claim('lock')) && transaction((db) => sellLast(db).finally(unlock)),
    'commit-unlock': async () => (await claim('lock')) && transaction(sellLast).finally(unlock),
    'enqueue-commit': () => transaction(async (db) => (await queue.add('confirm', await insert(db))).id),
    'commit-enqueue': async () => (await queue.add('confirm', await transaction(insert))).id,
  };
}

export async function startShop(redisUrl, databaseUrl) {
  const { Queue, Worker } = load('bullmq');
  const redis = new (load('ioredis'))(redisUrl, { maxRetriesPerRequest: null });
  const pool = new (load('pg').Pool)({ connectionString: databaseUrl });
  const queue = new Queue('mail', { connection: redis });
  const confirm = ({ data }) => pool.query('UPDATE orders SET confirmed = true WHERE id = $1', [data.id]);
  const worker = new Worker('mail', async (job) => (await confirm(job)).rowCount, { connection: redis });
  async function transaction(work) {
    const db = await pool.connect();
    try {
      await db.query('BEGIN');
      const result = await work(db);
      await db.query('COMMIT');
      return result;
    } finally {
      db.release();
    }
  }
  const parts = { redis, pool, transaction, queue };
  const app = load('express')();
  for (const [name, handle] of Object.entries({ ...cacheRoutes(parts), ...orderRoutes(parts) }))
    app.post(`/${name}`, async (request, response) => response.json((await handle(request.query.price)) ?? null));
  const listener = app.listen(0, '127.0.0.1');
  await Promise.all([once(listener, 'listening'), worker.waitUntilReady(), queue.waitUntilReady()]);
  async function close() {
    listener.close().closeAllConnections();
    await Promise.all([worker.close(), queue.close(), pool.end()]);
    redis.disconnect();
  }
  return { url: `http://127.0.0.1:${listener.address().port}`, pool, close };
}
