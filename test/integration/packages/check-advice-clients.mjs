/** ioredis, node-redis and redis-py with their default options, as standalone or cluster clients with one interface. */
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { Cluster, Redis } from 'ioredis';
import { createClient, createCluster } from 'redis';
import { fetchForPython, PYTHON_DIR } from './install.mjs';

const host = '127.0.0.1';
const PYTHON_LIMIT_MS = 300_000;

async function ioredis(port, isCluster, db) {
  const client = isCluster ? new Cluster([{ host, port }], { redisOptions: { db } }) : new Redis({ host, port, db });
  await client.ping();
  const lower = ([name, ...args]) => [name.toLowerCase(), ...args];
  return {
    call: (args) => client.call(...lower(args)),
    async batch(commands, isAtomic, watched) {
      if (watched) await client.watch(watched);
      const replies = await client[isAtomic ? 'multi' : 'pipeline'](commands.map(lower)).exec();
      return Promise.all(replies.map(([error, reply]) => (error ? Promise.reject(error) : reply)));
    },
    primaries: (args) => Promise.all(client.nodes('master').map((node) => node.call(...args))),
    close: () => client.disconnect(),
  };
}

async function nodeRedis(port, isCluster, database) {
  const url = `redis://${host}:${port}`;
  const client = isCluster
    ? createCluster({ rootNodes: [{ url }], defaults: { database } })
    : createClient({ url, database });
  await client.connect();
  const routed = (args) => (isCluster ? [args[args[0] === 'EVAL' ? 3 : 1], false, args] : [args]);
  const call = (args) => client.sendCommand(...routed(args));
  return {
    call,
    async batch(commands, isAtomic, watched) {
      if (watched) await call(['WATCH', watched]);
      const multi = client.multi();
      for (const args of commands) multi.addCommand(...routed(args));
      return isAtomic ? multi.exec() : multi.execAsPipeline();
    },
    primaries: (args) =>
      Promise.all(client.masters.map(async (node) => (await client.nodeClient(node)).sendCommand(args))),
    close: () => client.destroy(),
  };
}

/** One process serves all connections, one at a time. */
function startRedisPy() {
  fetchForPython();
  const child = spawn('python3', ['check-advice-client.py'], {
    cwd: import.meta.dirname,
    env: { ...process.env, PYTHONPATH: PYTHON_DIR },
    stdio: ['pipe', 'pipe', 'inherit'],
    timeout: PYTHON_LIMIT_MS,
  });
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const send = async (...request) => {
    child.stdin.write(`${JSON.stringify(request)}\n`);
    const { result, error } = JSON.parse((await lines.next()).value);
    if (error) throw new Error(error);
    return result;
  };
  const methods = ['call', 'batch', 'primaries', 'close'].map((name) => [name, (...args) => send(name, ...args)]);
  return {
    connect: (...args) => send('connect', ...args).then(() => Object.fromEntries(methods)),
    stop: () => child.kill(),
  };
}

export const CLIENTS = {
  ioredis: () => ({ connect: ioredis }),
  'node-redis': () => ({ connect: nodeRedis }),
  'redis-py': startRedisPy,
};
