/** The state of one node, without a network, for tests of the code that collects the inputs of a decision. */
import { PROFILES } from '../../../src/base/profiles.js';
import { ClusterState } from '../../../src/gossip/cluster-state.js';
import { newNode } from '../../../src/gossip/node-table.js';
import { StepContext } from '../../../src/gossip/step.js';
import { defaultOptions, idOf } from './lone-node.js';

export const NOW = 100_000;
export const TIMEOUT = 3000;

/** In the order of their IDs. `b1` is a replica of `b`, and `empty` is a primary without slots. */
const NAMES = ['empty', 'a', 'b', 'c', 'a1', 'b1', 'b2', 'b3', 'c1'];

/** The primaries a, b and c have the slots and config epochs 1, 2 and 3. All nodes are healthy, at offset 100. */
export function viewFrom(myName, profile = 'redis-7.0') {
  const myPort = 7000 + NAMES.indexOf(myName);
  const options = { ...defaultOptions(myPort, TIMEOUT), requireFullCoverage: false, profile: PROFILES[profile] };
  const state = new ClusterState(options, idOf(myPort), () => 0, 0);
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

  /** Calls `handler(state, ...args, ctx)`. `sent` lists the receivers of each type of packet. */
  function step(handler, ...args) {
    const ctx = new StepContext({ nowMs: view.now, wallMs: view.now });
    handler(state, ...args, ctx);
    const effects = ctx.effects(() => null);
    const sent = {};
    for (const { packet, links } of effects.filter(({ kind }) => kind === 'Send'))
      sent[packet.type] = [...(sent[packet.type] ?? []), ...links.map((link) => NAMES[link - 1])];
    return { effects, sent, saved: effects[0]?.durability, kinds: effects.map(({ kind }) => kind) };
  }

  /** Takes new fields for each named node, and for `state` and `options`. */
  function change(changes) {
    for (const [name, fields] of Object.entries(changes)) Object.assign(view[name], structuredClone(fields));
    return view;
  }

  const view = { ...nodes, state, options, now: NOW, step, change };
  return view;
}

export const ID = Object.fromEntries(NAMES.map((name, i) => [name, idOf(7000 + i)]));
export const FAILED = { health: 'failed', failedAt: NOW };
export const SUSPECTED = { health: 'suspected' };
