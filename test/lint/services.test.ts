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
const PAGE = fileURLToPath(new URL('../../docs/ELASTICACHE.md', import.meta.url));
const GROUPS = [
  ['Both services', undefined],
  ['Node-based', 'elasticache'],
  ['Serverless', 'elasticache-serverless'],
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

function rowOf(rule: Rule): string {
  const { name, summary, since, evidence, source, date } = rule;
  const settings = rule.kind === 'settings' ? Object.entries(rule.values).map((pair) => `\`${pair.join(' ')}\``) : [];
  const effect =
    summary.replace('%s', listOf('cure' in rule ? (rule.commands ?? []) : [])) +
    (since === undefined ? '' : `, from ${since}`) +
    (settings.length === 0 ? '' : `: ${settings.join(', ')}`);
  const basis = isEnforced(rule) ? source : `**only a warning** (${evidence === 'old' ? date : evidence}): ${source}`;
  return `| \`${name}\` | ${effect} | ${basis} |`;
}

test('the manual lists every rule', async () => {
  const tables = GROUPS.map(([title, service]) => {
    const rows = allRules().filter(({ only }) => only === service);
    return [`| rule | ${title} | source |`, '|---|---|---|', ...rows.map(rowOf)].join('\n');
  });
  const [before, , after] = readFileSync(PAGE, 'utf8').split(/<!-- \/?rules -->/);
  await expect(`${before}<!-- rules -->\n${tables.join('\n\n')}\n<!-- /rules -->${after}`).toMatchFileSnapshot(PAGE);
});
