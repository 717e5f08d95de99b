/** Parses IP addresses and CIDR ranges without `node:net`. An IPv4 address is held as its IPv4-mapped IPv6 address. */

export interface IpNetwork {
  readonly address: bigint;
  /** The number of trailing bits that vary within the network. */
  readonly hostBits: bigint;
}

const IPV4_MAPPED = 0xffffn << 32n;
const MAX_TEXT_LENGTH = 45;

/** Returns the value of a decimal number without leading zeros, or null. */
function decimalOf(text: string, max: number): bigint | null {
  const value = Number(text);
  return String(value) === text && Number.isInteger(value) && value >= 0 && value <= max ? BigInt(value) : null;
}

function groupOf(text: string): bigint | null {
  const isHex =
    text.length > 0 && text.length <= 4 && [...text.toLowerCase()].every((c) => '0123456789abcdef'.includes(c));
  return isHex ? BigInt(`0x${text}`) : null;
}

function join(parts: readonly (bigint | null)[], count: number, bits: bigint): bigint | null {
  if (parts.length !== count || parts.includes(null)) return null;
  return parts.reduce<bigint>((sum, part) => (sum << bits) | (part ?? 0n), 0n);
}

function parseIpv4(text: string): bigint | null {
  return join(
    text.split('.').map((part) => decimalOf(part, 255)),
    4,
    8n,
  );
}

function parseIpv6(text: string): bigint | null {
  if (text.includes('.')) {
    const start = text.lastIndexOf(':') + 1;
    const tail = parseIpv4(text.slice(start));
    const head = tail === null ? null : parseIpv6(`${text.slice(0, start)}0:0`);
    return head === null || tail === null ? null : head | tail;
  }
  const [head = [], tail, extra] = text.split('::').map((half) => (half === '' ? [] : half.split(':').map(groupOf)));
  if (extra !== undefined) return null;
  const zeros = tail === undefined ? [] : Array(Math.max(8 - head.length - tail.length, 1)).fill(0n);
  return join([...head, ...zeros, ...(tail ?? [])], 8, 16n);
}

/** Returns the 128 bits of an address, or null. The zone of an IPv6 address, such as `%eth0`, is ignored. */
export function parseIp(text: string): bigint | null {
  if (text.length > MAX_TEXT_LENGTH) return null;
  if (text.includes(':')) return parseIpv6(text.split('%')[0] ?? '');
  const address = parseIpv4(text);
  return address === null ? null : IPV4_MAPPED | address;
}

/** Parses `10.0.0.0/8`, `fd00::/8` or a single address. */
export function parseNetwork(text: string): IpNetwork | null {
  const [ip = '', prefix, extra] = text.split('/');
  const [address, bits] = [parseIp(ip), ip.includes(':') ? 128 : 32];
  const prefixBits = prefix === undefined ? BigInt(bits) : decimalOf(prefix, bits);
  if (address === null || prefixBits === null || extra !== undefined) return null;
  return { address, hostBits: BigInt(bits) - prefixBits };
}

export function isInNetwork(ip: bigint, { address, hostBits }: IpNetwork): boolean {
  return ip >> hostBits === address >> hostBits;
}
