/** Builds and injects forged or delayed heartbeats. */

import type { Packet, Sender } from '../../../src/gossip/bus/packet-codec.js';
import { FLAG } from '../../../src/gossip/bus/packet-layout.js';
import { emptyBitmap } from '../../../src/slots/slot-set.js';
import { idOf } from './lone-node.js';
import type { GossipSim } from './gossip-sim.js';

/** The header of a primary without slots. */
export function headerOf(port: number, changes: Partial<Sender> = {}): Sender {
  return {
    ip: '',
    port,
    plainPort: 0,
    busPort: port + 10000,
    senderId: idOf(port),
    primaryId: '',
    flags: FLAG.primary,
    currentEpoch: 0,
    configEpoch: 0,
    slots: emptyBitmap(),
    replOffset: 0,
    clusterState: 0,
    messageFlags: 0,
    ...changes,
  };
}

export function heartbeatOf(port: number, type: 'PING' | 'PONG', changes: Partial<Sender> = {}): Packet {
  return { type, sender: headerOf(port, changes), body: { kind: 'gossip', entries: [], extensions: [] } };
}

/**
 * Delivers a packet on the link that it would use: a PONG on the receiver's outbound link, any other on its inbound
 * one.
 */
export function deliver(sim: GossipSim, at: number, packet: Packet): void {
  const wanted = packet.type === 'PONG' ? 'to' : 'from';
  const links = sim.cluster(at).describeLinks();
  const found = links.find(({ nodeId, direction }) => nodeId === packet.sender.senderId && direction === wanted);
  sim.inject(at, { kind: 'Received', link: found!.link, packet, byteCount: 2256 });
}
