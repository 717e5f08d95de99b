/**
 * Host names. Redis calls getaddrinfo wherever it compares two addresses, so a slow DNS server stalls it until it
 * enters TILT. Here a lookup is an effect and its result is cached. Only the work that needs an unknown name waits.
 */
import { normalizeIp } from '../base/ip-address.js';
import { removeAliases } from './instances.js';
import { dropConnections } from './links.js';
import { type Address, instancesOf } from './model.js';
import type { NameEntry, State } from './state.js';

/** A cached result that is older than this is still used, and refreshed in the background. */
const FRESH_MS = 5000;
/** Names that have not been used for this long leave the cache. */
const UNUSED_MS = 600_000;
/** The default limit of glibc with three name servers. A result that arrives later is still used. */
const LOOKUP_TIMEOUT_MS = 30_000;

/** Returns the canonical form of an IP address, or null if the host is a name. An IPv6 zone (`%eth0`) is kept. */
export function ipOf(host: string): string | null {
  const [, address] = /^([\da-f.:]{2,45})%[\w.-]+$/i.exec(host) ?? [];
  if (address === undefined) return normalizeIp(host);
  return address.includes(':') && normalizeIp(address) !== null ? host : null;
}

export function needsLookup(state: State, host: string): boolean {
  return state.globals['resolve-hostnames'] && ipOf(host) === null;
}

/** Returns an address with its last known IP address. Returns null for a name if names are not enabled. */
export function addressOf(state: State, host: string, port: number): Address | null {
  const ip = ipOf(host);
  if (ip !== null) return { host, ip, port };
  if (!state.globals['resolve-hostnames'] || host === '') return null;
  return { host, ip: state.names.get(host.toLowerCase())?.ip ?? '', port };
}

/** Starts a lookup unless one is in progress. */
export function lookUp(state: State, host: string): NameEntry {
  const name = host.toLowerCase();
  const entry = state.names.get(name) ?? {
    ip: '',
    startedAt: state.now,
    checkedAt: null,
    isFailing: false,
    isPending: false,
    waiting: [],
  };
  state.names.set(name, entry);
  if (entry.isPending) return entry;
  state.effects.push({ kind: 'Resolve', host: name });
  entry.isPending = true;
  entry.startedAt = state.now;
  return entry;
}

/** Returns true if the host can be compared with addresses now. Otherwise its first lookup is in progress. */
export function isLookedUp(state: State, host: string): boolean {
  if (!needsLookup(state, host)) return true;
  const checkedAt = state.names.get(host.toLowerCase())?.checkedAt ?? null;
  if (checkedAt === null || state.now - checkedAt > FRESH_MS) lookUp(state, host);
  return checkedAt !== null;
}

/** Calls `then` now if the host has been looked up before, and otherwise after its first lookup. */
export function afterLookup(state: State, host: string, then: () => void): void {
  if (isLookedUp(state, host)) then();
  else lookUp(state, host).waiting.push(then);
}

export function onResolved(state: State, name: string, ips: readonly string[]): void {
  const entry = state.names.get(name);
  if (entry === undefined) return;
  if (ips.length === 0 && !entry.isFailing) state.log('warning', `Failed to resolve hostname '${name}'`);
  entry.isPending = false;
  entry.isFailing = ips.length === 0;
  entry.checkedAt = state.now;
  // A name with several addresses keeps the one in use. A failed lookup keeps it too, so a DNS outage changes nothing.
  if (!ips.includes(entry.ip)) entry.ip = ips.find((ip) => !ip.includes(':')) ?? ips[0] ?? entry.ip;
  if (entry.ip !== '') updateInstances(state, name, entry.ip);
  for (const then of entry.waiting.splice(0)) then();
}

function updateInstances(state: State, name: string, ip: string): void {
  for (const primary of state.primaries.values())
    for (const { address, link } of instancesOf(primary)) {
      if (address.ip === ip || address.host.toLowerCase() !== name) continue;
      if (address.ip !== '') state.log('notice', `Hostname '${name}' moved from ${address.ip} to ${ip}`);
      address.ip = ip;
      dropConnections(state, link);
      removeAliases(state, primary, address);
    }
}

/** Fails the lookups that are overdue, and forgets the names that are no longer used. */
export function expireNames(state: State): void {
  const { names, now } = state;
  for (const [name, { isPending, startedAt, checkedAt }] of names) {
    if (isPending && now - startedAt > LOOKUP_TIMEOUT_MS) onResolved(state, name, []);
    else if (!isPending && checkedAt !== null && now - checkedAt > UNUSED_MS) names.delete(name);
  }
}
