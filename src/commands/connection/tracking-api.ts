/** The node interface for CLIENT TRACKING (client-side caching). */
import type { Session } from '../handler.js';

/** The options of CLIENT TRACKING ON. */
export interface TrackingOptions {
  /** BCAST: invalidations are sent for all matching keys, not only for keys that the client has read. */
  readonly broadcast: boolean;
  /**
   * With OPTIN, reads are tracked only after CLIENT CACHING YES. With OPTOUT, reads are tracked except after CLIENT
   * CACHING NO.
   */
  readonly optIn: boolean;
  readonly optOut: boolean;
  /** NOLOOP: the client gets no invalidations for its own writes. */
  readonly noLoop: boolean;
  /** The ID of the client that receives the invalidations, or 0 for the tracking client itself. */
  readonly redirect: number;
  /** The key prefixes for BCAST, as byte strings. */
  readonly prefixes: readonly string[];
}

/** The state of a client that has tracking enabled. */
export interface TrackingState extends TrackingOptions {
  /** True if CLIENT CACHING applies to the next command, or to the transaction that it starts. */
  cachingSet: boolean;
  /** True once an invalidation was lost because the redirect client had disconnected. */
  readonly isRedirectBroken: boolean;
}

export interface TrackingApi {
  /** Enables tracking or replaces the current options. Prefixes are added to the existing ones. */
  begin(session: Session, options: TrackingOptions): void;
  end(session: Session): void;
  isConnected(id: number): boolean;
}
