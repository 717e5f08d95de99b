/**
 * The node interface for the CLUSTER commands. `NodeApi.clusterApi` is null unless cluster mode is enabled.
 *
 *   handler ──▶ ClusterApi ─┬─ describe, links, explain, …       read the cluster state
 *                           └─ execute(command) ─▶ result        run an admin command synchronously
 */
import type { NodeId } from '../../gossip/node-table.js';
import type { AdminCommand, AdminReply } from '../../gossip/operator/admin-command.js';
import type { ExplainSubject, ExplainValue } from '../../gossip/operator/explain.js';
import type { ClusterView, LinkView } from '../../gossip/operator/views.js';
import type { EndpointType } from '../../slots/endpoint.js';
import type { SlotMap } from '../../slots/slot-map.js';
import type { Session } from '../handler.js';

/** The state of a cluster bus link as the cluster core reports it, plus the size of the link's send queue. */
export interface LinkReport extends LinkView {
  /** The number of bytes waiting to be sent. */
  readonly queuedBytes: number;
}

export interface ClusterApi {
  readonly myId: NodeId;
  readonly role: 'primary' | 'replica';
  readonly slots: SlotMap;
  readonly preferredEndpoint: EndpointType;
  /** True if `tls-cluster` is enabled, in which case the ports that nodes announce are TLS ports. */
  readonly usesTls: boolean;
  transportOf(session: Session): 'plain' | 'tls';
  describe(): ClusterView;
  /** Returns the number of failure reports about a node, or null if the node is unknown. */
  failureReportCount(id: string): number | null;
  links(): LinkReport[];
  /** Returns the CLUSTER EXPLAIN report for a subject, or null if the subject is an unknown node. */
  explain(subject: ExplainSubject): ExplainValue;
  execute(command: AdminCommand): AdminReply;
  /**
   * Whether the reply to the last admin command must wait until nodes.conf is saved. If so, the node unblocks the
   * session after the save.
   */
  defersReply(session: Session): boolean;
  /** For DEBUG: drops incoming packets of this type. -1 turns the filter off. */
  dropPackets(type: number): void;
  /** For DEBUG: closes the outbound link to a node, the inbound link from it, or both. The links reconnect later. */
  killLinks(nodeId: NodeId, direction: 'to' | 'from' | 'all'): void;
}
