/**
 * The events and effects of the Sentinel core. The core does no I/O:
 *
 *   timer, sockets, DNS, scripts, clients ── Event ──▶ Sentinel.step(event, now) ── Effect[] ──▶ the server
 *                                              ▲                                                    │
 *                                              └────────────── Saved, Resolved, … ──────────────────┘
 *
 * The caller performs the effects in order. It answers a `Save` with a `Saved` event before any other event. Whatever
 * depends on the file, such as the reply to a vote request, is an effect of that `Saved` event.
 *
 * All text is in byte strings (`base/text.ts`).
 */
import type { LogLevel } from '../base/host.js';
import type { Profile } from '../base/profiles.js';
import type { Reply } from '../resp/reply-parser.js';

/** All timeouts use the monotonic clock. The wall clock only appears in a log line. */
export interface Clocks {
  readonly monotonicMs: number;
  readonly wallMs: number;
}

export type Event =
  | { readonly kind: 'Start' }
  | { readonly kind: 'Tick' }
  | { readonly kind: 'Connected'; readonly connection: number; readonly localHost: string }
  | { readonly kind: 'Received'; readonly connection: number; readonly reply: Reply }
  | { readonly kind: 'Closed'; readonly connection: number; readonly reason: string }
  /** `error` is null if the file is on disk. */
  | { readonly kind: 'Saved'; readonly error: string | null }
  /** `ips` is empty if the lookup failed. */
  | { readonly kind: 'Resolved'; readonly host: string; readonly ips: readonly string[] }
  | { readonly kind: 'ScriptStarted'; readonly job: number; readonly pid: number }
  | { readonly kind: 'ScriptExited'; readonly job: number; readonly code: number; readonly signal: number }
  /** A SENTINEL subcommand with a valid argument count. `args` starts with the subcommand's name in lower case. */
  | { readonly kind: 'Command'; readonly client: number; readonly args: readonly string[] }
  /** A hello message that another sentinel published directly to this one. */
  | { readonly kind: 'Hello'; readonly message: string };

export type Effect =
  | { readonly kind: 'Connect'; readonly connection: number; readonly ip: string; readonly port: number }
  | { readonly kind: 'Send'; readonly connection: number; readonly args: readonly string[] }
  | { readonly kind: 'Close'; readonly connection: number }
  /** Rewrites the configuration file with `Sentinel.directives()` and syncs it. */
  | { readonly kind: 'Save' }
  | { readonly kind: 'Resolve'; readonly host: string }
  | { readonly kind: 'RunScript'; readonly job: number; readonly argv: readonly string[] }
  | { readonly kind: 'KillScript'; readonly job: number }
  | { readonly kind: 'Reply'; readonly client: number; readonly value: Value }
  | { readonly kind: 'Publish'; readonly channel: string; readonly message: string }
  | { readonly kind: 'Log'; readonly level: LogLevel; readonly text: string }
  | { readonly kind: 'SetLogLevel'; readonly level: string }
  | { readonly kind: 'Exit'; readonly code: number };

/** A reply to a client. A string is a bulk string, and a number is an integer. */
export type Value =
  | string
  | number
  | bigint
  | null
  | readonly Value[]
  | { readonly type: 'status' | 'error' | 'text'; readonly text: string }
  | { readonly type: 'map'; readonly fields: readonly (readonly [name: string, value: Value])[] }
  | { readonly type: 'null-array' };

export const OK: Value = { type: 'status', text: 'OK' };

export function errorReply(text: string): Value {
  return { type: 'error', text };
}

/** What the core reads from its server. None of these changes anything. */
export interface Environment {
  readonly profile: Profile;
  /** The value of `loglevel`. */
  logLevel(): string;
  /** A random number in [0, 1). */
  random(): number;
  isExecutable(path: string): boolean;
  /** The port on which other sentinels reach this one, unless `announce-port` is set. */
  port(): number;
  /** The value of `requirepass`, which is the default password for other sentinels. */
  password(): string;
}
