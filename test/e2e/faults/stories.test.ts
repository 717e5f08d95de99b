/** One table of stories for every way to run a cluster. Each story sees only what a client sees, on plain sockets. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { type NodeLine, parseClusterNodes } from '../../../src/parsers/cluster-nodes.js';
import { keySlot } from '../../../src/slots/key-slot.js';
import { callOnce } from '../../support/client.mjs';
import { encode } from '../../support/resp.mjs';
import { type Address, DEPLOYMENTS, type Deployment, type Faults, NODE_TIMEOUT_MS } from './deployments.js';

const HOUR_MS = 3_600_000;
const isLinux = process.platform === 'linux';

/** The shard of a key that the entry node does not serve. */
interface Scene {
  readonly faults: Faults;
  readonly key: string;
  readonly primary: NodeLine;
  readonly replica: NodeLine;
  readonly entry: Address;
}

const at = ({ host, port }: Address) => ({ host, port });
const call = (node: Address, ...args: unknown[]) => callOnce(at(node), ...args);
const tryCall = (node: Address, ...args: unknown[]) =>
  call(node, ...args).catch((error) => error.code ?? error.message);
const linesOf = async (node: Address) => parseClusterNodes(await call(node, 'CLUSTER', 'NODES'));
const infoOf = (node: Address) => call(node, 'INFO', 'everything').catch(() => '');
/** DUMP would be redirected, and the key's value does not matter. */
const hasKey = async (node: Address, key: string) => (await call(node, 'KEYS', key)).length === 1;

/** `seen` has all that has arrived, and then how the connection has ended. */
function dial(node: Address) {
  const socket = connect(at(node));
  const client = { socket, seen: '', send: (...args: unknown[]) => void socket.write(encode(...args)) };
  socket.on('data', (bytes) => (client.seen += bytes));
  socket.on('end', () => (client.seen += '<end>'));
  socket.on('error', ({ code }: NodeJS.ErrnoException) => (client.seen += `<${code}>`));
  onTestFinished(() => void socket.destroy());
  return client;
}

async function connected(node: Address) {
  const client = dial(node);
  client.send('PING');
  await expect.poll(() => client.seen).toBe('+PONG\r\n');
  client.seen = '';
  return client;
}

/** Returns what a new client sees of one command, once that is `expected`. */
async function expectSeen(node: Address, args: unknown[], expected: string) {
  const client = await connected(node);
  client.send(...args);
  await expect.poll(() => client.seen).toBe(expected);
}

/** Gives a reply or a replicated write many times the steps that it needs. */
async function roundTrips({ entry }: Scene) {
  for (let i = 0; i < 20; i++) await call(entry, 'PING');
}

async function untilHealthy(entry: Address) {
  const problems = async () => {
    const lines = await linesOf(entry);
    const infos = await Promise.all(lines.map(infoOf));
    const states = await Promise.all(lines.map((line) => tryCall(line, 'CLUSTER', 'INFO')));
    return lines.filter(
      ({ role, flags }, i) =>
        flags.some((flag) => flag.startsWith('fail')) ||
        !states[i].includes('cluster_state:ok') ||
        !infos[i].includes(role === 'replica' ? 'master_link_status:up' : 'connected_slaves:1'),
    );
  };
  await expect.poll(problems, { interval: 50 }).toEqual([]);
}

async function setNodeTimeout(entry: Address, ms: number) {
  for (const line of await linesOf(entry)) await call(line, 'CONFIG', 'SET', 'cluster-node-timeout', ms);
}

const STORIES: Readonly<Record<string, (scene: Scene) => Promise<void>>> = {
  async 'a disturbance hits the next calls of applications, and leaves MIGRATE alone'({ faults, key, primary, entry }) {
    await call(primary, 'SET', key, 'v');
    await faults.disturb('GET', { error: 'BUSY later', times: 2, skip: 1 });
    const replies = [];
    for (let i = 0; i < 4; i++) replies.push(await tryCall(primary, 'GET', key));
    expect(replies).toEqual(['v', 'BUSY later', 'BUSY later', 'v']);

    await faults.heal('all');
    const slot = await call(primary, 'CLUSTER', 'KEYSLOT', key);
    const target = (await linesOf(entry)).find(({ role, id }) => role === 'primary' && id !== primary.id)!;
    await call(target, 'CLUSTER', 'SETSLOT', slot, 'IMPORTING', primary.id);
    await faults.disturb('*', { error: 'ERR injected', times: 1000 });
    await faults.disturb('MIGRATE', { delayMs: 1 });
    expect(await tryCall(primary, 'MIGRATE', target.host, target.port, key, 0, 60_000, 'COPY')).toBe('OK');
    expect(await tryCall(primary, 'GET', key)).toBe('ERR injected');
    await call(target, 'CLUSTER', 'SETSLOT', slot, 'STABLE');
    await call(target, 'FLUSHALL');
  },

  async 'a reply is lost, cut in half, or replaced by a reset'({ faults, key, primary }) {
    await faults.disturb('SET', { drop: 'reply' });
    await expectSeen(primary, ['SET', key, '0123456789'], '<end>');
    await faults.disturb('GET', { drop: 'mid-reply' });
    await expectSeen(primary, ['GET', key], '$10\r\n012<end>');
    await faults.disturb('DEL', { reset: true });
    await expectSeen(primary, ['DEL', key], '<ECONNRESET>');
    expect(await call(primary, 'GET', key)).toBe('0123456789');
  },

  async 'an outage and a drop close the connections of applications, and no other'({ faults, primary, replica }) {
    const links = async () => (await call(primary, 'CLIENT', 'LIST', 'TYPE', 'replica')).match(/^id=\d+/gm);
    const before = await links();
    const first = await connected(primary);
    await faults.drop(primary.port);
    await expect.poll(() => first.seen).toBe('<end>');
    const second = await connected(primary);
    await faults.startOutage(primary.port);
    await expect.poll(() => second.seen).toBe('<end>');
    const during = dial(primary);
    during.send('PING');
    await expect.poll(() => during.seen).toBe('<end>');
    expect(await call(replica, 'PING')).toBe('PONG');
    await faults.endOutage(primary.port);
    expect(await links()).toEqual(before);
  },

  async 'a slow link lets a replica lag while its link stays up'(scene) {
    const { faults, key, primary, replica } = scene;
    await faults.slowLink(primary.port, replica.port, HOUR_MS);
    await call(primary, 'SET', key, 'v');
    await roundTrips(scene);
    expect(await hasKey(replica, key)).toBe(false);
    expect(await infoOf(replica)).toContain('master_link_status:up');
    await faults.slowLink(replica.port, primary.port, 20);
    await expect.poll(() => hasKey(replica, key)).toBe(true);
  },

  async 'slow clients get their replies late and in order'(scene) {
    const { faults, key, primary } = scene;
    const client = await connected(primary);
    await faults.slowClients(primary.port, HOUR_MS);
    for (let i = 0; i < 3; i++) client.send('INCR', key);
    await roundTrips(scene);
    expect(client.seen).toBe('');
    await faults.slowClients(primary.port, 20);
    await expect.poll(() => client.seen).toBe(':1\r\n:2\r\n:3\r\n');
  },

  async 'an unreachable host is silent, lets attempts hang, and delivers everything after it returns'(scene) {
    if (!isLinux) return;
    const { faults, key, primary, replica } = scene;
    const open = await connected(primary);
    await faults.unreachable(primary.port);
    const attempt = dial(primary);
    open.send('INCR', key);
    attempt.send('PING');
    await roundTrips(scene);
    expect([open.seen, attempt.seen, attempt.socket.connecting]).toEqual(['', '', true]);
    expect(await hasKey(replica, key)).toBe(false);
    await faults.heal();
    await expect.poll(() => [open.seen, attempt.seen]).toEqual([':1\r\n', '+PONG\r\n']);
    await expect.poll(() => hasKey(replica, key)).toBe(true);
  },

  async 'a cut that begins during a pause is in force when the node resumes'(scene) {
    const { faults, key, primary, replica } = scene;
    await faults.pause(replica.port);
    await faults.cut(replica.port, primary.port);
    await call(primary, 'SET', key, 'v');
    await faults.resume(replica.port);
    await expect.poll(() => infoOf(replica)).toContain('master_link_status:down');
    expect(await hasKey(replica, key)).toBe(false);
    await faults.heal();
    await expect.poll(() => hasKey(replica, key)).toBe(true);
  },

  async 'a partition outlasts a restart'(scene) {
    const { faults, key, primary, replica } = scene;
    await faults.partition([replica.port]);
    await faults.kill(replica.port);
    await faults.restart(replica.port);
    await call(primary, 'SET', key, 'v');
    await roundTrips(scene);
    expect(await infoOf(primary)).toContain('connected_slaves:0');
    expect(await call(replica, 'CLUSTER', 'INFO')).toContain('cluster_stats_messages_received:0');
    await faults.heal();
    await expect.poll(() => hasKey(replica, key)).toBe(true);
  },

  async 'a node restarts with its ID and data at another address'({ faults, key, primary, entry }) {
    await call(primary, 'SET', key, 'v');
    await faults.restart(primary.port, { port: 0, ...(isLinux && { host: '127.0.0.2' }) });
    const lineOfPrimary = async () => (await linesOf(entry)).find(({ id }) => id === primary.id)!;
    await expect.poll(async () => (await lineOfPrimary()).port).not.toBe(primary.port);
    const moved = await lineOfPrimary();
    expect(moved.host).toBe(isLinux ? '127.0.0.2' : primary.host);
    await expect.poll(() => tryCall(moved, 'GET', key)).toBe('v');
    const [error] = await once(connect(at(primary)), 'error');
    expect(error.code).toBe('ECONNREFUSED');
  },

  async 'one node restarts as another image'({ faults, key, primary, replica }) {
    await call(primary, 'SET', key, 'v');
    await faults.restart(replica.port, { like: 'redis:8' });
    expect(await infoOf(replica)).toContain('redis_version:8.');
    expect(await infoOf(primary)).toContain('redis_version:7.0');
    await expect.poll(() => hasKey(replica, key)).toBe(true);
  },

  async 'a primary in the minority accepts a write, refuses later ones, and loses the first'(scene) {
    const { faults, key, primary, replica, entry } = scene;
    await call(primary, 'SET', key, 'before');
    await expect.poll(() => hasKey(replica, key)).toBe(true);
    await faults.partition([primary.port]);
    expect(await call(primary, 'SET', key, 'lost')).toBe('OK');
    await roundTrips(scene);
    expect(await infoOf(primary)).toContain('connected_slaves:1'); // the link is silent, not closed
    await setNodeTimeout(entry, 1500);
    await expect.poll(() => tryCall(primary, 'SET', key, 'lost')).toMatch(/^CLUSTERDOWN/);
    await expect.poll(() => tryCall(replica, 'GET', key)).toBe('before');
    await faults.heal();
    await expect.poll(() => tryCall(primary, 'GET', key)).toMatch(new RegExp(`^MOVED \\d+ .*:${replica.port}$`));
    expect(await call(replica, 'GET', key)).toBe('before');
    await setNodeTimeout(entry, NODE_TIMEOUT_MS);
  },
};

describe.skipIf(process.platform === 'win32').each(Object.keys(DEPLOYMENTS))('%s', (name) => {
  let deployment: Deployment;
  beforeAll(async () => {
    deployment = await DEPLOYMENTS[name]!();
  });
  afterAll(() => deployment?.close());

  test.each(Object.keys(STORIES).map((title, i) => [title, `{b}${i}`]))('%s', async (title, key) => {
    const { entry, faults } = deployment;
    await faults.heal('all');
    await untilHealthy(entry);
    const lines = await linesOf(entry);
    const slot = keySlot(Buffer.from(key), 0, key.length);
    const primary = lines.find(({ slots }) => slots.some(({ from, to }) => from <= slot && slot <= to))!;
    const replica = lines.find(({ primaryId }) => primaryId === primary.id)!;
    await STORIES[title]!({ faults, key, primary, replica, entry });
  });
});
