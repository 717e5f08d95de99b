/**
 * The data that the doctor collects from one server. The doctor's rules use only this data, so they can also run on
 * captured output.
 *
 *    INFO ───────────┐
 *    CLUSTER INFO ───┤
 *    CLUSTER NODES ──┼──▶ ServerReport ──▶ rules ──▶ findings
 *    CONFIG GET ─────┤
 *    ACL LIST ───────┤
 *    connecting ─────┘
 *
 * A field can be missing, for example in another server version or on a managed service that disables CONFIG. It then
 * reads as '', which means "unknown".
 */
import type { ClientAddress } from '../net/connection.js';
import type { TlsErrorKind } from '../tls/secure.js';
import type { NodeLine, View } from '../topology.js';

export type Fields = ReadonlyMap<string, string>;

/** The result of connecting and authenticating. */
export type Access =
  | { readonly kind: 'open' }
  /** The connection failed or the server did not reply. */
  | { readonly kind: 'unreachable'; readonly reason: string }
  /** The server is reachable, but TLS failed or only one side uses it. */
  | { readonly kind: 'insecure'; readonly why: TlsErrorKind }
  /** The server denied access with this error reply. */
  | { readonly kind: 'refused'; readonly text: string };

/** The reason why a server is inaccessible. */
export type AccessFailure = Exclude<Access, { readonly kind: 'open' }>;

export interface ServerReport {
  readonly address: ClientAddress;
  readonly access: Access;
  /** True if a password was supplied but the server requires none. */
  readonly isUnlocked: boolean;
  readonly info: Fields;
  readonly settings: Fields;
  readonly cluster: Fields;
  /** The lines of ACL LIST. */
  readonly users: readonly string[];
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

/** Parses the `name:value` lines of INFO and CLUSTER INFO. */
export function fieldsOf(text: string): Fields {
  const fields = new Map<string, string>();
  for (const line of text.split('\r\n')) {
    const colon = line.indexOf(':');
    if (colon > 0 && !line.startsWith('#')) fields.set(line.slice(0, colon), line.slice(colon + 1));
  }
  return fields;
}

/** Parses the value of a `slave0` line: `ip=10.0.0.1,port=7003,state=online,…`. */
export function pairsOf(value: string): Fields {
  return new Map(value.split(',').map((pair) => [pair.slice(0, pair.indexOf('=')), pair.slice(pair.indexOf('=') + 1)]));
}

export function field(fields: Fields, name: string): string {
  return fields.get(name) ?? '';
}

/** Returns a numeric field, or 0 if it is missing. */
export function count(fields: Fields, name: string): number {
  return Number(fields.get(name) ?? 0);
}

export function formatAddress({ host, port }: ClientAddress): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/** The server's own line in CLUSTER NODES. */
export function selfOf({ view }: ServerReport): NodeLine | null {
  return view?.lines.get(view.viewer) ?? null;
}

/** Parses the `slaveN` lines of INFO, one per connected replica. */
export function replicasOf(info: Fields): Fields[] {
  return Array.from({ length: count(info, 'connected_slaves') }, (_, i) => pairsOf(field(info, `slave${i}`)));
}

/**
 * Makes an address reported by a server usable from this host, by replacing a loopback host with the host of
 * `reporter`.
 */
export function resolveLoopback(named: ClientAddress, reporter: ClientAddress): ClientAddress {
  return isLoopback(named.host) ? { ...named, host: reporter.host } : named;
}

const LOOPBACK = /^(127\.|::1$|localhost$)/;

export function isLoopback(host: string): boolean {
  return LOOPBACK.test(host);
}
