import { parseInt64 } from '../../base/numbers.js';

/** Parses an argument as Redis parses a 64-bit integer. Returns NaN if it is invalid. */
export function integerOf(arg: string): number {
  return Number(parseInt64(Buffer.from(arg, 'latin1'), 0, arg.length) ?? Number.NaN);
}
