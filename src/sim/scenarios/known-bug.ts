/**
 * A known bug of Redis, Valkey, Garnet or sextet itself, written as a regression scenario. `number` groups related
 * bugs and orders the list, and `title` describes the original bug. The default cluster has three primaries with one
 * replica each.
 */
import type { StageOptions, Stage } from './stage.js';

export type KnownBug = readonly [
  number: number,
  name: string,
  title: string,
  play: (stage: Stage) => void,
  setting?: Partial<StageOptions>,
];
