/**
 * Shows how heartbeats propagate a new node and a change of slot ownership. The key `opal` is in slot 5, one of the
 * migrated slots.
 */
import type { Lesson } from './lesson.js';
import { correct, incorrect, wasKilled } from './checks.js';
import { FIXED_DURATION, inFlight, owns, THREE_PRIMARIES, type, until } from './helpers.js';

export const GOSSIP: Lesson = {
  name: 'gossip',
  title: 'Heartbeats and gossip',
  summary: 'PING and PONG packets carry gossip, so a new node that meets one member becomes known to all members.',
  terms: [
    { term: 'heartbeat', definition: 'A PING or PONG packet on the cluster bus.' },
    { term: 'gossip', definition: 'The part of a heartbeat that describes other nodes.' },
  ],
  setup: { ...THREE_PRIMARIES, replicasEach: 1 },
  scenes: [
    {
      text: 'Nodes exchange heartbeats, even without clients.',
      detail: 'One node sends a PING over the cluster bus, and the other replies with a PONG.',
      focus: [],
      facts: ['heartbeats'],
      actions: [],
      ...FIXED_DURATION,
      shows: (snapshot, sinceMs) =>
        sinceMs >= 300 && ['ping', 'pong'].every((kind) => inFlight(({ look }) => look === kind)(snapshot)),
    },
    {
      text: 'Every heartbeat carries gossip about other nodes.',
      detail: 'Click a PING. Its header describes the sender, and its gossip section describes other nodes.',
      focus: [],
      facts: ['gossip'],
      actions: [],
      ...FIXED_DURATION,
      shows: inFlight(({ look }) => look === 'ping'),
    },
    {
      leadIn: 'The new node 7007 meets one node, 7001.',
      text: 'Through gossip, every node now knows 7007.',
      detail: 'The other nodes discover 7007 one after another.',
      focus: ['7007', '7001'],
      facts: ['knows', 'heartbeats'],
      actions: [{ kind: 'add' }],
      ...until(({ nodes }) => nodes.length === 7 && nodes.every(({ knows }) => knows.length === 6), 12_000),
    },
    {
      leadIn: 'A tool starts to migrate slots 5 and 6.',
      text: '7001 hands slots 5 and 6 to 7007.',
      detail: 'At first, only these two nodes know about the change.',
      focus: ['7001', '7007'],
      key: 'opal',
      actions: [{ kind: 'move', from: '7001', to: '7007', slots: [5, 6] }],
      ...until((snapshot) => owns(snapshot, '7007', 6) && !owns(snapshot, '7001', 6), 12_000),
    },
    {
      text: 'The heartbeats of 7007 announce its new slots.',
      detail: 'Each receiver updates its own slot map. The cluster has no central registry.',
      focus: ['7007'],
      facts: ['heartbeats'],
      actions: [],
      ...FIXED_DURATION,
      shows: inFlight(({ look, from }) => from === '7007' && (look === 'ping' || look === 'pong')),
    },
    {
      text: '7003 now redirects slot 5 to 7007.',
      detail: '7003 took no part in the migration. It learned about the new owner from a heartbeat.',
      focus: ['7003', '7007'],
      key: 'opal',
      actions: [type('7003', 'GET opal')],
      ...FIXED_DURATION,
    },
  ],
  question: {
    text: 'Make the other nodes suspect that 7003 has failed, without killing it.',
    hint: 'Nodes judge each other only by heartbeats. Click 7003 to see what you can do to it.',
    goal: 'most nodes to suspect 7003 while it is alive',
    check(attempt) {
      if (wasKilled(attempt, '7003')) return incorrect('7003 was killed, so a suspicion would be justified.');
      const { now, actions } = attempt;
      const others = now.nodes.filter(({ name }) => name !== '7003');
      const suspecting = others.filter(({ suspects, failed }) => [...suspects, ...failed].includes('7003'));
      if (suspecting.length > others.length / 2)
        return correct('Its PONG is 2.5 seconds overdue. A silent node looks exactly like a dead one.');
      const last = actions.at(-1);
      if (last?.kind !== 'resume' || last.node !== '7003' || suspecting.length > 0) return null;
      return incorrect('The pause was shorter than the node timeout of 2.5 seconds. Try a longer one.');
    },
    solution: () => [{ kind: 'pause', node: '7003' }],
  },
};
