/** The cluster's log lines that differ between Redis and Valkey. A line that a server does not log is left out. */
import type { Profile } from '../../base/profiles.js';
import type { BusAddress, NodeId } from '../node-table.js';

export interface Wording {
  /** Adapts a line that uses the terms of Redis. */
  terms(text: string): string;
  /** What follows the ID of a node without a `cluster-announce-human-nodename`. */
  defaultName?(address: BusAddress): string;
  electionPosition(position: { rank: number; ahead: number; offset: number; announcedOffset: number }): string;
  electionReset?(epoch: number): string;
  /** A verbatim line has no names after its node IDs. */
  subReplica(grandPrimary: NodeId, primary: NodeId): { text: string; isVerbatim: boolean };
  lastSlotMigrated?(owner: NodeId): string;
  dirtySlot?(slot: number): string;
  clusterDown?(reason: string): string;
  ping?(node: NodeId): string;
}

const SUB_REPLICA = "I'm a sub-replica! Reconfiguring myself as a replica of";

const WORDINGS: Readonly<Record<Profile['clusterDialect'], Wording>> = {
  redis: {
    terms: (text) => text,
    electionPosition: ({ rank, offset }) => `rank #${rank}, offset ${offset}`,
    subReplica: (grandPrimary) => ({ text: `${SUB_REPLICA} grandmaster ${grandPrimary}`, isVerbatim: false }),
  },
  valkey: {
    terms: (text) => text.replace(/\bmaster(s?)\b/g, (_, plural) => (plural ? 'primaries' : 'primary')),
    defaultName: ({ ip, port }) => (ip.includes(':') ? `[${ip}]:${port}` : `${ip}:${port}`),
    electionPosition: ({ rank, ahead, announcedOffset }) =>
      `rank #${rank}, primary rank #${ahead}, offset ${announcedOffset}`,
    electionReset: (epoch) => `Failover election in progress for epoch ${epoch}. Resetting the election.`,
    subReplica: (grandPrimary, primary) => ({
      text: `${SUB_REPLICA} ${grandPrimary} from ${primary}`,
      isVerbatim: true,
    }),
    lastSlotMigrated: (owner) => `Node ${owner} took the last slot. I am now an empty primary.`,
    dirtySlot: (slot) => `Deleting keys in dirty slot ${slot}`,
    clusterDown: (reason) => `Cluster is currently down: ${reason}`,
    ping: (node) => `Sending ping packet to node ${node} on outbound link`,
  },
};

export function wordingOf({ clusterDialect }: Profile): Wording {
  return WORDINGS[clusterDialect];
}
