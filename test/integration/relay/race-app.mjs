/** The application of race-command.mjs: `broken`, `fixed` or `single`. Every reply has a random ID and a time. */
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { load } from './packages.mjs';

const isFixed = process.argv[2] === 'fixed';
const redis = new (load('ioredis'))(process.env.REDIS_URL);
const db = new (load('pg').Pool)({ connectionString: process.env.DATABASE_URL });
await db.query('SELECT 1');
// The check sees this connection close when the helper ends.
const helper = `process.on('SIGTERM', () => {}); net.connect(${process.env.WITNESS_PORT}, '127.0.0.1', console.log)`;
await once(spawn(process.execPath, ['-e', helper], { detached: true }).stdout, 'data');

const routes = {
  async login(_, response) {
    const { rowCount } = await db.query('SELECT FROM orders_id_seq WHERE last_value = 1');
    if (rowCount === 0) return [500, 'The sequence was not reset'];
    const coupon = randomUUID();
    await redis.set(coupon, 1);
    response.setHeader('set-cookie', 'user=ann; HttpOnly');
    return [200, { coupon }];
  },
  async redeem(coupon) {
    const isValid = isFixed ? await redis.getdel(coupon) : await redis.get(coupon).finally(() => redis.del(coupon));
    return isValid ? [200, { code: randomUUID() }] : [410];
  },
  async buy() {
    if (isFixed && !(await redis.set('lock', 1, 'NX'))) return [409];
    const { rowCount } = await db.query('SELECT id FROM orders');
    if (rowCount < 2) await db.query('INSERT INTO orders (product) VALUES (1)');
    if (isFixed) await redis.del('lock');
    return [rowCount < 2 ? 201 : 410];
  },
  orders: async () => [200, (await db.query('SELECT o.*, sold FROM orders o, products')).rows],
  async swap() {
    const next = async () => (await db.query("SELECT nextval('orders_id_seq')")).rows[0].nextval;
    return [200, { order: await next(), invoice: await next() }];
  },
  crash: () => process.exit(3),
};

async function serve(request, response) {
  const [, name, argument] = request.url.split('/');
  const isAllowed = name === 'login' || request.headers.cookie === 'user=ann';
  const [status, data] = isAllowed ? await routes[name](argument, response) : [401];
  response.writeHead(status).end(JSON.stringify({ data, trace: randomUUID(), at: new Date().toUTCString() }));
}

let queue = Promise.resolve();
const serveInTurn = (...args) => (queue = queue.then(() => serve(...args)));
createServer(process.argv[2] === 'single' ? serveInTurn : serve).listen(process.env.PORT, '127.0.0.1');
