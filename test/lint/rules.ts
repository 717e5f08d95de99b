/**
 * The lint rules. Each rule takes source files and returns its findings.
 *
 * Rules do not read files or apply exemptions, so `style.test.ts` can test each one on a short snippet.
 */
import { posix } from 'node:path';
import {
  CONNECTION_LAYER,
  PACKAGE_IMPORTERS,
  IMPURE_CALLS,
  IMPURE_GLOBALS,
  LAYERS,
  LIMITS,
  PURE_BUILTINS,
  PURE_PARTS,
  RESTRICTED_IMPORTS,
} from './config.js';
import { importsOf, lineOf, type SourceFile, type SyntaxNode } from './source.js';

export interface Finding {
  readonly path: string;
  readonly line: number;
  readonly message: string;
}

export type Rule = (files: readonly SourceFile[]) => Finding[];

const layerOf = (path: string): string => path.split('/')[1] ?? '';

const isInPureLayer = (path: string): boolean => LAYERS.get(layerOf(path))?.isPure !== false || PURE_PARTS.test(path);

function eachFile(check: (file: SourceFile) => Finding[]): Rule {
  return (files) => files.flatMap(check);
}

/** Creates a rule from a function that returns a message for an offending syntax node, or null. */
function eachNode(check: (node: SyntaxNode, parent: SyntaxNode, file: SourceFile) => string | null): Rule {
  return eachFile((file) => {
    const found: Finding[] = [];
    for (const { node, parent } of file.nodes) {
      const message = check(node, parent, file);
      if (message !== null) found.push({ path: file.path, line: lineOf(file, node.start), message });
    }
    return found;
  });
}

export const knownLayer: Rule = eachFile(({ path }) =>
  LAYERS.has(layerOf(path))
    ? []
    : [{ path, line: 1, message: 'a new directory: follow its recipe in CONTRIBUTING.md' }],
);

export const importsPointDown: Rule = eachFile((file) =>
  importsOf(file).flatMap(({ from, offset }) => {
    const message = from.startsWith('.') ? checkRelativeImport(file.path, from) : checkPackageImport(file.path, from);
    return message === null ? [] : [{ path: file.path, line: lineOf(file, offset), message }];
  }),
);

function checkRelativeImport(path: string, from: string): string | null {
  if (!from.endsWith('.js') && !from.endsWith('.json')) return `'${from}' does not end in .js`;
  const target = posix.join(posix.dirname(path), from);
  if (!target.startsWith('src/')) return `'${from}' is outside of src`;
  const restriction = RESTRICTED_IMPORTS.find(({ from }) => path.startsWith(from));
  if (restriction && !restriction.mayImport.test(target)) return `${restriction.from} may not import ${target}`;
  if (isInPureLayer(path) && !isInPureLayer(target)) return `pure code may not import ${target}`;
  const [here, there] = [layerOf(path), layerOf(target)];
  if (here === there || LAYERS.get(here)?.mayImport.includes(there)) return null;
  return `${here} may not import ${there}`;
}

function checkPackageImport(path: string, from: string): string | null {
  if (from.startsWith('node:'))
    return isInPureLayer(path) && !PURE_BUILTINS.includes(from) ? `'${from}' in a pure layer` : null;
  const allowedPath = PACKAGE_IMPORTERS.get(from);
  if (allowedPath === undefined) return `package '${from}' has no row in PACKAGE_IMPORTERS`;
  return path.startsWith(allowedPath) ? null : `package '${from}' may only be imported in ${allowedPath}`;
}

/** Finds run-time import cycles, which make behaviour depend on the load order. */
export const noCycles: Rule = (files) => {
  const targets = new Map(files.map((file) => [withoutExtension(file.path), runTimeTargets(file)]));
  const found: Finding[] = [];
  const seen = new Set<string>();
  const visit = (path: string, chain: readonly string[]): void => {
    const at = chain.indexOf(path);
    if (at >= 0)
      found.push({ path: `${path}.ts`, line: 1, message: `cycle: ${[...chain.slice(at), path].join(' > ')}` });
    if (at >= 0 || seen.has(path)) return;
    seen.add(path);
    for (const next of targets.get(path) ?? []) visit(next, [...chain, path]);
  };
  for (const path of targets.keys()) visit(path, []);
  return found;
};

/** Follows run-time imports transitively. Type-only imports are allowed. */
export const connectionLayerLoadsNoKeyspace: Rule = (files) => {
  const targets = new Map(files.map((file) => [withoutExtension(file.path), runTimeTargets(file)]));
  const found: Finding[] = [];
  const seen = new Set<string>();
  const visit = (path: string, chain: readonly string[]): void => {
    if (seen.has(path)) return;
    seen.add(path);
    if (CONNECTION_LAYER.mustNotLoad.test(path))
      found.push({ path: `${chain[0]}.ts`, line: 1, message: `loads ${[...chain.slice(1), path].join(' > ')}` });
    else for (const next of targets.get(path) ?? []) visit(next, [...chain, path]);
  };
  for (const { path } of files) if (CONNECTION_LAYER.files.test(path)) visit(withoutExtension(path), []);
  return found;
};

function runTimeTargets(file: SourceFile): string[] {
  return importsOf(file)
    .filter(({ from, isType }) => from.startsWith('.') && !isType)
    .map(({ from }) => withoutExtension(posix.join(posix.dirname(file.path), from)));
}

function withoutExtension(path: string): string {
  return path.replace(/\.[a-z]+$/, '');
}

export const isPure: Rule = eachNode((node, parent, file) => {
  if (!isInPureLayer(file.path)) return null;
  if (node.type === 'AwaitExpression' || node.async === true) return 'await in a pure layer';
  if (isCallOf(node, 'Date', 'new') && (node.arguments as unknown[]).length === 0) return 'new Date() reads the clock';
  if (node.type === 'MemberExpression') return IMPURE_CALLS.has(memberName(node)) ? memberName(node) : null;
  if (node.type !== 'Identifier' || !IMPURE_GLOBALS.has(String(node.name)) || isPropertyName(node, parent)) return null;
  return `${String(node.name)} in a pure layer`;
});

/** Whether the identifier names a property or method rather than a global. */
function isPropertyName(node: SyntaxNode, parent: SyntaxNode): boolean {
  if (parent.type === 'MemberExpression') return parent.property === node && parent.computed !== true;
  return parent.key === node && parent.computed !== true && parent.shorthand !== true;
}

export const noTextEngines: Rule = eachNode((node, _parent, file) => {
  if (!LAYERS.get(layerOf(file.path))?.isDataPlane) return null;
  if (node.type === 'Literal' && node.regex !== undefined) return 'a regular expression in the data plane';
  if (['new', 'plain'].some((how) => isCallOf(node, 'RegExp', how))) return 'RegExp in the data plane';
  if (isCallOf(node, 'eval', 'plain') || isCallOf(node, 'Function', 'new')) return 'eval or new Function';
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
  /\/index\.[a-z]+$/.test(path) ? [{ path, line: 1, message: 'an index file' }] : [],
);

const FUNCTIONS = ['FunctionDeclaration', 'FunctionExpression', 'ArrowFunctionExpression'];

export const shortFunctions: Rule = eachNode((node, parent, file) => {
  if (!FUNCTIONS.includes(node.type)) return null;
  const lines = lineOf(file, node.end) - lineOf(file, node.start) + 1;
  const name = (node.id ?? parent.key ?? parent.id) as SyntaxNode | undefined;
  return lines > LIMITS.functionLines ? `${String(name?.name ?? 'a function')} has ${lines} lines` : null;
});

/** The compiler reports a missing case only in functions that return a value. The others need a default clause. */
export const exhaustiveSwitches: Rule = eachNode((node, parent) => {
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

/** Returns the switch statements of a function, excluding those of nested functions. */
function switchesIn(node: SyntaxNode): SyntaxNode[] {
  const found = node.type === 'SwitchStatement' ? [node] : [];
  for (const value of Object.values(node).flat())
    if (isNode(value) && !FUNCTIONS.includes(value.type)) found.push(...switchesIn(value));
  return found;
}

function isNode(value: unknown): value is SyntaxNode {
  return typeof value === 'object' && value !== null && 'type' in value;
}

/** Lines with a long string literal are exempt, so that messages stay searchable. */
const LONG_TEXT = /'[^']{50,}'|`[^`]{50,}`|"[^"]{50,}"/;

export const shortLines: Rule = eachFile(({ path, lines }) =>
  lines.flatMap((text, at) => {
    const width = LONG_TEXT.test(text) ? 0 : [...text].length;
    return width > LIMITS.lineWidth ? [{ path, line: at + 1, message: `${width} columns` }] : [];
  }),
);

const UNFINISHED = new RegExp(['TO' + 'DO', 'FIX' + 'ME', 'XX' + 'X\\b', 'not implemented'].join('|'));

export const noUnfinishedWork: Rule = eachFile(({ path, lines }) =>
  lines.flatMap((text, at) => (UNFINISHED.test(text) ? [{ path, line: at + 1, message: text.trim() }] : [])),
);

/** The names of the modules, and the prefixes of their commands and directives, in a string or an identifier. */
const MODULE_WORDS = [
  /bloom|cuckoo|\barray-?s(lice|parse)/i,
  /\b(bf|cf|cms|topk|tdigest|json|ft|ts)[.-][_a-z]/i,
  /\b(bf|cf)[A-Z]/,
];

/** A module brings its own commands, settings and categories, and is reached only through its `BuiltinModule`. */
export const coreNamesNoModule: Rule = eachNode((node, _parent, file) => {
  if (!['node', 'commands'].includes(layerOf(file.path))) return null;
  const value = node.type === 'TemplateElement' ? (node.value as { raw: string }).raw : node.value;
  const text = node.type === 'Identifier' ? node.name : value;
  if (typeof text !== 'string') return null;
  if (/\.\.\/modules\/[\w-]+\//.test(text)) return `imports ${text}`;
  return MODULE_WORDS.some((words) => words.test(text)) ? `names a module: ${text}` : null;
});

/** The commands that move slots or keys, or change a cluster's members and roles. */
const CHANGING_WORDS =
  /^(MIGRATE|MIGRATESLOTS|SETSLOT|(ADD|DEL)SLOTS(RANGE)?|BUMPEPOCH|MEET|FORGET|REPLICATE|FAILOVER)$/;

/** Only src/admin holds the lease, checks first, and covers every database. */
export const onlyAdminChangesClusters: Rule = eachNode((node, _parent, { path }) => {
  if (isInPureLayer(path) || /^src\/(server|admin|learn\/lab)\/|\/simulation\//.test(path)) return null;
  if (node.type !== 'Literal' || typeof node.value !== 'string') return null;
  const isChange = CHANGING_WORDS.test(node.value) || node.value.endsWith('/slots/slot-migration.js');
  return isChange ? `uses ${node.value} instead of an operation of src/admin` : null;
});
