/** The state of one node, without a network, for tests of the code that collects the inputs of a decision. */
import { PROFILES } from '../../../src/base/profiles.js';
import { FLAG } from '../../../src/gossip/bus/packet-layout.js';
import { Cluster } from '../../../src/gossip/cluster.js';
import { restore } from '../../../src/gossip/members/restore.js';
import { NEVER, newNode } from '../../../src/gossip/node-table.js';
import { formatNodesConf, parseNodesConf } from '../../../src/gossip/nodes-conf.js';
import { StepContext } from '../../../src/gossip/step.js';
import { bitmapOf } from '../../../src/slots/slot-set.js';
import { defaultOptions, idOf, loneNode } from './lone-node.js';
import { headerOf } from './packets.js';

export const NOW = 100_000;
export const TIMEOUT = 3000;

/** In the order of their IDs. `b1` is a replica of `b`, and `empty` is a primary without slots. */
const NAMES = ['empty', 'a', 'b', 'c', 'a1', 'b1', 'b2', 'b3', 'c1'];

/** The primaries a, b and c have the slots and config epochs 1, 2 and 3. All nodes are healthy, at offset 100. */
export function viewFrom(myName, profile = 'redis-7.0') {
  const myPort = 7000 + NAMES.indexOf(myName);
  const options = { ...defaultOptions(myPort, TIMEOUT), requireFullCoverage: false, profile: PROFILES[profile] };
  const cluster = new Cluster(options, loneNode(myPort), () => 0, { nowMs: 0, wallMs: 0 });
  const state = cluster.view;
  const nodes = {};
  for (const [i, name] of NAMES.entries()) {
    const address = { ip: '127.0.0.1', port: 7000 + i, busPort: 17_000 + i, plainPort: 0 };
    const node = name === myName ? state.me : state.table.add(newNode(idOf(address.port), address, 0));
    nodes[name] = Object.assign(node, { shardId: '', replOffset: 100, heardAt: NOW, link: i + 1 });
    state.links.set(node.link, { id: node.link, node, up: true, inbound: false });
    state.table.setPrimaryOf(node, name.length === 2 ? nodes[name[0]] : null);
    if (name.length > 1) continue;
    node.configEpoch = state.currentEpoch = i;
    state.assignSlot(i, node);
  }
  state.replicatedAt = NOW;

  /** Calls `handler(state, ...args, ctx)`. */
  function step(handler, ...args) {
    const ctx = new StepContext({ nowMs: view.now, wallMs: view.now });
    handler(state, ...args, ctx);
    return summaryOf(ctx.effects(() => null));
  }

  /** Like `step`, for an event that passes through the whole core. */
  const handle = (event) => summaryOf(cluster.step(event, { nowMs: view.now, wallMs: view.now }));

  /** Takes new fields for each named node, and for `state` and `options`. */
  function change(changes) {
    for (const [name, fields] of Object.entries(changes)) Object.assign(view[name], structuredClone(fields));
    return view;
  }

  const view = { ...nodes, state, options, now: NOW, step, handle, change };
  return view;
}

/** `sent` lists the receivers of each type of packet. */
function summaryOf(effects) {
  const sent = {};
  for (const { packet, links } of effects.filter(({ kind }) => kind === 'Send'))
    sent[packet.type] = [...(sent[packet.type] ?? []), ...links.map((link) => NAMES[link - 1])];
  const find = (kind) => effects.find((effect) => effect.kind === kind);
  return { effects, sent, find, saved: effects[0]?.durability, kinds: effects.map(({ kind }) => kind) };
}

/** The same view in a node that is past its startup delay, has fresh PONGs, and follows its primary if it has one. */
export function runningView(myName, profile = undefined) {
  const view = viewFrom(myName, profile);
  for (const name of NAMES) view[name].pongReceivedAt = NOW;
  view.change({ state: { startedAt: 0, linksOpened: NAMES.length } }).handle({ kind: 'Tick' });
  return view.change({ state: { tickedAt: NEVER } }); // a test can move the clock without causing a stall
}

/**
 * Delivers a packet with the initial header of the named node, except for the given fields. A PONG arrives on the
 * outbound link to that node, and any other packet on a new inbound link.
 */
export function receive(view, type, name, fields = {}) {
  const { link, remoteIp = '127.0.0.1', localIp = '127.0.0.1', entries = [], body, slots, ...header } = fields;
  const shard = Math.max(0, NAMES.indexOf(name[0]));
  const sender = headerOf(7000 + NAMES.indexOf(name), {
    ...(name.length === 2 && { primaryId: ID[name[0]], flags: FLAG.replica }),
    currentEpoch: Math.max(3, header.configEpoch ?? 0),
    configEpoch: shard,
    slots: bitmapOf(slots ?? (shard > 0 ? [shard] : [])),
    replOffset: 100,
    ...header,
  });
  const id = link ?? (type === 'PONG' ? view[name].link : Math.min(0, ...view.state.links.keys()) - 1);
  if (id < 0 && !view.state.links.has(id)) view.handle({ kind: 'LinkAccepted', link: id, remoteIp, localIp });
  const packet = { type, sender, body: body ?? { kind: 'gossip', entries, extensions: [] } };
  return view.handle({ kind: 'Received', link: id, packet, byteCount: 2256 });
}

/** The state that the node would load from its nodes.conf, if it restarted with these options changed. */
export function restarted(view, options = {}) {
  const { state } = view.handle({ kind: 'AdminCommand', command: { name: 'SAVECONFIG' } }).find('Save');
  const { saved } = parseNodesConf(Buffer.from(formatNodesConf(state)));
  return restore(saved, { ...view.options, ...options }, () => 0.5, NOW);
}

/** A gossip entry that describes a node as a healthy primary at its known address, except for the given fields. */
export function entryAbout({ id, address }, fields = {}) {
  return { nodeId: id, ...address, flags: FLAG.primary, pingSentSec: 0, pongReceivedSec: 0, ...fields };
}

export const ID = Object.fromEntries(NAMES.map((name, i) => [name, idOf(7000 + i)]));
export const FAILED = { health: 'failed', failedAt: NOW };
export const SUSPECTED = { health: 'suspected' };
