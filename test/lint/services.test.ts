/**
 * The managed services live in one table, from which the manual's list of rules is generated.
 * To regenerate it: `npx vitest run test/lint/services -u`.
 */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { isEnforced, type Rule } from '../../src/base/services/rule.js';
import { allRules } from '../../src/base/services/table.js';
import { readDirectory, readSource, type SourceFile } from './source.js';

const NAMES = /elasticache|serverless|amazon|\baws\b/i;
const PAGE = fileURLToPath(new URL('../../docs/testing/ELASTICACHE.md', import.meta.url));
const GROUPS = [
  ['Each service', undefined],
  ['`elasticache` also', 'elasticache'],
  ['Serverless also', 'elasticache-serverless'],
] as const;

function naming(files: readonly SourceFile[]): string[] {
  return files.filter(({ text }) => NAMES.test(text)).map(({ path }) => path);
}

test('the commands, the node and the scripts do not name a service', () => {
  expect(naming([readSource('src/node/a.ts', "const a = name === 'elasticache';")])).toHaveLength(1);
  expect(naming(['commands', 'node', 'scripting'].flatMap((name) => readDirectory(`src/${name}`, '.ts')))).toEqual([]);
});

/** Names each container once, as in `ACL LOAD/SAVE`. */
function listOf(commands: readonly string[]): string {
  const parts = commands.map((name, i) => {
    const [container, subcommand] = name.split('|');
    return commands[i - 1]?.startsWith(`${container}|`) ? `/${subcommand}` : `, ${name.replace('|', ' ')}`;
  });
  return parts.join('').slice(', '.length).toUpperCase();
}

function effectOf(rule: Rule, commands = 'cure' in rule ? (rule.commands ?? []) : []): string {
  const settings = rule.kind === 'settings' ? Object.entries(rule.values).map((pair) => `\`${pair.join(' ')}\``) : [];
  return (
    rule.summary.replace('%s', listOf(commands)) +
    (rule.since === undefined ? '' : ` from ${rule.since}`) +
    (settings.length > 2 ? ` (${settings.join(', ')})` : '')
  );
}

function basisOf(rule: Rule): string {
  const { source, evidence, date } = rule;
  return isEnforced(rule) ? source : `**only warns**, ${evidence === 'old' ? `from ${date}` : evidence}: ${source}`;
}

/** One row for each source, with the refused commands in one list. */
function rowsOf(rules: readonly Rule[]): string[] {
  return [...new Set(rules.map(basisOf))].map((basis) => {
    const own = rules.filter((rule) => basisOf(rule) === basis);
    const refusals = own.filter(({ kind }) => kind === 'unknown-command');
    const refused = refusals.flatMap((rule) => ('cure' in rule ? (rule.commands ?? []) : [])).sort();
    const effects = own.map((rule) => (refusals.includes(rule) ? effectOf(rule, refused) : effectOf(rule)));
    return `| ${[...new Set(effects)].join('; ')} | ${basis} |`;
  });
}

test('the manual lists every rule', async () => {
  const tables = GROUPS.map(([title, service]) =>
    [`| ${title} | source |`, '|---|---|', ...rowsOf(allRules().filter(({ only }) => only === service))].join('\n'),
  );
  const [before, , after] = readFileSync(PAGE, 'utf8').split(/<!-- \/?rules -->/);
  await expect(`${before}<!-- rules -->\n${tables.join('\n\n')}\n<!-- /rules -->${after}`).toMatchFileSnapshot(PAGE);
});
