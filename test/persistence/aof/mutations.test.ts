/**
 * Fuzzes AOF files and manifests with a few mutations. For a longer run:
 *
 *   SEXTET_FUZZ=100000 npx vitest run --project unit test/persistence/aof/mutations
 *
 * An AOF has no checksum, so a bit flip inside a value just gives another value. The test checks that data before the
 * corruption is read unchanged, that parsed commands match the file byte for byte, that a truncated file yields an
 * exact prefix, that chunking does not matter, and that the file is valid after truncation to `okUpTo`.
 */
import { expect, test } from 'vitest';
import { describeManifestError, formatManifest, parseManifest } from '../../../src/persistence/aof/manifest.js';
import { seeded } from '../../golden/seeded.mjs';
import { type RandomFn, damage, pick, upTo } from '../fuzz/mutations.js';
import { aof, golden, readAof, record } from './files.js';

const ROUNDS = Number(process.env.SEXTET_FUZZ ?? 150);
const LONG = 3_600_000;

// ── AOF files ───────────────────────────────────────────────────────────────

const SMALL = Buffer.from(
  aof('#TS:1700000000', 'SELECT 0', 'SET k v', 'MULTI', 'SET a 10', 'RPUSH b 1 2 3', 'EXEC') +
    aof('#TS:1700000001', 'HMSET h f v', 'PEXPIREAT h 1800000000000', 'MULTI', 'DEL h', 'EXEC', 'DEL k'),
);
const LOGS = [SMALL, SMALL, SMALL, SMALL, golden('first.aof').subarray(0, 3000), golden('incr.aof')];

/** Parses the bytes and re-encodes the commands and annotations in order. */
function readBack(bytes: Uint8Array, sizes: readonly number[]) {
  const notes: { at: number; line: string }[] = [];
  const reading = readAof(bytes, sizes, (line, at) => notes.push({ at, line }));
  const parts: Buffer[] = [];
  let at = 0;
  const put = (part: Buffer): void => {
    parts.push(part);
    at += part.length;
  };
  const putNotes = (): void => {
    while (notes[0]?.at === at) put(Buffer.from(`${notes.shift()?.line}\n`, 'latin1'));
  };
  for (const command of reading.commands) {
    putNotes();
    put(record(command));
  }
  putNotes();
  return { ...reading, bytes: Buffer.concat(parts) };
}

/** Like Redis, the reader parses `$03` as 3, so such a file does not re-encode to the same bytes. */
function hasLeadingZeros(bytes: Uint8Array): boolean {
  return /[*$]-?0[0-9]|[*$]-/.test(Buffer.from(bytes).toString('latin1'));
}

function firstDifference(a: Uint8Array, b: Uint8Array): number {
  let at = 0;
  while (at < a.length && at < b.length && a[at] === b[at]) at++;
  return at;
}

function tryLog(random: RandomFn): 'whole' | 'truncated' | 'corrupt' {
  const log = pick(random, LOGS);
  const damaged = damage(log, random);
  const sizes = Array.from({ length: 5 }, () => 1 + upTo(random, 40));
  const inPieces = readBack(damaged, sizes);
  const atOnce = readBack(damaged, [1e6]);
  expect(inPieces.damage).toEqual(atOnce.damage);
  expect(inPieces.bytes.equals(atOnce.bytes)).toBe(true);

  const { reader, bytes, damage: error } = atOnce;
  const same = firstDifference(log, damaged);
  const original = readBack(log, [1e6]).bytes;
  expect(original.subarray(0, bytes.length).equals(bytes) || same < bytes.length).toBe(true);
  if (!hasLeadingZeros(damaged)) expect(bytes.equals(damaged.subarray(0, bytes.length))).toBe(true);
  if (same === damaged.length && error !== null) expect(error.why).toBe('truncated');

  expect(reader.okUpTo).toBeLessThanOrEqual(damaged.length);
  expect(reader.validBeforeMulti).toBeLessThanOrEqual(reader.validUpTo);
  expect(reader.validBeforeMulti).toBeLessThanOrEqual(reader.okUpTo);
  if (error === null) expect(reader.okUpTo).toBe(damaged.length);
  const repaired = readAof(damaged.subarray(0, reader.okUpTo), sizes);
  expect(repaired.damage).toBeNull();
  expect(repaired.reader.validUpTo).toBe(reader.validBeforeMulti);
  return error === null ? 'whole' : error.why === 'truncated' ? 'truncated' : 'corrupt';
}

test(
  'reading a mutated AOF returns the commands before the damage unchanged and reports any error',
  () => {
    const tried = { whole: 0, truncated: 0, corrupt: 0 };
    for (let seed = 1; seed <= ROUNDS; seed++) tried[tryLog(seeded(seed))]++;
    if (ROUNDS > 1000) console.log(JSON.stringify(tried));
    expect(Math.min(tried.whole, tried.truncated, tried.corrupt)).toBeGreaterThan(0);
  },
  LONG,
);

// ── manifests ───────────────────────────────────────────────────────────────

const MANIFESTS = [
  golden('first.manifest'),
  golden('rewritten.manifest'),
  golden('odd.manifest'),
  Buffer.from('# a comment\nfile b seq 2 type b\nfile x seq 1 type h\nfile y seq 2 type i\nfile z seq 30 type i\n'),
];

function tryManifest(random: RandomFn): 'read' | 'refused' {
  const parsed = parseManifest(damage(pick(random, MANIFESTS), random));
  if (!parsed.ok) {
    expect(describeManifestError(parsed.error).length).toBeGreaterThan(1);
    return 'refused';
  }
  const { base, history, incrs } = parsed.manifest;
  for (const { name } of [...incrs, ...history, ...(base === null ? [] : [base])]) expect(name).not.toMatch(/[/\\]/);
  const written = formatManifest(parsed.manifest);
  if (written.length > 0) expect(parseManifest(written)).toEqual(parsed);
  return 'read';
}

test(
  'a mutated manifest is either rejected with an error or can be formatted and parsed again unchanged',
  () => {
    const tried = { read: 0, refused: 0 };
    for (let seed = 1; seed <= ROUNDS; seed++) tried[tryManifest(seeded(seed))]++;
    if (ROUNDS > 1000) console.log(JSON.stringify(tried));
    expect(Math.min(tried.read, tried.refused)).toBeGreaterThan(0);
  },
  LONG,
);
