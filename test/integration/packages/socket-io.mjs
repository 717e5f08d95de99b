/**
 * Checks that socket.io broadcasts across two servers, with the pub/sub adapter and with the streams adapter. The
 * streams adapter also replays what a disconnected client missed.
 */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { expectSame } from '../../support/checks.mjs';
import { until } from '../../support/until.mjs';
import { connect, isCluster, ports, runChecks } from './job.mjs';
import { requirePackage } from './install.mjs';

const { createAdapter, createShardedAdapter } = requirePackage('@socket.io/redis-adapter');
const streams = requirePackage('@socket.io/redis-streams-adapter');
const { Server } = requirePackage('socket.io');
const { io } = requirePackage('socket.io-client');

const WAIT_MS = 30_000;

/** In a cluster, the sharded adapter needs a subscriber on each shard. */
function byMessages() {
  if (isCluster) return createShardedAdapter(connect(), connect({}, ports[0], { shardedSubscribers: true }));
  return createAdapter(connect(), connect());
}

/** Uses its own channel prefix, because both adapters have the same default but incompatible formats. */
function byStream() {
  return streams.createAdapter(connect(), { channelPrefix: 'beside-the-stream', blockTimeInMs: 500 });
}

/** Starts a server with one client, which joins the room `all` and records its messages. */
async function open(adapter) {
  const http = createServer();
  const server = new Server(http, { adapter, connectionStateRecovery: {} });
  server.on('connection', (socket) => socket.join('all'));
  http.listen(0, '127.0.0.1');
  await once(http, 'listening');
  const client = io(`http://127.0.0.1:${http.address().port}`, { transports: ['websocket'], reconnection: false });
  const heard = [];
  client.on('news', (text) => heard.push(text));
  await once(client, 'connect');
  return { server, client, heard };
}

/** Repeats the broadcast until it arrives, because a new subscriber can miss the first one. */
async function heardAcross(from, to) {
  await until(
    () => {
      from.server.to('all').emit('news', 'hello');
      return to.heard.includes('hello');
    },
    { timeoutMs: WAIT_MS },
  );
}

async function rooms(adapter) {
  const [here, there] = [await open(adapter()), await open(adapter())];
  await heardAcross(here, there);
  await heardAcross(there, here);
  // The streams adapter broadcasts without Pub/Sub, but asks only the servers that have subscribed by now.
  await until(async () => (await here.server.sockets.adapter.serverCount()) >= 2, { timeoutMs: WAIT_MS });
  const sockets = await here.server.in('all').fetchSockets();
  expectSame(sockets.map(({ id }) => id).sort(), [here.client.id, there.client.id].sort(), 'members of the room');
}

async function missed() {
  const [here, there] = [await open(byStream()), await open(byStream())];
  await heardAcross(there, here);
  const [socket] = await here.server.local.fetchSockets();
  const gone = once(here.server.sockets.sockets.get(socket.id), 'disconnect');
  here.client.io.engine.close();
  await gone;
  there.server.to('all').emit('news', 'while you were away');
  here.client.connect();
  await until(() => here.heard.includes('while you were away'), { timeoutMs: WAIT_MS });
  expectSame(here.client.recovered, true, 'the same session');
}

await runChecks({
  'socket.io with pub/sub: broadcasts and room membership work across servers': () => rooms(byMessages),
  'socket.io with streams: broadcasts and room membership work across servers': () => rooms(byStream),
  'socket.io with streams: a reconnecting client receives what it missed': missed,
});
