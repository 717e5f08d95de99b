/**
 * A lesson on a manual failover that loses no writes while clients keep writing. The old primary is then stopped for
 * maintenance, which is the usual purpose of a manual failover.
 */
import type { History, Lesson } from './lesson.js';
import { correct, incorrect, lastCommand, wasKilled } from './checks.js';
import {
  after,
  allServe,
  FIXED_DURATION,
  inFlight,
  isServingPrimary,
  kill,
  nodeOf,
  replicates,
  start,
  THREE_PRIMARIES,
  type,
  until,
} from './helpers.js';

const FAILOVER = /^cluster\s+failover/i;

/** Returns the accepted failovers, from a node's panel or from its console. */
function failoversIn({ actions, commands }: Pick<History, 'actions' | 'commands'>): { node: string; how: string }[] {
  const typed = commands
    .filter(({ line, reply }) => FAILOVER.test(line.trim()) && reply === 'OK')
    .map(({ node, line }) => ({ node, how: /force|takeover/i.exec(line)?.[0] ?? 'PLAIN' }));
  return [...actions.filter((action) => action.kind === 'failover'), ...typed];
}

export const HANDOVER: Lesson = {
  name: 'handover',
  title: 'Manual failover',
  summary: 'CLUSTER FAILOVER swaps a primary and its replica while clients write, without losing a write.',
  terms: [
    {
      term: 'manual failover',
      definition: 'A planned swap of a primary and its replica, started with CLUSTER FAILOVER.',
    },
    {
      term: 'replication offset',
      definition: 'The number of bytes of the primary’s write stream that a node has applied.',
    },
  ],
  setup: { ...THREE_PRIMARIES, replicasEach: 1, clients: 6 },
  scenes: [
    {
      text: '7001 needs maintenance while six clients are writing.',
      detail: 'A manual failover lets its replica 7004 take over first.',
      focus: ['7001', '7004'],
      actions: [],
      ...FIXED_DURATION,
      shows: after(1000),
    },
    {
      text: '7004 receives CLUSTER FAILOVER and asks 7001 to pause.',
      detail: '7004 requests votes only when its replication offset has caught up with that of 7001.',
      focus: ['7004', '7001'],
      facts: ['offset'],
      actions: [{ kind: 'failover', node: '7004', how: 'PLAIN' }],
      ...until((snapshot) => nodeOf(snapshot, '7004').election !== null || isServingPrimary(snapshot, '7004'), 5000),
      shows: inFlight(({ look }) => look === 'failover-start'),
    },
    {
      text: 'Writes to 7001 wait, so none can be lost.',
      detail: 'A client sends a SET to 7001 and gets no reply yet.',
      focus: ['7001'],
      key: 'score',
      actions: [type('7001', 'SET score 12')],
      ...until((snapshot) => isServingPrimary(snapshot, '7004'), 5000),
      shows: after(20),
    },
    {
      leadIn: '7004 is promoted.',
      text: '7004 is promoted, and the waiting write is redirected.',
      detail: '7001 becomes a replica and replies with MOVED, so the client can retry on 7004.',
      focus: ['7004', '7001'],
      key: 'score',
      actions: [],
      ...until((snapshot) => replicates(snapshot, '7001', '7004') && allServe(snapshot), 5000),
    },
    {
      text: '7001 is stopped, and the cluster keeps serving.',
      detail: 'The clients have lost no writes.',
      focus: ['7001'],
      actions: [kill('7001')],
      ...FIXED_DURATION,
    },
    {
      text: '7001 returns as a replica of 7004.',
      detail: 'It has no data after the restart, so it does a full sync.',
      focus: ['7001', '7004'],
      facts: ['keys'],
      actions: [start('7001')],
      ...until((snapshot) => nodeOf(snapshot, '7001').keys > 0, 6000),
    },
  ],
  question: {
    text: 'Make 7001 the primary again without risking a write. Which node must get the command?',
    hint: 'CLUSTER FAILOVER goes to the node that is to be promoted.',
    goal: 'a manual failover that promotes 7001 and risks no write',
    check(attempt) {
      const { history, now } = attempt;
      const modes = failoversIn(history).flatMap(({ node, how }) => (node === '7001' ? [how] : []));
      if (modes.some((how) => how !== 'PLAIN'))
        return incorrect('FORCE and TAKEOVER do not wait for the replica to catch up, so they can lose writes.');
      const isPromoted = isServingPrimary(now, '7001');
      const hasFailed = history.turns.some(({ text }) => text === 'marks 7004 as FAIL');
      if (isPromoted && (hasFailed || wasKilled(attempt, '7004')))
        return incorrect('7001 replaced a failed primary. Such a failover can lose the last writes.');
      if (isPromoted && modes.length > 0)
        return correct('The replica starts a manual failover. 7004 paused writes until 7001 had all of them.');
      const target = lastCommand(attempt, FAILOVER)?.node ?? failoversIn(attempt).at(-1)?.node ?? '7001';
      return target === '7001' ? null : incorrect(`${target} got the command, and cannot promote another node.`);
    },
    solution: () => [type('7001', 'CLUSTER FAILOVER')],
  },
};
