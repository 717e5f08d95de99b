import { Cluster as RedisCluster, Redis } from 'ioredis';
import { createClient, createClientPool, createCluster } from 'redis';
import { expect, onTestFinished } from 'vitest';
import type * as api from '../../../src/embed/public.js';
import { startCluster, startServer } from '../../../src/package/start.js';

/** Long enough for a loaded machine. No test waits for it. */
export const PATIENT = { timeoutMs: 20_000 };

export type Send = (name: string, ...args: string[]) => Promise<unknown>;

export async function newServer(options: api.ServerOptions = {}): Promise<api.Server> {
  const server = await startServer({ clock: 'manual', ...options });
  onTestFinished(() => server.close());
  return server;
}

export async function newCluster(options: api.ClusterOptions = {}): Promise<api.Cluster> {
  const cluster = await startCluster(options);
  onTestFinished(() => cluster.close());
  return cluster;
}

export function ioredis(target: api.Server | api.Cluster): Redis {
  const client =
    'nodes' in target ? new RedisCluster(target.addresses) : new Redis(target.url, { retryStrategy: () => 1 });
  onTestFinished(() => client.disconnect());
  return (client as Redis).on('error', () => {});
}

export async function nodeRedis({ url }: api.Server) {
  const client = await createClient({ url, RESP: 3 })
    .on('error', () => {})
    .connect();
  onTestFinished(() => client.destroy());
  return client;
}

export const SENDERS = {
  async ioredis(target: api.Server | api.Cluster): Promise<Send> {
    const client = ioredis(target);
    return (name, ...args) => client.call(name.toLowerCase(), ...args);
  },
  async 'node-redis'(target: api.Server | api.Cluster): Promise<Send> {
    if (!('nodes' in target))
      return nodeRedis(target).then(
        (client) =>
          (...args) =>
            client.sendCommand(args),
      );
    const client = await createCluster({ rootNodes: [{ url: target.nodes[0]!.url }] })
      .on('error', () => {})
      .connect();
    onTestFinished(() => client.destroy());
    return (...args) => client.sendCommand(args[args[0] === 'EVAL' ? 3 : 1], false, args);
  },
  async pool(target: api.Server | api.Cluster): Promise<Send> {
    const pool = createClientPool({ url: (target as api.Server).url }, { minimum: 3 });
    await pool.on('error', () => {}).connect();
    onTestFinished(() => pool.destroy());
    return (...args) => pool.sendCommand(args);
  },
};

export function errorOf(search: Promise<api.ExploreSummary>): Promise<api.SextetError> {
  return search.then(
    (summary) => expect.fail(summary.text),
    (error) => error,
  );
}

export async function firstFailure(search: Promise<api.ExploreSummary>): Promise<string> {
  const error = await errorOf(search);
  return error.failures?.[0]?.case ?? expect.fail(error.message);
}
