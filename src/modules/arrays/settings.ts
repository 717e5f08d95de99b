/** The `array-…` directives of Redis 8.8. */
import type { ModuleSetting, SettingOf } from '../module.js';
import type { ArrayLimits } from './pages.js';

export const DEFAULT_LIMITS: ArrayLimits = { arraySliceSize: 4096, arraySparseKmax: 10, arraySparseKmin: 5 };
const { arraySliceSize, arraySparseKmax, arraySparseKmin } = DEFAULT_LIMITS;

const checkSliceSize = (size: bigint): string | null =>
  (size & (size - 1n)) === 0n ? null : 'array-slice-size must be a power of two';

// biome-ignore format: a table
export const SETTINGS: readonly ModuleSetting[] = [
  ['array-slice-size',  'unsigned', arraySliceSize,  [256, 65_536], 'Number of elements per slice of an array.',
   checkSliceSize],
  ['array-sparse-kmax', 'unsigned', arraySparseKmax, [0, 256],      'Elements from which a slice of an array becomes dense.'],
  ['array-sparse-kmin', 'unsigned', arraySparseKmin, [0, 256],      'Elements below which a slice of an array becomes sparse.'],
];

/** As in Redis, only CONFIG SET checks the order. */
export function conflictOf(setting: SettingOf, changed: string | null): string | null {
  if (Number(setting('array-sparse-kmin')) < (Number(setting('array-sparse-kmax')) || Infinity)) return null;
  if (changed === 'array-sparse-kmax') return 'array-sparse-kmax must be greater than array-sparse-kmin when non-zero';
  return changed === 'array-sparse-kmin' ? 'array-sparse-kmin must be less than array-sparse-kmax' : null;
}
