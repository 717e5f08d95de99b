/** Tests parsing and merging CLUSTER NODES output in the format of Redis 7.0.15. */
import { expect, test } from 'vitest';
import { formatRanges } from '../../src/slots/role-plan.js';
import {
  describeDispute,
  describeUnservedSlots,
  mergeViews,
  parseView,
  uncoveredSlots,
} from '../../src/parsers/topology.js';

const A = 'a'.repeat(40);
const B = 'b'.repeat(40);
const C = 'c'.repeat(40);

/** Returns the CLUSTER NODES output of node `self`. `change` edits the lines of the other nodes. */
function viewOf(self: string, change: (line: string) => string = (line) => line): string {
  const lines = [
    `${A} 127.0.0.1:7000@17000 master - 0 1795259968000 1 connected 0-5460 [93-<-${B}]`,
    `${B} 127.0.0.1:7001@17001,host-b master - 0 1795259968202 2 connected 5461-10922 10930 10940-16383`,
    `${C} 127.0.0.1:7002@17002 slave ${A} 0 1795259968202 1 connected`,
  ];
  const marked = lines.map((line) => {
    return line.startsWith(self) ? line.replace(/(master|slave)/, 'myself,$1') : change(line);
  });
  return `${marked.join('\n')}\n`;
}

test('parseView parses all fields of a CLUSTER NODES line', () => {
  const view = parseView(viewOf(A));
  expect(view.viewer).toBe(A);
  expect(view.lines.get(B)).toEqual({
    id: B,
    host: '127.0.0.1',
    hostname: 'host-b',
    port: 7001,
    busPort: 17001,
    flags: ['master'],
    role: 'primary',
    primaryId: null,
    configEpoch: 2,
    linked: true,
    isPingPending: false,
    slots: [
      { from: 5461, to: 10922 },
      { from: 10930, to: 10930 },
      { from: 10940, to: 16383 },
    ],
    moves: [],
  });
  expect(formatRanges(view.lines.get(A)?.slots ?? [])).toBe('0-5460'); // importing is not owning
  expect(view.lines.get(A)?.moves).toEqual([{ slot: 93, way: 'from', peerId: B }]);
  expect(parseView(viewOf(A).replace('-<-', '->-')).lines.get(A)?.moves).toEqual([{ slot: 93, way: 'to', peerId: B }]);
  expect(view.lines.get(C)).toMatchObject({ role: 'replica', primaryId: A, slots: [] });
});

test('parseView accepts an empty host and an IPv6 host', () => {
  expect(parseView(`${A} :7000@17000 myself,master - 0 0 0 connected\n`).lines.get(A)).toMatchObject({
    host: '',
    port: 7000,
  });
  expect(parseView(`${A} ::1:7000@17000 myself,master - 0 0 0 connected\n`).lines.get(A)).toMatchObject({
    host: '::1',
  });
});

test('mergeViews() reports no disagreements if all nodes return the same topology', () => {
  const topology = mergeViews([A, B, C].map((self) => parseView(viewOf(self))));
  expect([...topology.members.keys()]).toEqual([A, B, C]);
  expect(topology.disputes).toEqual([]);
  expect(topology.unqueried).toEqual([]);
  expect(topology.slotsCovered).toBe(5461 + 5462 + 1 + 5444);
  expect(formatRanges(uncoveredSlots(topology))).toBe('10923-10929 10931-10939');
});

test('a slot that two primaries claim counts once', () => {
  const claims = [A, B].map((id) => parseView(`${id} :7000@17000 myself,master - 0 0 1 connected 0-9999\n`));
  expect(mergeViews(claims).slotsCovered).toBe(10_000);
});

test.each<[string, (line: string) => string, string]>([
  ['an unknown node', (line) => (line.startsWith(B) ? '' : line), '127.0.0.1:7000 does not know 127.0.0.1:7001'],
  [
    'a handshake',
    (line) => line.replace(/^(b+ \S+) master/, '$1 handshake'),
    '127.0.0.1:7000 is still in a handshake with 127.0.0.1:7001',
  ],
  [
    'a failure',
    (line) => line.replace(/^(b+ \S+) master/, '$1 master,fail'),
    '127.0.0.1:7000 has a FAIL flag for 127.0.0.1:7001',
  ],
  [
    'a PFAIL flag',
    (line) => line.replace(/^(b+ \S+) master/, '$1 master,fail?'),
    '127.0.0.1:7000 suspects 127.0.0.1:7001',
  ],
  [
    'no link',
    (line) => line.replace(/^(b.*) connected/, '$1 disconnected'),
    '127.0.0.1:7000 has no link to 127.0.0.1:7001',
  ],
  [
    'an outdated role',
    (line) => line.replace(/^(c+ \S+) slave a+/, '$1 master -'),
    '127.0.0.1:7000 has an outdated role for 127.0.0.1:7002',
  ],
  [
    'an outdated primary',
    (line) => line.replace(/^(c+ \S+) slave a+/, `$1 slave ${B}`),
    '127.0.0.1:7000 has an outdated role for 127.0.0.1:7002',
  ],
  [
    'outdated slots',
    (line) => line.replace('10922 10930', '10922'),
    '127.0.0.1:7000 has outdated slots for 127.0.0.1:7001',
  ],
])('mergeViews() reports a disagreement between nodes: %s', (_, change, expected) => {
  const topology = mergeViews([parseView(viewOf(A, change)), parseView(viewOf(B)), parseView(viewOf(C))]);
  expect(topology.disputes.map(describeDispute)).toEqual([expected]);
});

test('mergeViews() lists a node whose CLUSTER NODES output is missing as unqueried, unless it is in a handshake', () => {
  const views = [parseView(viewOf(A)), parseView(viewOf(B))];
  expect(mergeViews(views).unqueried.map(({ id }) => id)).toEqual([C]);
  const shaking = (line: string) => line.replace(/^(c+ \S+) slave/, '$1 handshake');
  expect(mergeViews([parseView(viewOf(A, shaking)), parseView(viewOf(B, shaking))]).unqueried).toEqual([]);
});

test.each([
  [`slave ${'b'.repeat(40)}`, 'no replica has taken over yet'],
  ['master -', 'has no running replica'],
])('the slots of an unreachable primary are told from unassigned slots (%#)', (role, outlook) => {
  const view = parseView(
    `${'a'.repeat(40)} 127.0.0.1:7000@17000 myself,${role} 0 0 1 connected\n` +
      `${'b'.repeat(40)} 127.0.0.1:7001@17001 master - 0 0 2 disconnected 0-15999\n`,
  );
  expect(describeUnservedSlots(mergeViews([view]))).toEqual([
    `16000 slots are not served: their primary 127.0.0.1:7001 is unreachable, and ${outlook}`,
    '384 slots have no owner',
  ]);
});
