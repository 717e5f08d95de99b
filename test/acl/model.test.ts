/**
 * Compares random users and requests with a model written from the ACL documentation: a request is allowed if one
 * selector allows all of it. Each user is also recreated from its description and checked again.
 */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { CommandCatalog } from '../../src/acl/command-catalog.js';
import { createCheck } from '../../src/acl/selector.js';
import { User } from '../../src/acl/user.js';
import { KeyPositions } from '../../src/commands/keys.js';
import { Request } from '../../src/resp/request.js';
import { ALL, commandNamed } from '../commands/full-table.js';
import { tries } from '../support/tries.js';

const CATALOG = new CommandCatalog(
  () => ALL.commands,
  () => {},
);
const CONTEXT = { catalog: CATALOG, allChannelsByDefault: false };

/**
 * How an argument is used: as a key (read, written, both, or metadata only), a channel, a pattern, or none of these.
 */
type Use = 'r' | 'w' | 'rw' | 'any' | 'channel' | 'pattern' | '-';

// biome-ignore format: a table
const REQUESTS: readonly (readonly [command: string, categories: string, ...uses: Use[]])[] = [
  ['get',        'read string fast',            'r'],
  ['append',     'write string fast',           'w'],
  ['getset',     'write string fast',           'rw'],
  ['exists',     'keyspace read fast',          'any', 'any'],
  ['mget',       'read string fast',            'r', 'r', 'r'],
  ['mset',       'write string slow',           'w', '-', 'w', '-'],
  ['copy',       'keyspace write slow',         'r', 'w'],
  ['ping',       'fast connection'],
  ['publish',    'pubsub fast',                 'channel', '-'],
  ['subscribe',  'pubsub slow',                 'channel', 'channel'],
  ['psubscribe', 'pubsub slow',                 'pattern'],
  ['config|get', 'admin slow dangerous',        '-'],
  ['config|set', 'admin slow dangerous',        '-', '-'],
  ['auth',       'fast connection',             '-'],
];
const CATEGORIES = ['read', 'write', 'string', 'fast', 'slow', 'pubsub', 'admin', 'keyspace', 'connection'];

interface ModelSelector {
  readonly commands: Set<string>;
  keys: { start: string; reads: boolean; writes: boolean }[];
  channels: string[];
}

const nothing = (): ModelSelector => ({ commands: new Set(), keys: [], channels: [] });

/** A rule and its documented effect on the model. */
type Rule = readonly [text: string, apply: (selector: ModelSelector) => void];

/** Each pattern is one of these prefixes followed by `*`. */
const START = fc.constantFrom('', 'a', 'ab', 'b');
const NAME = fc.constantFrom('a', 'ab', 'abc', 'b', 'c');

function setCommands(names: readonly string[], allowed: boolean): Rule[1] {
  return ({ commands }) => {
    for (const name of names) if (allowed) commands.add(name);
    for (const name of names) if (!allowed) commands.delete(name);
  };
}

const namesIn = (category: string): string[] =>
  REQUESTS.filter(([, categories]) => categories.split(' ').includes(category)).map(([name]) => name);

const COMMAND_RULE: fc.Arbitrary<Rule> = fc
  .tuple(
    fc.boolean(),
    fc.oneof(
      fc.constantFrom(...REQUESTS.map(([name]) => [name, [name]] as const)),
      fc.constantFrom(...CATEGORIES.map((name) => [`@${name}`, namesIn(name)] as const)),
      fc.constantFrom(
        ['@all', REQUESTS.map(([name]) => name)] as const,
        ['config', ['config|get', 'config|set']] as const,
      ),
    ),
  )
  .map(([allowed, [word, names]]) => [`${allowed ? '+' : '-'}${word}`, setCommands(names, allowed)]);

const KEY_RULE: fc.Arbitrary<Rule> = fc
  .tuple(fc.constantFrom('%R~', '%W~', '%RW~', '~'), fc.constantFrom('a', 'ab', 'b'))
  .map(([how, start]) => [
    `${how}${start}*`,
    ({ keys }) => {
      const known = keys.find((key) => key.start === start) ?? { start, reads: false, writes: false };
      if (!keys.includes(known)) keys.push(known);
      known.reads ||= how !== '%W~';
      known.writes ||= how !== '%R~';
    },
  ]);

const OTHER_RULE: fc.Arbitrary<Rule> = fc.oneof(
  fc.constant<Rule>(['resetkeys', (selector) => void (selector.keys = [])]),
  fc.constant<Rule>(['resetchannels', (selector) => void (selector.channels = [])]),
  fc.constantFrom('a', 'ab', 'b').map<Rule>((start) => [`&${start}*`, ({ channels }) => void channels.push(start)]),
);

const RULES = fc.array(fc.oneof(COMMAND_RULE, COMMAND_RULE, KEY_RULE, OTHER_RULE), { maxLength: 8 });

function allows(
  { commands, keys, channels }: ModelSelector,
  [command, , ...uses]: (typeof REQUESTS)[number],
  names: readonly string[],
): boolean {
  if (command !== 'auth' && !commands.has(command)) return false;
  return uses.every((use, i) => {
    const name = names[i]!;
    if (use === '-') return true;
    if (use === 'channel') return channels.some((start) => name.startsWith(start));
    if (use === 'pattern') return channels.some((start) => name === `${start}*`);
    const needs = { reads: use.includes('r'), writes: use.includes('w') };
    return keys.some(
      ({ start, reads, writes }) => name.startsWith(start) && (reads || !needs.reads) && (writes || !needs.writes),
    );
  });
}

function userOf(rules: readonly string[]): User {
  const user = new User('u', CONTEXT);
  for (const rule of rules) expect(user.apply(rule, CONTEXT)).toBeNull();
  return user;
}

function mayRun(user: User, command: string, args: readonly string[]): boolean {
  const request = Request.of(...command.split('|'), ...args);
  return user.checkRequest(createCheck(commandNamed(command), request, 0, new KeyPositions())) === null;
}

test('ACL permissions match a reference model and survive a round trip through describe()', () => {
  const asked = fc.tuple(fc.constantFrom(...REQUESTS), fc.array(NAME, { minLength: 4, maxLength: 4 }), START);
  const run = fc.property(fc.array(RULES, { minLength: 1, maxLength: 3 }), fc.array(asked), (parts, requests) => {
    const selectors = parts.map((rules) => {
      const selector = nothing();
      for (const [, apply] of rules) apply(selector);
      return selector;
    });
    const [root, ...others] = parts.map((rules) => rules.map(([text]) => text));
    const user = userOf([...root!, ...others.map((rules) => `(${rules.join(' ')})`)]);
    const again = userOf(user.describe().split(/ (?![^(]*\))/));
    expect(again.describe()).toBe(user.describe());
    for (const [row, names, start] of requests) {
      const args = row.slice(2).map((use, i) => (use === 'pattern' ? `${start}*` : names[i]!));
      const expected = selectors.some((selector) => allows(selector, row, args));
      const description = `${row[0]} ${args.join(' ')} of ${user.describe()}`;
      expect([mayRun(user, row[0], args), mayRun(again, row[0], args)], description).toEqual([expected, expected]);
    }
  });
  fc.assert(run, { numRuns: tries(400) });
});
