/** A lesson on what the cluster proxy hides from a client, and on the limits that it cannot hide. */
import { correct, errorCode, incorrect } from './checks.js';
import {
  FIXED_DURATION,
  inFlight,
  kill,
  lastReplyIs,
  nodeOf,
  owns,
  THREE_PRIMARIES,
  type,
  until,
  visit,
} from './helpers.js';
import type { Lesson } from './lesson.js';

const PROXY_NODE = '7777';
/** The slot of `user:1`. */
const SLOT = 10_778;

export const PROXY: Lesson = {
  name: 'proxy',
  title: 'What a proxy hides',
  summary: 'A proxy makes a cluster look like one server. It hides redirections and failovers, but not every limit.',
  terms: [
    { term: 'proxy', definition: 'A process that keeps the slot map and routes requests on behalf of its clients.' },
    { term: 'atomic', definition: 'An atomic command takes effect as a whole. No client can see a part of it.' },
  ],
  // With this node timeout, the failover ends before the client's request times out.
  setup: { ...THREE_PRIMARIES, replicasEach: 1, proxy: true, conf: ['cluster-node-timeout 1000'] },
  scenes: [
    {
      text: 'The client talks only to the proxy, which hides the slots.',
      detail: 'The proxy on port 7777 hashes user:1 and forwards the SET to 7002. The client gets a plain OK.',
      focus: [PROXY_NODE, '7002'],
      key: 'user:1',
      actions: [visit(PROXY_NODE, 'SET user:1 Ada')],
      ...FIXED_DURATION,
      shows: (snapshot) => lastReplyIs(snapshot, 'OK'),
    },
    {
      text: 'The proxy splits an MSET whose keys are on three nodes.',
      detail: 'A node would reply with CROSSSLOT. The three parts run separately, so this MSET is not atomic.',
      focus: [PROXY_NODE, '7001', '7002', '7003'],
      actions: [visit(PROXY_NODE, 'MSET moon full user:2 Grace city Rome')],
      ...FIXED_DURATION,
      shows: (snapshot) => lastReplyIs(snapshot, 'OK'),
    },
    {
      leadIn: 'A tool starts to migrate the slot of user:1.',
      text: 'The slot of user:1 migrates from 7002 to 7003.',
      detail: 'The client knows nothing about slots, so it has no slot map that could become stale.',
      focus: ['7002', '7003'],
      key: 'user:1',
      actions: [{ kind: 'move', from: '7002', to: '7003', slots: [SLOT, SLOT] }],
      ...until((snapshot) => owns(snapshot, '7003', SLOT) && !owns(snapshot, '7002', SLOT), 8000),
      shows: inFlight(({ name }) => name === 'RESTORE-ASKING'),
    },
    {
      leadIn: 'The client reads user:1, and the proxy asks the old owner.',
      text: 'The proxy hides MOVED: the client just gets “Ada”.',
      detail: '7002 redirects the proxy, which retries on 7003 and updates its slot map.',
      focus: [PROXY_NODE, '7002', '7003'],
      key: 'user:1',
      actions: [visit(PROXY_NODE, 'GET user:1')],
      ...FIXED_DURATION,
      shows: (snapshot) => lastReplyIs(snapshot, '"Ada"'),
    },
    {
      leadIn: '7001 is killed, and the client asks for one of its keys.',
      text: 'The proxy holds the GET until 7004 has replaced 7001.',
      detail: 'The client keeps its connection and sees no error, only a slow reply.',
      focus: [PROXY_NODE, '7001', '7004'],
      key: 'moon',
      actions: [kill('7001'), visit(PROXY_NODE, 'GET moon')],
      ...until((snapshot) => lastReplyIs(snapshot, '"full"'), 6000),
      shows: (snapshot) => nodeOf(snapshot, '7004').election !== null,
    },
    {
      text: 'The GET succeeds: the proxy has hidden the failover.',
      detail: 'But the proxy can fail too. It also adds a network hop, and it cannot make two nodes act atomically.',
      focus: ['7004'],
      key: 'moon',
      actions: [],
      ...FIXED_DURATION,
    },
  ],
  question: {
    text: 'Unmask the cluster: send the proxy a command that fails with CROSSSLOT.',
    hint: 'Use the console of 7777. moon and city are on different nodes. Which commands must change both at once?',
    goal: 'a CROSSSLOT error from the proxy',
    check(attempt) {
      const command = attempt.commands.at(-1);
      if (command === undefined) return null;
      if (command.node !== PROXY_NODE) return incorrect(`${command.node} is a cluster node. Send the command to 7777.`);
      if (errorCode(command) === 'CROSSSLOT')
        return correct('That command must be atomic, so the proxy cannot split it. Its keys still need a hash tag.');
      if (errorCode(command) !== null) return null;
      return incorrect('The proxy could route or split that command. Try one that moves data between two keys.');
    },
    solution: () => [type(PROXY_NODE, 'RENAME moon city')],
  },
};
