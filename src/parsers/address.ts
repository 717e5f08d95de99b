/** Server addresses, as they appear in replies and in messages. */

export interface Address {
  /** A host name, or an IP address without brackets. Empty if a server does not know its own address. */
  readonly host: string;
  readonly port: number;
}

const MAX_PORT = 65_535;
/** A host name, an IPv4 address, or an IPv6 address with an optional zone. */
const HOST = /^(?:[\w.-]+|(?:[\da-f]{0,4}:){2,8}(?:[\da-f]{0,4}|[\d.]+)(?:%[\w.-]+)?)$/i;
const LOOPBACK = /^(127\.|::1$|localhost$)/;

/**
 * Parses `host:port`, `[ipv6]:port` or `:port`. Servers write IPv6 addresses without brackets, so the port follows the
 * last colon. Returns null for any other text. Port 0 is valid: a node reports it for a peer whose address is unknown.
 */
export function parseAddress(text: string): Address | null {
  const [, bracketed, host = bracketed, port] = /^(?:\[([^\s[\]/@]*)\]|([^\s[\]/@]*)):(\d{1,5})$/.exec(text) ?? [];
  return host === undefined || Number(port) > MAX_PORT ? null : { host, port: Number(port) };
}

/** Parses an address that a user gives to connect to. Unlike one in a reply, it needs a valid host and a port. */
export function parseServerAddress(text: string): Address | null {
  const address = parseAddress(text);
  if (address === null || address.port === 0) return null;
  // V8 takes milliseconds to build the Unicode classes, so only an internationalized name pays for them.
  return HOST.test(address.host) || /^[\p{L}\p{M}\p{N}_.-]+$/u.test(address.host) ? address : null;
}

export function formatAddress({ host, port }: Address): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

export function isLoopback(host: string): boolean {
  return LOOPBACK.test(host);
}

/** Makes an address that `reporter` has named usable from here. A loopback host is the reporter's own machine. */
export function resolveLoopback(named: Address, reporter: Address): Address {
  return isLoopback(named.host) ? { ...named, host: reporter.host } : named;
}

/** Like `resolveLoopback` for a cluster node. Nodes on this machine may each have a loopback address of their own. */
export function resolveClusterPeer(named: Address, reporter: Address): Address {
  return reporter.host.startsWith('127.') && named.host.startsWith('127.') ? named : resolveLoopback(named, reporter);
}

/** Completes an address without a known endpoint, which stands for the host of the node that has replied. */
export function resolveUnknownHost(named: Address, askedHost: string): Address {
  return named.host === '' || named.host === '?' ? { host: askedHost, port: named.port } : named;
}
