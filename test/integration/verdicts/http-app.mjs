/** Serves one row of http-oracle.mjs: `node http-app.mjs NAME VARIANT`. */
import { randomUUID } from 'node:crypto';
import { createServer } from 'node:http';
import { load } from '../relay/packages.mjs';
import { HTTP_ORACLE } from './http-oracle.mjs';

const row = HTTP_ORACLE.find(({ name }) => name === process.argv[2]);
const redis = new (load('ioredis'))(process.env.REDIS_URL);
const db = row.schema && new (load('pg').Pool)({ connectionString: process.env.DATABASE_URL });
// The commands of one connection cannot overtake each other, so some races need a second one.
const app = { redis, other: redis.duplicate(), db, load, isFixed: process.argv[3] === 'fixed', memory: { calls: 0 } };
const routes = row.routes(app);
row.start?.(app);

async function logIn() {
  const session = `session:${randomUUID()}`;
  await row.seed?.(app);
  if (!row.isBare) await redis.set(session, 'ann', 'EX', 600);
  return [200, null, { 'set-cookie': `id=${session}` }];
}

async function answer({ method, url, headers }) {
  if (url === '/seed') return logIn();
  const session = headers.cookie.slice('id='.length);
  const route = routes[`${method} ${url}`];
  if (row.isBare) return route();
  const now = Date.now();
  const window = `limit:ann:${Math.floor(now / 100)}`;
  await redis.multi().incr(window).expire(window, 60).zadd('recent', now, randomUUID()).expire('recent', 60).exec();
  const response = (await redis.expire(session, 600)) ? await route(session) : [401];
  await redis.rpush('log', `${randomUUID()} ${url}`);
  return response;
}

createServer(async (request, response) => {
  const [status, data, headers] = await answer(request).catch(({ message }) => [500, message]);
  response.writeHead(status, headers).end(JSON.stringify({ data, trace: randomUUID(), at: new Date().toISOString() }));
}).listen(process.env.PORT, '127.0.0.1');
