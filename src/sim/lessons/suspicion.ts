/**
 * A lesson on PFAIL and FAIL. The cluster has no replicas, so no failover happens and the student can see the FAIL flag
 * being cleared.
 */
import type { Lesson } from './lesson.js';
import { allServe, FIXED_DURATION, join, nodeOf, split, THREE_PRIMARIES, type, until } from './helpers.js';

export const SUSPICION: Lesson = {
  name: 'suspicion',
  title: 'PFAIL and FAIL',
  summary: 'PFAIL is the view of one node. FAIL needs the agreement of a majority of the primaries.',
  setup: THREE_PRIMARIES,
  scenes: [
    {
      text: 'The link between 7001 and 7002 is cut. After the node timeout of 2.5 seconds, each marks the other PFAIL.',
      actions: split(['7001'], ['7002']),
      ...until(
        (snapshot) =>
          nodeOf(snapshot, '7001').suspects.includes('7002') && nodeOf(snapshot, '7002').suspects.includes('7001'),
        8000,
      ),
    },
    {
      text: 'PFAIL means possible failure. 7003 still reaches both nodes, so the quorum of two is not met and nothing happens.',
      actions: [],
      ...FIXED_DURATION,
    },
    {
      text: 'The link is restored. A single PONG clears the PFAIL flag.',
      actions: join(['7001'], ['7002']),
      ...until(({ nodes }) => nodes.every(({ suspects }) => suspects.length === 0), 4000),
    },
    {
      text: '7002 is killed. Both 7001 and 7003 report the failure. Two of three primaries form a quorum, so 7002 is marked FAIL.',
      actions: [{ kind: 'kill', node: '7002' }],
      ...until((snapshot) => ['7001', '7003'].every((name) => nodeOf(snapshot, name).failed.includes('7002')), 8000),
    },
    {
      text: '7002 has no replica, so its slots are not served and the whole cluster is down. 7001 rejects a write with CLUSTERDOWN.',
      actions: [type('7001', 'SET moon full')],
      ...FIXED_DURATION,
    },
    {
      text: '7002 restarts and replies to pings. After a delay, the other nodes clear the FAIL flag and the cluster is up.',
      actions: [{ kind: 'start', node: '7002' }],
      ...until(allServe, 12_000),
    },
  ],
  task: 'Kill 7001 and 7003 at the same time. Does 7002 mark them FAIL? Use “Why?” in its panel to find out.',
};
