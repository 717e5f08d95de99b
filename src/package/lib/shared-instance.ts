import type { Cluster, Server } from '../../embed/public.js';

/** A server or cluster that several tests share. shared.cts implements it; a file with `export =` exports no types. */
export interface SharedInstance<Instance extends Server | Cluster = Server | Cluster> {
  /** The server or cluster; null until it has started. */
  readonly one: Instance | null;
  /** True from the call of `enter` until the last test has left. */
  readonly isInUse: boolean;
  /** Starts the instance, unless that has been done. */
  open(): Promise<Instance>;
  /** Resolves when the instance is ready for a test. */
  enter(): Promise<Instance>;
  /** Runners also call this for a test that never entered, because one of its earlier hooks failed. */
  leave(): Promise<void>;
  close(): Promise<void>;
}
