/** Parses INFO and CLUSTER INFO. Any field may be missing, for example behind a proxy or on a managed service. */
import { type Address, resolveClusterPeer, resolveLoopback } from './address.js';

export type Fields = ReadonlyMap<string, string>;

export interface InfoSection {
  /** As the server spells it, such as `Replication`. Empty for the fields before the first heading. */
  readonly title: string;
  readonly fields: Map<string, string>;
}

/** A `slaveN` line of a primary. */
export interface ConnectedReplica extends Address {
  readonly state: string;
  readonly offset: number;
  /** The seconds since its last acknowledgement. */
  readonly lag: number;
}

export function parseInfoSections(text: string): InfoSection[] {
  const sections: InfoSection[] = [];
  for (const line of text.split(/\r?\n/)) {
    const colon = line.indexOf(':');
    if (line.startsWith('#')) sections.push({ title: line.slice(1).trim(), fields: new Map() });
    else if (colon > 0) {
      if (sections.length === 0) sections.push({ title: '', fields: new Map() });
      sections.at(-1)?.fields.set(line.slice(0, colon), line.slice(colon + 1));
    }
  }
  return sections;
}

/** Returns the fields of all sections. Of two fields with one name, the later one counts. */
export function parseInfo(text: string): Fields {
  const [all = new Map(), ...others] = parseInfoSections(text).map(({ fields }) => fields);
  for (const fields of others) for (const [name, value] of fields) all.set(name, value);
  return all;
}

/** Parses a value such as `keys=1,expires=0`. A part without `=` has an empty value. */
export function parsePairs(value: string): Fields {
  return new Map(
    value.split(',').map((pair) => {
      const at = pair.indexOf('=');
      return at < 0 ? [pair, ''] : [pair.slice(0, at), pair.slice(at + 1)];
    }),
  );
}

/** Returns a field, or '' if it is missing. */
export function field(fields: Fields, name: string): string {
  return fields.get(name) ?? '';
}

/** Returns one field of an INFO text, or '' if it is missing. */
export function fieldOf(text: string, name: string): string {
  const at = `\n${text}`.lastIndexOf(`\n${name}:`);
  return at < 0 ? '' : (text.slice(at + name.length + 1).split(/\r?\n/, 1)[0] ?? '');
}

/** Returns a numeric field, or 0 if it is missing. */
export function count(fields: Fields, name: string): number {
  return Number(fields.get(name) ?? 0);
}

/**
 * Returns the connected replicas that are servers. A tool that reads the replication stream, such as `sextet copy` or
 * `redis-cli --rdb`, announces no port, and can never be promoted.
 */
export function replicasOf(info: Fields): ConnectedReplica[] {
  return [...info]
    .filter(([name]) => /^slave\d+$/.test(name))
    .map(([, value]) => parsePairs(value))
    .map((pairs) => ({
      host: field(pairs, 'ip'),
      port: count(pairs, 'port'),
      state: field(pairs, 'state'),
      offset: count(pairs, 'offset'),
      lag: count(pairs, 'lag'),
    }))
    .filter(({ port }) => port > 0);
}

/** Returns the address from here of the primary of the server at `address`, or null if that is not a replica. */
export function primaryAddressOf({
  info,
  address,
}: {
  readonly info: Fields;
  readonly address: Address;
}): Address | null {
  if (field(info, 'role') !== 'slave') return null;
  const resolve = field(info, 'cluster_enabled') === '1' ? resolveClusterPeer : resolveLoopback;
  return resolve({ host: field(info, 'master_host'), port: count(info, 'master_port') }, address);
}

/** An empty server has the heading alone. A text without it says nothing about the keys. */
export function hasKeyspaceSection(text: string): boolean {
  return /^(# *Keyspace|db\d+:)/im.test(text);
}

/** Returns the number of keys in each database that INFO lists with any. See `hasKeyspaceSection`. */
export function keyCountsOf(info: Fields): Map<number, number> {
  return new Map(
    [...info]
      .filter(([name]) => /^db\d+$/.test(name))
      .map(([name, value]) => [Number(name.slice(2)), count(parsePairs(value), 'keys')] as const)
      .filter(([, keys]) => keys > 0),
  );
}
