/**
 * A lesson on PFAIL and FAIL. The cluster has no replicas, so no failover happens and the student can see the FAIL flag
 * being cleared.
 */
import type { Attempt, Lesson } from './lesson.js';
import { correct, incorrect, standingKills } from './checks.js';
import { allServe, FIXED_DURATION, join, kill, nodeOf, split, THREE_PRIMARIES, type, until } from './helpers.js';

/** When the question is asked, the reports about 7002 from the last scenes have not been withdrawn yet. */
function explainFail(failed: string, dead: readonly string[], { history }: Attempt): string {
  const other = dead.find((name) => name !== failed);
  const hasReported = history.turns.some(({ who, text }) => who === other && text.startsWith(`marks ${failed} `));
  if (failed !== '7002' || other === undefined || hasReported)
    return `Two primaries had time to agree, so ${failed} is FAIL.`;
  return `${other} died before it withdrew its earlier report about 7002, so 7002 is FAIL. Keep 7002 alive.`;
}

export const SUSPICION: Lesson = {
  name: 'suspicion',
  title: 'PFAIL and FAIL',
  summary: 'PFAIL is the view of one node. FAIL needs the agreement of a majority of the primaries.',
  terms: [
    { term: 'node timeout', definition: 'How long a node waits for a PONG before it suspects a failure.' },
    { term: 'PFAIL', definition: 'Possible failure: one node’s own view that another node is unreachable.' },
    { term: 'FAIL', definition: 'A failure that a majority of the primaries has reported.' },
    { term: 'quorum', definition: 'The number of primaries that must agree: more than half.' },
  ],
  setup: THREE_PRIMARIES,
  scenes: [
    {
      leadIn: 'The link between 7001 and 7002 is cut.',
      text: '7001 and 7002 mark each other PFAIL.',
      detail: 'Each waits for the node timeout of 2.5 seconds. PFAIL means possible failure.',
      focus: ['7001', '7002'],
      facts: ['heartbeats'],
      actions: split(['7001'], ['7002']),
      ...until(
        (snapshot) =>
          nodeOf(snapshot, '7001').suspects.includes('7002') && nodeOf(snapshot, '7002').suspects.includes('7001'),
        8000,
      ),
    },
    {
      text: 'One node’s suspicion is not enough.',
      detail: '7003 still reaches both nodes, so the quorum of two primaries is not met and nothing happens.',
      focus: ['7003'],
      facts: ['heartbeats'],
      actions: [],
      ...FIXED_DURATION,
    },
    {
      leadIn: 'The link is restored.',
      text: 'The link is restored, and one PONG clears PFAIL.',
      detail: 'No slot changed its owner, and the cluster never stopped serving.',
      focus: ['7001', '7002'],
      facts: ['heartbeats'],
      actions: join(['7001'], ['7002']),
      ...until(({ nodes }) => nodes.every(({ suspects }) => suspects.length === 0), 4000),
    },
    {
      leadIn: '7002 is killed, and the others wait for its PONG.',
      text: '7002 is down, and a quorum turns PFAIL into FAIL.',
      detail: 'Both 7001 and 7003 report the failure. Two of three primaries are a majority.',
      focus: ['7002'],
      facts: ['heartbeats'],
      actions: [kill('7002')],
      ...until((snapshot) => ['7001', '7003'].every((name) => nodeOf(snapshot, name).failed.includes('7002')), 8000),
    },
    {
      text: '7002 has no replica, so the whole cluster is down.',
      detail: 'A third of the slots is not served. Even 7001 rejects a write with CLUSTERDOWN.',
      focus: ['7001', '7003'],
      key: 'moon',
      actions: [type('7001', 'SET moon full')],
      ...FIXED_DURATION,
    },
    {
      leadIn: '7002 restarts, but it is still marked FAIL.',
      text: 'FAIL is cleared, and the cluster is up again.',
      detail: 'The other nodes wait for a while before they clear the FAIL flag of a primary.',
      focus: ['7002'],
      isLong: true,
      facts: ['heartbeats'],
      actions: [{ kind: 'start', node: '7002' }],
      ...until(allServe, 12_000),
    },
  ],
  question: {
    text: 'Kill nodes so that they are marked PFAIL but can never be marked FAIL.',
    given: 'Leave 7002 running, because the reports of its last failure still count.',
    hint: 'FAIL needs reports from two of the three primaries. Each report takes a node timeout, so be quick.',
    goal: 'dead nodes that stay PFAIL permanently',
    check(attempt) {
      const dead = standingKills(attempt).map(({ name }) => name);
      const survivors = attempt.now.nodes.filter(({ life, slots }) => life !== 'dead' && slots.length > 0);
      const [survivor] = survivors;
      if (survivor === undefined) return incorrect('No primary is left to mark the others.');
      const failed = dead.find((name) => survivor.failed.includes(name));
      if (failed !== undefined) return incorrect(explainFail(failed, dead, attempt));
      if (survivors.length > 1 || dead.length < 2 || dead.some((name) => !survivor.suspects.includes(name)))
        return null;
      return correct(`${survivor.name} suspects both nodes, but one primary of three is not a quorum.`);
    },
    solution: () => [kill('7001'), kill('7003')],
  },
};
