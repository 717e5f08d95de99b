/** What one node's packets tell another about its configuration and forgotten nodes, and who gets its messages. */
import { describe, expect, test } from 'vitest';
import { encodePacket } from '../../src/gossip/bus/packet-codec.js';
import { FLAG, MESSAGE_FLAG } from '../../src/gossip/bus/packet-layout.js';
import { decoded } from './bus/golden-packets.js';
import { entryAbout, FAILED, ID, receive, restarted, runningView } from './stage/one-view.js';

const FROM_VALKEY = { flags: FLAG.replica | FLAG.supportsExtensions, messageFlags: MESSAGE_FLAG.extensions };
const IP = '10.0.0.9';
const DETAILS = { clientIpv4: '192.0.2.1', clientIpv6: 'fd00::1', clientPort: 40_001, clientTlsPort: 443 };

const valkeyView = (name) => runningView(name, 'valkey-9');
const configure = (view, changes) => view.handle({ kind: 'Configured', options: { ...view.options, ...changes } });

/** Delivers a heartbeat of the primary a through the codec. It is built for a peer with the header `peer`. */
function announce(from, to, peer = FROM_VALKEY) {
  const { sender, body } = decoded(encodePacket(receive(from, 'PING', 'a1', peer).find('Send').packet));
  return receive(to, 'PING', 'a', { ...sender, slots: [1], body });
}

test.each([
  [{ announceIp: IP }, { address: { ip: IP } }],
  [{ port: 7101 }, { address: { port: 7101, busPort: 17_001 } }],
  [{ busPort: 27_001 }, { address: { port: 7001, busPort: 27_001 } }],
  [{ plainPort: 8001 }, { address: { port: 7001, plainPort: 8001 } }],
  [{ hostname: 'a.example' }, { hostname: 'a.example' }],
  [{ noFailover: true }, { noFailover: true }],
  [{ details: DETAILS }, { details: DETAILS }],
])('after CONFIG SET of %j, the node and a peer agree, also after the peer restarts', (changes, expected) => {
  const [from, to] = ['a', 'b'].map(valkeyView);
  announce(from, to);
  configure(from, changes);
  announce(from, to);
  expect([from.a, to.a, restarted(to).table.get(ID.a)]).toMatchObject([expected, expected, expected]);
});

test.each([
  ['another setting', '', { nodeTimeoutMs: 5000 }, '127.0.0.1'],
  ['the removal of cluster-announce-ip', IP, { announceIp: '' }, ''],
])("this node's own IP after CONFIG SET of %s", (_, announceIp, changes, ip) => {
  const view = runningView('a');
  receive(view, 'PING', 'b');
  configure(view, { announceIp });
  configure(view, changes);
  expect(view.a.address.ip).toBe(ip);
});

test.each([
  ['lacks all of them', {}, FROM_VALKEY, {}],
  ['has another port', { ...DETAILS, clientPort: 40_002 }, FROM_VALKEY, { ...DETAILS, clientPort: 40_002 }],
  ['has no extensions, as after a restart', {}, {}, DETAILS],
])("a peer's addresses for clients after a heartbeat that %s", (_, details, peer, expected) => {
  const [from, to] = ['a', 'b'].map(valkeyView);
  configure(from, { details: DETAILS });
  announce(from, to);
  configure(from, { details });
  announce(from, to, peer);
  expect(to.a.details).toEqual(expected);
});

describe('a FORGET that spreads to the replica b1', () => {
  function spread(name, afterMs) {
    const [from, to] = ['a', 'b1'].map(valkeyView);
    from.handle({ kind: 'AdminCommand', command: { name: 'FORGET', nodeId: ID[name] } });
    from.now += afterMs;
    announce(from, to);
    return to;
  }

  test.each([
    ['a sibling', 'b2', 0, false],
    ['another primary', 'c', 0, false],
    ['its own primary', 'b', 0, true],
    ['itself', 'b1', 0, true],
    ['a node whose ban has ended', 'c', 60_001, true],
  ])('decides whether to keep %s', (_, name, afterMs, isKept) => {
    expect(spread(name, afterMs).state.table.get(ID[name]) !== null).toBe(isKept);
  });

  test('bans the node only for the rest of its minute', () => {
    const view = spread('c', 20_000);
    const isKnown = [40_000, 1].map((ms) => {
      view.now += ms;
      receive(view, 'PING', 'b', { entries: [entryAbout(view.c)] });
      return view.state.table.get(ID.c) !== null;
    });
    expect(isKnown).toEqual([false, true]);
  });
});

test.each([
  ['PUBLISHSHARD', 'b', {}, ['empty', 'b1', 'b2', 'b3']],
  ['PUBLISHSHARD', 'b2', {}, ['empty', 'b', 'b1', 'b3']],
  ['PUBLISHSHARD', 'b', { b1: { link: null }, b2: FAILED }, ['empty', 'b2', 'b3']],
  ['PUBLISH', 'b2', { a: { link: null }, c: FAILED }, ['empty', 'b', 'c', 'a1', 'b1', 'b3', 'c1']],
])('a %s on %s with %j reaches %j', (type, me, changes, names) => {
  const view = runningView(me).change(changes);
  const { find } = view.handle({ kind: 'Publish', batch: { type, count: 1, packets: new Uint8Array(24) } });
  expect(find('SendMessages').links).toEqual(names.map((name) => view[name].link));
});
