/** Documents whose text exceeds 2 GiB. The sizes are simulated, because such a document needs 8 GB to save. */
import { afterEach, expect, test, vi } from 'vitest';
import { JsonType } from '../../../src/modules/json/document/json-type.js';
import { TextBuffer } from '../../../src/modules/json/document/text-buffer.js';
import { RdbOutput } from '../../../src/persistence/rdb-output.js';
import { ServerWithFiles } from '../../node/persistence/server-with-files.js';

afterEach(() => vi.restoreAllMocks());

function serverWithDocument(...conf: string[]): ServerWithFiles {
  const server = new ServerWithFiles(new Map(), { conf: ['loadmodule rejson.so', ...conf] });
  server.pass(1);
  expect(server.cmd('JSON.SET j $ [1]')).toBe('+OK\r\n');
  return server;
}

function saveAsTwoGiB(): void {
  const piece = new Uint8Array(1 << 20);
  // Copying that many bytes would take several seconds per test.
  const { raw } = RdbOutput.prototype;
  vi.spyOn(RdbOutput.prototype, 'raw').mockImplementation(function (this: RdbOutput, bytes, ...range) {
    if (bytes !== piece) raw.call(this, bytes, ...range);
  });
  // biome-ignore lint/correctness/useYield: a saver is a generator, and this one needs a single step
  vi.spyOn(JsonType.prototype, 'save').mockImplementation(function* (_, out) {
    out.pieces(new Array(2048).fill(piece));
  });
}

test('a reply above 2 GiB fails with an error that names the limit', () => {
  const server = serverWithDocument();
  vi.spyOn(TextBuffer.prototype, 'byte').mockImplementation(function (this: TextBuffer) {
    this.reserve(2 ** 31);
  });
  expect(server.cmd('JSON.GET j')).toBe('-OOM the JSON text would be longer than 2 GiB\r\n');
});

test.each([
  ['SAVE', '-ERR\r\n'],
  ['BGSAVE', '+Background saving started\r\n'],
  ['BGREWRITEAOF', '+Background append only file rewriting started\r\n'],
])('%s fails and keeps the old file if a document is too large to load', (command, reply) => {
  const conf = command === 'BGREWRITEAOF' ? ['appendonly yes'] : [];
  const server = serverWithDocument(...conf);
  server.cmd('SAVE');
  saveAsTwoGiB();
  expect(server.cmd(command)).toBe(reply);
  server.pass(1000);
  expect(server.log.join('\n')).toContain('a value of 2147483648 bytes is too large to be loaded again');
  expect([...server.pages.keys()].filter((name) => name.includes('temp-'))).toEqual([]);
  const next = new ServerWithFiles(server.pages, { conf: ['loadmodule rejson.so', ...conf] });
  next.pass(1);
  expect(next.cmd('JSON.GET j')).toBe('$3\r\n[1]\r\n');
});

test.each(['yes', 'no'])('a rewrite with aof-use-rdb-preamble %s fails if one string has too much text', (preamble) => {
  const server = serverWithDocument('appendonly yes', `aof-use-rdb-preamble ${preamble}`);
  vi.spyOn(TextBuffer.prototype, 'byte').mockImplementation(function (this: TextBuffer) {
    this.reserve(2 ** 31);
  });
  server.cmd('BGREWRITEAOF');
  server.pass(1000);
  expect(server.log.join('\n')).toContain('the JSON text would be longer than 2 GiB');
  expect(server.field('aof_last_bgrewrite_status')).toBe('err');
});

test.each(['yes', 'no'])('a sync with repl-diskless-sync %s fails if a document is too large to load', (diskless) => {
  const server = serverWithDocument(`repl-diskless-sync ${diskless}`, 'repl-diskless-sync-delay 0');
  saveAsTwoGiB();
  const replica = server.connect();
  replica.cmd('REPLCONF capa eof');
  replica.cmd('PSYNC ? -1');
  server.pass(2000);
  expect(server.log.join('\n')).toContain('a value of 2147483648 bytes is too large to be loaded again');
  expect(server.field('connected_slaves')).toBe('0');
  expect(server.field('rdb_bgsave_in_progress')).toBe('0');
});
