/** Diagnosing files that are not the expected RDB or AOF, and the resulting server log. */
import { gzipSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { diagnoseFile } from '../../../src/node/persistence/file-kinds.js';
import { goldenFile } from '../../persistence/files.js';
import { ServerWithFiles } from './server-with-files.js';

const dump = goldenFile('of-7.4.rdb').bytes;
const latin = (text: string): Buffer => Buffer.from(text, 'latin1');

// biome-ignore format: a table
test.each<[string, Buffer, string | null]>([
  ['gzip',             gzipSync(dump),                    'F is compressed with gzip. To decompress it: mv F F.gz && gunzip F.gz'],
  ['zstd',             latin('\x28\xb5\x2f\xfd..'),       'F is compressed with zstd. To decompress it: mv F F.zst && unzstd --rm F.zst'],
  ['an empty file',    latin(''),                         'F is empty'],
  ['an AOF',           latin('*2\r\n$6\r\nSELECT'),       'F is an AOF, not an RDB file'],
  ['an AOF with annotations', latin('#TS:17\r\n'),               'F is an AOF, not an RDB file'],
  ['an AOF manifest',  latin('file a.aof seq 1 type i'),  'F is an AOF, not an RDB file'],
  ['a UTF-16 RDB', Buffer.from('\ufeffREDIS0012\xfa', 'utf16le'), 'F was corrupted by a text conversion (UTF-16'],
  ['an RDB converted to UTF-8', Buffer.from(dump.toString('latin1')), 'F was corrupted by a text conversion (UTF-8)'],
  ['an RDB with U+FFFD characters', Buffer.from(dump.toString('utf8')), 'F was corrupted by a text conversion (UTF-8)'],
  ['an RDB with CRLF line endings', latin(dump.toString('latin1').replaceAll('\n', '\r\n')), 'text conversion (line'],
  ['a Valkey LZ4 file', latin('VCS\x01\x01\x00\x01'),      'F uses Valkey\'s whole-file LZ4'],
  ['a newer RDB version', latin('REDIS0099\xfa'),            'F has a newer RDB version than sextet supports'],
  ['no problem in a valid RDB', dump,                              null],
  ['no known format in a GIF', latin('GIF89a'),                   null],
])('when an RDB file is expected, diagnoseFile() identifies %s', (_, head, words) => {
  const actual = diagnoseFile('F', head, 'rdb');
  if (words === null) expect(actual).toBeNull();
  else expect(actual).toContain(words);
});

// biome-ignore format: a table
test.each<[string, Buffer, string | null]>([
  ['an RDB file',           dump,                          'F is an RDB file, not an AOF'],
  ['LF line endings',       latin('*2\n$6\nSELECT\n'),     'F was corrupted by a text conversion (line endings changed)'],
  ['CRCRLF line endings',   latin('*2\r\r\n$6\r\r\n'),     'F was corrupted by a text conversion (line endings changed)'],
  ['a byte-order mark',     latin('\xef\xbb\xbffile a.aof'), 'F begins with a byte-order mark'],
  ['no problem in a valid AOF', latin('*2\r\n$6\r\nSELECT'),   null],
])('when an AOF is expected, diagnoseFile() identifies %s', (_, head, words) => {
  const actual = diagnoseFile('F', head, 'log');
  if (words === null) expect(actual).toBeNull();
  else expect(actual).toContain(words);
});

test('the suggested decompression command keeps an existing extension and quotes special characters', () => {
  const head = gzipSync(dump);
  expect(diagnoseFile('a.rdb.gz', head, 'rdb')).toBe(
    'a.rdb.gz is compressed with gzip. To decompress it: gunzip a.rdb.gz',
  );
  expect(diagnoseFile("Jo's b", head, 'rdb')).toContain("mv 'Jo'\\''s b' 'Jo'\\''s b.gz' && gunzip");
});

describe('the server log', () => {
  const logOf = (name: string, bytes: Uint8Array, conf: string[]): string => {
    const server = new ServerWithFiles(new Map([[name, Buffer.from(bytes)]]), { conf });
    server.pass(1);
    return server.log.join('\n');
  };

  test('identifies a gzip-compressed RDB file', () => {
    const log = logOf('dump.rdb', gzipSync(dump), []);
    expect(log).toContain(
      'dump.rdb is compressed with gzip. To decompress it: mv dump.rdb dump.rdb.gz && gunzip dump.rdb.gz',
    );
    expect(log).toContain('Wrong signature trying to load DB from file');
  });

  test('identifies a gzip-compressed AOF', () => {
    expect(logOf('appendonly.aof', gzipSync(dump), ['appendonly yes'])).toContain(
      'appendonly.aof is compressed with gzip',
    );
  });

  test('reports a valid file with an unsupported value as unsupported, not as corrupt', () => {
    const log = logOf('dump.rdb', Buffer.from('REDIS0015\x1d\x01k\x00', 'latin1'), []);
    expect(log).toContain('Fatal error loading the DB: Values of type 29 (template hash, since Redis 8.10)');
    expect(log).toContain('The file is unchanged');
    expect(log).not.toContain('RDB ERROR DETECTED');
  });
});
