/** Data that a start does not load survives later saves and rewrites, and never mixes with newer data. */
import { describe, expect, test } from 'vitest';
import { FileError } from '../../../src/base/host.js';
import { fileOfUnknownModule } from '../../persistence/files.js';
import { INCR, MANIFEST, written } from './aof/aof-server.js';
import { type Pages, ServerWithFiles } from './server-with-files.js';

const AOF = 'appendonly yes';

function run(pages: Pages, conf: readonly string[], ...lines: readonly string[]): ServerWithFiles {
  const server = new ServerWithFiles(pages, { conf });
  server.pass(10);
  for (const line of lines) {
    expect(server.cmd(line)).not.toMatch(/^-/);
    server.pass(100);
  }
  return server;
}

function keptIn({ pages }: ServerWithFiles): Record<string, Buffer> {
  const kept = [...pages].filter(([path]) => path.includes('.kept-'));
  return Object.fromEntries(kept.map(([path, bytes]) => [path, Buffer.from(bytes)]));
}

const dump = Buffer.from(run(new Map(), [], 'SET k 1', 'SAVE').pages.get('dump.rdb')!);
const withCommands = Buffer.concat([dump, Buffer.from(written('SET a 1').repeat(2))]);
const damaged = Buffer.from(written('SET a 1') + written('SET b 1').replace('$1', '$901') + written('SET c 1'));

describe.each([
  ['the data of an unknown module', 'dump.rdb', 'dump.rdb', fileOfUnknownModule(), []],
  ['that data in an AOF', 'appendonly.aof', 'appendonlydir/appendonly.aof', fileOfUnknownModule(), [AOF]],
  ['commands after a snapshot', 'dump.rdb', 'dump.rdb', withCommands, []],
  ['a snapshot beside a new AOF', 'dump.rdb', 'dump.rdb', dump, [AOF]],
  ['commands after a damaged length', 'appendonly.aof', 'appendonlydir/appendonly.aof', damaged, [AOF]],
])('a file with %s', (_, name, path, bytes, conf) => {
  const pages = (): Pages => new Map([[name, Uint8Array.from(bytes)]]);

  test('is copied once, and the copy outlives a save and a rewrite', () => {
    const first = run(pages(), conf);
    expect(first.log).toContainEqual(expect.stringContaining(`kept as ${path}.kept-1`));
    const second = run(first.pages, conf, 'BGREWRITEAOF', 'SAVE');
    expect(keptIn(second)).toEqual({ [`${path}.kept-1`]: Buffer.from(bytes) });
  });

  test('stops the start if it cannot be copied', () => {
    const error = new FileError('ENOSPC', 'No space left on device');
    const server = new ServerWithFiles(pages(), { conf, error, fails: (step) => step.endsWith('.kept-temp') });
    server.pass(10);
    expect([server.exits, server.isReady, keptIn(server)]).toEqual([[1], false, {}]);
    expect(Buffer.from(server.pages.get(path)!)).toEqual(Buffer.from(bytes));
  });
});

test('an earlier copy with other data is not replaced', () => {
  const other = Buffer.alloc(dump.length, 1);
  const server = run(new Map(Object.entries({ 'dump.rdb': dump, 'dump.rdb.kept-1': other })), [AOF]);
  expect(keptIn(server)).toEqual({ 'dump.rdb.kept-1': other, 'dump.rdb.kept-2': dump });
});

test('files that are loaded whole, and a torn last command, leave no copy', () => {
  const pages = new Map(run(new Map(), [AOF], 'SET k 1', 'BGREWRITEAOF', 'SET k 2', 'SAVE').pages);
  const incr = INCR.replace('.1.', '.2.');
  pages.set(incr, Buffer.concat([pages.get(incr)!, Buffer.from(written('MULTI') + written('SET k 3').slice(0, -4))]));
  for (const conf of [[], [AOF]]) expect(keptIn(run(pages, conf, 'BGREWRITEAOF', 'SAVE'))).toEqual({});
});

describe('the files of an AOF that the manifest does not list', () => {
  test.each([0, 1, 2])('are not appended to or replaced, after %i rewrites', (rewrites) => {
    const rewriting = Array.from({ length: rewrites }, () => 'BGREWRITEAOF');
    const pages = new Map(run(new Map(), [AOF], 'SET n 99', ...rewriting, 'INCR n').pages);
    pages.delete(MANIFEST);
    const old = Object.fromEntries([...pages].map(([path, bytes]) => [`${path}.kept-1`, Buffer.from(bytes)]));
    const restarted = run(run(pages, [AOF], 'INCR n').pages, [AOF], ...rewriting);
    expect(restarted.cmd('GET n')).toBe('$1\r\n1\r\n');
    expect(keptIn(restarted)).toEqual(old);
  });

  test('are not replaced when the AOF is turned on later', () => {
    const pages = new Map(run(new Map(), [AOF], 'SET n 100').pages);
    pages.delete(MANIFEST);
    const old = Buffer.from(pages.get(INCR)!);
    expect(keptIn(run(pages, [], 'CONFIG SET appendonly yes'))[`${INCR}.kept-1`]).toEqual(old);
  });

  test('are not appended to after the upgrade of a single-file AOF', () => {
    const files = { 'appendonly.aof': Buffer.from(written('SET n 1')), [INCR]: Buffer.from(written('SET n 100')) };
    const upgraded = run(new Map(Object.entries(files)), [AOF], 'INCR n');
    expect(run(upgraded.pages, [AOF]).cmd('GET n')).toBe('$1\r\n2\r\n');
  });
});
