/**
 * A lesson on WAIT, which reports how many replicas have a write. A failover then shows why that number matters. Only
 * the link to the replica is cut, so the primary is not marked FAIL before it is killed.
 */
import type { Lesson } from './lesson.js';
import { correct, errorCode, incorrect, lastCommand } from './checks.js';
import {
  after,
  FIXED_DURATION,
  isServingPrimary,
  kill,
  lastReplyIs,
  start,
  THREE_PRIMARIES,
  type,
  until,
  visit,
} from './helpers.js';

/** The common write commands of each data type. */
const WRITE = /^\s*(\w*(set|incr|decr|push|add|del)\w*|append|unlink)\s/i;

export const WAIT: Lesson = {
  name: 'wait',
  title: 'Asynchronous replication and WAIT',
  summary: 'OK means that the primary has applied a write. WAIT reports how many replicas have acknowledged it.',
  terms: [
    {
      term: 'asynchronous replication',
      definition: 'The primary replies to a write without waiting for its replicas.',
    },
    {
      term: 'WAIT',
      definition: 'A command that blocks until replicas have the connection’s writes, and returns their number.',
    },
  ],
  setup: { ...THREE_PRIMARIES, replicasEach: 1 },
  scenes: [
    {
      text: 'WAIT confirms that one replica has the write.',
      detail: 'With asynchronous replication, OK only means that the primary has applied SET moon full.',
      focus: ['7001', '7004'],
      key: 'moon',
      facts: ['value'],
      actions: [type('7001', 'SET moon full'), type('7001', 'WAIT 1 500')],
      ...FIXED_DURATION,
    },
    {
      leadIn: 'The link to the replica is cut, and a client writes again.',
      text: 'The SET gets OK, but WAIT returns 0.',
      detail: 'The link to the replica is cut, so only 7001 has the new value of moon.',
      focus: ['7001', '7004'],
      key: 'moon',
      facts: ['value'],
      actions: [
        { kind: 'cut', from: ['7001'], to: ['7004'] },
        type('7001', 'SET moon new'),
        type('7001', 'WAIT 1 500'),
      ],
      ...FIXED_DURATION,
      shows: after(550),
    },
    {
      leadIn: '7001 is killed, and a failover begins.',
      text: '7004 is promoted, with the old value of moon.',
      detail: '7004 has only the writes that reached it.',
      focus: ['7004'],
      key: 'moon',
      facts: ['value'],
      actions: [kill('7001')],
      ...until((snapshot) => isServingPrimary(snapshot, '7004'), 8000),
    },
    {
      leadIn: 'A client reads moon.',
      text: 'The confirmed write survives, and the other is lost.',
      detail: 'GET moon returns “full”. WAIT did not prevent the loss, but it warned the client.',
      focus: ['7004'],
      key: 'moon',
      facts: ['value'],
      actions: [visit('7002', 'GET moon')],
      ...FIXED_DURATION,
      shows: (snapshot) => lastReplyIs(snapshot, '"full"'),
    },
  ],
  question: {
    text: 'Make a write on 7004 for which WAIT returns 1.',
    hint: '7004 needs a replica that can reach it, so clear the active faults. Then enter SET moon new and WAIT 1 500.',
    goal: 'a write on 7004, and then a WAIT there that returns 1',
    check(attempt) {
      const wait = lastCommand(attempt, /^wait\s/i);
      if (wait === undefined) return null;
      if (wait.node !== '7004') return incorrect(`${wait.node} counts only its own replicas.`);
      if (wait.reply === '(integer) 0')
        return incorrect('No replica has the write. Is 7001 running, and is its link to 7004 restored?');
      if (!wait.reply.startsWith('(integer)')) return null;
      const { commands } = attempt.history;
      const hasWritten = commands
        .slice(0, commands.indexOf(wait))
        .some((one) => one.node === '7004' && one.via === wait.via && WRITE.test(one.line) && errorCode(one) === null);
      if (!hasWritten)
        return incorrect('WAIT confirms the earlier writes of its connection. Enter SET moon new first.');
      return correct('7001 is now the replica of 7004, and it has acknowledged your write.');
    },
    solution: () => [
      start('7001'),
      { kind: 'mend', from: ['7001'], to: ['7004'] },
      type('7004', 'SET moon new'),
      type('7004', 'WAIT 1 0'),
    ],
  },
};
