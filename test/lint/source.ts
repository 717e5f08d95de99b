/**
 * Loads source files for the lint rules: text, lines, and the syntax tree from the bundler's parser.
 *
 * Rules inspect the tree instead of the text, so words in comments and strings cause no false positives.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseAst } from 'vitest/node';

/** A syntax tree node. Only the fields that all nodes share are typed. */
export interface SyntaxNode {
  readonly type: string;
  readonly start: number;
  readonly end: number;
  readonly [field: string]: unknown;
}

/** A source file. It is parsed lazily, and traversed once for all rules. */
export class SourceFile {
  readonly lines: readonly string[];
  private cachedNodes: readonly NodeWithParent[] | null = null;

  /** `path` is relative to the project root and uses `/`. */
  constructor(
    readonly path: string,
    readonly text: string,
  ) {
    this.lines = text.split('\n');
  }

  /** All nodes of the tree, parents before children. */
  get nodes(): readonly NodeWithParent[] {
    this.cachedNodes ??= nodesIn(parseAst(this.text, { lang: languageOf(this.path) }) as unknown as SyntaxNode);
    return this.cachedNodes;
  }
}

export interface NodeWithParent {
  readonly node: SyntaxNode;
  readonly parent: SyntaxNode;
}

const ROOT = new URL('../..', import.meta.url);

export function readSource(path: string, text: string): SourceFile {
  return new SourceFile(path, text);
}

/** Reads all files under `dir` that have one of the given extensions. */
export function readDirectory(dir: string, ...extensions: string[]): SourceFile[] {
  const found: SourceFile[] = [];
  for (const entry of readdirSync(new URL(`${dir}/`, ROOT), { recursive: true, withFileTypes: true })) {
    const path = posix.join(entry.parentPath.replaceAll('\\', '/'), entry.name).slice(rootLength());
    if (!entry.isFile() || path.includes('node_modules/') || !extensions.some((extension) => path.endsWith(extension)))
      continue;
    found.push(readSource(path, readFileSync(new URL(path, ROOT), 'utf8')));
  }
  return found.sort((a, b) => (a.path < b.path ? -1 : 1));
}

function languageOf(path: string): 'ts' | 'tsx' | 'dts' {
  if (path.endsWith('.d.ts')) return 'dts';
  return path.endsWith('x') ? 'tsx' : 'ts';
}

function rootLength(): number {
  return fileURLToPath(ROOT).length;
}

export function lineOf(file: SourceFile, offset: number): number {
  let line = 1;
  for (let at = file.text.indexOf('\n'); at >= 0 && at < offset; at = file.text.indexOf('\n', at + 1)) line++;
  return line;
}

function nodesIn(tree: SyntaxNode): NodeWithParent[] {
  const cachedNodes: NodeWithParent[] = [];
  const below = (parent: SyntaxNode): void => {
    for (const value of Object.values(parent)) {
      for (const node of Array.isArray(value) ? value : [value]) {
        if (!isNode(node)) continue;
        cachedNodes.push({ node, parent });
        below(node);
      }
    }
  };
  below(tree);
  return cachedNodes;
}

function isNode(value: unknown): value is SyntaxNode {
  return typeof value === 'object' && value !== null && typeof (value as { type?: unknown }).type === 'string';
}

export interface Import {
  readonly from: string;
  readonly offset: number;
  /** Type-only imports are erased by the compiler and cannot cause a run-time cycle. */
  readonly isType: boolean;
}

export function importsOf(file: SourceFile): Import[] {
  const found: Import[] = [];
  for (const { node } of file.nodes) {
    const source = node.source as SyntaxNode | null | undefined;
    const isFrom = ['ImportDeclaration', 'ExportNamedDeclaration', 'ExportAllDeclaration'].includes(node.type);
    const isOther = node.type === 'ImportExpression' || node.type === 'TSImportType';
    if (!source || !(isFrom || isOther) || typeof source.value !== 'string') continue;
    const isType = node.importKind === 'type' || node.exportKind === 'type' || node.type === 'TSImportType';
    found.push({ from: source.value, offset: node.start, isType });
  }
  return found;
}
