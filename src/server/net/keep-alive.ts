/**
 * Implements `tcp-keepalive` as Redis does. After the configured idle time, three probes are sent at intervals of one
 * third of that time. The connection closes if no probe is acknowledged, so it survives shorter network outages.
 *
 *   idle seconds         300        400        500        600
 *   Redis, newer Node    ?          ?          ?          close
 *   Node 20 and 22       ??????????close                          fixed at ten probes, one second apart
 *   workaround here      ???        ???        ???        ?close  three probes at a time, disabled in between
 *
 * The workaround relies on Linux keeping its count of unacknowledged probes while keepalive is off. On other systems,
 * and for short intervals, Node's fixed values apply.
 */
import { Socket } from 'node:net';
import type { Timer } from '../../base/host.js';
import { realInterval, realTimeout } from '../real-timers.js';

const PROBES = 3;
/** The time that Node's ten probes take at their fixed one-second interval. */
const FIXED_PROBES_SECONDS = 10;
/** The workaround enables keepalive for this long, which is enough for three probes one second apart. */
const BURST_MS = 2500;

/** A socket with the `setKeepAlive` signature of Node 26. */
export interface Probed {
  setKeepAlive(isOn: boolean, delayMs?: number, everyMs?: number, probes?: number): void;
}

const NEEDS_WORKAROUND = process.platform === 'linux' && Socket.prototype.setKeepAlive.length !== 4;

/** Enables TCP keepalive on a socket. Older Node versions ignore the interval and the probe count. */
export function keepAlive(socket: Probed, seconds: number): void {
  const everyMs = Math.max(1, Math.floor(seconds / PROBES)) * 1000;
  socket.setKeepAlive(true, seconds * 1000, everyMs, PROBES);
}

/** A connection whose idle time is tracked here, as a workaround for Node versions that cannot configure the probes. */
export interface TrackedConnection extends Probed {
  /** The value of `KeepAlive.round`, a counter of seconds, when data was last received. */
  activeRound: number;
  /** The `tcp-keepalive` value when the connection was accepted. */
  idleSeconds: number;
}

/** Checks all connections once a second and briefly enables keepalive on those that are due. */
export class KeepAlive {
  round = 0;
  private readonly connections = new Set<TrackedConnection>();
  private timer: Timer | null = null;
  /** The timers that end a burst of probes. */
  private readonly bursts = new Map<TrackedConnection, Timer>();

  constructor(
    private readonly seconds: () => number,
    private readonly timers = { after: realTimeout, every: realInterval },
    private readonly needsWorkaround = NEEDS_WORKAROUND,
  ) {}

  add(connection: TrackedConnection): void {
    const seconds = this.seconds();
    if (seconds === 0) return;
    if (!this.needsWorkaround || seconds <= FIXED_PROBES_SECONDS) return keepAlive(connection, seconds);
    connection.activeRound = this.round;
    connection.idleSeconds = seconds;
    this.connections.add(connection);
    this.timer ??= this.timers.every(1000, () => this.tick());
  }

  remove(connection: TrackedConnection): void {
    this.connections.delete(connection);
    this.bursts.get(connection)?.cancel();
    this.bursts.delete(connection);
    if (this.connections.size > 0 || this.timer === null) return;
    this.timer.cancel();
    this.timer = null;
  }

  private tick(): void {
    this.round++;
    for (const connection of this.connections) {
      // Subtract one second, because the connection was idle for only part of the round in which it last received data.
      const beyond = this.round - connection.activeRound - 1 - connection.idleSeconds;
      if (beyond >= 0 && beyond % Math.ceil(connection.idleSeconds / PROBES) === 0) this.probeBurst(connection);
    }
  }

  private probeBurst(connection: TrackedConnection): void {
    keepAlive(connection, connection.idleSeconds);
    this.bursts.set(
      connection,
      this.timers.after(BURST_MS, () => connection.setKeepAlive(false)),
    );
  }
}
