/**
 * Chooses free ports. The nodes of `up` get a range of consecutive ones: a client port and a bus port (+10000) each.
 *
 *    7000 … 7005 + 17000 … 17005     one is in use ─▶ 7100 … 7105 + 17100 … 17105     and so on
 *
 * Ranges are 100 apart, so that the port numbers stay easy to remember.
 */
import { UserError } from '../base/user-error.js';
import { freePortsAmong } from '../server/net/port-probe.js';

export const BUS_OFFSET = 10_000;
const MAX_PORT = 65_535;
const NEXT_RANGE = 100;
/** The range for `--port 0`. These ports and their bus ports are below the ephemeral port range. */
const ANYWHERE = { from: 20_000, to: 22_700 };

/**
 * The range for single ports. It lies below the ephemeral range, from which an outgoing connection could take a port
 * before the server binds it, and above the ports that `test/support/ports.mjs` reserves.
 */
export const SINGLE_PORTS = { first: 14_000, count: 6000 } as const;
export const LOCALHOST = '127.0.0.1';
/**
 * The directives that put a node on another loopback address. Its connections still come from 127.0.0.1, the only
 * source that protected mode admits, so it must announce its address.
 */
export const HOST_DIRECTIVES = ['bind', 'cluster-announce-ip', 'replica-announce-ip'];

export interface Chosen {
  readonly ports: readonly number[];
  /** The ports that were found to be in use, in the order they were tried. */
  readonly taken: readonly number[];
}

export function portsFrom(first: number, count: number): number[] {
  return Array.from({ length: count }, (_, i) => first + i);
}

/** Throws if the range of `count` ports that ends at `last`, or its bus ports, exceed the highest port. */
export function requireInRange(last: number, count: number, hasBus: boolean, option = '--port'): void {
  const [from, highest] = [last - count + 1, MAX_PORT - (hasBus ? BUS_OFFSET : 0) - count + 1];
  if (from <= highest) return;
  const reason = hasBus ? `the cluster bus uses the port + ${BUS_OFFSET}` : `${count} consecutive ports are needed`;
  throw new UserError(`Port ${from} is too high: ${reason}. Use ${option} ${highest} or lower`);
}

/** Returns the first port of each candidate range. */
export function rangeStarts(from: number, count: number, hasBus = true): number[] {
  requireInRange(from + count - 1, count, hasBus);
  const highest = MAX_PORT - (hasBus ? BUS_OFFSET : 0) - count + 1;
  const starts: number[] = [];
  for (let start = from; start <= highest; start += NEXT_RANGE) starts.push(start);
  return starts;
}

/**
 * Maps a random number in [0, 1) to the first port of a range, so that concurrent test runs rarely compete for the same
 * ports.
 */
export function startAnywhere(random: number): number {
  const ranges = (ANYWHERE.to - ANYWHERE.from) / NEXT_RANGE;
  return ANYWHERE.from + Math.floor(random * ranges) * NEXT_RANGE;
}

/** Reserves all of the given ports, or none of them if any is unavailable. Returns the unavailable ports. */
export type TakePorts = (ports: readonly number[]) => Promise<readonly number[]>;

/** Reserves the first range that is completely free. */
export async function choosePorts(from: number, count: number, take: TakePorts, hasBus = true): Promise<Chosen> {
  const taken: number[] = [];
  for (const start of rangeStarts(from, count, hasBus)) {
    const ports = portsFrom(start, count);
    const unavailable = await take(ports);
    if (unavailable.length === 0) return { ports, taken };
    taken.push(...unavailable);
  }
  throw new UserError(`Cannot find ${count} consecutive free ports starting at ${from}. Use another --port`);
}

export function busPortOf({ port, busPort }: { readonly port: number; readonly busPort?: number }): number {
  return busPort ?? port + BUS_OFFSET;
}

/** Returns the usual bus port, or the same place in a later range if that port is among `reserved`. */
export function busPortBeside(port: number, reserved: readonly number[]): number {
  let busPort = port + BUS_OFFSET;
  while (reserved.includes(busPort)) busPort += NEXT_RANGE;
  return busPort;
}

export function withBusPorts(ports: readonly number[], hasBus: boolean): number[] {
  return [...ports, ...(hasBus ? ports.map((port) => port + BUS_OFFSET) : [])];
}

/** Checks the given ports and their cluster bus ports, and returns the ones that are in use. */
export async function takenOf(
  ports: readonly number[],
  isFree: (port: number) => Promise<boolean>,
  hasBus = true,
): Promise<number[]> {
  const all = withBusPorts(ports, hasBus);
  const free = await Promise.all(all.map(isFree));
  return all.filter((_, i) => !free[i]);
}

export function upwardsFrom(first: number): number[] {
  return portsFrom(first, Math.min(MAX_PORT - first + 1, SINGLE_PORTS.count));
}

/** Returns all single ports, from the place that a number in [0, 1) selects. Parallel searches then rarely collide. */
export function anywhereFrom(fraction: number): number[] {
  const { first, count } = SINGLE_PORTS;
  const start = Math.floor(fraction * count);
  return Array.from({ length: count }, (_, i) => first + ((start + i) % count));
}

/** Returns the first `count` free candidates, or fewer. */
export async function findPorts(
  candidates: readonly number[],
  count: number,
  reserved: readonly (number | undefined)[] = [],
): Promise<number[]> {
  const ports: number[] = [];
  for (let tried = 0; tried < candidates.length && ports.length < count; ) {
    const next = candidates.slice(tried, (tried += count - ports.length));
    ports.push(...(await freePortsAmong(next.filter((port) => !reserved.includes(port)))));
  }
  return ports;
}

export async function findPort(candidates: readonly number[], reserved?: number): Promise<number | null> {
  return (await findPorts(candidates, 1, [reserved]))[0] ?? null;
}

/** Returns the candidates for the port option of the proxy or the REST endpoint, where 0 means any port. */
export function candidatesFor(wanted: number | null, otherwise: readonly number[]): readonly number[] {
  if (wanted === null) return otherwise;
  return wanted === 0 ? anywhereFrom(Math.random()) : [wanted];
}

/** Returns true if the error says that the server's port is in use. */
export function isPortInUse(error: unknown): boolean {
  return String(error).includes('Address already in use');
}
