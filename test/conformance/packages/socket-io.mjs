/**
 * socket.io over two servers: what one says, clients of the other hear. Once by messages, once by a stream, which also
 * keeps what a client misses while it is away.
 */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { until } from '../../support/until.mjs';
import { expectSame } from '../cluster/checks.mjs';
import { connect, isCluster, ports, prove } from './job.mjs';
import { take } from './shelf.mjs';

const { createAdapter, createShardedAdapter } = take('@socket.io/redis-adapter');
const streams = take('@socket.io/redis-streams-adapter');
const { Server } = take('socket.io');
const { io } = take('socket.io-client');

const WAIT_MS = 30_000;

/** Messages of a shard are heard only at the nodes of this shard. */
function byMessages() {
  if (isCluster) return createShardedAdapter(connect(), connect({}, ports[0], { shardedSubscribers: true }));
  return createAdapter(connect(), connect());
}

/** With channels of its own: both adapters call theirs the same, and do not understand each other. */
function byStream() {
  return streams.createAdapter(connect(), { channelPrefix: 'beside-the-stream', blockTimeInMs: 500 });
}

/** A server with one client, which is in the room `all` and notes what it hears. */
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

/** Says it until it is heard: who has just subscribed may miss the first. */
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
  const sockets = await here.server.in('all').fetchSockets();
  expectSame(sockets.map(({ id }) => id).sort(), [here.client.id, there.client.id].sort(), 'who is in the room');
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

await prove({
  'socket.io, messages: servers hear each other, and know who is in a room': () => rooms(byMessages),
  'socket.io, a stream: the same': () => rooms(byStream),
  'socket.io, a stream: a client hears what it missed': missed,
});
