/**
 * A small Redis Cluster node: the reference solution of docs/learn/PROJECT.md. This file routes each event to its rule.
 *
 *   cluster.mjs      what the node knows, and how it saves and sends that
 *   commands.mjs     slots, redirects and other commands   stages 1, 8 and 10
 *   membership.mjs   MEET, heartbeats and gossip           stages 2 and 3
 *   claims.mjs       who owns a slot                       stage 4
 *   failure.mjs      PFAIL and FAIL                        stage 5
 *   election.mjs     the voter and the candidate           stages 6 and 7
 *
 * It stores only strings. It has no snapshots, no partial resync and no manual failover.
 */
import { run } from '../starter/js/runtime.mjs';
import { onHeader, onUpdate } from './claims.mjs';
import { Cluster } from './cluster.mjs';
import { execute } from './commands.mjs';
import { onVote, onVoteRequest, runElection } from './election.mjs';
import { detectFailures, onFail, onPong, recordReports } from './failure.mjs';
import { identify, learnMembers, sendHeartbeats } from './membership.mjs';

/** @import { Link, Packet } from './cluster.mjs' */

/** @type {(cluster: Cluster, packet: Packet, link: Link) => void} */
function onPacket(cluster, packet, link) {
  const { type } = packet;
  const sender = identify(cluster, packet, link);
  // A stranger gets a PONG too. It may have heard of this node before this node hears of it.
  if (type === 'PING' || type === 'MEET') link.send(cluster.packet('PONG'));
  if (sender === undefined || sender === cluster.myself) return;

  if (packet.currentEpoch > cluster.currentEpoch) {
    cluster.currentEpoch = packet.currentEpoch;
    cluster.save();
  }
  if (type === 'PONG') onPong(cluster, sender);
  if (type === 'PING' || type === 'PONG' || type === 'MEET') {
    sender.replOffset = packet.replOffset;
    onHeader(cluster, sender, packet.sender);
    learnMembers(cluster, packet.gossip);
    recordReports(cluster, sender, packet.gossip);
  }
  if (type === 'UPDATE') onUpdate(cluster, packet.update);
  if (type === 'FAIL') onFail(cluster, packet.failedId);
  if (type === 'FAILOVER_AUTH_REQUEST') onVoteRequest(cluster, sender, packet, link);
  if (type === 'FAILOVER_AUTH_ACK') onVote(cluster, sender, packet.currentEpoch);
}

run((options) => {
  const cluster = new Cluster(options);
  return {
    onCommand: (args, client) => execute(cluster, args, client),
    onPacket: (packet, link) => onPacket(cluster, packet, link),
    onTick() {
      sendHeartbeats(cluster);
      detectFailures(cluster);
      runElection(cluster);
    },
  };
});
