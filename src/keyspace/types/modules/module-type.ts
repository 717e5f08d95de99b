/**
 * The value types of the built-in modules, and what the keyspace and persistence need from each.
 *
 *   record (32 bytes)   │ type number i32 │ 28 bytes for the type's own use │
 *
 * All of them share the kind MODULE, like Redis' OBJ_MODULE. `r` is the address of a record. A new record is zeroed,
 * and every operation that frees must accept a record that is zeroed or only partly loaded.
 */
import type { ModuleName } from '../../../base/modules.js';
import type { Slice } from '../../../base/slice.js';
import { TYPE_NAMES } from '../../entry.js';

interface ModuleTypeInfo {
  /** The nine characters that TYPE returns, and that identify the type in an RDB file. */
  readonly name: string;
  /** The version of the RDB encoding. */
  readonly version: number;
  readonly module: ModuleName;
}

export const JSON_TYPE = 0;
export const BLOOM_TYPE = 1;
export const CUCKOO_TYPE = 2;
export const COUNT_MIN_TYPE = 3;
export const TOP_K_TYPE = 4;
export const T_DIGEST_TYPE = 5;

// biome-ignore format: a table
export const MODULE_TYPES = [
  { name: 'ReJSON-RL', version: 3, module: 'json' },
  { name: 'MBbloom--', version: 4, module: 'bloom' },
  { name: 'MBbloomCF', version: 4, module: 'bloom' },
  { name: 'CMSk-TYPE', version: 0, module: 'bloom' },
  { name: 'TopK-TYPE', version: 0, module: 'bloom' },
  { name: 'TDIS-TYPE', version: 0, module: 'bloom' },
] as const satisfies readonly ModuleTypeInfo[];

/** Every name that TYPE can return for an existing key. */
export const KEY_TYPE_NAMES = [
  ...Object.values(TYPE_NAMES).filter((name) => name !== 'module'),
  ...MODULE_TYPES.map(({ name }) => name),
] as const;

/** The tags that precede the fields of a module value in an RDB file. */
export const FIELD = { END: 0, UNSIGNED: 2, DOUBLE: 4, STRING: 5 } as const;
export type FieldTag = typeof FIELD.UNSIGNED | typeof FIELD.DOUBLE | typeof FIELD.STRING;

/** Receives the fields of a value in order (`RedisModule_SaveUnsigned` and related functions). */
export interface ModuleOutput {
  unsigned(n: number): void;
  double(x: number): void;
  /** The bytes are not copied. They must stay unchanged for as long as the value does. */
  string(bytes: Uint8Array): void;
}

/** The field that was read last. It is valid until the loader yields again. */
export interface ModuleInput {
  readonly number: number;
  readonly bytes: Slice;
}

/** Yields the tag of each field that it expects next. Returns false if the fields do not form a valid value. */
export type ModuleLoader = Generator<FieldTag, boolean, void>;

export interface ModuleType {
  /** Estimates the number of blocks that freeing releases, to decide on lazy freeing. */
  freeEffort(r: number): number;
  /** Frees about `budget` blocks. Returns true when nothing is left. */
  freeSome(r: number, budget: number): boolean;
  /** Copies a value into a record that has only its type number. COPY refuses a type without this method. */
  copy?(from: number, to: number): void;
  /** The arena bytes that the value owns. Snapshots call this for every key, so it must cost less than `save`. */
  memory(r: number): number;
  save(r: number, out: ModuleOutput): void;
  /** Loads a value into a record that has only its type number. The fields are untrusted. */
  load(r: number, input: ModuleInput): ModuleLoader;
}

/** Reads one numeric field per tag, for use with `yield*`. */
export function* readNumbers(input: ModuleInput, ...tags: readonly FieldTag[]): Generator<FieldTag, number[], void> {
  const numbers: number[] = [];
  for (const tag of tags) {
    yield tag;
    numbers.push(input.number);
  }
  return numbers;
}
