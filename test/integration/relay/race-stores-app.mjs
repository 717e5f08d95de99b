/** The application of race-stores.mjs. Its `settings.json` may override the environment, unseen by `sextet race`. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { connect } from 'node:net';
import { parseEnv } from 'node:util';
import { load } from './packages.mjs';

const [Redis, { Pool }] = [load('ioredis'), load('pg')];
const env = { ...parseEnv(readFileSync('.env', 'utf8')), ...process.env };
const settings = JSON.parse(readFileSync('settings.json', 'utf8'));
const { database, cache = env.REDIS_URL, mailPort, counterPort, lockMs } = settings;
const redis = new Redis(cache);
const broker = env.CELERY_BROKER_URL && new Redis(env.CELERY_BROKER_URL);
const pool = database && new Pool(database);
await Promise.all([redis.ping(), broker?.ping(), mailPort && once(connect(mailPort, '127.0.0.1'), 'connect')]);
if (broker && broker.options.db !== 3) throw new Error('The database number was lost');

createServer(async (_, response) => {
  if (lockMs && (await redis.get('lock'))) return response.writeHead(409).end();
  if (lockMs) await redis.set('lock', 1, 'PX', lockMs);
  await pool?.query('INSERT INTO orders DEFAULT VALUES');
  await broker?.lpush('celery', 'job');
  await redis.set('price', 1);
  if (counterPort) await once(connect(counterPort, '127.0.0.1').end('INCR visits\r\n').resume(), 'close');
  response.end();
}).listen(env.PORT, '127.0.0.1');
