/**
 * Compares COMMAND INFO and COMMAND DOCS with redis-server 7.0.15, one golden line per command and protocol.
 *
 * test/golden/commands/described.ts shortens the replies to lines, and record.ts there records them.
 */
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { parseSyntax } from '../../src/commands/docs-syntax.js';
import { writeDocs, writeInfo } from '../../src/commands/docs.js';
import { ReplyWriter } from '../../src/resp/writer.js';
import { docsLine, infoLine, SORTED } from '../golden/commands/described.js';
import { type RawReply, readRawReply } from './raw-reply.js';
import { ALL, commandNamed } from './full-table.js';

function goldenLines(name: string): string[] {
  const path = new URL(`../golden/commands/${name}.txt`, import.meta.url);
  return readFileSync(path, 'utf8').trimEnd().split('\n');
}

function written(resp: number, write: (reply: ReplyWriter) => void): RawReply {
  const reply = new ReplyWriter();
  reply.resp = resp;
  write(reply);
  return readRawReply(reply.buf.subarray(0, reply.pos));
}

describe.each([2, 3])('command introspection in RESP%i', (resp) => {
  test('COMMAND INFO matches Redis for every command', () => {
    expect(SORTED.map((command) => infoLine(written(resp, (reply) => writeInfo(reply, ALL, command))))).toEqual(
      goldenLines(`info.resp${resp}`),
    );
  });

  test('COMMAND DOCS matches Redis for every command, apart from the wording', () => {
    expect(
      SORTED.map((command) =>
        docsLine(
          command.name,
          written(resp, (reply) => writeDocs(reply, ALL, command)),
        ),
      ),
    ).toEqual(goldenLines(`docs.resp${resp}`));
  });

  test('a container command lists its subcommands as an array in COMMAND INFO and as a map in COMMAND DOCS', () => {
    const config = commandNamed('config');
    const info = written(resp, (reply) => writeInfo(reply, ALL, config)).parts[9];
    expect(info?.head).toBe('*5');
    expect(info?.parts.map((sub) => sub.parts[0]?.text)).toEqual(config.subcommands.map((sub) => sub.name));
    const docs = written(resp, (reply) => writeDocs(reply, ALL, config)).parts;
    const subs = docs[docs.findIndex((part) => part.text === 'subcommands') + 1];
    expect(subs?.head).toBe(resp === 3 ? '%5' : '*10');
    expect(subs?.parts.filter((_, i) => i % 2 === 0).map((part) => part.text)).toEqual(
      config.subcommands.map((sub) => sub.name),
    );
  });

  test('COMMAND INFO reports an empty subcommand set for a command without subcommands', () => {
    const info = written(resp, (reply) => writeInfo(reply, ALL, commandNamed('get')));
    expect(info.parts[9]?.head).toBe(resp === 3 ? '~0' : '*0');
  });
});

describe('parseSyntax', () => {
  const leaf = { keySpec: -1, token: '', since: '', deprecatedSince: '', flags: [], parts: [] };
  test.each([
    ['value', { ...leaf, name: 'value', type: 'string' }],
    ['key#1', { ...leaf, name: 'key', type: 'key', keySpec: 1 }],
    ['pattern:pattern#1', { ...leaf, name: 'pattern', type: 'pattern', keySpec: 1 }],
    ['EX=seconds:integer', { ...leaf, name: 'seconds', type: 'integer', token: 'EX' }],
    ['NX', { ...leaf, name: 'nx', type: 'pure-token', token: 'NX' }],
    ['CH!change', { ...leaf, name: 'change', type: 'pure-token', token: 'CH' }],
    ['ip:port<2.8.12', { ...leaf, name: 'ip:port', type: 'string', deprecatedSince: '2.8.12' }],
    [
      'a?*+@6.2.0',
      { ...leaf, name: 'a', type: 'string', since: '6.2.0', flags: ['optional', 'multiple', 'multiple_token'] },
    ],
  ])('parses %s', (syntax, argument) => expect(parseSyntax(syntax)).toEqual([argument]));

  test('parses oneof and block arguments', () => {
    const [a, b] = ['a', 'b'].map((name) => ({ ...leaf, name, type: 'string' }));
    expect(parseSyntax('L=x{a b}* y(a | b)?')).toEqual([
      { ...leaf, name: 'x', type: 'block', token: 'L', flags: ['multiple'], parts: [a, b] },
      { ...leaf, name: 'y', type: 'oneof', flags: ['optional'], parts: [a, b] },
    ]);
  });

  test.each(['a)', '(a)', '#', 'a{b', 'a=='])('throws on the malformed syntax %s', (syntax) => {
    expect(() => parseSyntax(syntax)).toThrow('cannot read');
  });
});
