/**
 * Tests `remainingSteps`, which computes the commands that are still needed to form a cluster from partly configured
 * nodes.
 */
import { describe, expect, test } from 'vitest';
import { describeRemaining, isDone, type Remaining, remainingSteps } from '../../../src/deploy/up/remaining.js';
import { formatRanges } from '../../../src/slots/role-plan.js';
import { parseView, type View } from '../../../src/parsers/topology.js';

const SIX = { nodes: 6, replicas: 1 };
const PORTS = [7000, 7001, 7002, 7003, 7004, 7005];
const SHARES = ['0-5460', '5461-10922', '10923-16383'];

interface NodeSpec {
  slots?: string;
  /** The index of the primary. */
  follows?: number;
  port?: number;
}

const idOf = (index: number) => String(index + 1).repeat(40);

/** Builds the view of each node. `knows` decides which other nodes appear in it. */
function views(specs: NodeSpec[], knows: (viewer: number, other: number) => boolean = () => true): View[] {
  return specs.map((_, viewer) => {
    const lines = specs.flatMap((spec, index) => {
      if (index !== viewer && !knows(viewer, index)) return [];
      const port = spec.port ?? PORTS[index] ?? 0;
      const role = spec.follows === undefined ? 'master -' : `slave ${idOf(spec.follows)}`;
      const flags = index === viewer ? `myself,${role}` : role;
      const epoch = spec.slots ? index + 1 : 0;
      return [
        `${idOf(index)} 127.0.0.1:${port}@${port + 10000} ${flags} 0 0 ${epoch} connected ${spec.slots ?? ''}`.trim(),
      ];
    });
    return parseView(`${lines.join('\n')}\n`);
  });
}

const primary = (slots: string): NodeSpec => ({ slots });
const replica = (follows: number): NodeSpec => ({ follows });
const COMPLETE = [...SHARES.map(primary), replica(0), replica(1), replica(2)];
const EMPTY: NodeSpec[] = [{}, {}, {}, {}, {}, {}];
const nobody = () => false;

function describeSteps(remaining: Remaining): string[] {
  return [
    ...remaining.epochs.map(({ node, epoch }) => `epoch ${epoch} to ${node}`),
    ...remaining.slots.map(({ node, ranges }) => `${formatRanges(ranges)} to ${node}`),
    ...remaining.follows.map((one) => `${one.replica} follows ${one.primary}`),
  ];
}

test('remainingSteps() plans config epochs, slot assignments, CLUSTER MEETs and replicas for new nodes', () => {
  const remaining = remainingSteps(views(EMPTY, nobody), PORTS, SIX);
  expect(describeSteps(remaining)).toEqual([
    ...[0, 1, 2, 3, 4, 5].map((node) => `epoch ${node + 1} to ${node}`),
    ...SHARES.map((share, node) => `${share} to ${node}`),
    '3 follows 0',
    '4 follows 1',
    '5 follows 2',
  ]);
  expect(remaining.meetings).toHaveLength(15);
  expect(describeRemaining(remaining)).toBe('all slots, 15 introductions, 3 replicas');
  const one = {
    ...remaining,
    slots: [],
    meetings: remaining.meetings.slice(0, 1),
    follows: remaining.follows.slice(0, 1),
  };
  expect(describeRemaining(one)).toBe('1 introduction, 1 replica');
});

test('remainingSteps() returns no steps for a fully configured cluster', () => {
  expect(isDone(remainingSteps(views(COMPLETE), PORTS, SIX))).toBe(true);
});

test('remainingSteps() returns no steps for a fully configured cluster whose roles changed in a failover', () => {
  const specs = [
    replica(3),
    primary(SHARES[1] ?? ''),
    primary(SHARES[2] ?? ''),
    primary(SHARES[0] ?? ''),
    replica(1),
    replica(2),
  ];
  expect(isDone(remainingSteps(views(specs), PORTS, SIX))).toBe(true);
});

describe('remainingSteps() for a partly configured cluster', () => {
  test.each<[string, NodeSpec[], string[]]>([
    ['the replicas are missing', [...SHARES.map(primary), {}, {}, {}], ['3 follows 0', '4 follows 1', '5 follows 2']],
    ['one replica is missing', COMPLETE.with(4, {}), ['4 follows 1']],
    ['the last slot range is unassigned', COMPLETE.with(2, {}), ['10923-16383 to 2']],
    ['part of a slot range is unassigned', COMPLETE.with(0, primary('0-99 200-5460')), ['100-199 to 0']],
    [
      'the planned owner of unassigned slots is now a replica',
      [replica(3), primary(SHARES[1] ?? ''), primary(SHARES[2] ?? ''), primary('0-99'), replica(1), replica(2)],
      ['100-5460 to 1'],
    ],
    [
      'an empty primary is assigned to the primary with the fewest replicas',
      [{}, primary(SHARES[1] ?? ''), primary(SHARES[2] ?? ''), primary(SHARES[0] ?? ''), replica(1), replica(2)],
      ['0 follows 3'],
    ],
  ])('plans only the missing steps when %s', (_, specs, expected) => {
    expect(describeSteps(remainingSteps(views(specs), PORTS, SIX))).toEqual(expected);
  });

  test('plans one CLUSTER MEET when a node does not know another node', () => {
    const apart = (viewer: number, other: number) => !(viewer === 4 && other === 1);
    expect(remainingSteps(views(COMPLETE, apart), PORTS, SIX).meetings).toEqual([{ from: 4, to: 1 }]);
  });

  test('plans a CLUSTER MEET with every other node when the port of a node has changed', () => {
    const moved = PORTS.map((port) => (port === 7005 ? 7105 : port));
    const remaining = remainingSteps(views(COMPLETE), moved, SIX);
    expect(remaining.meetings.map(({ from }) => from)).toEqual([5, 5, 5, 5, 5]);
    expect(describeSteps(remaining)).toEqual([]);
  });
});

test('remainingSteps() does not set the config epoch of a node that already knows other nodes', () => {
  const remaining = remainingSteps(views(EMPTY), PORTS, SIX); // they know each other
  expect(remaining.epochs).toEqual([]);
  expect(remaining.slots).toHaveLength(3);
});
