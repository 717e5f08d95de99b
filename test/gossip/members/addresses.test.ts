/** How the replica b1 learns addresses, and when it reconnects to its primary b. */
import { describe, expect, test } from 'vitest';
import { FLAG } from '../../../src/gossip/bus/packet-layout.js';
import { entryAbout, FAILED, ID, receive, runningView, SUSPECTED, TIMEOUT } from '../stage/one-view.js';

const OLD = { ip: '127.0.0.1', port: 7002, busPort: 17_002, plainPort: 0 };
const NO_ADDRESS = { ip: '', port: 0, busPort: 0, plainPort: 0 };
const IP = '10.0.0.9';
const TICK = { kind: 'Tick' };

const meet = (view, address) => view.handle({ kind: 'AdminCommand', command: { name: 'MEET', ...address } });
const gossip = (view, fields) => receive(view, 'PING', 'c', { entries: [entryAbout(view.b, fields)] });
const handshakes = ({ state }) => state.table.all().filter((node) => node.inHandshake);

function shakeHands(view, address) {
  meet(view, address);
  return receive(view, 'PONG', 'b', { ...address, ip: '', link: view.handle(TICK).find('Connect').link });
}

// As in Redis' `nodeUpdateAddressIfNeeded` and `clusterProcessGossipSection`.
describe.each([
  ['its connection', (view, { ip, ...ports }) => receive(view, 'PING', 'b', { remoteIp: ip, ...ports })],
  ['its announcement', (view, address) => receive(view, 'PING', 'b', { remoteIp: '10.0.0.1', ...address })],
  ['gossip during PFAIL', (view, address) => gossip(view.change({ b: SUSPECTED }), address)],
  ['gossip during FAIL', (view, address) => gossip(view.change({ b: FAILED }), address)],
  ['CLUSTER MEET', shakeHands],
])('a restarted primary that is found through %s', (_, learn) => {
  test.each([
    ['a new IP and the same ports', { ip: IP }, true],
    ['a new client port', { port: 7102 }, true],
    ['a new bus port', { busPort: 17_102 }, false],
  ])('is reached at %s', (_, change, reconnects) => {
    const view = runningView('b1');
    const address = { ...OLD, ...change };
    const { ip, port, busPort } = address;
    expect(learn(view, address).find('RoleChanged')?.primary).toEqual(reconnects ? { id: ID.b, ip, port } : undefined);
    expect([view.b.address, handshakes(view)]).toEqual([address, []]);
    expect(view.handle(TICK).find('Connect')).toMatchObject({ nodeId: ID.b, ip, busPort });
  });

  test('keeps its link at the same address', () => {
    const view = runningView('b1');
    const { link } = view.b;
    expect([learn(view, OLD).find('RoleChanged'), view.b.link]).toEqual([undefined, link]);
  });

  test.each(['a', 'a1'])('is not followed by %s', (me) => {
    const view = runningView(me);
    expect([learn(view, { ...OLD, ip: IP }).find('RoleChanged'), view.b.address.ip]).toEqual([undefined, IP]);
  });
});

test('a new plaintext port is adopted and saved', () => {
  const view = runningView('b1');
  expect([receive(view, 'PING', 'b', { plainPort: 6002 }).saved, view.b.address.plainPort]).toEqual(['soon', 6002]);
});

test.each([
  ['gossip about a node that answers', {}, (view) => gossip(view, { ip: IP })],
  ['gossip with PFAIL', FAILED, (view) => gossip(view, { ip: IP, flags: FLAG.suspected })],
  ['gossip with FAIL', FAILED, (view) => gossip(view, { ip: IP, flags: FLAG.failed })],
  ['gossip with noaddr', FAILED, (view) => gossip(view, { ip: IP, flags: FLAG.noAddress })],
  ['gossip without an IP', FAILED, (view) => gossip(view, { ip: '' })],
  ['a PING without an IP', {}, (view) => receive(view, 'PING', 'b', { remoteIp: '' })],
  ['a PONG', {}, (view) => receive(view, 'PONG', 'b', { ip: IP })],
])('%s changes no address', (_, b, send) => {
  const view = runningView('b1').change({ b });
  send(view);
  expect(view.b.address).toEqual(OLD);
});

describe('a primary whose address another node has taken', () => {
  function displaced() {
    const view = runningView('b1');
    receive(view, 'PONG', 'c', { link: view.b.link });
    expect(view.b).toMatchObject({ noAddress: true, address: NO_ADDRESS, link: null });
    return view;
  }

  test.each([
    ['its PING', (view) => receive(view, 'PING', 'b', { remoteIp: IP })],
    ['gossip', (view) => gossip(view, { ...OLD, ip: IP })],
  ])('is followed again after %s', (_, send) => {
    const view = displaced().change({ state: { following: null } });
    expect(view.handle(TICK).kinds).not.toContain('RoleChanged');
    expect(send(view).find('RoleChanged').primary).toEqual({ id: ID.b, ip: IP, port: OLD.port });
    expect(view.handle(TICK).find('Connect')).toMatchObject({ nodeId: ID.b, ip: IP });
  });

  test('is announced as FAIL once, after the node timeout', () => {
    const view = displaced();
    const announced = [0, TIMEOUT / 3, TIMEOUT / 3, TIMEOUT / 3, 1, 1].map((ms) => {
      view.now += ms;
      return 'FAIL' in view.handle(TICK).sent;
    });
    expect(announced).toEqual([false, false, false, false, true, false]);
  });
});

const STRANGER = { senderId: 'f'.repeat(40) };

// biome-ignore format: a table
test.each([
  ['a MEET',                                'MEET', STRANGER,        OLD.ip, true,  '',     IP],
  ['a MEET despite cluster-announce-ip',    'MEET', {},              OLD.ip, false, OLD.ip, OLD.ip],
  ['a MEET on a socket that has closed',    'MEET', { localIp: '' }, OLD.ip, false, '',     OLD.ip],
  ['the first PING',                        'PING', STRANGER,        '',     false, '',     IP],
  ['a PING after a restart at a new IP',    'PING', {},              OLD.ip, false, '',     IP],
  ['a PING on a second interface',          'PING', {},              OLD.ip, true,  '',     OLD.ip],
  ['a PING from an unknown node',           'PING', STRANGER,        OLD.ip, false, '',     OLD.ip],
])("this node's own IP after %s", (_, type, fields, ip, isInUse, announceIp, expected) => {
  const view = runningView('b').change({ b: { address: { ...OLD, ip } }, options: { announceIp } });
  if (isInUse) receive(view, 'PING', 'a');
  receive(view, type, 'c', { localIp: IP, ...fields });
  expect(view.b.address).toEqual({ ...OLD, ip: expected });
});

describe.each([
  ['CLUSTER MEET', meet],
  ['a MEET packet', (view, address) => receive(view, 'MEET', 'empty', { ...STRANGER, ...address })],
])('%s starts one handshake per address', (_, begin) => {
  test.each([
    [{}, 1],
    [{ ip: IP }, 2],
    [{ port: 7102 }, 2],
    [{ busPort: 17_102 }, 2],
  ])('if the second differs in %j', (change, count) => {
    const view = runningView('a');
    begin(view, OLD);
    view.state.random = () => 0.5; // for another temporary ID
    begin(view, { ...OLD, ...change });
    expect(handshakes(view)).toHaveLength(count);
  });
});

// biome-ignore format: a table
test.each([
  ['its PONG',                     0, {},                              'b', {},             [true, false]],
  ['a PONG to an earlier ping',    1, {},                              'b', {},             [false, true]],
  ['a PONG on a new link',         1, { link: 99 },                    'b', {},             [true, false]],
  ['the PONG of another node',     0, {},                              'c', { port: 7002 }, [false, false]],
  ['a PONG with another port',     0, {},                              'b', { port: 7102 }, [false, false]],
  ['a PONG from another IP',       0, { address: { ...OLD, ip: IP } }, 'b', {},             [false, false]],
])('the primary is verified at most once, given %s and one more', (_, unanswered, b, name, fields, expected) => {
  const view = runningView('b1').change({ b: { unanswered } });
  const { link } = view[name];
  expect(view.handle({ kind: 'VerifyPrimary' }).sent).toEqual({ PING: ['b'] });
  view.change({ b });
  const isVerified = () => receive(view, 'PONG', name, { link, ...fields }).kinds.includes('PrimaryVerified');
  expect([isVerified(), isVerified()]).toEqual(expected);
});
