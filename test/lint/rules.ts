/**
 * The rules themselves: each takes files and returns what it found, as `path:line what`.
 *
 * A rule knows nothing of exemptions and never reads a file; so it can be shown a bad text of three lines and must
 * find it (`style.test.ts`, "finds").
 */
import { posix } from 'node:path';
import {
  CONNECTION_LAYER,
  DOORS,
  IMPURE_CALLS,
  IMPURE_GLOBALS,
  LAYERS,
  LIMITS,
  PURE_BUILTINS,
  WINDOWS,
} from './house.js';
import { importsOf, lineOf, type SourceFile, type SyntaxNode } from './source.js';

export interface Finding {
  readonly path: string;
  readonly line: number;
  readonly what: string;
}

export type Rule = (files: readonly SourceFile[]) => Finding[];

const folderOf = (path: string): string => path.split('/')[1] ?? '';

function eachFile(judge: (file: SourceFile) => Finding[]): Rule {
  return (files) => files.flatMap(judge);
}

/** A rule that looks at each node of the tree and says what is wrong with it, or null. */
function eachNode(judge: (node: SyntaxNode, parent: SyntaxNode, file: SourceFile) => string | null): Rule {
  return eachFile((file) => {
    const found: Finding[] = [];
    for (const { node, parent } of file.nodes) {
      const what = judge(node, parent, file);
      if (what !== null) found.push({ path: file.path, line: lineOf(file, node.start), what });
    }
    return found;
  });
}

export const hasItsPlace: Rule = eachFile(({ path }) =>
  LAYERS.has(folderOf(path)) ? [] : [{ path, line: 1, what: 'this folder has no row in LAYERS' }],
);

export const importsPointDown: Rule = eachFile((file) =>
  importsOf(file).flatMap(({ from, offset }) => {
    const what = from.startsWith('.') ? judgeRelative(file.path, from) : judgePackage(file.path, from);
    return what === null ? [] : [{ path: file.path, line: lineOf(file, offset), what }];
  }),
);

function judgeRelative(path: string, from: string): string | null {
  if (!from.endsWith('.js') && !from.endsWith('.json')) return `'${from}' does not end in .js`;
  const target = posix.join(posix.dirname(path), from);
  if (!target.startsWith('src/')) return `'${from}' is outside of src`;
  const window = WINDOWS.find(({ from }) => path.startsWith(from));
  if (window && !window.sees.test(target)) return `${window.from} does not look into ${target}`;
  const [here, there] = [folderOf(path), folderOf(target)];
  if (here === there || LAYERS.get(here)?.mayImport.includes(there)) return null;
  return `${here} may not import ${there}`;
}

function judgePackage(path: string, from: string): string | null {
  const isPure = LAYERS.get(folderOf(path))?.isPure ?? true;
  if (from.startsWith('node:')) return isPure && !PURE_BUILTINS.includes(from) ? `'${from}' in a pure folder` : null;
  const door = DOORS.get(from);
  if (door === undefined) return `package '${from}' has no row in DOORS`;
  return path.startsWith(door) ? null : `package '${from}' has its door at ${door}`;
}

/** Files that import each other at run time: who is loaded first would decide what works. */
export const noCycles: Rule = (files) => {
  const targets = new Map(files.map((file) => [withoutEnding(file.path), runTimeTargets(file)]));
  const found: Finding[] = [];
  const seen = new Set<string>();
  const visit = (path: string, way: readonly string[]): void => {
    const at = way.indexOf(path);
    if (at >= 0) found.push({ path: `${path}.ts`, line: 1, what: `cycle: ${[...way.slice(at), path].join(' > ')}` });
    if (at >= 0 || seen.has(path)) return;
    seen.add(path);
    for (const next of targets.get(path) ?? []) visit(next, [...way, path]);
  };
  for (const path of targets.keys()) visit(path, []);
  return found;
};

/** Follows run-time imports transitively. Type-only imports are allowed. */
export const connectionLayerLoadsNoKeyspace: Rule = (files) => {
  const targets = new Map(files.map((file) => [withoutEnding(file.path), runTimeTargets(file)]));
  const found: Finding[] = [];
  const seen = new Set<string>();
  const visit = (path: string, chain: readonly string[]): void => {
    if (seen.has(path)) return;
    seen.add(path);
    if (CONNECTION_LAYER.mustNotLoad.test(path))
      found.push({ path: `${chain[0]}.ts`, line: 1, what: `loads ${[...chain.slice(1), path].join(' > ')}` });
    else for (const next of targets.get(path) ?? []) visit(next, [...chain, path]);
  };
  for (const { path } of files) if (CONNECTION_LAYER.files.test(path)) visit(withoutEnding(path), []);
  return found;
};

function runTimeTargets(file: SourceFile): string[] {
  return importsOf(file)
    .filter(({ from, isType }) => from.startsWith('.') && !isType)
    .map(({ from }) => withoutEnding(posix.join(posix.dirname(file.path), from)));
}

function withoutEnding(path: string): string {
  return path.replace(/\.[a-z]+$/, '');
}

export const isPure: Rule = eachNode((node, parent, file) => {
  if (!LAYERS.get(folderOf(file.path))?.isPure) return null;
  if (node.type === 'AwaitExpression' || node.async === true) return 'await in a pure folder';
  if (isCallOf(node, 'Date', 'new') && (node.arguments as unknown[]).length === 0) return 'new Date() reads the clock';
  if (node.type === 'MemberExpression') return IMPURE_CALLS.has(memberName(node)) ? memberName(node) : null;
  if (node.type !== 'Identifier' || !IMPURE_GLOBALS.has(String(node.name)) || isOnlyName(node, parent)) return null;
  return `${String(node.name)} in a pure folder`;
});

/** A property or method of that name is not the global. */
function isOnlyName(node: SyntaxNode, parent: SyntaxNode): boolean {
  if (parent.type === 'MemberExpression') return parent.property === node && parent.computed !== true;
  return parent.key === node && parent.computed !== true && parent.shorthand !== true;
}

export const noTextEngines: Rule = eachNode((node, _parent, file) => {
  if (!LAYERS.get(folderOf(file.path))?.isDataPlane) return null;
  if (node.type === 'Literal' && node.regex !== undefined) return 'a regular expression in the data plane';
  if (['new', 'plain'].some((how) => isCallOf(node, 'RegExp', how))) return 'RegExp in the data plane';
  if (isCallOf(node, 'eval', 'plain') || isCallOf(node, 'Function', 'new')) return 'text as code';
  return node.type === 'MemberExpression' && memberName(node) === 'JSON.parse' ? 'JSON.parse in the data plane' : null;
});

function isCallOf(node: SyntaxNode, name: string, how: string): boolean {
  const callee = node.callee as SyntaxNode | undefined;
  return node.type === (how === 'new' ? 'NewExpression' : 'CallExpression') && callee?.name === name;
}

function memberName(node: SyntaxNode): string {
  return `${String((node.object as SyntaxNode).name)}.${String((node.property as SyntaxNode).name)}`;
}

export const namedExports: Rule = eachNode((node) =>
  node.type === 'ExportDefaultDeclaration' ? 'a default export' : null,
);

export const noAny: Rule = eachNode((node) => (node.type === 'TSAnyKeyword' ? 'any' : null));

export const noIndexFiles: Rule = eachFile(({ path }) =>
  /\/index\.[a-z]+$/.test(path) ? [{ path, line: 1, what: 'an index file' }] : [],
);

const FUNCTIONS = ['FunctionDeclaration', 'FunctionExpression', 'ArrowFunctionExpression'];

export const shortFunctions: Rule = eachNode((node, parent, file) => {
  if (!FUNCTIONS.includes(node.type)) return null;
  const lines = lineOf(file, node.end) - lineOf(file, node.start) + 1;
  const name = (node.id ?? parent.key ?? parent.id) as SyntaxNode | undefined;
  return lines > LIMITS.functionLines ? `${String(name?.name ?? 'a function')} has ${lines} lines` : null;
});

/** The compiler misses a forgotten case only where a function gives nothing back. */
export const wholeSwitches: Rule = eachNode((node, parent) => {
  if (!FUNCTIONS.includes(node.type) || returnsSomething(node)) return null;
  const open = switchesIn(node.body as SyntaxNode).some(
    ({ cases }) => !(cases as SyntaxNode[]).some(({ test }) => test === null),
  );
  const name = (node.id ?? parent.key ?? parent.id) as SyntaxNode | undefined;
  return open ? `${String(name?.name ?? 'a function')} has a switch without default: \`… satisfies never\`` : null;
});

function returnsSomething({ returnType }: SyntaxNode): boolean {
  const type = (returnType as SyntaxNode | null | undefined)?.typeAnnotation as SyntaxNode | undefined;
  return type !== undefined && type.type !== 'TSVoidKeyword';
}

/** Those of the function itself, not of functions within it. */
function switchesIn(node: SyntaxNode): SyntaxNode[] {
  const found = node.type === 'SwitchStatement' ? [node] : [];
  for (const value of Object.values(node).flat())
    if (isNode(value) && !FUNCTIONS.includes(value.type)) found.push(...switchesIn(value));
  return found;
}

function isNode(value: unknown): value is SyntaxNode {
  return typeof value === 'object' && value !== null && 'type' in value;
}

/** A text that goes out to the letter is not broken over lines. */
const LONG_TEXT = /'[^']{50,}'|`[^`]{50,}`|"[^"]{50,}"/;

export const shortLines: Rule = eachFile(({ path, lines }) =>
  lines.flatMap((text, at) => {
    const width = LONG_TEXT.test(text) ? 0 : [...text].length;
    return width > LIMITS.lineWidth ? [{ path, line: at + 1, what: `${width} columns` }] : [];
  }),
);

const UNFINISHED = new RegExp(['TO' + 'DO', 'FIX' + 'ME', 'XX' + 'X\\b', 'not implemented'].join('|'));

export const nothingLeftOpen: Rule = eachFile(({ path, lines }) =>
  lines.flatMap((text, at) => (UNFINISHED.test(text) ? [{ path, line: at + 1, what: text.trim() }] : [])),
);
