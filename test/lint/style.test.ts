/**
 * Applies the project's lint rules to the source tree.
 *
 * The first part tests each rule on an offending snippet, so that a broken rule cannot pass silently. The second part
 * applies all rules to the project.
 */
import { describe, expect, test } from 'vitest';
import { EXEMPT, type Exemption, LAYERS } from './config.js';
import * as rules from './rules.js';
import { readDirectory, readSource, type SourceFile } from './source.js';

describe('the lint rules', () => {
  // biome-ignore format: a table
  test.each<[string, rules.Rule, string, string]>([
    ['an upward import',         rules.importsPointDown, 'src/base/a.ts',     "import { n } from '../node/node.js';"],
    ["a module's command",       rules.coreNamesNoModule, 'src/commands/a.ts', "const quick = ['bf.add'];"],
    ["a module's setting",       rules.coreNamesNoModule, 'src/node/a.ts',    'const size = config.cfInitialSize;'],
    ["a module's file",          rules.coreNamesNoModule, 'src/node/a.ts',    "import { s } from '../modules/search/s.js';"],
    ['an upward type import',    rules.importsPointDown, 'src/gossip/a.ts',   "import type { N } from '../resp/n.js';"],
    ['a restricted import',      rules.importsPointDown, 'src/learn/lab/a.ts', "import { w } from '../../sim/w.js';"],
    ['a missing extension',      rules.importsPointDown, 'src/node/a.ts',     "import { n } from '../base/n';"],
    ['node: in a pure layer',    rules.importsPointDown, 'src/node/a.ts',     "import { open } from 'node:fs';"],
    ['a misplaced package',      rules.importsPointDown, 'src/server/a.ts',   "import { pino } from 'pino';"],
    ['an unknown package',       rules.importsPointDown, 'src/server/a.ts',   "import { x } from 'x';"],
    ['a product above',          rules.importsPointDown, 'src/deploy/a.ts',   "import { s } from '../admin/s.js';"],
    ['impure code in pure code', rules.importsPointDown, 'src/learn/lessons/a.ts', "import { w } from '../live/w.js';"],
    ['a timer in a pure part',   rules.isPure,           'src/copy/core/a.ts', 'setTimeout(() => 1, 1);'],
    ['an unknown directory',     rules.knownLayer,      'src/util/a.ts',     'export const A = 1;'],
    ['Date.now()',               rules.isPure,           'src/node/a.ts',     'export const now = () => Date.now();'],
    ['new Date()',               rules.isPure,           'src/node/a.ts',     'export const now = () => new Date();'],
    ['Math.random()',            rules.isPure,           'src/gossip/a.ts',   'export const n = Math.random();'],
    ['a timer',                  rules.isPure,           'src/gossip/a.ts',   'setTimeout(() => 1, 1);'],
    ['an async function',        rules.isPure,           'src/node/a.ts',     'export async function f() {}'],
    ['a promise',                rules.isPure,           'src/node/a.ts',     'export type P = Promise<void>;'],
    ['use of the console',       rules.isPure,           'src/commands/a.ts', "console.log('x');"],
    ['a regular expression',     rules.noTextEngines,    'src/commands/a.ts', 'export const R = /a+/;'],
    ['new RegExp()',             rules.noTextEngines,    'src/commands/a.ts', "export const R = new RegExp('a');"],
    ['JSON.parse()',             rules.noTextEngines,    'src/resp/a.ts',     "export const J = JSON.parse('1');"],
    ['a default export',         rules.namedExports,     'src/base/a.ts',     'export default 1;'],
    ['the `any` type',           rules.noAny,            'src/base/a.ts',     'export let x: any;'],
    ['an index file',            rules.noIndexFiles,     'src/base/index.ts', 'export const A = 1;'],
    ['a long function',          rules.shortFunctions,   'src/base/a.ts',     `function f() {${'\n'.repeat(70)}}`],
    ['a switch without default', rules.exhaustiveSwitches,    'src/base/a.ts',     'function f() { switch (x) {} }'],
    ['a long line',              rules.shortLines,       'src/base/a.ts',     `// ${'x'.repeat(118)}`],
    ['a second slot mover',      rules.onlyAdminChangesClusters, 'src/cli/a.ts', "call('CLUSTER', 'SETSLOT', 1);"],
    ['a to-do comment',          rules.noUnfinishedWork,  'src/base/a.ts',     `// ${'TO' + 'DO'}: later`],
  ])('report %s', (_, rule, path, text) => expect(rule([readSource(path, text)])).toHaveLength(1));

  test.each([
    ["import { Node } from '../node/node.js';", 1],
    ["import { Engine } from '../keyspace/engine.js';", 1],
    ["import type { Engine } from '../keyspace/engine.js';", 0],
  ])('check an indirect dependency of the connection layer (%s yields %i findings)', (text, count) => {
    const layer = readSource('src/node/connections/a.ts', "import { b } from '../../commands/b.js';");
    expect(rules.connectionLayerLoadsNoKeyspace([layer, readSource('src/commands/b.ts', text)])).toHaveLength(count);
  });

  test('report a run-time import cycle, but not a type-only cycle', () => {
    const a = readSource('src/base/a.ts', "import { b } from './b.js';\nexport const a = b;");
    const b = readSource('src/base/b.ts', "import { a } from './a.js';\nexport const b = a;");
    const b2 = readSource('src/base/b.ts', "import type { A } from './a.js';\nexport let b: A;");
    expect(rules.noCycles([a, b])).toHaveLength(1);
    expect(rules.noCycles([a, b2])).toHaveLength(0);
  });

  test('report nothing for a valid file', () => {
    const text =
      "import { a } from '../base/a.js';\nexport class Clock {\n  process(): Date {\n    return new Date(a);\n  }\n}\n";
    const good = [readSource('src/node/clock.ts', text)];
    expect(Object.values(rules).flatMap((rule) => rule(good))).toEqual([]);
  });
});

test('each layer may import only layers above it in the table, so that no cycle is possible', () => {
  const names = [...LAYERS.keys()];
  const cycles = [...LAYERS].flatMap(([name, { mayImport }], i) =>
    mayImport.filter((other) => !names.slice(0, i).includes(other)).map((other) => `${name} imports ${other}`),
  );
  expect(cycles).toEqual([]);
});

const src = readDirectory('src', '.ts', '.tsx');
const tests = readDirectory('test', '.ts', '.mjs');
const tools = [
  ...readDirectory('bench', '.mjs', '.ts'),
  ...readDirectory('project', '.mjs'),
  ...readDirectory('scripts', '.mjs', '.ts'),
  ...readDirectory('src/package/lib', '.cts', '.mts'),
];

const ALL = Object.entries(rules);
const EVERYWHERE = ['shortLines', 'namedExports', 'noIndexFiles'];
const FOR_TESTS = ALL.filter(([name]) => EVERYWHERE.includes(name));
const FOR_TOOLS = ALL.filter(([name]) => [...EVERYWHERE, 'shortFunctions', 'noUnfinishedWork'].includes(name));

describe('the project passes the lint rules', () => {
  const used = new Set<Exemption>();

  /** Returns the findings that are not exempt, one `path:line message` per line. */
  function findings(name: string, rule: rules.Rule, files: readonly SourceFile[]): string {
    const open = rule(files).filter(({ path }) => {
      const exemption = EXEMPT.find((entry) => entry.rule === name && entry.path.test(path));
      if (exemption) used.add(exemption);
      return exemption === undefined;
    });
    return open.map(({ path, line, message }) => `${path}:${line} ${message}`).join('\n');
  }

  test.each(ALL)('%s passes in src', (name, rule) => expect(findings(name, rule, src)).toBe(''));
  test.each(FOR_TOOLS)('%s passes in tooling', (name, rule) => expect(findings(name, rule, tools)).toBe(''));
  test.each(FOR_TESTS)('%s passes in test', (name, rule) => expect(findings(name, rule, tests)).toBe(''));

  test('every lint exemption is still needed', () => {
    expect(EXEMPT.filter((exemption) => !used.has(exemption))).toEqual([]);
  });
});
