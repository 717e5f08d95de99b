/** Tests the lab's live mode end to end: fake Redis nodes, the HTTP API and the page's client code. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { LiveApi } from '../../../src/learn/lab-server/live-api.js';
import { PageServer } from '../../../src/learn/lab-server/page-server.js';
import { Watch } from '../../../src/learn/live/watch.js';
import { closeServers, serve } from '../../support/mock-server.js';
import { JSON_TYPE, marksUntil, openLive, post } from './live-client.js';

const [ONE, TWO] = ['1'.repeat(40), '2'.repeat(40)];
const PASSWORD = 'open-sesame';

const REQUEST = /\*\d+\r\n((?:\$\d+\r\n.*\r\n)+)/g;
const bulk = (text: string): string => `$${Buffer.byteLength(text)}\r\n${text}\r\n`;

/** A fake Redis node that requires a password and does not support CLUSTER EXPLAIN. */
function redis(nodes: () => string): (chunk: string) => string {
  let isAuthenticated = false;
  const reply = (command: string): string => {
    if (command === `AUTH ${PASSWORD}`) isAuthenticated = true;
    else if (!isAuthenticated) return '-NOAUTH Authentication required.\r\n';
    if (command === 'CLUSTER NODES') return bulk(nodes());
    if (command === 'CLUSTER MYID') return bulk(/^(\w+) \S+ myself/m.exec(nodes())?.[1] ?? '');
    if (command === 'CLUSTER INFO')
      return bulk('cluster_state:ok\r\ncluster_current_epoch:7\r\ncluster_my_epoch:7\r\n');
    if (command === 'INFO') return bulk('master_repl_offset:99\r\ndb0:keys=3,expires=0,avg_ttl=0\r\n');
    if (command === 'GET a') return '-MOVED 15495 127.0.0.1:1\r\n';
    if (command.startsWith('CLUSTER FAILOVER')) return '-ERR You should send CLUSTER FAILOVER to a replica\r\n';
    return command.startsWith('CLUSTER EXPLAIN') ? "-ERR unknown subcommand 'EXPLAIN'.\r\n" : '+OK\r\n';
  };
  return (chunk) =>
    [...chunk.matchAll(REQUEST)]
      .map(([, command = '']) =>
        reply(
          command
            .split('\r\n')
            .filter((_, i) => i % 2 === 1)
            .join(' '),
        ),
      ) // every other line is a bulk length
      .join('');
}

let ports: readonly [string, string];
let watch: Watch;
let server: PageServer;
let address: string;
let live: string;

beforeAll(async () => {
  const nodeLists = { one: '', two: '' };
  const [one, two] = [await serve(redis(() => nodeLists.one)), await serve(redis(() => nodeLists.two))];
  const linesFor = (me: string) =>
    [
      `${ONE} 127.0.0.1:${one.port}@1 ${me === ONE ? 'myself,' : ''}master - 0 0 7 connected 0-16383`,
      `${TWO} 127.0.0.1:${two.port}@2 ${me === TWO ? 'myself,' : ''}slave ${ONE} 0 0 7 connected`,
    ].join('\n');
  Object.assign(nodeLists, { one: linesFor(ONE), two: linesFor(TWO) });
  ports = [String(one.port), String(two.port)];
  watch = await Watch.begin([{ address: one, key: { user: null, password: PASSWORD, tls: null } }]);
  const api = new LiveApi(watch);
  server = new PageServer('no-such-directory', api);
  address = await server.listen(0);
  live = `${address}live?key=${api.key}`;
});

afterAll(() => {
  server.close();
  watch.close();
  closeServers();
});

/** Opens the page as a user who confirms every prompt. */
const browse = (asked: string[] = []) => openLive(live, (question) => asked.push(question) > 0);

describe('the lab connected to a running cluster', () => {
  test('the page receives the role, slots and state of each node', async () => {
    const { playback, close } = await browse();
    const { picture } = await playback.view();
    close();
    expect(picture.nodes.map(({ name }) => name)).toEqual(ports);
    expect(picture.nodes[0]).toMatchObject({
      id: ONE,
      life: 'runs',
      role: 'primary',
      state: 'ok',
      slots: [[0, 16383]],
      keys: 3,
      offset: 99,
      currentEpoch: 7,
      knows: [ports[1]],
    });
    expect(picture.nodes[1]).toMatchObject({ role: 'replica', primary: ports[0], slots: [] });
  });

  test('confirmed actions are executed, refusals are reported and passwords are redacted', async () => {
    const asked: string[] = [];
    const { playback, received, close } = await browse(asked);
    const [one] = ports;
    const marks: string[] = [];
    for (const line of ['SET a "b c"', 'CONFIG SET requirepass new-one']) {
      await playback.act(0, { kind: 'type', node: one, line });
      marks.push(...(await marksUntil(playback, ({ kind }) => kind === 'answer')));
    }
    await playback.act(0, { kind: 'failover', node: one, how: 'PLAIN' });
    await playback.act(0, { kind: 'disk', node: one, isFull: true });
    marks.push(...(await marksUntil(playback, ({ text }) => text.includes('live cluster'))));
    close();
    expect(asked[0]).toBe(`Send this command to ${one}?\n\nSET a "b c"`);
    expect(marks).toEqual([
      `typed ${one}: SET a "b c"`,
      `answer ${one}: OK`,
      `typed ${one}: CONFIG SET requirepass (redacted)`,
      `answer ${one}: OK`,
      `deed ${one}: ${one} receives CLUSTER FAILOVER`,
      `refusal ${one}: ${one} is not a replica`,
      `deed ${one}: the disk of ${one} is full`,
      `refusal ${one}: this action is not available on a live cluster`,
    ]);
    expect(received.join()).not.toMatch(new RegExp(`${PASSWORD}|new-one`));
  });

  test('a cluster that is not one of `sextet up` offers no faults, and refuses them', async () => {
    const { playback, close } = await browse();
    const [one, two] = ports;
    expect(playback.capabilities.actions).toEqual(['kill', 'failover', 'move', 'type', 'visit']);
    expect(await playback.perform([{ kind: 'cut', from: [one], to: [two] }])).toBe(false);
    expect(await playback.perform([{ kind: 'heal' }])).toBe(false);
    close();
  });

  test('questions about slots and nodes are answered even if the server does not support CLUSTER EXPLAIN', async () => {
    const { playback, close } = await browse();
    const [node, other] = ports;
    const slot = await playback.ask(0, { about: 'slot', node, slot: 5 });
    const neighbour = await playback.ask(0, { about: 'node', node, other });
    expect(await playback.ask(0, { about: 'cluster', node: 'x' })).toBeNull();
    close();
    expect(slot?.facts).toContainEqual({ name: 'owner', value: node });
    expect(neighbour?.facts).toContainEqual({ name: 'primary', value: node });
  });
});

describe('access control', () => {
  test('requests without the correct key get 403', async () => {
    for (const url of [`${address}live`, `${live}0`, live.slice(0, -1)]) {
      expect((await fetch(url)).status).toBe(403);
      expect((await post(url, '{}')).status).toBe(403);
    }
  });

  test('a POST with the key gets 403 if its Origin or Content-Type is wrong', async () => {
    const body = JSON.stringify({ actions: `0:kill:${ports[0]}` });
    expect((await post(live, body, { Origin: 'http://lab.example' })).status).toBe(403);
    expect((await post(live, body, { 'Content-Type': 'text/plain' })).status).toBe(403);
    expect((await fetch(live, { method: 'POST', body, headers: JSON_TYPE })).status).toBe(403);
  });
});

test.each(['', '{', '[]', 'null', '{"actions":1}', '{"question":{"about":"slot","node":"1"}}', ' '.repeat(100_001)])(
  'an invalid request body gets 400: %.40s',
  async (body) => {
    expect((await post(live, body)).status).toBe(400);
  },
);

test('a POST with an unknown action gets a response whose problem field describes the error', async () => {
  const outcome = await (await post(live, '{"actions":"0:kil:7001"}')).json();
  expect(outcome).toEqual({ problem: expect.stringMatching(/^"kil" is not one of /) });
});

test('Watch.begin() rejects if the server is not in cluster mode', async () => {
  const standalone = await serve(() => bulk('cluster_enabled:0\r\n'));
  const key = { user: null, password: null, tls: null };
  await expect(Watch.begin([{ address: standalone, key }])).rejects.toThrow(
    `127.0.0.1:${standalone.port} is not in cluster mode`,
  );
});

test('Watch.begin() rejects and suggests --password if the node requires a password', async () => {
  const locked = await serve(redis(() => ''));
  const key = { user: null, password: null, tls: null };
  await expect(Watch.begin([{ address: locked, key }])).rejects.toThrow(
    `127.0.0.1:${locked.port} requires a password: pass --password`,
  );
});
