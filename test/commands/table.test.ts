/** The command table: construction, lookup and renaming. */
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Handler } from '../../src/commands/handler.js';
import { keyedOf } from '../../src/commands/keyspace-dispatcher.js';
import { categoryNames, flagNames, parseFlags, parseKeys, type Row } from '../../src/commands/row.js';
import { CommandTable, UNKNOWN_COMMAND, UNKNOWN_SUBCOMMAND } from '../../src/commands/table.js';
import { ALL_GROUPS } from '../../src/modules/builtin.js';
import { Request } from '../../src/resp/request.js';
import { ALL, commandNamed } from './full-table.js';
import { tries } from '../support/tries.js';

const idle: Handler = () => {};

function tableOf(...rows: readonly [name: string, run: Handler | null][]): CommandTable {
  const made = rows.map(([name, run]): Row => [name, -1, '', '', '1.0.0', run, '']);
  return new CommandTable([{ name: 'example', rows: made, docs: () => [] }]);
}

function found(table: CommandTable, ...args: string[]): string | number {
  const id = table.find(Request.of(...args));
  return table.commands[id]?.name ?? id;
}

describe('rename-command', () => {
  const bytes = (text: string): Buffer => Buffer.from(text);

  test('a renamed command is found under its new name but not its old name', () => {
    const table = tableOf(['get', idle], ['config', null], ['config|get', idle]);
    table.rename(bytes('GET'), bytes('Fetch'));
    table.rename(bytes('config'), bytes('b840fc02d524045429941cc15f59e41cb7be6c52'));
    expect(found(table, 'get', 'k')).toBe(UNKNOWN_COMMAND);
    expect(found(table, 'FETCH', 'k')).toBe('get');
    expect(found(table, 'config', 'get')).toBe(UNKNOWN_COMMAND);
    expect(found(table, 'B840fc02d524045429941cc15f59e41cb7be6c52', 'get', 'x')).toBe('config|get');
    expect(table.byName(bytes('fetch'))?.name).toBe('get');
    expect(table.byName(bytes('get'))).toBe(null);
  });

  test('a command can be disabled or renamed twice, and its name can be reused', () => {
    const table = tableOf(['get', idle], ['set', idle], ['del', idle]);
    table.rename(bytes('get'), bytes(''));
    table.rename(bytes('set'), bytes('get'));
    table.rename(bytes('get'), bytes('put'));
    table.rename(bytes('nope'), bytes('del'));
    expect(['get', 'set', 'put', 'del', ''].map((name) => found(table, name))).toEqual([
      UNKNOWN_COMMAND,
      UNKNOWN_COMMAND,
      'set',
      'del',
      UNKNOWN_COMMAND,
    ]);
  });
});

describe('command lookup', () => {
  test('finds every command case-insensitively', () => {
    const anyCase = fc.constantFrom(...ALL.visible).chain(({ name }) =>
      fc.array(fc.boolean(), { minLength: name.length, maxLength: name.length }).map((up) => ({
        name,
        written: [...name].map((letter, i) => (up[i] ? letter.toUpperCase() : letter)).join(''),
      })),
    );
    fc.assert(
      fc.property(anyCase, ({ name, written }) => {
        expect(found(ALL, ...written.split('|'))).toBe(name);
        expect(ALL.byName(Buffer.from(written))?.name).toBe(name);
      }),
      { numRuns: tries(500) },
    );
  });

  test('findAfter() returns the same command ID as find()', () => {
    const table = tableOf(['get', idle], ['set', idle], ['config', null], ['config|get', idle], ['config|set', idle]);
    table.rename(Buffer.from('set'), Buffer.from('put'));
    const args = fc.constantFrom('get', 'GET', 'set', 'put', 'config', 'nope');
    const requests = fc.array(fc.tuple(args, fc.constantFrom('get', 'set', 'nope')), { minLength: 2, maxLength: 8 });
    fc.assert(
      fc.property(requests, (drawn) => {
        const batch = drawn.map(([name, sub]) => Request.of(name, sub));
        batch.forEach((request, k) => {
          const before = batch[k - 1];
          request.command = before === undefined ? table.find(request) : table.findAfter(request, before);
          expect(request.command).toBe(table.find(request));
        });
      }),
      { numRuns: tries(300) },
    );
  });

  test('finds nothing for a name with one wrong byte', () => {
    const names = new Set(ALL.topLevel.map(({ name }) => name));
    const near = fc.tuple(fc.constantFrom(...names), fc.nat(20), fc.nat(255)).map(([name, at, byte]) => {
      const bytes = Buffer.from(name, 'latin1');
      bytes[at % bytes.length] = byte;
      return bytes;
    });
    fc.assert(
      fc.property(near, (bytes) => {
        const name = bytes.toString('latin1').replace(/[A-Z]/g, (letter) => letter.toLowerCase());
        expect(ALL.find(Request.of(bytes)) >= 0).toBe(names.has(name));
      }),
      { numRuns: tries(2000) },
    );
  });

  // biome-ignore format: a table
  test.each<[words: string[], outcome: string | number]>([
    [['GET', 'k'],               'get'],
    [['CONFIG', 'GET', 'x'],     'config|get'],
    [['CONFIG'],                 'config'],
    [['CONFIG', 'nosuch'],       UNKNOWN_SUBCOMMAND],
    [['CONFIG', ''],             UNKNOWN_SUBCOMMAND],
    [['CONFIG', 'MEET'],         UNKNOWN_SUBCOMMAND],
    [['CONFIG|GET', 'x'],        UNKNOWN_COMMAND],
    [['COMMAND'],                'command'],
    [['COMMAND', 'COUNT'],       'command|count'],
    [['CLIENT', 'NO-EVICT'],     'client|no-evict'],
    [['CLIENT', 'NO\rEVICT'],    UNKNOWN_SUBCOMMAND],
    [['GE', 'k'],                UNKNOWN_COMMAND],
    [['GETT', 'k'],              UNKNOWN_COMMAND],
    [['', 'k'],                  UNKNOWN_COMMAND],
    [['G\u0000T'],               UNKNOWN_COMMAND],
    [['x'.repeat(1000)],         UNKNOWN_COMMAND],
    [['MEET'],                   UNKNOWN_COMMAND],
  ])('find() resolves the arguments %j to %s', (args, outcome) => expect(found(ALL, ...args)).toBe(outcome));

  test('findAt() finds a command that starts at a later argument', () => {
    expect(ALL.commands[ALL.findAt(Request.of('COMMAND', 'GETKEYS', 'CONFIG', 'SET'), 2)]?.name).toBe('config|set');
    expect(ALL.commands[ALL.findAt(Request.of('COMMAND', 'GETKEYS', 'CONFIG'), 2)]?.name).toBe('config');
  });
});

describe('table construction', () => {
  test('skips a row without a handler', () => {
    const table = tableOf(['here', idle], ['gone', null]);
    expect([found(table, 'here'), found(table, 'gone'), table.commands.length]).toEqual(['here', UNKNOWN_COMMAND, 1]);
  });

  test('keeps a container command only if one of its subcommands has a handler', () => {
    const table = tableOf(['box', null], ['box|a', idle], ['box|b', null], ['empty', null], ['empty|a', null]);
    expect(table.commands.map(({ name }) => name)).toEqual(['box', 'box|a']);
    expect(found(table, 'box', 'b')).toBe(UNKNOWN_SUBCOMMAND);
    expect(found(table, 'empty', 'a')).toBe(UNKNOWN_COMMAND);
  });

  test('throws on malformed rows', () => {
    expect(() => tableOf(['a', idle], ['a', idle])).toThrow("two rows for 'a'");
    expect(() => tableOf(['a|b', idle], ['a', idle])).toThrow('must follow the row of its container');
    expect(() => tableOf(['x'.repeat(25), idle])).toThrow('too long');
    expect(() => parseFlags('write swift')).toThrow("unknown flag 'SWIFT'");
    expect(() => parseFlags('write @nosuch')).toThrow("unknown flag 'NOSUCH'");
    expect(() => parseKeys('RW access')).toThrow('missing position');
    expect(() => parseKeys('RW access 1')).toThrow('missing position');
    expect(() => parseKeys('RW access @')).toThrow('invalid number');
    expect(() => parseKeys('RW access @1..x')).toThrow('invalid number');
  });

  test('uses array indexes as command IDs and puts container commands before their subcommands', () => {
    ALL.commands.forEach((command, index) => {
      expect(command.id).toBe(index);
      expect(command.container === null || command.container.id < index).toBe(true);
      expect(ALL.arity[index]).toBe(command.arity);
      expect(ALL.flags[index]).toBe(command.flags);
    });
  });
});

// biome-ignore format: a table
test.each<[column: string, flags: string, categories: string]>([
  ['',                      '',                '@slow'],
  ['write denyoom @string', 'write denyoom',   '@write @string @slow'],
  ['readonly fast',         'readonly fast',   '@read @fast'],
  ['readonly @scripting',   'readonly',        '@slow @scripting'],
  ['admin',                 'admin',           '@admin @slow @dangerous'],
  ['pubsub blocking',       'pubsub blocking', '@pubsub @slow @blocking'],
  ['fast protected',        'fast',            '@fast'],
])('parseFlags() derives the command flags and ACL categories from %j', (column, flags, categories) => {
  const read = parseFlags(column);
  expect(flagNames(read.flags).join(' ')).toBe(flags);
  expect(categoryNames(read.categories).join(' ')).toBe(categories);
});

describe('command rows', () => {
  test('every command has a documentation row, and every documentation row has a command', () => {
    for (const { rows, docs } of ALL_GROUPS) {
      expect(
        docs()
          .map(([name]) => name)
          .sort(),
      ).toEqual([...new Set(rows.map(([name]) => name))].sort());
    }
  });

  test('every command that prefetches a member takes a member, field or element argument', () => {
    for (const command of ALL.commands.filter(({ memberArg }) => memberArg > 0)) {
      expect(`${command.name} ${ALL.docOf(command)[2]}`).toMatch(/[ {](member|field|element)\b/);
    }
  });

  test.each(['eval', 'evalsha', 'fcall_ro'])('%s prefetches its first declared key', (name) => {
    expect(keyedOf(commandNamed(name))).toBe(3);
  });

  test("the typed arrays used for prefetching match each command's key specs", () => {
    const columns = ['get', 'memory|usage', 'mset', 'lmpop', 'ping', 'hset', 'zadd', 'smove'].map((name) => {
      const { id } = commandNamed(name);
      return [name, keyedOf(ALL.commands[id]!), ALL.firstKey[id], ALL.lastKey[id], ALL.keyStep[id], ALL.memberArg[id]];
    });
    expect(columns).toEqual([
      ['get', 1, 1, 1, 1, 0],
      ['memory|usage', 0, 2, 2, 1, 0],
      ['mset', 2, 1, -1, 2, 0],
      ['lmpop', 0, 0, 0, 0, 0],
      ['ping', 0, 0, 0, 0, 0],
      ['hset', 2, 1, 1, 1, 2],
      ['zadd', 2, 1, 1, 1, 3],
      ['smove', 1, 1, 2, 1, 3],
    ]);
  });

  test('every command except container commands has a handler', () => {
    const containers = new Set(ALL.commands.flatMap(({ container }) => (container === null ? [] : [container.name])));
    const rows = ALL_GROUPS.flatMap(({ rows }) => rows);
    expect(rows.filter(([name, , , , , run]) => run === null && !containers.has(name))).toEqual([]);
  });
});
