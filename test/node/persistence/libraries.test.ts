/** Function libraries are saved, loaded and kept across restarts. */
import { describe, expect, test } from 'vitest';
import { handMade } from '../../persistence/files.js';
import { libraryOf } from '../../persistence/functions/samples.js';
import { ServerWithFiles } from './server-with-files.js';

const OK = '+OK\r\n';
const BASE = 'appendonlydir/appendonly.aof.2.base';

function keep(server: ServerWithFiles, ...names: readonly string[]): void {
  for (const name of names) server.node.storage.libraries.load(libraryOf(name), 'append');
}

function kept(server: ServerWithFiles): string[] {
  return [...server.node.storage.libraries.all].map(({ name, code }) => {
    expect(Buffer.from(code)).toEqual(libraryOf(name));
    return name;
  });
}

function having(names: readonly string[], ...conf: readonly string[]): ServerWithFiles {
  const server = new ServerWithFiles(new Map(), { conf: ['save ""', ...conf] });
  server.pass(1);
  keep(server, ...names);
  server.cmd('SET k v');
  return server;
}

/** Starts a new server on the same files. */
function restarted(server: ServerWithFiles, ...conf: readonly string[]): ServerWithFiles {
  const next = new ServerWithFiles(server.pages, { conf: ['save ""', ...conf] });
  next.pass(10);
  expect(next.isReady).toBe(true);
  expect(next.cmd('GET k')).toBe('$1\r\nv\r\n');
  return next;
}

describe('function libraries in the RDB file', () => {
  test('are restored in their original order after a restart', () => {
    const server = having(['b', 'a', 'c']);
    expect(server.cmd('SAVE')).toBe(OK);
    const next = restarted(server);
    expect(kept(next)).toEqual(['b', 'a', 'c']);
    expect(next.field('number_of_libraries')).toBe('3');
    expect(next.cmd('FCALL f_a 0')).toBe('$1\r\nx\r\n');
    expect(kept(restarted(next))).toEqual(['b', 'a', 'c']);
  });

  test('are saved as they were when BGSAVE started', () => {
    const server = having(['a', 'b']);
    server.cmd('BGSAVE');
    server.cmd('FUNCTION FLUSH');
    keep(server, 'late');
    server.pass(50);
    expect(server.log.join('\n')).toContain('Background saving terminated with success');
    expect(kept(restarted(server))).toEqual(['a', 'b']);
  });

  test.each([
    ['', 'a,b', OK],
    [' NOSAVE', 'a', OK],
    [' NOSAVE NOFLUSH MERGE', 'b,a', OK],
    [' NOSAVE NOFLUSH', 'a,b', '-ERR Error trying to load the RDB dump\r\n'],
  ])('are reloaded according to the options of DEBUG RELOAD%s', (how, expected, reply) => {
    const server = having(['a']);
    server.cmd('SAVE');
    server.cmd('DEL k');
    keep(server, 'b');
    expect(server.cmd(`DEBUG RELOAD${how}`)).toBe(reply);
    expect(kept(server).join(',')).toBe(expected);
    expect(server.log.some((line) => line.includes('Failed loading library, Library a already exists'))).toBe(
      reply !== OK,
    );
  });

  test('make startup fail if a library is invalid, and the RDB file stays unchanged', () => {
    const server = new ServerWithFiles(new Map([['dump.rdb', handMade([245, 1, 120])]]));
    server.pass(1);
    expect(server.exits).toEqual([1]);
    expect(server.log.join('\n')).toContain('Failed loading library, Missing library metadata');
    expect([...server.pages.keys()]).toEqual(['dump.rdb']);
  });
});

describe.each(['yes', 'no'])('the AOF with aof-use-rdb-preamble %s', (preamble) => {
  const conf = ['appendonly yes', `aof-use-rdb-preamble ${preamble}`];

  function rewritten(): ServerWithFiles {
    const server = having(['a', 'b'], ...conf);
    server.cmd('BGREWRITEAOF');
    server.cmd('FUNCTION DELETE a');
    server.pass(100);
    return server;
  }

  test('stores function libraries in the base file and later changes in the incremental file', () => {
    const server = rewritten();
    const base = server.pages.get(`${BASE}.${preamble === 'yes' ? 'rdb' : 'aof'}`) ?? Buffer.alloc(0);
    expect(Buffer.from(base).toString('latin1')).toContain('#!lua name=a');
    expect(kept(server)).toEqual(['b']);
    expect(kept(restarted(server, ...conf))).toEqual(['b']);
  });

  test('restores the libraries on DEBUG LOADAOF', () => {
    const server = rewritten();
    keep(server, 'unheard_of');
    expect(server.cmd('DEBUG LOADAOF')).toBe(OK);
    expect(kept(server)).toEqual(['b']);
  });
});

describe('FUNCTION commands in an AOF', () => {
  function loaded(...commands: readonly (readonly string[])[]): ServerWithFiles {
    const words = (args: readonly string[]): string =>
      `*${args.length}\r\n${args.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`;
    const file = Buffer.from(commands.map(words).join(''), 'latin1');
    const server = new ServerWithFiles(new Map([['appendonly.aof', file]]), { conf: ['appendonly yes', 'save ""'] });
    server.pass(10);
    return server;
  }

  const load = (name: string): string[] => ['FUNCTION', 'LOAD', libraryOf(name).toString()];

  test('FUNCTION LOAD, DELETE and FLUSH are replayed, including inside a transaction', () => {
    const replaced = ['function', 'load', 'replace', libraryOf('b').toString()];
    const server = loaded(load('z'), ['FUNCTION', 'FLUSH'], load('a'), load('b'), ['MULTI'], replaced, load('c'), [
      'EXEC',
    ]);
    expect(kept(server)).toEqual(['a', 'b', 'c']);
    expect(kept(loaded(load('a'), load('b'), ['FUNCTION', 'DELETE', 'a'], ['FUNCTION', 'FLUSH', 'ASYNC']))).toEqual([]);
  });

  test('a FUNCTION LOAD in a truncated transaction is discarded', () => {
    const server = loaded(load('a'), ['MULTI'], load('b'));
    expect(server.log.join('\n')).toContain('ends inside a transaction');
    expect(kept(server)).toEqual(['a']);
  });

  test('a duplicate FUNCTION LOAD is logged as a critical error, as in Redis', () => {
    expect(loaded(load('a'), load('a')).log.join('\n')).toContain(
      "== CRITICAL == This server is sending an error to its AOF-loading-client: 'Library 'a' already exists' " +
        "after processing the command 'function|load'",
    );
  });
});

test('function libraries are kept by FLUSHALL, but deleted when a cluster node discards its outdated data', () => {
  const server = having(['a']);
  server.cmd('FLUSHALL');
  expect(kept(server)).toEqual(['a']);
  server.node.keysOutdated();
  expect(kept(server)).toEqual([]);
});
