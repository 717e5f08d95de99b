/** The consoles of the live page, from the page's backend over HTTP to the nodes of a cluster with a password. */
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { LiveApi } from '../../../src/learn/lab-server/live-api.js';
import { PageServer } from '../../../src/learn/lab-server/page-server.js';
import { startCluster } from '../../../src/package/start.js';
import { Watch } from '../../../src/learn/live/watch.js';
import { Client } from '../../support/client.mjs';
import { openLive } from './live-client.js';

const PASSWORD = 'open-sesame';

let cluster: Awaited<ReturnType<typeof startCluster>>;
let watch: Watch;
let server: PageServer;
let live: string;

beforeAll(async () => {
  cluster = await startCluster({ password: PASSWORD, replicas: 1 });
  const { host, port } = cluster.nodes[0]!;
  watch = await Watch.begin([{ address: { host, port }, key: { user: null, password: PASSWORD, tls: null } }]);
  const api = new LiveApi(watch);
  server = new PageServer('no-such-directory', api);
  live = `${await server.listen(0)}live?key=${api.key}`;
});

afterAll(async () => {
  server.close();
  watch.close();
  await cluster.close();
});

/** Opens a page with the console of the primary of the tag `{b}`, or of its replica. */
async function openConsole(role: 'primary' | 'replica' = 'primary') {
  const page = await openLive(live, () => true);
  onTestFinished(page.close);
  const shownNodes = async () => (await page.playback.view()).picture.nodes;
  // On a busy machine, a node can miss a poll and be shown as unreachable for a moment.
  let nodes = await shownNodes();
  await expect.poll(async () => (nodes = await shownNodes()).every(({ role }) => role !== null)).toBe(true);
  const primary = nodes.find(({ slots }) => slots[0]?.[0] === 0)!.name;
  const node = role === 'primary' ? primary : nodes.find((one) => one.primary === primary)!.name;
  const answers: string[] = [];
  const next = async (): Promise<string> => {
    const read = async (): Promise<number> => {
      const { marks } = await page.playback.view();
      return answers.push(...marks.flatMap(({ kind, text }) => (kind === 'answer' ? text : [])));
    };
    // A slow machine may cause the notice before any reply.
    await expect.poll(read).toBeGreaterThan(0);
    const answer = answers.shift()!;
    return answer.startsWith('(no reply within') ? next() : answer;
  };
  const send = (line: string, kind: 'type' | 'visit' = 'type') => page.playback.perform([{ kind, node, line }]);
  const enter = async (...lines: string[]): Promise<string[]> => {
    await Promise.all(lines.map((line) => send(line)));
    const replies: string[] = [];
    while (replies.length < lines.length) replies.push(await next());
    return replies;
  };
  const call = async (...args: string[]): Promise<unknown> => {
    const client = new Client(Number(node));
    onTestFinished(() => client.close());
    await client.call('AUTH', PASSWORD);
    return client.call(...args);
  };
  return {
    ...page,
    nodes,
    node,
    next,
    send,
    enter,
    call,
    member: cluster.nodes.find(({ port }) => String(port) === node)!,
  };
}

test('a transaction belongs to the console of one page, and its lines keep their order', async () => {
  const [mine, other] = [await openConsole(), await openConsole()];
  expect(await mine.enter('WATCH {b}k', 'MULTI', 'SET {b}k mine')).toEqual(['OK', 'OK', 'QUEUED']);
  expect(await other.enter('GET {b}k', 'SET {b}k other')).toEqual(['(nil)', 'OK']);
  expect(await mine.enter('EXEC', 'GET {b}k')).toEqual(['(nil)', '"other"']);
  expect(other.received.join()).not.toContain('MULTI');
});

test('READONLY and HELLO 3 last', async () => {
  const { enter } = await openConsole('replica');
  const [moved, , value, , map] = await enter('GET {b}no', 'READONLY', 'GET {b}no', 'HELLO 3', 'CONFIG GET masterauth');
  expect([moved, value]).toEqual([expect.stringMatching(/^\(error\) MOVED/), '(nil)']);
  expect(map).toBe('1# "masterauth" => "(redacted)"');
});

test('a blocked command says that it waits, and gets its reply later', async () => {
  const { send, next, call, received } = await openConsole();
  await send('BLPOP {b}list 0');
  await expect.poll(() => received.join()).toContain('The console keeps waiting');
  await call('RPUSH', '{b}list', 'x');
  expect(await next()).toBe('1) "{b}list"\n2) "x"');
});

test.for(['QUIT', 'closing the page'])('%s releases a blocked connection', async (how) => {
  const { send, call, close } = await openConsole();
  const clients = async () => String(await call('INFO', 'clients'));
  await send('BLPOP {b}never 0');
  await expect.poll(clients).toContain('blocked_clients:1');
  if (how === 'QUIT') await send('QUIT');
  else close();
  await expect.poll(clients).toContain('blocked_clients:0');
});

test('a subscription shows its messages, and only a sample of a flood', async () => {
  const { enter, next, call, received } = await openConsole();
  await enter('SUBSCRIBE news');
  await call('PUBLISH', 'news', 'hello');
  expect(await next()).toBe('1) "message"\n2) "news"\n3) "hello"');
  await call('EVAL', "for i = 1, 300 do redis.call('PUBLISH', 'news', i) end", '0');
  await expect.poll(() => received.join()).toContain('more messages arrive than the console shows');
});

test('no reply has a secret: in a transaction, after replies were skipped, from MONITOR or from a key', async () => {
  const [{ enter, send, next, call, received }, monitor] = [await openConsole(), await openConsole()];
  await call('CONFIG', 'SET', 'tls-key-file-pass', 'passphrase');
  await monitor.enter('MONITOR');
  await call('MSET', '{b}url', `redis://:${PASSWORD}@host`);
  await enter('HSET {b}h requirepass shown');
  const replies = await enter('MULTI', 'HGETALL {b}h', 'MULTI', 'CONFIG GET tls-key-file-pass', 'EXEC', 'GET {b}url');
  expect(replies.at(-2)).toMatch(/"shown".*"\(redacted\)"/s);
  expect(replies.at(-1)).toBe('"redis://:(redacted)@host"');
  await send('CONFIG GET *-pass', 'visit');
  expect(await next()).toContain('(redacted)');
  await send('CLIENT REPLY SKIP');
  await send('PING');
  expect(await enter('CONFIG GET tls-key-file-pass')).toEqual(['1) "tls-key-file-pass"\n2) "(redacted)"']);
  await expect.poll(() => monitor.received.join()).toContain('redis://:(redacted)@host');
  expect([...received, ...monitor.received].join()).not.toMatch(/open-sesame|passphrase/);
});

test.for([
  ['MULTI', 'visit', 'MULTI needs a connection that stays open. Enter it in this console.'],
  ['GET "a', 'type', 'Invalid argument(s)'],
  ['PSYNC ? -1', 'type', 'The lab cannot show a replication stream. Use redis-cli for this command.'],
] as const)('%s is refused with a reply (%s)', async ([line, kind, reply]) => {
  const { send, next } = await openConsole();
  await send(line, kind);
  expect(await next()).toBe(reply);
});

test('a huge reply ends the connection with a reason', async () => {
  const { enter } = await openConsole();
  const [reply] = await enter(`EVAL "return string.rep('x', 5e6)" 0`);
  expect(reply).toMatch(/^Error: the reply is longer than 2 MB.* The next command opens a new connection/);
});

test('a second migration is refused while the first runs', async () => {
  const { nodes, node: from, received } = await openConsole();
  const to = nodes.find(({ role, name }) => role === 'primary' && name !== from)!.name;
  const session = watch.listen(() => {});
  onTestFinished(session.close);
  const move = (slot: number) => session.act([{ kind: 'move', from, to, slots: [slot, slot] }]);
  expect([...(await Promise.all([move(5000), move(5001)])), await move(5001)]).toEqual([true, false, true]);
  await expect.poll(() => received.join()).toContain('already migrating');
});

test('a console says that a stopped node has ended its state, and connects again after the restart', async () => {
  const { enter, send, next, member } = await openConsole('replica');
  await enter('MULTI');
  await member.kill();
  expect(await next()).toMatch(/^Error: Server closed the connection\. .* without the transaction/);
  for (const kind of ['type', 'visit'] as const) {
    await send('PING', kind);
    expect(await next()).toMatch(/^Could not connect: \S+ is unreachable/);
  }
  await member.restart();
  expect(await enter('EXEC')).toEqual(['(error) ERR EXEC without MULTI']);
});
