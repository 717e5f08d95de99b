/**
 * Each primary claims its slots in every heartbeat, and the claim with the higher config epoch wins. The order of
 * arrival does not matter, so all nodes reach the same map. Redis: `clusterUpdateSlotsConfigWith`.
 */
import { keySlot } from './commands.mjs';

/** @import { Claim, Cluster, Member, Packet } from './cluster.mjs' */

/** @type {(cluster: Cluster, sender: Member, header: Packet['sender']) => void} */
export function onHeader(cluster, sender, header) {
  if (sender.primaryId !== header.primaryId) {
    sender.setPrimaryId(header.primaryId);
    cluster.save();
  }
  // A primary that returns from a partition may not reach its successor, so any node corrects it.
  const owner = newerOwner(cluster, header);
  if (owner !== undefined) sender.link?.send(cluster.packet('UPDATE', { update: owner }));
  if (sender.primaryId !== null) return; // A replica only repeats its primary's claim.
  applyClaim(cluster, sender, header);

  // Equal epochs could not settle a conflict. Both nodes see the tie, and only the one with the smaller ID moves.
  const { myself } = cluster;
  if (myself.primaryId === null && myself.configEpoch === sender.configEpoch && myself.id < sender.id) {
    myself.configEpoch = ++cluster.currentEpoch;
    cluster.save();
  }
}

/** @type {(cluster: Cluster, claim: Claim) => void} */
export function onUpdate(cluster, claim) {
  const owner = cluster.find(claim.id);
  if (owner === undefined || owner === cluster.myself || claim.configEpoch <= owner.configEpoch) return;
  owner.setPrimaryId(null);
  applyClaim(cluster, owner, claim);
}

/**
 * Returns a member that holds one of the claimed slots with a higher config epoch.
 * @type {(cluster: Cluster, claim: Claim) => Member | undefined}
 */
export function newerOwner(cluster, { slots, configEpoch }) {
  const claimed = [...slots];
  return cluster.members.find((each) => each.configEpoch > configEpoch && claimed.some((slot) => each.slots.has(slot)));
}

/** @type {(cluster: Cluster, claimant: Member, claim: Claim) => void} */
function applyClaim(cluster, claimant, { slots, configEpoch }) {
  const beats = (owner) => owner === undefined || owner.configEpoch < configEpoch;
  const won = [...slots].filter((slot) => !claimant.slots.has(slot) && beats(cluster.ownerOf(slot)));
  if (won.length === 0 && configEpoch <= claimant.configEpoch) return;

  const shardPrimary = cluster.primary ?? cluster.myself;
  const lost = new Set(won.filter((slot) => shardPrimary.slots.has(slot)));
  claimant.configEpoch = Math.max(claimant.configEpoch, configEpoch);
  for (const slot of won) cluster.assign(slot, claimant);
  cluster.save();
  if (lost.size === 0) return;

  // These keys would be stale if their slot ever came back.
  for (const key of cluster.data.keys()) if (lost.has(keySlot(key))) cluster.data.delete(key);
  // This is how a replaced primary and its other replicas learn of a failover.
  if (shardPrimary.slots.size === 0) cluster.setPrimary(claimant);
}
