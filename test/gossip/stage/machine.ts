/** A simulated machine: a cluster core with its disk, its data and its links. */

import type { Cluster } from '../../../src/gossip/cluster.js';
import type { ClusterOptions } from '../../../src/gossip/cluster-state.js';
import type { LinkId, Millis, SavedCluster } from '../../../src/gossip/node-table.js';
import { PacketSplitter } from '../../../src/gossip/bus/packet-splitter.js';
import type { DataModel } from './data-model.js';

/** One direction of a TCP connection. */
export interface Pipe {
  to: Machine;
  link: LinkId; // the receiver's ID for the link
  splitter: PacketSplitter;
  freeAt: Millis; // keeps the chunks of one link in order
  open: boolean;
  other: Pipe;
}

export interface Machine {
  port: number;
  cluster: Cluster;
  options: ClusterOptions;
  disk: SavedCluster | null;
  data: DataModel;
  up: boolean;
  plugged: boolean;
  stopped: boolean; // SIGSTOP: incoming events wait until the process resumes
  tickedAt: Millis;
  waiting: (() => void)[]; // events that arrived while stopped
  pipes: Map<LinkId, Pipe>; // the outgoing direction of each link
  accepted: number;
}

export function newPipe(to: Machine, link: LinkId): Pipe {
  const pipe: Omit<Pipe, 'other'> = { to, link, splitter: new PacketSplitter(true), freeAt: 0, open: true };
  return Object.assign(pipe, { other: pipe as Pipe });
}

/** Shortens node IDs to their port in angle brackets. */
export function readable(text: string): string {
  return text.replace(/\b(\d{4})\1{9}\b/g, '‹$1›');
}
