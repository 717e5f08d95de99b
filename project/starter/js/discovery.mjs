/** The replies from which redis-cli and client libraries learn about a cluster (stage 10). */
import { slotRanges } from './nodes-conf.mjs';

/** @import { Member } from './packet.mjs' */

/** The reply to COMMAND: name, number of words, flags, first key, last key, step between keys, and ACL categories. */
export const COMMAND_TABLE = [
  ['get', 2, ['readonly'], 1, 1, 1, []],
  ['set', 3, ['write'], 1, 1, 1, []],
];

/**
 * Returns the reply to INFO. redis-cli takes any `db0` line to mean that the node has keys.
 * @param {number} keyCount
 */
export function formatInfo(keyCount) {
  return `# Cluster\r\ncluster_enabled:1\r\n# Keyspace\r\n${keyCount > 0 ? `db0:keys=${keyCount}\r\n` : ''}`;
}

/**
 * Returns the reply to CLUSTER INFO.
 * @type {(members: Member[], isUp: boolean) => string}
 */
export function formatClusterInfo(members, isUp) {
  return `cluster_state:${isUp ? 'ok' : 'fail'}\r\ncluster_known_nodes:${members.length}\r\n`;
}

/**
 * Returns the reply to CLUSTER SLOTS.
 * @type {(members: Member[]) => import('./resp.mjs').Reply}
 */
export function formatSlots(members) {
  return members.flatMap((owner) =>
    slotRanges(owner.slots).map((range) => [...range, [owner.ip, owner.port, owner.id]]),
  );
}
