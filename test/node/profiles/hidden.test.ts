import { expect, test } from 'vitest';
import { PROFILES } from '../../../src/base/profiles.js';
import { CommandTable, UNKNOWN_COMMAND, UNKNOWN_SUBCOMMAND } from '../../../src/commands/table.js';
import type { Row } from '../../../src/commands/row.js';
import { Request } from '../../../src/resp/request.js';
import { TestNode } from '../../support/test-node.js';

const run = (): void => {};
const ROWS: readonly Row[] = [
  ['new', 1, 'valkey-9', '', '9.0.0', run, ''],
  ['both', 2, 'valkey-9', '', '9.0.0', run, ''],
  ['both', 3, 'redis-8', '', '8.0.0', run, ''],
  ['box', -2, '', '', '1.0.0', null, ''],
  ['box|old', 2, '', '', '1.0.0', run, ''],
  ['box|new', 2, 'redis-8', '', '8.0.0', run, ''],
  ['log', -2, 'valkey-9', '', '8.1.0', null, ''],
  ['log|get', 2, 'valkey-9', '', '8.1.0', run, ''],
];
const GROUPS = [{ name: 'test', rows: ROWS, docs: () => [] }];

test.each([
  ['redis-7.0', 'box box|old'],
  ['valkey-9', 'new both box box|old log log|get'],
  ['redis-8', 'both box box|old box|new'],
] as const)('%s lists only its own commands', (profile, names) => {
  expect(new CommandTable(GROUPS, PROFILES[profile]).visible.map(({ name }) => name).join(' ')).toBe(names);
});

test.each([
  ['new', UNKNOWN_COMMAND],
  ['box new', UNKNOWN_SUBCOMMAND],
  ['log get', UNKNOWN_COMMAND],
])('only findAny finds the hidden command %s', (line, result) => {
  const table = new CommandTable(GROUPS);
  const request = Request.of(...line.split(' '));
  expect(table.find(request)).toBe(result);
  expect(table.commands[table.findAny(request)]?.name).toBe(line.replace(' ', '|'));
});

test('a command with one row per profile uses the row of the selected profile', () => {
  expect(new CommandTable(GROUPS, PROFILES['valkey-9']).byName(Buffer.from('both'))?.arity).toBe(2);
  expect(new CommandTable(GROUPS, PROFILES['redis-8']).byName(Buffer.from('both'))?.arity).toBe(3);
});

test('compat selects the profile at startup and cannot change later', () => {
  const server = new TestNode('compat valkey-9');
  expect(server.node.engine.profile.name).toBe('valkey-9');
  expect(server.connect().cmd('CONFIG SET compat redis-8')).toContain("can't set immutable config");
});
