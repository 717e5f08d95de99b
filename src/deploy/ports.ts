/**
 * Finds a range of consecutive free ports for a cluster: a client port and a bus port (+10000) per node.
 *
 *    7000 … 7005 + 17000 … 17005     one is in use ─▶ 7100 … 7105 + 17100 … 17105     and so on
 *
 * Ranges are 100 apart, so that the port numbers stay easy to remember.
 */
import { UserError } from '../base/user-error.js';

export const BUS_OFFSET = 10_000;
const MAX_PORT = 65_535;
const NEXT_RANGE = 100;
/** The range for `--port 0`. These ports and their bus ports are below the ephemeral port range. */
const ANYWHERE = { from: 20_000, to: 22_700 };

/** The port used in the Redis Cluster tutorial. */
export const DEFAULT_PORT = 7000;
export const DEFAULT_STANDALONE_PORT = 6379;
export const LOCALHOST = '127.0.0.1';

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
