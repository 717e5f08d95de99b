/** The node interface for the server commands. Each part is declared next to the commands that use it. */
import type { Libraries } from '../../persistence/functions/libraries.js';
import type { Session } from '../handler.js';
import type { DebugDoor } from './debug/switches.js';
import type { Role } from './facts.js';
import type { LatencyDoor } from './latency.js';
import type { SlowLogDoor } from './slowlog.js';
import type { MemoryDoor } from './memory.js';
import type { AofDoor, SavingDoor } from './saving.js';
import type { ShutdownDoor } from './shutdown.js';

/** The wall clock. */
export interface Clock {
  /** Unix time in milliseconds. */
  wallMs(): number;
  /** Unix time in microseconds. */
  wallMicros(): number;
}

export interface ServerDoor {
  readonly clock: Clock;
  /** A random number in [0, 1). */
  random(): number;
  role(): Role;
  /** Returns the INFO text for these lower-case section names. */
  info(asked: readonly string[]): string;
  readonly debug: DebugDoor;
  readonly slowlog: SlowLogDoor;
  readonly latency: LatencyDoor;
  /** Registers the client as a monitor. */
  monitor(session: Session): void;
  readonly shutdown: ShutdownDoor;
  readonly saving: SavingDoor;
  readonly aof: AofDoor;
  readonly memory: MemoryDoor;
  /** The function libraries. */
  readonly libraries: Libraries;
}
