/** What a node does when its links break and return: during a handshake, a check of its primary, or a stall. */
import { describe, expect, test } from 'vitest';
import { MESSAGE_FLAG } from '../../../src/gossip/bus/packet-layout.js';
import { NEVER } from '../../../src/gossip/node-table.js';
import { NOW, receive, runningView, TIMEOUT } from '../stage/one-view.js';

const TICK = { kind: 'Tick' };
const VERIFY = { kind: 'VerifyPrimary' };
const MEET = { kind: 'AdminCommand', command: { name: 'MEET', ip: '10.0.0.9', port: 7000, busPort: 17_000 } };

const send = (event) => (view) => view.handle(event);
const ping = (name) => (view) => receive(view, 'PING', name);
const pong = (name) => (view) => receive(view, 'PONG', name);
const breakLink = (view) => view.handle({ kind: 'LinkDown', link: view.b.link, reason: 'closed' });
const breakInboundLink = (view) => view.handle({ kind: 'LinkDown', link: view.b.inboundLink, reason: 'closed' });
const linkUp = (view) => view.handle({ kind: 'LinkUp', link: view.b.link });
const RECONNECT = [breakLink, send(TICK), linkUp];

function tickAfter(view, ms) {
  view.now += ms;
  return view.handle(TICK);
}

test.each([
  ['before its link breaks', [send(VERIFY), ...RECONNECT]],
  ['without a link', [breakLink, send(VERIFY), send(TICK), linkUp]],
  ['while its link connects', [breakLink, send(TICK), send(VERIFY), linkUp]],
  ['on a new link', [...RECONNECT, pong('b'), send(VERIFY)]],
])('a replica that checks its primary %s does not wait for the PONGs that were lost', (_, events) => {
  const view = runningView('b1').change({ b: { unanswered: 2 } });
  for (const event of events) event(view);
  expect(receive(view, 'PONG', 'b').kinds).toContain('PrimaryVerified');
});

test.each([
  ['a PONG of a voter', 0, [pong('b')], 'serves'],
  ['a PING of a voter', 0, [ping('b')], 'holds'],
  ['PONGs of nodes without slots', 0, [pong('b1'), pong('empty')], 'holds'],
  ['an old PONG of each voter', 1, [pong('b'), pong('c')], 'holds'],
  ['two old PONGs of one voter', 2, [pong('b'), pong('b')], 'holds'],
  ['a new PONG after those', 2, [pong('b'), pong('b'), pong('b')], 'serves'],
  ['the first PONG on a new link', 2, [...RECONNECT, pong('b')], 'serves'],
])('whether a stalled primary holds commands after %s', (_, unanswered, events, expected) => {
  const view = runningView('a').change({ b: { unanswered }, c: { unanswered }, state: { tickedAt: NOW - TIMEOUT } });
  expect(view.handle(TICK).sent).toEqual({ PING: ['b', 'c'] });
  for (const event of events) event(view);
  expect([view.state.health.state, view.state.doubt === null ? 'serves' : 'holds']).toEqual(['ok', expected]);
});

describe('an inbound link', () => {
  test('replaces the earlier one of its node, and of no other', () => {
    const view = runningView('a');
    for (const name of ['b', 'c']) receive(view, 'PING', name);
    const [old, other] = [view.b.inboundLink, view.c.inboundLink];
    expect(receive(view, 'PING', 'b').find('CloseLink').link).toBe(old);
    expect(receive(view, 'PING', 'c', { link: other }).kinds).toEqual(['Send']);
  });

  test('breaks without an effect on the outbound link or the ping timer', () => {
    const view = runningView('a');
    const { link } = view.b;
    receive(view, 'PING', 'b');
    breakInboundLink(view);
    expect(view.b).toMatchObject({ link, inboundLink: null, pingSentAt: NEVER });
  });
});

describe('a handshake', () => {
  test.each([
    [100, 1000],
    [TIMEOUT, TIMEOUT],
  ])('under a node timeout of %i ms may take %i ms', (nodeTimeoutMs, limitMs) => {
    const view = runningView('a').change({ options: { nodeTimeoutMs } });
    view.handle(MEET);
    const isOpen = [limitMs, 1].map((ms) => {
      tickAfter(view, ms);
      return view.state.table.all().some((node) => node.inHandshake);
    });
    expect(isOpen).toEqual([true, false]);
  });

  test('repeats a MEET that may have been lost with its link, and marks it', () => {
    const view = runningView('a');
    view.handle(MEET);
    const types = [1, 2].map(() => {
      const { link } = view.handle(TICK).find('Connect');
      const { packet } = view.handle({ kind: 'LinkUp', link }).find('Send');
      view.handle({ kind: 'LinkDown', link, reason: 'closed' });
      return [packet.type, packet.sender.messageFlags];
    });
    expect(types).toEqual([
      ['MEET', 0],
      ['MEET', MESSAGE_FLAG.repeated],
    ]);
  });
});
