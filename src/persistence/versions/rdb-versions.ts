/**
 * The RDB versions that can be read, and the unsupported opcodes of newer versions.
 *
 *   REDIS0010     Redis 7.0
 *   REDIS0012     newer versions: supported data is loaded, and anything else is rejected with its name and release
 *   VALKEY080     Valkey 9, which has its own numbering: types from 22 on differ from those of Redis
 *
 * Valkey's own types are offset by 256 internally, so that each type has a unique number.
 */
import type { RdbInput } from '../rdb-input.js';
import { MAGIC, TYPE } from '../rdb-layout.js';

const VALKEY_MAGIC = 'VALKEY';

interface Flavor {
  readonly name: string;
  readonly magic: string;
  /** Lists RDB versions and the release that introduced each one. */
  readonly releases: readonly (readonly [version: number, release: string])[];
  readonly newest: number;
}

// biome-ignore format: a table
const REDIS: Flavor = { name: 'Redis', magic: MAGIC, newest: 15, releases: [
  [1, '1.0'], [10, '7.0'], [11, '7.2'], [12, '7.4'], [13, '8.6'], [14, '8.8'], [15, '8.10'],
] };
// biome-ignore format: a table
const VALKEY: Flavor = { name: 'Valkey', magic: VALKEY_MAGIC, newest: 82, releases: [
  [80, '9.0'], [81, '9.2'], [82, '10.0'],
] };

/** The file header: Redis or Valkey format, and the version. */
export interface RdbHeader {
  readonly flavor: Flavor;
  readonly version: number;
}

/** A placeholder until the header has been read. */
export const NO_HEADER: RdbHeader = { flavor: REDIS, version: 0 };

/** The errors for a wrong signature and for an unknown version. */
export const HEADER_ERRORS = {
  signature: 'Wrong signature trying to load DB from file',
  version: "Can't handle RDB format version",
} as const;

/** Only Valkey's profile has the directive in CONFIG SET, but every profile takes it at startup. */
export const NEWER_VERSION_ADVICE = "To try a newer version, start the server with 'rdb-version-check relaxed'.";

/**
 * Parses the first nine bytes of a file, or returns an error. The version must consist only of digits. If a corrupt
 * "001?" were read as version 1, which has no checksum, any further corruption would go undetected.
 */
export function readHeader(bytes: Uint8Array, triesNewer = false): RdbHeader | string {
  const magic = Buffer.from(bytes).toString('latin1');
  const flavor = flavorOf(magic);
  if (flavor === undefined) return HEADER_ERRORS.signature;
  const digits = magic.slice(flavor.magic.length);
  const version = Number.parseInt(digits, 10) || 0;
  const oldest = flavor.releases[0]?.[0] ?? 0;
  const error = `${HEADER_ERRORS.version} ${version}`;
  if (version < oldest || String(version).padStart(digits.length, '0') !== digits) return error;
  return triesNewer || version <= flavor.newest ? { flavor, version } : `${error}. ${NEWER_VERSION_ADVICE}`;
}

/**
 * Returns true if the header was rejected because the RDB version is too new, rather than because the file is corrupt.
 */
export function isTooNew(bytes: Uint8Array): boolean {
  const magic = Buffer.from(bytes).toString('latin1');
  const flavor = flavorOf(magic);
  return flavor !== undefined && Number(magic.slice(flavor.magic.length)) > flavor.newest;
}

function flavorOf(magic: string): Flavor | undefined {
  return [REDIS, VALKEY].find((one) => magic.startsWith(one.magic));
}

/** Names the newest Redis and Valkey releases whose files can be read. */
export function newestReleases(): string {
  return [REDIS, VALKEY].map(({ name, releases }) => `${name} ${releases.at(-1)?.[1]}`).join(' and ');
}

/** The headers of the known versions, so that RESTORE allocates none. */
const PAYLOAD_HEADERS: ReadonlyMap<number, RdbHeader> = new Map([
  ...Array.from({ length: REDIS.newest + 1 }, (_, version) => [version, { flavor: REDIS, version }] as const),
  ...VALKEY.releases.map(([version]) => [version, { flavor: VALKEY, version }] as const),
]);

/** Returns the header that the version in a DUMP payload stands for, or null if the version is unknown. */
export function headerOfPayload(version: number, triesNewer: boolean): RdbHeader | null {
  const known = PAYLOAD_HEADERS.get(version);
  if (known !== undefined) return known;
  return triesNewer ? { flavor: version < VALKEY.releases[0][0] ? REDIS : VALKEY, version } : null;
}

// ── types and opcodes of newer versions ───────────────────────────────────────

const VALKEY_TYPES = 256;
/** The last type that has the same number in both formats. */
const LAST_SHARED_TYPE = 21;

/** Newer RDB versions add opcodes from FIRST_NEWER_OPCODE to SLOT_INFO, just below the opcodes of version 10. */
const SLOT_INFO = 244;
const FIRST_NEWER_OPCODE = 242;
const SLOT_INFO_SINCE = 11;

/** Maps a type number in a file to the internal number. */
export function typeIn(header: RdbHeader, code: number): number {
  return code > LAST_SHARED_TYPE && header.flavor === VALKEY ? code + VALKEY_TYPES : code;
}

/** True if a payload of this version cannot contain the type, because the type was added after version 10. */
export function isTypeTooNew(header: RdbHeader, code: number): boolean {
  return header.version < SLOT_INFO_SINCE && code > TYPE.STREAM_LISTPACKS_2;
}

/**
 * Returns Valkey's error for an unknown type in a version that only `rdb-version-check relaxed` admits. Returns null
 * for a known version, in which such a type means corruption. Valkey calls the versions of Redis below its own foreign.
 */
export function describeNewerType({ flavor, version }: RdbHeader, type: number): string | null {
  if (version <= flavor.newest) return null;
  if (version < VALKEY.releases[0][0])
    return `Can't handle foreign type or opcode ${typeInFile(type)} in RDB with version ${version}`;
  return 'Unknown type or opcode when loading DB. Unrecoverable error, aborting now.';
}

/** Maps an internal type number back to the number in the file. */
export function typeInFile(type: number): number {
  return type % VALKEY_TYPES;
}

/** Newer opcodes that make the load fail. They cannot be skipped, because the keys that follow depend on their data. */
// biome-ignore format: a table
const UNKNOWN_OPCODES: readonly (readonly [line: Flavor, code: number, since: number, what: string])[] = [
  [REDIS,  242, 15, 'shared hash field names (since Redis 8.10)'],
  [REDIS,  243, 13, 'module key metadata (since Redis 8.6)'],
];

/**
 * Valkey's opcode for an atomic slot import that is still running: the job's name, the number of slot ranges, and their
 * ends. Readers and writers exchange it as an aux field named SLOT_IMPORT_AUX plus the job's name, such as `0-5 9-9`.
 */
export const SLOT_IMPORT = 243;
export const SLOT_IMPORT_AUX = 'slot-import:';

export function isSlotImport(header: RdbHeader, code: number): boolean {
  return code === SLOT_IMPORT && header.flavor === VALKEY;
}

/** Returns true if `code` is an opcode that was added after RDB version 10, rather than a value type. */
export function isNewerOpcode(header: RdbHeader, code: number): boolean {
  return code >= FIRST_NEWER_OPCODE && code <= SLOT_INFO && header.version >= SLOT_INFO_SINCE;
}

/** Skips a SLOT_INFO opcode, which is only a size hint. Returns an error message for any other newer opcode. */
export function skipNewerOpcode(header: RdbHeader, code: number, input: RdbInput): number | string {
  if (code !== SLOT_INFO) return describeOpcode(header, code);
  const slot = input.length();
  const keys = slot < 0 ? slot : input.length();
  return keys < 0 ? keys : input.length(); // the number of volatile keys
}

function describeOpcode({ flavor, version }: RdbHeader, code: number): string {
  const known = UNKNOWN_OPCODES.find(([of, opcode, since]) => of === flavor && opcode === code && version >= since);
  return known === undefined ? `Unknown RDB opcode ${code}` : `The file contains ${known[3]}, which is not supported.`;
}
