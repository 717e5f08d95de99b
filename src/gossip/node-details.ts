/**
 * The optional details that a node announces about itself since Redis 7.2: its human-readable name and, in Valkey, its
 * addresses for clients and its availability zone. Each detail travels in a heartbeat extension and is stored as an aux
 * field of the node's address in nodes.conf.
 */

export interface NodeDetails {
  readonly nodename?: string;
  readonly clientIpv4?: string;
  readonly clientIpv6?: string;
  readonly clientPort?: number;
  readonly clientTlsPort?: number;
  readonly availabilityZone?: string;
}

export type AuxField = readonly [name: string, value: string];

/** `valkey` marks the extensions that only Valkey has. Redis uses type 4 for something else. */
// biome-ignore format: a table
export const DETAILS = [
  // property          aux field            extension  value   family
  ['nodename',         'nodename',          1,         'text', 'both'  ],
  ['clientIpv4',       'client-ipv4',       4,         'text', 'valkey'],
  ['clientIpv6',       'client-ipv6',       5,         'text', 'valkey'],
  ['clientPort',       'client-tcp-port',   6,         'port', 'valkey'],
  ['clientTlsPort',    'client-tls-port',   7,         'port', 'valkey'],
  ['availabilityZone', 'availability-zone', 8,         'text', 'valkey'],
] as const satisfies readonly (readonly [keyof NodeDetails, string, number, 'text' | 'port', 'both' | 'valkey'])[];

export const NO_DETAILS: NodeDetails = {};

/** The aux fields that are not details. */
export const SHARD_ID_FIELD = 'shard-id';
export const TLS_PORT_FIELD = 'tls-port';
export const TCP_PORT_FIELD = 'tcp-port';

const FORBIDDEN = ';<=>?@[]^{|}~\\\x7f';

/** Returns true if the text can be an aux field's value without breaking the line (Valkey's `isValidAuxString`). */
export function isAuxText(text: string): boolean {
  for (const character of text) if (character <= ',' || FORBIDDEN.includes(character)) return false;
  return true;
}

export function sameDetails(a: NodeDetails, b: NodeDetails): boolean {
  return DETAILS.every(([property]) => a[property] === b[property]);
}

/** Returns a node's aux fields in the order that Redis and Valkey write them. */
export function auxFieldsOf(details: NodeDetails, tlsPort: number, shardId: string): AuxField[] {
  const present = (family: string): AuxField[] =>
    DETAILS.filter((row) => row[4] === family && details[row[0]] !== undefined)
      .map(([property, name]): AuxField => [name, String(details[property])])
      .reverse();
  return [...present('valkey'), [TLS_PORT_FIELD, String(tlsPort)], ...present('both'), [SHARD_ID_FIELD, shardId]];
}

export function detailsIn(aux: ReadonlyMap<string, string>): NodeDetails {
  const details: Record<string, string | number> = {};
  for (const [property, name, , type] of DETAILS) {
    const value = aux.get(name) ?? '';
    if (value !== '') details[property] = type === 'port' ? Number(value) : value;
  }
  return details;
}
