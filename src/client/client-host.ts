/**
 * The part of a Host that a tool needs in order to be a client: clocks, timers and connections. A tool that takes all
 * of them from here also runs in the simulator.
 */
import { connect } from 'node:net';
import type { ByteLink, Host } from '../base/host.js';
import { type Address, formatAddress } from '../parsers/address.js';
import { unintercepted } from '../server/net/unintercepted.js';
import { realMonotonicMs, realWallMs } from '../server/real-timers.js';
import { afterRunning, runningMs } from '../system/running-time.js';
import { certificateExpiryOf, connectSecurely, type Tls, TlsError } from './tls.js';
import type { Clock } from '../system/wait.js';

/** A TCP address, or the path of a Unix socket. */
export type ServerAddress = Address | { readonly path: string };

export interface ClientHost extends Pick<Host, 'monotonicMs' | 'wallMs' | 'random' | 'after'> {
  dial(address: ServerAddress, tls: Tls | null, events: TransportEvents): Transport;
  /** Replaces the timer of `sleep`, for nodes whose clock moves only when it is advanced. */
  elapse?(ms: number): Promise<void>;
}

export interface Transport extends Pick<ByteLink, 'pauseReading' | 'resumeReading' | 'close'> {
  /** The caller must not change the bytes afterwards. `onWritten` is also called if the write fails. */
  write(bytes: Uint8Array, onWritten?: () => void): void;
  /** Lets the process exit while the connection is open. */
  unref(): void;
}

export interface TransportEvents {
  /** `certificateExpiresAt` is the expiry time of the server's certificate, or null without TLS. */
  onUp(certificateExpiresAt: number | null): void;
  /** The receiver may keep the bytes. */
  onBytes(bytes: Buffer): void;
  /** `error` is null if the peer has closed the connection. May be called more than once. */
  onDown(error: Error | null): void;
}

const KEEPALIVE_MS = 15_000;

export const REAL_HOST: ClientHost = {
  monotonicMs: realMonotonicMs,
  wallMs: realWallMs,
  random: () => Math.random(),
  after: afterRunning,
  dial(address, tls, { onUp, onBytes, onDown }) {
    const isSecure = tls !== null && 'host' in address;
    const target = 'host' in address ? { host: address.host, port: address.port } : { path: address.path };
    const socket = unintercepted(() => (isSecure ? connectSecurely(address, tls) : connect(target)));
    // Under Wine, an option that is set during the connection attempt makes it fail.
    socket.once('connect', () => socket.setNoDelay(true).setKeepAlive(true, KEEPALIVE_MS));
    socket.once(isSecure ? 'secureConnect' : 'connect', () => onUp(isSecure ? certificateExpiryOf(socket) : null));
    socket.on('data', onBytes);
    // A host name with several addresses fails with one error for each, and without a message of its own.
    socket.on('error', (error) => onDown(TlsError.of(error) ?? (error as AggregateError).errors?.[0] ?? error));
    socket.on('close', () => onDown(null));
    return {
      write: (bytes, onWritten) => void socket.write(bytes, onWritten),
      pauseReading: () => void socket.pause(),
      resumeReading: () => void socket.resume(),
      close: () => void socket.destroy(),
      unref: () => void socket.unref(),
    };
  },
};

export function sleep(host: ClientHost, ms: number): Promise<void> {
  return host.elapse?.(ms) ?? new Promise((resolve) => host.after(ms, resolve));
}

/** The clock for timeouts. Unlike `monotonicMs`, it omits the pauses of this process, which virtual time never has. */
export function runningMsOf(host: ClientHost): number {
  return host.monotonicMs === realMonotonicMs ? runningMs() : host.monotonicMs();
}

export function clockOf(host: ClientHost = REAL_HOST): Clock {
  return { now: () => runningMsOf(host), sleep: (ms) => sleep(host, ms) };
}

export function labelOf(address: ServerAddress): string {
  return 'path' in address ? address.path : formatAddress(address);
}
