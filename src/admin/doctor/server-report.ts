/**
 * The data that the doctor collects from one server. The doctor's rules use only this data, so they can also run on
 * captured output.
 *
 *    INFO ───────────┐
 *    CLUSTER INFO ───┤
 *    CLUSTER NODES ──┼──▶ ServerReport ──▶ rules ──▶ findings
 *    CONFIG GET ─────┤
 *    ACL LIST ───────┤
 *    FUNCTION LIST ──┤
 *    CLIENT LIST ────┤
 *    connecting ─────┘
 *
 * A field can be missing, for example in another server version or on a managed service that disables CONFIG. It then
 * reads as '', which means "unknown".
 */
import type { Address } from '../../parsers/address.js';
import type { NodeLine } from '../../parsers/cluster-nodes.js';
import type { Fields } from '../../parsers/info.js';
import type { Holder } from '../lease.js';
import type { Access } from '../../client/access.js';
import type { View } from '../../parsers/topology.js';

export interface ServerReport {
  readonly address: Address;
  readonly access: Access;
  /** True if a password was supplied but the server requires none. */
  readonly isUnlocked: boolean;
  readonly info: Fields;
  readonly settings: Fields;
  readonly cluster: Fields;
  /** The lines of ACL LIST. */
  readonly users: readonly string[];
  /** The code of each function library by its name. Absent if the server refuses FUNCTION LIST. */
  readonly libraries?: ReadonlyMap<string, Buffer>;
  /** The commands that hold the lease for a change of the cluster. */
  readonly holders?: readonly Holder[];
  /** Under `durability quorum`: why the server's shard is waiting, from CLUSTER EXPLAIN. */
  readonly shardExplanation?: string;
  readonly view: View | null;
  /** How far the server's clock is ahead of the local clock, with the measurement's margin of error. */
  readonly clock: { readonly aheadMs: number; readonly errorMs: number } | null;
  /**
   * The time until the server's certificate expires. Negative if it has expired, and null if there is no certificate.
   */
  readonly certificateLeftMs: number | null;
  /** True if the server's cluster bus port accepts connections from this host. Null if the port was not tested. */
  readonly isBusReachable: boolean | null;
}

/** The server's own line in CLUSTER NODES. */
export function selfOf({ view }: ServerReport): NodeLine | null {
  return view?.lines.get(view.viewer) ?? null;
}
