/** The truth table of what `sextet up` does to the membership of a cluster that has been formed. */
import { expect, test } from 'vitest';
import { formatRanges } from '../../../src/slots/role-plan.js';
import { parseView } from '../../../src/parsers/topology.js';
import { gapsOf, membershipOf, replacedNodes } from '../../../src/deploy/up/membership.js';
import { remainingSteps } from '../../../src/deploy/up/remaining.js';

const PORTS: Record<string, number> = { a: 7000, b: 7001, c: 7002, n: 7001, x: 7100 };
const SLOTS: Record<string, string> = { 1: '0-99', 2: '100-16383' };

/**
 * A view begins with its own node. `a12` owns both slot ranges; `c>a` replicates a. `?` marks a node without a link,
 * `~` one with an unanswered ping, `!` one without an address, and `+` a joining node. n is a new node on the port of
 * b, and x is in another directory.
 */
function viewOf(text: string) {
  const lines = text.split(' ').map((word, i) => {
    const [, id, slots, primary, mark] = /^(\w)(\d*)(?:>(\w))?(.?)$/.exec(word)!;
    const flags = `${i === 0 ? 'myself,' : ''}${primary ? 'slave' : 'master'}${mark === '!' ? ',noaddr' : ''}`;
    const address = mark === '!' ? ':0@0' : `127.0.0.1:${PORTS[id!]}@1${PORTS[id!]}`;
    const ranges = [...slots!].map((digit) => SLOTS[digit]).join(' ');
    const link = mark === '?' ? 'disconnected' : 'connected';
    return `${id} ${address} ${flags} ${primary ?? '-'} ${Number(mark === '~')} 0 0 ${link} ${ranges}`;
  });
  return parseView(lines.join('\n'));
}

function decide(texts: string[]): string {
  const all = texts.map(viewOf);
  const marks = texts.map((text) => text.includes('+'));
  const isMember = membershipOf(all, marks);
  const [views, isJoining] = [all.filter((_, i) => isMember[i]), marks.filter((_, i) => isMember[i])];
  const left = all.filter((_, i) => !isMember[i]).map(({ viewer }) => viewer);
  const ids = views.map(({ viewer }) => viewer);
  const ports = ids.map((id) => PORTS[id]!);
  const { slots, meetings, follows } = remainingSteps(views, ports, { nodes: 2, replicas: 0 }, isJoining);
  return [
    ...left.map((id) => `${id} left`),
    ...slots.map(({ node, ranges }) => `${ids[node]} takes ${formatRanges(ranges)}`),
    ...meetings.map(({ from, to }) => `${ids[from]} meets ${ids[to]}`),
    ...follows.map(({ replica, primary }) => `${ids[replica]} follows ${ids[primary]}`),
    ...replacedNodes(
      views,
      ports.filter((_, i) => isJoining[i]),
    ).map(({ id }) => `forget ${id}`),
    ...(slots.length > 0 ? [] : gapsOf(views, left).map((gap) => `${formatRanges(gap.slots)} ${gap.why}`)),
  ].join(', ');
}

// biome-ignore format: a table
test.each<[string, string[], string]>([
  ['no change',                            ['a1 b2 c>a', 'b2 a1 c>a', 'c>a a1 b2'], ''],
  ['FAILOVER or REPLICATE',                ['a>c b2 c1', 'b2 a>c c1', 'c1 a>c b2'], ''],
  ['a reshard that empties a primary',     ['a12 b', 'b a12'],                      ''],
  ['del-node',                             ['a1 b2', 'b2 a1', 'c'],                 'c left'],
  ['del-node of a node with old keys',     ['a12', 'b1 c2', 'c2 b1'],               'a left'],
  ['del-node of one of two nodes',         ['a1', 'b12'],                           'a left'],
  ['FORGET on one node',                   ['a1 b2', 'b2 a1 c>a', 'c>a a1 b2'],     ''],
  ['FORGET on all nodes',                  ['a1 b2', 'b2 a1', 'c>a a1 b2'],         'c left'],
  ['FORGET of most nodes',                 ['a12', 'b>a a12 c>a', 'c>a a12 b>a'],   'b left, c left'],
  ['FORGET of a primary',                  ['a1 c>a', 'b2 a1 c>a', 'c>a a1'],       'b left, 100-16383 unassigned'],
  ['RESET of a replica',                   ['a12 b', 'b'],                          'b left'],
  ['RESET of a primary',                   ['a1 b2', 'b'],                          'b left, 100-16383 owner-left'],
  ['RESET HARD of a primary',              ['a1 b2!', 'n'],                         'n left, 100-16383 owner-left'],
  ['RESET of all nodes',                   ['a', 'b'],                              'b left, 0-16383 unassigned'],
  ['DELSLOTS',                             ['a b2', 'b2 a1'],                       '0-99 unassigned'],
  ['add-node of a server, now stopped',    ['a12 x?'],                              ''],
  ['a reshard to a running server',        ['a1 x2'],                               ''],
  ['a reshard to a server, now stopped',   ['a1 x2?'],                              '100-16383 owner-unreachable'],
  ['an attempt to reconnect to it',        ['a1 x2~'],                              '100-16383 owner-unreachable'],
  ['del-node after moving all slots out',  ['a1', 'b>x x12'],                       'a left'],
  ['the loss of a replica',                ['a12 b>a', 'n+'],                       'n meets a, n follows a, forget b'],
  ['the loss of a shard',                  ['a1 b2!', 'n+'],
    'n takes 100-16383, n meets a, forget b'],
  ['DELSLOTS and the loss of a replica',   ['a1 b>a', 'n+'],
    'n meets a, n follows a, forget b, 100-16383 unassigned'],
  ['a new node beside a stopped server',   ['a1 x2?', 'n+'],
    'n meets a, n follows a, 100-16383 owner-unreachable'],
  ['del-node and the loss of nodes.conf',  ['a12', 'n1+'],                          'n left'],
  ['an interrupted first start',           ['a1+', 'b+'],
    'a takes 100-8191, b takes 8192-16383, b meets a'],
])('after %s', (_, views, expected) => {
  expect(decide(views)).toBe(expected);
});
