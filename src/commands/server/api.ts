/** The node interface for the server commands. Each part is declared next to the commands that use it. */
import type { Libraries } from '../../persistence/functions/libraries.js';
import type { Session } from '../handler.js';
import type { CommandLogType } from './commandlog.js';
import type { DebugApi } from './debug/switches.js';
import type { Role } from './time-role.js';
import type { LatencyApi } from './latency.js';
import type { SlowLogApi } from './slowlog.js';
import type { MemoryApi } from './memory.js';
import type { AofApi, SavingApi } from './saving.js';
import type { ShutdownApi } from './shutdown.js';

/** The wall clock. */
export interface Clock {
  /** Unix time in milliseconds. */
  wallMs(): number;
  /** Unix time in microseconds. */
  wallMicros(): number;
  /** Unix time in microseconds as TIME reports it in a script or transaction that began at `startedAt`. */
  frozenMicros(startedAt: number): number;
}

export interface ServerApi {
  readonly clock: Clock;
  /** Returns a random number in [0, 1). */
  random(): number;
  role(): Role;
  /** Returns the INFO text for these lower-case section names. */
  info(requested: readonly string[]): string;
  readonly debug: DebugApi;
  readonly slowlog: SlowLogApi;
  commandLog(type: CommandLogType): SlowLogApi;
  readonly latency: LatencyApi;
  /** Registers the client as a monitor. */
  monitor(session: Session): void;
  readonly shutdown: ShutdownApi;
  readonly saving: SavingApi;
  readonly aof: AofApi;
  readonly memory: MemoryApi;
  /** The libraries loaded with FUNCTION LOAD. */
  readonly libraries: Libraries;
}
