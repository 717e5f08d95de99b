/** Tests COMMAND against replies recorded from Redis 7.0.15, and against sextet's own command table. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { CATEGORY } from '../../src/commands/row.js';
import { ALL, replyTo } from './full-table.js';

const RECORDED = readFileSync(new URL('../golden/commands/requests.txt', import.meta.url), 'utf8')
  .trimEnd()
  .split('\n')
  .map((line) => line.split(' -> ') as [request: string, reply: string]);

test.each(RECORDED)('%s returns the reply recorded from Redis', (request, reply) =>
  expect(replyTo(request)).toBe(reply),
);

test('COMMAND GETKEYS reads the leading digits of a malformed numkeys, as Redis does', () => {
  expect(replyTo('COMMAND GETKEYS ZDIFF 2x a b')).toBe('*2 $1 a $1 b');
});

test('COMMAND COUNT excludes subcommands and COMMAND LIST includes them', () => {
  expect(replyTo('COMMAND COUNT')).toBe(`:${ALL.topLevel.length}`);
  expect(replyTo('COMMAND LIST')).toBe(
    `*${ALL.visible.length} ${ALL.visible.map(({ name }) => `$${name.length} ${name}`).join(' ')}`,
  );
});

test('COMMAND, COMMAND INFO and COMMAND DOCS without names describe all commands', () => {
  const all = replyTo('COMMAND');
  expect(all.startsWith(`*${ALL.topLevel.length} *10 `)).toBe(true);
  expect(replyTo('COMMAND INFO')).toBe(all);
  expect(replyTo('COMMAND DOCS').startsWith(`*${ALL.topLevel.length * 2} `)).toBe(true);
});

test('COMMAND INFO replies in argument order, with nil for an unknown name', () => {
  expect(replyTo('COMMAND INFO GET nosuch Config|Get')).toMatch(/^\*3 \*10 \$3 get .* \$-1 \*10 \$10 config\|get /);
});

test('COMMAND DOCS skips unknown names', () => {
  expect(replyTo('COMMAND DOCS nosuch GET')).toBe(replyTo('COMMAND DOCS GET'));
});

test('COMMAND LIST FILTERBY ACLCAT lists every command in the category', () => {
  const names = ALL.commands.filter(({ categories }) => categories & CATEGORY.TRANSACTION).map(({ name }) => name);
  expect(names.sort()).toEqual(['discard', 'exec', 'multi', 'unwatch', 'watch']);
  const reply = replyTo('COMMAND LIST FILTERBY ACLCAT Transaction').split(' ');
  expect(reply.filter((word) => names.includes(word)).length).toBe(5);
  expect(reply[0]).toBe('*5');
});
