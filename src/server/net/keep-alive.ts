/**
 * Implements `tcp-keepalive` as Redis does: after that many idle seconds, three probes are sent a third of that time
 * apart, and the connection closes if none is acknowledged. Shorter network outages do not close it.
 *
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

const QUESTIONS = 3;
/** The duration of Node's ten fixed probes. */
const IN_A_ROW_SECONDS = 10;
/** How long keepalive stays enabled: three probes, one second apart. */
const TURN_MS = 2500;

/** A socket with the `setKeepAlive` signature of Node 26. */
export interface Probed {
  setKeepAlive(isOn: boolean, delayMs?: number, everyMs?: number, questions?: number): void;
}

const knowsNumbers = Socket.prototype.setKeepAlive.length === 4;

/** Enables OS keepalive. Older Node versions ignore the interval and the probe count. */
export function keepAlive(socket: Probed, seconds: number): void {
  const everyMs = Math.max(1, Math.floor(seconds / QUESTIONS)) * 1000;
  socket.setKeepAlive(true, seconds * 1000, everyMs, QUESTIONS);
}

/** A connection whose idle time this process tracks, because Node cannot configure the probes. */
export interface Guest extends Probed {
  /** The value of `round` when data was last received. */
  heardAt: number;
  /** The `tcp-keepalive` value when the connection was accepted. */
  askAfter: number;
}

/** Checks all connections once a second and briefly enables keepalive on those that are due. */
export class KeepAlive {
  round = 0;
  private readonly guests = new Set<Guest>();
  private timer: NodeJS.Timeout | null = null;

  constructor(private readonly seconds: () => number) {}

  came(guest: Guest): void {
    const seconds = this.seconds();
    if (seconds === 0) return;
    if (knowsNumbers || process.platform !== 'linux' || seconds <= IN_A_ROW_SECONDS) return keepAlive(guest, seconds);
    guest.heardAt = this.round;
    guest.askAfter = seconds;
    this.guests.add(guest);
    this.timer ??= setInterval(() => this.goRound(), 1000).unref();
  }

  left(guest: Guest): void {
    this.guests.delete(guest);
    if (this.guests.size > 0 || this.timer === null) return;
    clearInterval(this.timer);
    this.timer = null;
  }

  private goRound(): void {
    this.round++;
    for (const guest of this.guests) {
      const beyond = this.round - guest.heardAt - 1 - guest.askAfter; // - 1: the first round is partial
      if (beyond >= 0 && beyond % Math.ceil(guest.askAfter / QUESTIONS) === 0) giveTurn(guest);
    }
  }
}

function giveTurn(guest: Guest): void {
  keepAlive(guest, guest.askAfter);
  setTimeout(() => guest.setKeepAlive(false), TURN_MS).unref();
}
