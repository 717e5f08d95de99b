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
  ['Both services', undefined],
  ['Only `elasticache`', 'elasticache'],
  ['Only Serverless', 'elasticache-serverless'],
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

const commandsOf = (rule: Rule): readonly string[] => ('cure' in rule ? (rule.commands ?? []) : []);

function effectOf(rule: Rule): string {
  const settings = rule.kind === 'settings' ? Object.entries(rule.values).map((pair) => `\`${pair.join(' ')}\``) : [];
  return (
    rule.summary.replace('%s', listOf(commandsOf(rule))) +
    (rule.since === undefined ? '' : ` from ${rule.since}`) +
    (settings.length > 2 ? ` (${settings.join(', ')})` : '')
  );
}

function basisOf(rule: Rule): string {
  const { source, evidence, date } = rule;
  return isEnforced(rule) ? source : `**only warns**, ${evidence === 'old' ? `from ${date}` : evidence}: ${source}`;
}

/** The refused commands of each source are a paragraph, and every other rule is a row. */
function sectionOf(title: string, rules: readonly Rule[]): string {
  const refusals = rules.filter((rule) => rule.kind === 'unknown-command' && isEnforced(rule));
  const paragraphs = [...new Set(refusals.map(basisOf))].map((basis) => {
    const own = refusals.filter((rule) => basisOf(rule) === basis);
    const refused = own.flatMap(commandsOf).sort();
    return `Refuses ${listOf(refused)} (source: ${basis}).`.replace(/(.{1,120})(?: |$)/g, '$1\n').trimEnd();
  });
  const rows = rules
    .filter((rule) => !refusals.includes(rule))
    .map((rule) => `| ${effectOf(rule)} | ${basisOf(rule)} |`);
  return [`### ${title}`, ...paragraphs, ['| rule | source |', '|---|---|', ...new Set(rows)].join('\n')].join('\n\n');
}

test('the manual lists every rule', async () => {
  const sections = GROUPS.map(([title, service]) =>
    sectionOf(
      title,
      allRules().filter(({ only }) => only === service),
    ),
  );
  const [before, , after] = readFileSync(PAGE, 'utf8').split(/<!-- \/?rules -->/);
  await expect(`${before}<!-- rules -->\n${sections.join('\n\n')}\n<!-- /rules -->${after}`).toMatchFileSnapshot(PAGE);
});
