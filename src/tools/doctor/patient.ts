/**
 * All that is known of one server: what it says of itself, and what happened when it was asked. The findings look at
 * nothing else, so a text that was captured anywhere can be judged.
 *
 *    INFO ───────────┐
 *    CLUSTER INFO ───┤
 *    CLUSTER NODES ──┼──▶ Patient ──▶ the rules beside this file ──▶ findings
 *    CONFIG GET ─────┤
 *    ACL LIST ───────┤
 *    connecting ─────┘
 *
 * A field that a server does not have (another version, a managed service without CONFIG) is '' and speaks for nothing.
 */
import type { ClientAddress } from '../connection.js';
import type { Obstacle } from '../tls/secure.js';
import type { NodeLine, View } from '../topology.js';

export type Fields = ReadonlyMap<string, string>;

/** How far the attempt to talk to a server came. */
export type Access =
  | { readonly kind: 'open' }
  /** No server is there, or nothing came back. */
  | { readonly kind: 'unreachable'; readonly reason: string }
  /** The server is there, but no TLS connection can be made. */
  | { readonly kind: 'insecure'; readonly why: Obstacle }
  /** The server answered and refuses to talk: the text of its error. */
  | { readonly kind: 'refused'; readonly text: string };

/** Why there is no talking to a server. */
export type Closed = Exclude<Access, { readonly kind: 'open' }>;

export interface Patient {
  readonly address: ClientAddress;
  readonly access: Access;
  /** True if we have a password and the server asks for none. */
  readonly isUnlocked: boolean;
  readonly info: Fields;
  readonly settings: Fields;
  readonly cluster: Fields;
  /** The lines of ACL LIST. */
  readonly users: readonly string[];
  readonly view: View | null;
  /** How far the server's clock is ahead of ours, and by how much that may be wrong. */
  readonly clock: { readonly aheadMs: number; readonly errorMs: number } | null;
  /** How long its certificate is good for, less than 0 if it has ended; null if it has shown none. */
  readonly certificateLeftMs: number | null;
  /** Whether its bus port takes connections from here; null if that was not tried. */
  readonly busAnswers: boolean | null;
}

/** `name:value` lines as INFO and CLUSTER INFO have them. */
export function fieldsOf(text: string): Fields {
  const fields = new Map<string, string>();
  for (const line of text.split('\r\n')) {
    const colon = line.indexOf(':');
    if (colon > 0 && !line.startsWith('#')) fields.set(line.slice(0, colon), line.slice(colon + 1));
  }
  return fields;
}

/** `ip=10.0.0.1,port=7003,state=online,…`: the value of a `slave0` line. */
export function pairsOf(value: string): Fields {
  return new Map(value.split(',').map((pair) => [pair.slice(0, pair.indexOf('=')), pair.slice(pair.indexOf('=') + 1)]));
}

export function field(fields: Fields, name: string): string {
  return fields.get(name) ?? '';
}

/** 0 where there is no such field. */
export function count(fields: Fields, name: string): number {
  return Number(fields.get(name) ?? 0);
}

export function placeOf({ host, port }: ClientAddress): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/** The server's own line in CLUSTER NODES. */
export function selfOf({ view }: Patient): NodeLine | null {
  return view?.lines.get(view.viewer) ?? null;
}

/** The addresses of the replicas that are linked to it, with what else it says of them. */
export function replicasOf(info: Fields): Fields[] {
  return Array.from({ length: count(info, 'connected_slaves') }, (_, i) => pairsOf(field(info, `slave${i}`)));
}

/** An address that a server named, from here: what calls itself 127.0.0.1 over there is not what is 127.0.0.1 here. */
export function fromHere(named: ClientAddress, teller: ClientAddress): ClientAddress {
  return isLoopback(named.host) ? { ...named, host: teller.host } : named;
}

const LOOPBACK = /^(127\.|::1$|localhost$)/;

export function isLoopback(host: string): boolean {
  return LOOPBACK.test(host);
}
