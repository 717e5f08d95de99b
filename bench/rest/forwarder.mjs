/** `node forwarder.mjs REDIS_PORT`: the least that a Node.js server must do to put HTTP in front of Redis. */
import { createServer } from 'node:http';
import { Redis } from 'ioredis';

const redis = new Redis(Number(process.argv[2]), '127.0.0.1');

async function run(path, body) {
  if (path !== '/pipeline') return { result: await redis.call(...body) };
  return (await redis.pipeline(body).exec()).map(([, result]) => ({ result }));
}

const server = createServer((request, response) => {
  let body = '';
  request.on('data', (chunk) => (body += chunk));
  request.on('end', async () => response.end(JSON.stringify(await run(request.url, JSON.parse(body)))));
});
server.listen(0, '127.0.0.1', () => process.send(server.address().port));
process.on('disconnect', () => process.exit());
