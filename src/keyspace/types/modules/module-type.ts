/**
 * The value types of the built-in modules, and what the keyspace and persistence need from each.
 *
 *   record (32 bytes)   │ type number i32 │ 28 bytes for the type's own use │
 *
 * All of them share the kind MODULE, like Redis' OBJ_MODULE. `r` is the address of a record. A new record is zeroed,
 * and every operation that frees must accept a record that is zeroed or only partly loaded.
 */
import { ALL_MODULE_NAMES, MODULES, type ModuleTypeName } from '../../../base/modules.js';
import type { Slice } from '../../../base/slice.js';
import type { Database } from '../../database.js';
import { TYPE_NAMES } from '../../entry.js';

/** The value types of all modules. A type's number is its index; it is never stored in a file. */
export const MODULE_TYPES = ALL_MODULE_NAMES.flatMap((module) =>
  MODULES[module].types.map((type) => ({ ...type, name: type.name as ModuleTypeName, module })),
);

/** The number of a type. It carries the class of the implementation for the compiler. */
export type ModuleTypeNumber<T extends ModuleType = ModuleType> = number & { readonly implementation?: T };

export function moduleTypeNumber<T extends ModuleType>(name: ModuleTypeName): ModuleTypeNumber<T> {
  return MODULE_TYPES.findIndex((type) => type.name === name);
}

/** Returns the number of the native type that has this RDB type byte, or -1. */
export function nativeTypeNumber(rdbType: number): number {
  return MODULE_TYPES.findIndex(({ native }) => native?.rdbType === rdbType);
}

/** Every name that TYPE can return for an existing key. */
export const KEY_TYPE_NAMES = [
  ...Object.values(TYPE_NAMES).filter((name) => name !== 'module'),
  ...MODULE_TYPES.map(({ name }) => name),
] as const;

/** The tags that precede the fields of a module value in an RDB file. */
export const FIELD = { END: 0, UNSIGNED: 2, FLOAT: 3, DOUBLE: 4, STRING: 5 } as const;
export type FieldTag = Exclude<(typeof FIELD)[keyof typeof FIELD], typeof FIELD.END>;

/** Receives the fields of a value in order (`RedisModule_SaveUnsigned` and related functions). */
export interface ModuleOutput {
  unsigned(n: number): void;
  unsigned64(high: number, low: number): void;
  float(x: number): void;
  double(x: number): void;
  /** Writes a DOUBLE field with these bits. */
  bits64(high: number, low: number): void;
  /** The bytes are not copied. They must stay unchanged until `save` is resumed or the value changes. */
  string(bytes: Uint8Array): void;
  /** Like `string`, but the slice may be reused at once, and so may its bytes if there are at most 32. */
  slice(value: Slice): void;
  /** Writes one string that consists of these pieces. */
  pieces(pieces: readonly Uint8Array[]): void;
  /** For a native type: writes fields that are already encoded. The bytes may be reused at once. */
  encoded(u8: Uint8Array, view: DataView, length: number): void;
  /** Writes all earlier fields now, so that their bytes may change. */
  flush(): void;
}

/** The input from `p` up to `end`. */
export interface EncodedFields {
  readonly u8: Uint8Array;
  readonly view: DataView;
  p: number;
  readonly end: number;
}

/** The field that was read last. It is valid until the loader yields again. */
export interface ModuleInput {
  /** The encoding version of the value. */
  readonly version: number;
  readonly number: number;
  /** The exact bits of an UNSIGNED or DOUBLE field, as unsigned halves. */
  readonly high: number;
  readonly low: number;
  readonly bytes: Slice;
  /** A native type may decode whole fields from here, and advance `p`. Null before the first field. */
  readonly unread: EncodedFields | null;
  /** Reads the next field if it has arrived, which is faster than yielding. After false, yield the tag. */
  tryRead(tag: FieldTag): boolean;
  /** The result of a loader for a value that the real module may have written, so that it is not called corrupt. */
  exceeds(what: string, limit: number): false;
}

/** Yields the tag of each field that it expects next. Returns false if the fields do not form a valid value. */
export type ModuleLoader = Generator<FieldTag, boolean, void>;

/** Yields after each small piece of work. */
export type ModuleSaver = Generator<void, void, void>;

export interface ModuleType {
  /** Estimates the number of blocks that freeing releases, to decide on lazy freeing. */
  freeEffort(r: number): number;
  /** Frees about `budget` blocks. Returns true when nothing is left. */
  freeSome(r: number, budget: number): boolean;
  /** Copies a value into a record that has only its type number. COPY refuses a type without this method. */
  copy?(from: number, to: number): void;
  /** The hash table in which commands look up their `member@` argument, for prefetching. */
  memberTable?(r: number): number;
  /** The arena bytes that the value owns. Snapshots call this for every key, so it must cost less than `save`. */
  memory(r: number): number;
  /**
   * A type whose values can have many fields returns a generator. Commands run while it is suspended, so it must not
   * keep shared scratch space across a yield. It is run to its end before a write to the key, or is abandoned.
   */
  // biome-ignore lint/suspicious/noConfusingVoidType: a plain method has the return type void
  save(r: number, out: ModuleOutput): ModuleSaver | void;
  /**
   * Lets the saver that is created next go on across writes to the key. The type must write or keep each part of the
   * value before it changes, until the returned function is called. The value is not freed meanwhile.
   */
  freeze?(r: number): () => void;
  /** Called when the record of a frozen value has moved, as in RENAME. */
  frozenMoved?(from: number, to: number): void;
  /** For DEBUG DIGEST and `sextet compare`, if the real type has a digest. The sequences have no order. */
  digest?(r: number, add: (...sequence: Uint8Array[]) => void): void;
  /** Like `digest`, but only for `sextet compare`: for a type whose equal values can have different payloads. */
  contents?: ModuleType['digest'];
  /** Loads a value into a record that has only its type number. The fields are untrusted. */
  load(r: number, input: ModuleInput): ModuleLoader;
  /** Called at the end of RESTORE and MOVE, for a type whose values depend on other keys. It may change those. */
  arrived?(db: Database, e: number): void;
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

/** Returns the number of the type that reads this encoding version, or -1. */
export function findModuleType(name: string, version: number): number {
  return MODULE_TYPES.findIndex(
    (info) => info.name === name && (info.version === version || info.otherVersions?.includes(version)),
  );
}
