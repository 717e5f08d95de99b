/**
 * Reads esbuild's output as a graph of top-level declarations, for build-parts.mjs.
 *
 * No scope analysis is needed: esbuild renames every local variable that would hide a top-level name.
 */
import { parseAst } from 'vite';

const FUNCTIONS = ['FunctionDeclaration', 'FunctionExpression', 'ArrowFunctionExpression'];
const CLASSES = ['ClassDeclaration', 'ClassExpression'];
const CALLS = ['CallExpression', 'NewExpression', 'TaggedTemplateExpression'];
const PATTERNS = ['ArrayPattern', 'ObjectPattern', 'Property', 'RestElement', 'AssignmentPattern'];
/** For each kind of node that assigns, the field with its target. */
const TARGETS = {
  AssignmentExpression: 'left',
  UpdateExpression: 'argument',
  ForInStatement: 'left',
  ForOfStatement: 'left',
};

/**
 * @typedef {object} Unit a top-level statement, or one declarator of it
 * @property {string} file the source file
 * @property {string[]} names the names that it declares
 * @property {'function' | 'class' | 'builtin' | 'import' | 'data' | 'effect'} kind
 *   an `effect` calls or assigns when it is evaluated
 * @property {{ start: number, end: number }[]} literals the texts of its template literals
 * @property {Reference[]} references in the order of the text
 *
 * @typedef {object} Reference
 * @property {Unit} target
 * @property {boolean} isDeferred true inside a function, where evaluating the unit does not read it
 */

/** @returns {Unit[]} in the order of the text */
export function unitsOf(code) {
  const headers = [...code.matchAll(/^\/\/ (\S+\.[cm]?[jt]s(?:on)?)$/gm)];
  const units = [];
  let file = '';
  for (const statement of parseAst(code, { sourceType: 'script' }).body) {
    while (headers[0]?.index < statement.start) file = headers.shift()[1];
    for (const node of statement.declarations ?? [statement]) {
      const names = [];
      if (node.id) visit(node.id, { isAssigned: true }, ({ name }, use) => name && use.isAssigned && names.push(name));
      units.push({ node, file, names, keyword: statement.kind, kind: kindOf(node), references: [], literals: [] });
    }
  }
  const byName = new Map(units.flatMap((unit) => unit.names.map((name) => [name, unit])));
  for (const unit of units) {
    visit(unit.node, {}, ({ type, name, start, end }, use) => {
      if (unit.kind === 'data' && !use.isDeferred && (CALLS.includes(type) || type in TARGETS)) unit.kind = 'effect';
      if (type === 'TemplateElement') unit.literals.push({ start, end });
      const target = type === 'Identifier' ? byName.get(name) : undefined;
      if (target !== undefined && target !== unit) unit.references.push({ target, name, start, end, ...use });
    });
    unit.references.sort((a, b) => a.start - b.start);
  }
  return units;
}

function kindOf(node) {
  const value = node.type === 'VariableDeclarator' ? node.init : node;
  if (FUNCTIONS.includes(value?.type)) return 'function';
  if (CLASSES.includes(value?.type)) return 'class';
  if (value?.callee?.name === 'require') return 'builtin';
  if (value?.callee?.name === '__toESM') return 'import';
  return value === node ? 'effect' : 'data';
}

/** Calls `onNode` for a node and its descendants, except the names of properties and labels. */
function visit(node, use, onNode) {
  onNode(node, use);
  const { type } = node;
  const isDeferred = use.isDeferred || FUNCTIONS.includes(type) || (type === 'PropertyDefinition' && !node.static);
  for (const field in node) {
    const value = node[field];
    if (typeof value !== 'object' || value === null) continue;
    if (field === 'label' || ((field === 'key' || field === 'property') && !node.computed)) continue;
    const isInPattern = use.isAssigned && PATTERNS.includes(type) && field !== 'right' && field !== 'key';
    const isAssigned = TARGETS[type] === field || isInPattern;
    const inner = { isDeferred, isAssigned, isCalled: field === 'callee', isShorthand: node.shorthand };
    for (const child of Array.isArray(value) ? value : [value]) if (child?.type) visit(child, inner, onNode);
  }
}
