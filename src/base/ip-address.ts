/**
 * Validates, normalizes and matches IP addresses without `node:net`. Hostnames are rejected.
 *
 *   127.0.0.1 → 127.0.0.1      0:0:0::1 → ::1      ::ffff:10.0.0.1 → ::ffff:10.0.0.1      example.org → null
 */

const V6_GROUPS = 8;

export function normalizeIp(text: string): string | null {
  if (!text.includes(':')) return parseV4(text) === null ? null : text;
  const groups = parseV6(text);
  return groups === null ? null : formatV6(groups);
}

export interface IpNetwork {
  readonly address: bigint;
  /** The number of trailing bits that vary within the network. */
  readonly hostBits: bigint;
}

/** Returns the 128 bits of an address, or null. An IPv4 address is mapped to IPv6, and a zone (`%eth0`) is ignored. */
export function parseIp(text: string): bigint | null {
  const groups = parseV6(text.includes(':') ? text.split('%')[0]! : `::ffff:${text}`);
  if (groups === null || normalizeIp(text.split('%')[0]!) === null) return null;
  return groups.reduce((bits, group) => (bits << 16n) | BigInt(group), 0n);
}

/** Parses `10.0.0.0/8`, `fd00::/8` or a single address. */
export function parseNetwork(text: string): IpNetwork | null {
  const [ip = '', prefix, extra] = text.split('/');
  const [address, bits] = [parseIp(ip), ip.includes(':') ? 128 : 32];
  const prefixBits = prefix === undefined ? bits : parseOctet(prefix);
  if (address === null || prefixBits === null || prefixBits > bits || extra !== undefined) return null;
  return { address, hostBits: BigInt(bits - prefixBits) };
}

export function isInNetwork(ip: bigint, { address, hostBits }: IpNetwork): boolean {
  return ip >> hostBits === address >> hostBits;
}

/** Parses four octets. Leading zeros are rejected, because some parsers read them as octal. */
function parseV4(text: string): number[] | null {
  const parts = text.split('.').map(parseOctet);
  return parts.length === 4 && parts.every((part) => part !== null) ? parts : null;
}

function parseOctet(text: string): number | null {
  if (text.length === 0 || text.length > 3 || (text.length > 1 && text[0] === '0')) return null;
  for (const char of text) if (char < '0' || char > '9') return null;
  return Number(text) <= 255 ? Number(text) : null;
}

/** Parses an IPv6 address into eight groups. `::` may appear once, and expands to the missing zero groups. */
function parseV6(text: string): number[] | null {
  const halves = text.split('::');
  if (halves.length > 2) return null;
  if (halves.length === 2 && halves[0]!.includes('.')) return null; // only the last 32 bits may be dotted
  const head = parseGroups(halves[0]!);
  const tail = halves.length === 2 ? parseGroups(halves[1]!) : [];
  if (head === null || tail === null) return null;
  const missing = V6_GROUPS - head.length - tail.length;
  if (halves.length === 1) return missing === 0 ? head : null;
  return missing < 1 ? null : [...head, ...new Array<number>(missing).fill(0), ...tail];
}

function parseGroups(text: string): number[] | null {
  if (text === '') return [];
  const groups: number[] = [];
  const parts = text.split(':');
  for (const [i, part] of parts.entries()) {
    const v4 = i === parts.length - 1 && part.includes('.') ? parseV4(part) : null;
    if (v4) groups.push(v4[0]! * 256 + v4[1]!, v4[2]! * 256 + v4[3]!);
    else if (isHexGroup(part)) groups.push(Number.parseInt(part, 16));
    else return null;
  }
  return groups;
}

function isHexGroup(text: string): boolean {
  if (text.length < 1 || text.length > 4) return false;
  for (const char of text.toLowerCase()) {
    if (!((char >= '0' && char <= '9') || (char >= 'a' && char <= 'f'))) return false;
  }
  return true;
}

/** Compresses the longest run of zero groups to `::`, and prints an embedded IPv4 address in dotted form. */
function formatV6(groups: number[]): string {
  const [from, to] = longestZeroRun(groups);
  const embedsV4 = from === 0 && (to === 6 || (to === 5 && groups[5] === 0xffff));
  const shown = embedsV4 ? groups.slice(0, 6) : groups;
  const hex = (part: number[]) => part.map((group) => group.toString(16)).join(':');
  let text = to - from > 1 ? `${hex(shown.slice(0, from))}::${hex(shown.slice(to))}` : hex(shown);
  if (embedsV4) {
    if (!text.endsWith(':')) text += ':';
    text += [groups[6]! >> 8, groups[6]! & 255, groups[7]! >> 8, groups[7]! & 255].join('.');
  }
  return text;
}

/** Returns [start, end) of the longest run of zeros, or of the first such run if there is a tie. */
function longestZeroRun(groups: number[]): [number, number] {
  let best: [number, number] = [0, 0];
  for (let from = 0; from < groups.length; from++) {
    let to = from;
    while (to < groups.length && groups[to] === 0) to++;
    if (to - from > best[1] - best[0]) best = [from, to];
    from = Math.max(from, to - 1);
  }
  return best;
}
