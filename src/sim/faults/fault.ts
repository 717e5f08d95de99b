/**
 * Faults, represented as plain data. A run's faults are generated before the run starts, so they can be printed, and
 * `shrink.ts` can reduce the list to the faults that cause a failure.
 *
 * Every fault is temporary, so anything that is still broken after the last fault has ended is a bug.
 *
 * - `split`, `cut`: A two-way or one-way partition. As with TCP, data sent meanwhile arrives late and in order, unless
 *   the connection is closed first.
 * - `delay`: Extra latency in one direction.
 * - `skew`: Each connection between two nodes gets its own latency, so packets overtake each other.
 * - `reset`: All connections between two nodes are reset.
 * - `kill`, `mass`: `kill -9` of one node, or of several primaries at once. The page cache survives.
 * - `power`: A power failure. Unsynced data may be lost or torn, and peers get no FIN.
 * - `crash`: A crash at the n-th I/O step from now, with or without a power failure.
 * - `pause`: The process is suspended for up to ten node timeouts.
 * - `clock`: The wall clock jumps by up to an hour in either direction.
 * - `full`, `slow-sync`: The disk is full, or fsync is slow.
 * - `move`: A node restarts with a new IP address.
 * - `swap`: Two nodes restart with each other's address and port.
 * - `unknown-write`: A primary replicates a command that its replicas cannot apply. In half of the cases it then dies
 *   before they resync.
 * - `failover`, `bump`: CLUSTER FAILOVER (plain, FORCE or TAKEOVER), or CLUSTER BUMPEPOCH.
 * - `reshard`: Slots are migrated under load, atomically or key by key.
 * - `slow-load`: A node needs up to 100 ms per key to load its files or a full sync.
 * - `in-phase`: Another fault strikes when an atomic migration reaches a given phase.
 */
import type { Phase } from '../../slots/atomic/dialect.js';

export type Fault = { readonly atMs: number } & (
  | { readonly kind: 'cut'; readonly forMs: number; readonly from: readonly string[]; readonly to: readonly string[] }
  | {
      readonly kind: 'split';
      readonly forMs: number;
      readonly here: readonly string[];
      readonly there: readonly string[];
    }
  | {
      readonly kind: 'delay';
      readonly forMs: number;
      readonly from: string;
      readonly to: string;
      readonly maxMs: number;
    }
  | { readonly kind: 'skew'; readonly forMs: number; readonly a: string; readonly b: string; readonly maxMs: number }
  | { readonly kind: 'reset'; readonly a: string; readonly b: string }
  | { readonly kind: 'kill'; readonly machine: string; readonly downMs: number }
  | { readonly kind: 'power'; readonly machine: string; readonly downMs: number }
  | { readonly kind: 'move'; readonly machine: string; readonly downMs: number; readonly address: string }
  | {
      readonly kind: 'swap';
      readonly machine: string;
      readonly downMs: number;
      readonly other: string;
      readonly otherDownMs: number;
      /**
       * True if `other` loses power instead of being killed. A power failure does not close the machine's connections.
       */
      readonly power: boolean;
    }
  | { readonly kind: 'crash'; readonly machine: string; readonly steps: number; readonly power: boolean }
  | { readonly kind: 'pause'; readonly forMs: number; readonly machine: string }
  | { readonly kind: 'clock'; readonly machine: string; readonly byMs: number }
  | { readonly kind: 'full'; readonly forMs: number; readonly machine: string; readonly room: number }
  | { readonly kind: 'slow-sync'; readonly forMs: number; readonly machine: string; readonly syncMs: number }
  | { readonly kind: 'slow-load'; readonly forMs: number; readonly machine: string; readonly keyMs: number }
  | {
      /** Waits until an atomic migration on the machine is in `phase`. The time of `fault` counts from then. */
      readonly kind: 'in-phase';
      readonly machine: string;
      readonly phase: Phase;
      readonly fault: Fault;
    }
  | { readonly kind: 'mass'; readonly machines: readonly string[]; readonly downMs: number }
  | { readonly kind: 'reshard'; readonly from: string; readonly to: string; readonly slots: readonly number[] }
  | { readonly kind: 'unknown-write'; readonly machine: string }
  | { readonly kind: 'bump'; readonly machine: string }
  | { readonly kind: 'failover'; readonly machine: string; readonly how: 'PLAIN' | 'FORCE' | 'TAKEOVER' }
);

/** Stands for the source of a `reshard` fault: the machine that owns the first slot at that time. */
export const OWNER = 'the owner';

export type FaultKind = Fault['kind'];

export function describeFault(fault: Fault): string {
  switch (fault.kind) {
    case 'cut':
      return `traffic from ${fault.from.join(' ')} to ${fault.to.join(' ')} is blocked for ${seconds(fault.forMs)}`;
    case 'split':
      return `the network is partitioned for ${seconds(fault.forMs)}: ${fault.here.join(' ')} | ${fault.there.join(' ')}`;
    case 'delay':
      return `${fault.from} → ${fault.to} takes up to ${fault.maxMs} ms, for ${seconds(fault.forMs)}`;
    case 'skew':
      return `traffic between ${fault.a} and ${fault.b} is reordered across connections for ${seconds(fault.forMs)}`;
    case 'reset':
      return `the connections between ${fault.a} and ${fault.b} break`;
    case 'kill':
      return `${fault.machine} is killed and stays down for ${seconds(fault.downMs)}`;
    case 'power':
      return `${fault.machine} loses power for ${seconds(fault.downMs)}`;
    case 'move':
      return `${fault.machine} is killed and restarts after ${seconds(fault.downMs)} with the address ${fault.address}`;
    case 'swap':
      return (
        `${fault.machine} and ${fault.other} swap addresses, ` +
        `and are down for ${seconds(fault.downMs)} and ${seconds(fault.otherDownMs)}`
      );
    case 'crash':
      return `${fault.machine} crashes at I/O step ${fault.steps} from now${fault.power ? ' and loses power' : ''}`;
    case 'pause':
      return `${fault.machine} is paused for ${seconds(fault.forMs)}`;
    case 'clock':
      return `the clock of ${fault.machine} jumps by ${fault.byMs} ms`;
    case 'full':
      return `the disk of ${fault.machine} has room for ${fault.room} bytes, for ${seconds(fault.forMs)}`;
    case 'slow-sync':
      return `an fsync on ${fault.machine} takes ${fault.syncMs} ms, for ${seconds(fault.forMs)}`;
    case 'slow-load':
      return `${fault.machine} needs ${fault.keyMs} ms to load a key, for ${seconds(fault.forMs)}`;
    case 'in-phase':
      return `${fault.fault.atMs} ms after phase ${fault.phase} on ${fault.machine}: ${describeFault(fault.fault)}`;
    case 'mass':
      return `${fault.machines.join(' ')} are killed together and stay down for ${seconds(fault.downMs)}`;
    case 'reshard':
      return `${fault.slots.length} slots move from ${fault.from} to ${fault.to}`;
    case 'unknown-write':
      return `${fault.machine} replicates a write that its replicas cannot apply`;
    case 'bump':
      return `CLUSTER BUMPEPOCH at ${fault.machine}`;
    case 'failover':
      return `CLUSTER FAILOVER${fault.how === 'PLAIN' ? '' : ` ${fault.how}`} at ${fault.machine}`;
  }
}

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}
