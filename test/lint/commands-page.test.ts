/**
 * Generates docs/reference/COMMANDS.md from the command and directive tables, and fails if the file is stale.
 * To regenerate it: `npx vitest run test/lint/commands-page -u`.
 */
import { expect, test } from 'vitest';
import { MODULES } from '../../src/base/modules.js';
import { isProfileName } from '../../src/base/profiles.js';
import { GROUPS } from '../../src/commands/groups.js';
import type { Row } from '../../src/commands/row.js';
import { ALL_GROUPS, BUILTIN_MODULES } from '../../src/modules/builtin.js';
import type { BuiltinModule } from '../../src/modules/module.js';
import { directiveRowOf } from '../../src/node/config/directives.js';
import { ALIASES, DIRECTIVES as CORE_DIRECTIVES, type DirectiveRow } from '../../src/node/config/table.js';

const COMMANDS = ALL_GROUPS.flatMap(({ rows }) => rows);
const DIRECTIVES = [
  ...CORE_DIRECTIVES,
  ...BUILTIN_MODULES.flatMap((module) => (module.settings ?? []).map((each) => directiveRowOf(each, module))),
];
const NO_EFFECT = 'No effect: ';
const EXTENSION = '[extension](SERVER-DIFFERENCES.md#extensions)';

const hasFlag = (flags: string, flag: string): boolean => flags.split(' ').includes(flag);
const isSubcommand = ([name]: Row): boolean => name.includes('|');
const code = (value: string | number): string => (value === '' ? '' : `\`${value}\``);
const byName = ([a]: Row | DirectiveRow, [b]: Row | DirectiveRow): number =>
  a.replace('|', ' ') < b.replace('|', ' ') ? -1 : 1;

function table(header: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`;
  return [line(header), `|${'---|'.repeat(header.length)}`, ...rows.map(line)].join('\n');
}

/** Names the profiles that have a row, or returns '' if all have it. */
const onlyIn = (flags: string): string => flags.split(' ').filter(isProfileName).map(code).join(', ');

/** A command such as CLIENT, which does nothing but hold its subcommands, gets no line, and neither does its HELP. */
const listed = (rows: readonly Row[]): Row[] =>
  rows
    .filter(([name, , , , , , summary]) => !summary.startsWith('Groups the subcommands') && !name.endsWith('|help'))
    .sort(byName);

function commandCells([name, , flags, , , , summary]: Row): string[] {
  const note = hasFlag(flags, 'extension') ? `An ${EXTENSION}.` : onlyIn(flags) && `(${onlyIn(flags)})`;
  return [code(name.replace('|', ' ').toUpperCase()), `${summary} ${note}`.trim()];
}

/** Several entries of GROUPS can share a name. */
function commandSection(group: string): string {
  const rows = GROUPS.filter(({ name }) => name === group).flatMap(({ rows }) => rows);
  return `### ${group}\n\n${table(['Command', 'Summary'], listed(rows).map(commandCells))}`;
}

function moduleSection({ name, commands }: BuiltinModule): string {
  const { partOf } = MODULES[name];
  const condition = partOf ? `Only in ${code(partOf)}.` : `Needs ${code(`--modules ${name}`)}.`;
  // The condition names the profile of the whole module.
  const rows = listed(commands.rows)
    .map(commandCells)
    .map(([command, summary]) => [command, summary.replace(` (${code(partOf ?? '')})`, '')]);
  return `### ${name}\n\n${condition}\n\n${table(['Command', 'Summary'], rows)}`;
}

function directiveCells([name, kind, initial, range, flags, , description]: DirectiveRow): string[] {
  const notes = [
    kind === 'one of' || kind === 'some of' ? `Values: ${range?.map((value) => code(String(value))).join(', ')}.` : '',
    ...ALIASES.filter(([, target]) => target === name).map(([alias]) => `Alias: ${code(alias)}.`),
    hasFlag(flags, 'start') ? 'Immutable.' : hasFlag(flags, 'protected') ? 'Protected.' : '',
  ];
  return [code(name), code(initial), [description, ...notes].filter(Boolean).join(' ')];
}

const hasNoEffect = ([, , , , , , description]: DirectiveRow): boolean => description.startsWith(NO_EFFECT);
/** Such directives of the server share the last row of their table. */
const isIgnored = ([, , , , , , description]: DirectiveRow): boolean => description.startsWith('No effect in sextet');
const entryOf = ([name, , initial, , flags]: DirectiveRow): string =>
  `${code(name)} (${code(initial) || 'empty'}${hasFlag(flags, 'start') ? ', immutable' : ''})`;

function directiveSections(): string {
  const titleOf = (row: DirectiveRow): string => {
    const [, , , , flags] = row;
    if (hasFlag(flags, 'extension')) return 'Only in sextet';
    if (onlyIn(flags) !== '') return `Only in ${onlyIn(flags)}`;
    return CORE_DIRECTIVES.includes(row) ? 'In every profile' : 'With Search or TimeSeries';
  };
  const rows = DIRECTIVES.filter((row) => !hasNoEffect(row)).sort(byName);
  const section = (title: string): string => {
    const own = rows.filter((row) => titleOf(row) === title);
    const cells = own.filter((row) => !isIgnored(row)).map(directiveCells);
    const ignored = own.filter(isIgnored).map(entryOf);
    if (ignored.length > 0) cells.push([ignored.join(', '), '', 'No effect in sextet.']);
    return `### ${title}\n\n${table(['Directive', 'Default', 'Description'], cells)}`;
  };
  return [...new Set(rows.map(titleOf))].sort().map(section).join('\n\n');
}

/** Has one line for each reason. */
function noEffectTable(): string {
  const rows = DIRECTIVES.filter(hasNoEffect).sort(byName);
  const reasonOf = ([, , , , , , description]: DirectiveRow): string =>
    description.slice(NO_EFFECT.length).replace(/^(?!maxmemory)./, (first) => first.toUpperCase());
  const entriesOf = (reason: string): string[] => rows.filter((row) => reasonOf(row) === reason).map(entryOf);
  const lines = [...new Set(rows.map(reasonOf))].map((reason) => [reason, entriesOf(reason).join(', ')]);
  return table(['Reason', 'Directives and their defaults'], lines);
}

function countTable(): string {
  const count = (rows: readonly Row[]): string => String(rows.filter((row) => !isSubcommand(row)).length);
  const common = GROUPS.flatMap(({ rows }) => rows).filter(([, , flags]) => onlyIn(flags) === '');
  const ofModules = BUILTIN_MODULES.filter(({ name }) => !MODULES[name].partOf).flatMap(
    ({ commands }) => commands.rows,
  );
  const newer = COMMANDS.filter((row) => !common.includes(row) && !ofModules.includes(row));
  const rows = [
    [count(common), 'always: these are the commands of Redis 7.0.15'],
    [count(newer), 'with the [profile](PROFILES.md) `valkey-9` or `redis-8`, as marked below'],
    [count(ofModules), 'with the built-in [modules](../data-types/MODULES.md) switched on'],
  ];
  return table(['Commands', 'Available'], rows);
}

function renderPage(): string {
  const groups = [...new Set(GROUPS.map(({ name }) => name))];
  const subcommands = COMMANDS.filter(isSubcommand).length;
  return `# Commands and directives

<!-- Generated by \`npx vitest run test/lint/commands-page -u\`. Edit the tables in src instead. -->

sextet has ${COMMANDS.length - subcommands} commands, ${subcommands} subcommands and ${DIRECTIVES.length} directives.
Which commands a client sees depends on the node's profile and modules:

${countTable()}

The commands of Redis 7.0.15 work as they do there, except as listed in [DIFFERENCES.md](DIFFERENCES.md).

## Commands

\`COMMAND DOCS <name>\` returns a command's arguments and the version that added it. For a command that Redis 7.0 lacks,
the profiles that have it are in parentheses. The HELP subcommands are not listed.

${[...groups.map(commandSection), ...BUILTIN_MODULES.map(moduleSection)].join('\n\n')}

## Directives

Set a directive in redis.conf, as \`--name value\` on the command line of \`sextet-server\`, or with CONFIG SET.
CONFIG SET refuses an immutable directive, and needs \`enable-protected-configs\` for a protected one. redis.conf also
accepts \`include\`, \`loadmodule\`, \`user\` and \`rename-command\`.

Most descriptions give the directive's meaning in Redis. The defaults can differ by profile. The last row of a table
lists the directives that are accepted and have no effect, with their defaults.

${directiveSections()}

### Module directives without effect

${noEffectTable()}
`;
}

test('docs/reference/COMMANDS.md matches the command and directive tables', async () => {
  await expect(renderPage()).toMatchFileSnapshot('../../docs/reference/COMMANDS.md');
});
