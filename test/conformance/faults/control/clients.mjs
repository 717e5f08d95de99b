/**
 * The clients of the control. A client's `attempt` resolves to the kind of its result, without addresses or times.
 *
 * @typedef {{ attempt: () => Promise<string>, close?: () => void }} Client
 */
import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import Redis from 'ioredis';
import { createClient } from 'redis';

const TIMEOUT_MS = 2000;
export const TIMEOUTS = ['no reply', 'connecting', 'connect timeout', 'Command timed out', 'Connection timeout'];
/** The slot of this hash tag is 3300, so it belongs to the first primary. */
export const TAG = '{b}';
const KEY = `${TAG}:key`;
export const SET = `SET ${KEY} 1`;

const ignore = () => {};
const orAfterTimeout = (promise, kind) => Promise.race([promise, sleep(TIMEOUT_MS, kind)]);
const kindOfError = ({ code, message }) => code ?? /^[A-Z]{4,}\b/.exec(message)?.[0] ?? message;

/** A plain socket for inline commands whose replies have one line. */
function open(address) {
  const socket = connect(address);
  const ended = new Promise((resolve) =>
    socket.on('error', ({ code }) => resolve(code)).on('close', () => resolve('closed')),
  );
  const lines = createInterface({ input: socket }).on('error', ignore)[Symbol.asyncIterator]();
  const kindOfLine = ({ done, value }) => (done ? ended : value.slice(1).split(' ')[0]);
  const call = (command) => {
    socket.write(`${command}\r\n`);
    return Promise.race([lines.next().then(kindOfLine, () => ended), ended]);
  };
  return {
    connected: Promise.race([new Promise((resolve) => socket.once('connect', () => resolve('connected'))), ended]),
    /** Sends `next` only after an OK. */
    async send(command, next) {
      const kind = await call(command);
      return kind === 'OK' && next !== undefined ? `OK and ${await call(next)}` : kind;
    },
    close: () => socket.destroy(),
  };
}

/** Never gives a call up: after a timeout, the next attempt waits for the same result. */
function patiently(call, kindOfTimeout) {
  let pending = null;
  return async () => {
    pending ??= call();
    const kind = await orAfterTimeout(pending, kindOfTimeout);
    if (kind !== kindOfTimeout) pending = null;
    return kind;
  };
}

/** @returns {Client} */
export function openSocket(address, ...commands) {
  const { send, close } = open(address);
  return { attempt: patiently(() => send(...commands), 'no reply'), close };
}

/** @returns {Client} */
export const newSockets = (address) => ({
  async attempt() {
    const { connected, send, close } = open(address);
    const state = await orAfterTimeout(connected, 'connect timeout');
    const kind = state === 'connected' ? await orAfterTimeout(send(SET), 'no reply') : state;
    close();
    return kind;
  },
});

/** Leaves it to the kernel to repeat a connection attempt. @returns {Client} */
export function socketsWithoutTimeout(address) {
  let socket;
  const call = () => {
    socket = open(address);
    return socket.connected.finally(socket.close);
  };
  return { attempt: patiently(call, 'connecting'), close: () => socket?.close() };
}

const IOREDIS_TIMEOUTS = { connectTimeout: TIMEOUT_MS, commandTimeout: TIMEOUT_MS };

function ioredisClient(redis) {
  redis.on('error', ignore);
  return { attempt: () => redis.set(KEY, '1').catch(kindOfError), close: () => redis.disconnect() };
}

/** @returns {Client} */
export const openIoredis = (address) => ioredisClient(new Redis({ ...address, ...IOREDIS_TIMEOUTS }));

/** Does not retry after CLUSTERDOWN, because the result would depend on the duration of the election. */
export const ioredisCluster = (nodes) =>
  ioredisClient(new Redis.Cluster(nodes, { retryDelayOnClusterDown: 0, redisOptions: IOREDIS_TIMEOUTS }));

/** @returns {Client} */
export const newNodeRedis = (address) => ({
  async attempt() {
    const client = createClient({ socket: { ...address, connectTimeout: TIMEOUT_MS, reconnectStrategy: false } });
    client.on('error', ignore);
    const result = client.connect().then(() => client.set(KEY, '1'));
    const kind = await Promise.race([result.catch(kindOfError), sleep(2 * TIMEOUT_MS, 'no reply')]);
    if (client.isOpen) client.destroy();
    return kind;
  },
});

/** Sends one command on a new connection. */
export async function ask(address, ...command) {
  const redis = new Redis({ ...address, enableReadyCheck: false, retryStrategy: null, commandTimeout: 30_000 });
  try {
    return await redis.on('error', ignore).call(...command);
  } finally {
    redis.disconnect();
  }
}
