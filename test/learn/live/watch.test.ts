/** What the live view concludes from successive readings of a cluster, including those that real nodes rarely give. */
import { afterEach, describe, expect, onTestFinished, test } from 'vitest';
import { EventTeller } from '../../../src/learn/live/events.js';
import { namesFor } from '../../../src/learn/live/names.js';
import { Reporter } from '../../../src/learn/live/report.js';
import { SlotTracker } from '../../../src/learn/live/slot-tracker.js';
import { Surveyor } from '../../../src/learn/live/surveyor.js';
import { closeServers, serve } from '../../support/mock-server.js';

afterEach(closeServers);

interface FakeNode {
  id: string;
  port: number;
  isUp: boolean;
  state: 'ok' | 'fail';
  /** The reason in CLUSTER EXPLAIN. Null for a server without that command. */
  words: string | null;
  /** Further lines of INFO. */
  info: string[];
  slots: string;
  primary: FakeNode | null;
  knows: FakeNode[];
  failed: FakeNode[];
  counters: Record<string, number>;
}

const bulk = (text: string): string => `$${text.length}\r\n${text}\r\n`;

function replyOf(node: FakeNode, command: string): string {
  const lineOf = (one: FakeNode): string => {
    const flags = [one === node && 'myself', one.primary ? 'slave' : 'master', node.failed.includes(one) && 'fail'];
    return `${one.id} 127.0.0.1:${one.port}@1 ${flags.filter(Boolean)} ${one.primary?.id ?? '-'} 0 0 7 connected ${one.slots}`;
  };
  const counters = Object.entries(node.counters).map(([name, value]) => `cluster_stats_messages_${name}:${value}`);
  if (command.includes('MYID')) return bulk(node.id);
  if (command.includes('EXPLAIN') && node.words !== null) return `*2\r\n${bulk('words')}${bulk(node.words)}`;
  if (command.includes('NODES')) return bulk(node.knows.map(lineOf).join('\n'));
  if (/CLUSTER.*INFO/s.test(command))
    return bulk([`cluster_state:${node.state}`, 'cluster_slots_assigned:16384', ...counters].join('\r\n'));
  const info = ['cluster_enabled:1', ...node.info, '# Keyspace', ''].join('\r\n');
  return command.includes('INFO') ? bulk(info) : '-ERR unknown command\r\n';
}

/** A and B are primaries, and C replicates A. `step` surveys them, and returns the events with these names. */
async function watchThree() {
  const nodes: FakeNode[] = [];
  for (const [letter, slots] of Object.entries({ a: '0-99', b: '100-16383', c: '' })) {
    const node: FakeNode = {
      id: letter.repeat(40),
      port: 0,
      isUp: true,
      state: 'ok',
      words: null,
      info: [],
      slots,
      primary: null,
      knows: nodes,
      failed: [],
      counters: {},
    };
    const commandsIn = (chunk: string): string[] => chunk.split(/\*\d\r\n/).slice(1);
    const answer = (chunk: string) =>
      node.isUp
        ? commandsIn(chunk)
            .map((one) => replyOf(node, one))
            .join('')
        : null;
    node.port = (await serve(answer)).port;
    nodes.push(node);
  }
  const [a, b, c] = nodes as [FakeNode, FakeNode, FakeNode];
  c.primary = a;
  const seeds = [{ address: { host: '127.0.0.1', port: a.port }, key: { user: null, password: null, tls: null } }];
  const surveyor = await Surveyor.begin(seeds, async () => seeds);
  onTestFinished(() => surveyor.close());
  const [slots, teller, reporter] = [new SlotTracker(), new EventTeller(), new Reporter()];
  const named = (text: string) => nodes.reduce((all, { port }, i) => all.replaceAll(String(port), 'ABC'[i]!), text);
  let atMs = 0;
  const step = async (isContinuous = true) => {
    const seen = await surveyor.observe();
    atMs += 250;
    const now = { ...seen, atMs, isContinuous, nodes: seen.nodes.map((node) => ({ ...node, atMs })) };
    slots.update(now);
    const events = teller.tell(now, slots).map(({ who, text }) => named(`${who ?? ''} ${text}`.trim()));
    const { text, detail } = reporter.report(now, slots).headline;
    return { events, headline: named(text), detail: named(detail), ids: now.nodes.map(({ id }) => id) };
  };
  await step();
  return { a, b, c, step };
}

describe('events', () => {
  test('FAIL is credited to the node that has sent the message', async () => {
    const { a, b, c, step } = await watchThree();
    Object.assign(b, { failed: [a], counters: { fail_received: 1 } });
    Object.assign(c, { failed: [a], counters: { fail_sent: 2 } });
    expect((await step()).events).toEqual(['C marks A as FAIL']);
  });

  test('FAIL is credited to no node if each has only received the message', async () => {
    const { a, b, c, step } = await watchThree();
    for (const node of [b, c]) Object.assign(node, { failed: [a], counters: { fail_received: 1 } });
    expect((await step()).events).toEqual(['A is marked FAIL']);
  });

  test.each([
    [
      { 'auth-req_sent': 2, 'auth-ack_received': 1 },
      ['C requests votes in epoch 7', 'C is elected primary in epoch 7'],
    ],
    [{}, ['C is now a primary']],
  ])('a promotion is an election only if votes have arrived, and is no migration: %j', async (counters, told) => {
    const { a, c, step } = await watchThree();
    Object.assign(c, { primary: null, slots: a.slots, counters });
    Object.assign(a, { primary: c, slots: '' });
    expect((await step()).events.toSorted()).toEqual([...told, 'A is now a replica of C'].sort());
  });

  test('changes during a pause get neither a time of their own nor a cause', async () => {
    const { a, b, step } = await watchThree();
    Object.assign(b, { failed: [a], counters: { fail_sent: 2 } });
    expect((await step(false)).events).toEqual(['While the lab was not watching: A is marked FAIL']);
  });
});

describe.each([
  ['two nodes claim', '0-99', '99-16383', 'A, B claim the same slots.'],
  ['no node claims', '0-98', '100-16383', '1 slot has no reachable primary.'],
])('a slot that %s', (_, first, second, headline) => {
  test('is reported when it is seen a second time', async () => {
    const { a, b, step } = await watchThree();
    [a.slots, b.slots] = [first, second];
    expect((await step()).headline).not.toBe(headline);
    expect((await step()).headline).toBe(headline);
  });

  test('has migrated if it then has a new owner', async () => {
    const { a, b, step } = await watchThree();
    [a.slots, b.slots] = [first, second];
    await step();
    [a.slots, b.slots] = ['0-98', '99-16383'];
    expect(await step()).toMatchObject({ headline: 'Slots are migrating from A to B.' });
    await expect.poll(async () => (await step()).events).toEqual(['A stops migrating to B after 1 slot']);
  });
});

test.each([
  ['it is so', 'B says: it is so.'],
  [null, 'From the CLUSTER NODES of B: this node cannot reach a majority of the primaries.'],
])('a reason for CLUSTERDOWN is quoted only if the node has given it: %s', async (words, detail) => {
  const { a, b, step } = await watchThree();
  Object.assign(b, { state: 'fail', words, failed: [a] });
  expect((await step()).detail).toBe(detail);
});

test.each([
  [
    0,
    'Every slot has a primary, but there is a problem.',
    /^127.0.0.1:C cannot replicate from its primary 127.0.0.1:A/,
  ],
  [1, '2 primaries serve all 16384 slots.', /^A colour/],
])('a replica without a link is a problem unless it is syncing: %i', async (isSyncing, headline, detail) => {
  const { a, c, step } = await watchThree();
  const link = ['master_link_status:down', `master_sync_in_progress:${isSyncing}`];
  c.info = ['role:slave', 'master_host:127.0.0.1', `master_port:${a.port}`, ...link];
  expect(await step()).toMatchObject({ headline, detail: expect.stringMatching(detail) });
});

describe('members', () => {
  test('a seed that the others have forgotten leaves, although it still lists them', async () => {
    const { a, b, c, step } = await watchThree();
    for (const node of [b, c]) node.knows = [b, c];
    expect(await step()).toMatchObject({ events: ['A leaves the cluster'], ids: [b.id, c.id] });
    expect(a.knows).toHaveLength(3);
  });

  test('a node that was reset does not make the unreachable nodes leave', async () => {
    const { a, b, c, step } = await watchThree();
    Object.assign(c, { knows: [c], primary: null });
    a.isUp = b.isUp = false;
    expect((await step()).ids).toEqual([a.id, b.id, c.id]);
  });

  test('a new cluster at the address of a seed replaces the old one', async () => {
    const { a, b, c, step } = await watchThree();
    for (const [i, node] of [a, b, c].entries()) node.id = String(i).repeat(40);
    const told: string[] = [];
    const idsAfterStep = async () => {
      const { ids, events } = await step();
      told.push(...events);
      return ids;
    };
    await expect.poll(idsAfterStep).toEqual([a.id, b.id, c.id]);
    expect(told.filter((text) => !text.includes('unreachable'))).toEqual(['A new cluster has replaced the old one']);
  });
});

test('a node whose address another has taken is named by its ID', () => {
  const address = { host: '127.0.0.1', port: 7000 };
  const [old, fresh] = ['a'.repeat(40), 'b'.repeat(40)];
  const nameOf = namesFor(new Map([old, fresh].map((id) => [id, address])));
  expect([old, fresh].map(nameOf)).toEqual(['aaaaaaaa', '7000']);
});
