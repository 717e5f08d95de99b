/** Parsing, formatting and updating the manifest of a multi-part AOF. */
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  describeManifestError,
  EMPTY_MANIFEST,
  formatManifest,
  lastIncr,
  type Manifest,
  needsUpgrade,
  parseManifest,
  partsToLoad,
  withHistory,
  withNewBase,
  withNewIncr,
  withLegacyFile,
  withoutHistory,
} from '../../../src/persistence/aof/manifest.js';

const NAME = 'appendonly.aof';
const BASE = 'file appendonly.aof.2.base.rdb seq 2 type b\n';
const OLD = 'file appendonly.aof.1.incr.aof seq 1 type h\n';
const INCR = 'file appendonly.aof.2.incr.aof seq 2 type i\n';

function parsed(text: string | Buffer): Manifest {
  const result = parseManifest(Buffer.from(text as string, 'latin1'));
  if (!result.ok) throw new Error(describeManifestError(result.error).join(''));
  return result.manifest;
}

const HISTORY = 'file a seq 2 type h\nfile b seq 1 type h\n';
/** A number that does not fit into 64 bits. */
const BIG = '9'.repeat(20);
const LONGEST = `file ${'x'.repeat(1005)} seq 1 type i\n`;

const text = (manifest: Manifest): string => formatManifest(manifest).toString('latin1');

describe('parseManifest', () => {
  test('reads base, history and incremental files', () => {
    const manifest = parsed(BASE + OLD + INCR);
    expect(manifest).toEqual({
      base: { name: 'appendonly.aof.2.base.rdb', seq: 2n },
      history: [{ name: 'appendonly.aof.1.incr.aof', seq: 1n }],
      incrs: [{ name: 'appendonly.aof.2.incr.aof', seq: 2n }],
      lastIncrSeq: 2n,
    });
    expect(text(manifest)).toBe(BASE + OLD + INCR);
    expect(partsToLoad(manifest).map(({ seq }) => seq)).toEqual([2n, 2n]);
  });

  test('loads the incremental files of a manifest without a base file', () => {
    expect(partsToLoad(parsed(OLD + INCR))).toEqual([{ name: 'appendonly.aof.2.incr.aof', seq: 2n }]);
  });

  // biome-ignore format: a table
  test.each<[string, string, string]>([
    ['a comment',                            `# a comment\n${INCR}`,                          INCR],
    ['a final comment without a newline', `${INCR}# and that is all`,                     INCR],
    ['nothing but a comment',                '#\n',                                           ''],
    ['whitespace around a line',             ` \t${INCR.trim()} \r\n`,                         INCR],
    ['unknown, reordered or mixed-case fields', 'TYPE i Seq 3 later 1 FILE x\n', 'file x seq 3 type i\n'],
    ['a type longer than one character',     'file x seq 3 type incremental\n',               'file x seq 3 type i\n'],
    ['characters after a number',            'file x seq 3x type i\n',                        'file x seq 3 type i\n'],
    ['a space and a plus sign before a number', 'file x seq " +3" type i\n', 'file x seq 3 type i\n'],
    ['a number that is too big', `file x seq ${BIG} type i\n`, 'file x seq 9223372036854775807 type i\n'],
    ['a negative base file seq',             'file x seq -3 type b\n',                        'file x seq -3 type b\n'],
    ['a huge negative base seq', `file x seq -${BIG} type b\n`, 'file x seq -9223372036854775808 type b\n'],
    ['a name in quotes', 'file "a b\\"\\x01" seq 1 type i\n', 'file "a b\\"\\x01" seq 1 type i\n'],
    ['a name in single quotes', "file 'a b' seq 1 type i\n", 'file "a b" seq 1 type i\n'],
    ['an empty name',                        'file "" seq 1 type i\n',                        'file "" seq 1 type i\n'],
    ['a name with a single quote',           'file "it\'s" seq 1 type i\n', 'file "it\'s" seq 1 type i\n'],
    ['a name with a zero byte',              'file "ab\\x00c" seq 1 type i\n',                'file ab seq 1 type i\n'],
    ['a non-ASCII name', 'file \xe9 seq 1 type i\n', 'file "\\xe9" seq 1 type i\n'],
    ['a repeated field (the last value wins)', 'file a file b seq 1 type i\n', 'file b seq 1 type i\n'],
    ['unordered history files',       HISTORY,                          HISTORY],
    ['the base file on the last line',       INCR + BASE,                                     BASE + INCR],
    ['a line of 1024 bytes',          LONGEST,                          LONGEST],
  ])('accepts a manifest with %s', (_, manifest, canonical) => expect(text(parsed(manifest))).toBe(canonical));

  // biome-ignore format: a table
  test.each<[string, string, string]>([
    ['no content',                    '',                                             'empty'],
    ['a missing final newline',       BASE.trim(),                                    'noEnd'],
    ['a line that is too long',       `file ${'x'.repeat(1006)} seq 1 type i\n`,      'longLine'],
    ['a comment that is too long',    `#${'x'.repeat(1024)}\n`,                       'format 2 x'],
    ['a zero byte',                   'file a\0b seq 1 type i\n',                     'longLine'],
    ['an empty line',                 `${INCR}\n`,                                    'format 2 '],
    ['a whitespace-only line',        ' \t \n',                                       'format 1 '],
    ['a missing value',               'file a seq 1 type\n',                          'format 1 file a seq 1 type'],
    ['an odd number of words', 'file a seq 1 type i more\n', 'format 1 file a seq 1 type i more'],
    ['an unterminated quote',         'file "a seq 1 type i\n',                       'format 1 file "a seq 1 type i'],
    ['no file field',                 'fiel a seq 1 type i\n',                        'format 1 fiel a seq 1 type i'],
    ['no seq field',                  'file a sqe 1 type i\n',                        'format 1 file a sqe 1 type i'],
    ['a non-numeric seq',             'file a seq x type i\n',                        'format 1 file a seq x type i'],
    ['a seq of 0',                    'file a seq 0 type i\n',                        'format 1 file a seq 0 type i'],
    ['an empty type',                 'file a seq 1 type ""\n',                       'format 1 file a seq 1 type ""'],
    ['a path as the file name', 'file /etc/passwd seq 1 type i\n', 'path 1 file /etc/passwd seq 1 type i'],
    ['a path with a backslash',       'file a\\b seq 1 type i\n',                     'path 1 file a\\b seq 1 type i'],
    ['a path and no seq field',       'file a/b what 1 type i\n',                     'path 1 file a/b what 1 type i'],
    ['two base files',                BASE + BASE,                                    `secondBase 2 ${BASE.trim()}`],
    ['a duplicate seq',               INCR + INCR,                                    `order 2 ${INCR.trim()}`],
    ['a negative seq',                'file a seq -1 type i\n',                       'order 1 file a seq -1 type i'],
    ['a lower seq after a comment', `${INCR}#\nfile a seq 1 type i\n`,           'order 3 file a seq 1 type i'],
    ['an unknown type',               'file a seq 1 type x\n',                        'type 1 file a seq 1 type x'],
  ])('rejects a manifest with %s', (_, manifest, error) => {
    const result = parseManifest(Buffer.from(manifest, 'latin1'));
    if (result.ok) throw new Error('was read');
    const { why, lineNumber, line } = result.error;
    expect(line === null ? why : `${why} ${lineNumber} ${line}`).toBe(error);
  });

  test('describeManifestError() returns the same log lines as Redis', () => {
    expect(describeManifestError({ why: 'empty', lineNumber: 0, line: null })).toEqual([
      '\n*** FATAL AOF MANIFEST FILE ERROR ***\n',
      'Found an empty AOF manifest\n',
    ]);
    expect(describeManifestError({ why: 'type', lineNumber: 3, line: 'file a seq 1 type x' })).toEqual([
      '\n*** FATAL AOF MANIFEST FILE ERROR ***\n',
      'Reading the manifest file, at line 3\n',
      ">>> 'file a seq 1 type x'\n",
      'Unknown AOF file type\n',
    ]);
  });
});

describe('manifest operations', () => {
  test('a rewrite marks the old files as history', () => {
    let manifest = withNewIncr(withNewBase(EMPTY_MANIFEST, NAME, 'rdb'), NAME);
    expect(text(manifest)).toBe(
      'file appendonly.aof.1.base.rdb seq 1 type b\nfile appendonly.aof.1.incr.aof seq 1 type i\n',
    );
    manifest = withNewIncr(manifest, NAME);
    expect(lastIncr(manifest)).toEqual({ name: 'appendonly.aof.2.incr.aof', seq: 2n });
    manifest = withHistory(withNewBase(manifest, NAME, 'aof'), 'last');
    expect(text(manifest)).toBe(
      'file appendonly.aof.2.base.aof seq 2 type b\n' +
        'file appendonly.aof.1.incr.aof seq 1 type h\n' +
        'file appendonly.aof.1.base.rdb seq 1 type h\n' +
        'file appendonly.aof.2.incr.aof seq 2 type i\n',
    );
    const cleaned = withoutHistory(manifest);
    expect(cleaned.history).toEqual([]);
    expect(withoutHistory(cleaned)).toBe(cleaned);
  });

  test('a rewrite after several failed ones marks all old incremental files as history, in order', () => {
    let manifest = parsed('file b seq 1 type b\nfile x seq 1 type i\nfile y seq 2 type i\nfile z seq 3 type i\n');
    manifest = withHistory(withNewBase(manifest, NAME, 'rdb'), 'last');
    expect(manifest.history.map(({ name }) => name)).toEqual(['x', 'y', 'b']);
    expect(manifest.incrs.map(({ name }) => name)).toEqual(['z']);
  });

  test('sequence numbers are not reused after the AOF is turned off', () => {
    const manifest = withHistory(withNewBase(parsed(BASE + INCR), NAME, 'rdb'), 'none');
    expect(manifest.incrs).toEqual([]);
    expect(lastIncr(manifest)).toBeNull();
    expect(lastIncr(withNewIncr(manifest, NAME))?.seq).toBe(3n);
  });

  test('withHistory() returns the same object if no file has to be marked as history', () => {
    const manifest = parsed(INCR);
    expect(withHistory(manifest, 'last')).toBe(manifest);
    expect(withHistory(EMPTY_MANIFEST, 'none')).toBe(EMPTY_MANIFEST);
    expect(withHistory(EMPTY_MANIFEST, 'last')).toBe(EMPTY_MANIFEST);
  });

  test('withLegacyFile() adds a single-file AOF from before Redis 7.0 as the base file', () => {
    expect(text(withLegacyFile(EMPTY_MANIFEST, NAME))).toBe('file appendonly.aof seq 1 type b\n');
  });
});

describe('needsUpgrade() decides whether a single-file AOF must be moved into the AOF directory', () => {
  const FAIR = { oldFile: true, dir: true, oldFileInDir: false };
  const HALF_WAY = withLegacyFile(EMPTY_MANIFEST, NAME);

  // biome-ignore format: a table
  test.each<[string, Manifest, typeof FAIR, boolean]>([
    ['yes if there is no manifest',          EMPTY_MANIFEST,  FAIR,                               true],
    ['no if there is no single-file AOF',    EMPTY_MANIFEST,  { ...FAIR, oldFile: false },        false],
    ['yes if the AOF directory is missing', EMPTY_MANIFEST,  { ...FAIR, dir: false },         true],
    ['no if the manifest has another base file', parsed(BASE),    FAIR,                               false],
    ['no if the manifest has no base file',  parsed(INCR),    FAIR,                               false],
    ['yes after a crash before the move',    HALF_WAY,        FAIR,                               true],
    ['no if the directory already has that file', HALF_WAY, { ...FAIR, oldFileInDir: true }, false],
    ['no if the manifest has newer files',   withNewIncr(HALF_WAY, NAME), FAIR,                   false],
  ])('%s', (_, manifest, found, expected) => expect(needsUpgrade(manifest, NAME, found)).toBe(expected));
});

describe('manifest property tests', () => {
  const name = fc
    .uint8Array({ minLength: 1, maxLength: 40 })
    .map((bytes) => Buffer.from(bytes).toString('latin1'))
    .filter((one) => !['/', '\\', '\0'].some((bad) => one.includes(bad)));
  const seq = fc.bigInt({ min: 1n, max: 0x7fff_ffff_ffff_ffffn });
  const part = fc.record({ name, seq });
  const incrs = fc
    .uniqueArray(part, { selector: (one) => one.seq, maxLength: 5 })
    .map((parts) => parts.sort((a, b) => (a.seq < b.seq ? -1 : 1)));

  test('a formatted manifest parses back to the same value', () => {
    fc.assert(
      fc.property(fc.option(part), fc.array(part, { maxLength: 5 }), incrs, (base, history, since) => {
        const manifest = { base, history, incrs: since, lastIncrSeq: since.at(-1)?.seq ?? 0n };
        fc.pre(formatManifest(manifest).length > 0);
        expect(parseManifest(formatManifest(manifest))).toEqual({ ok: true, manifest });
      }),
    );
  });
});
