/** Parses the operators and the text clauses of a query. */
import { SearchError } from '../search-error.js';
import { foldCase } from '../text/case.js';
import { removeEscapes, SEPARATORS } from '../text/characters.js';
import { parseNumber } from '../number-text.js';
import { type FieldType, findField, type IndexDefinition } from '../schema/definition.js';
import { childrenOf, createNode, type GroupNode, type QueryNode } from './ast.js';
import { parseAttributes } from './attributes.js';
import { parseBrackets, parseComparison, parseKnn, parseMissing, parseTags } from './field-clauses.js';
import { type FieldName, Lexer, type QueryContext, type Token } from './lexer.js';
import { validateQuery } from './validate.js';

export type { QueryContext };

export const MAX_QUERY_DEPTH = 256;

/** The operator whose operand is being read. */
type Operator = 'none' | 'and' | 'or' | 'not' | 'optional' | 'field';
/** Null stands for a clause of stop words only. */
type Clause = QueryNode | null;

/** The field that each clause needs. `not` stands for `@n != 1`. */
const FIELD_TYPES: Partial<Record<QueryNode['kind'], FieldType>> = {
  tag: 'TAG',
  numeric: 'NUMERIC',
  not: 'NUMERIC',
  geo: 'GEO',
  shape: 'GEOSHAPE',
  'vector-range': 'VECTOR',
};

const TIGHT: readonly Token[] = ['number', '%', 'pattern', 'parameter'];
const OPERANDS: readonly Token[] = [...TIGHT, 'word', 'stop-word', 'phrase', 'field', 'ismissing', '('];

/**
 * The tokens that continue the operand of each operator, as FT.EXPLAIN of the real module shows them. Precedence
 * depends on the next token: in dialect 2, `-a b` is `(-a) b`, but `-a b*` is `-(a b*)`.
 */
const CONTINUES: Record<'legacy' | 'current', Record<Operator, ReadonlySet<Token>>> = {
  legacy: {
    none: new Set([...OPERANDS, '|', '=>', '"', '-', '~']),
    optional: new Set([...OPERANDS, '|', '=>', '"', '-']),
    not: new Set([...OPERANDS, '|', '=>']),
    and: new Set(['|', '=>']),
    or: new Set(['=>']),
    field: new Set(['|', '=>']),
  },
  current: {
    none: new Set([...OPERANDS, '=>', '"', '-', '~', '|']),
    or: new Set([...OPERANDS, '=>', '"', '-', '~']),
    and: new Set([...TIGHT, '=>']),
    not: new Set([...TIGHT, '=>']),
    optional: new Set([...TIGHT, '=>']),
    field: new Set(TIGHT),
  },
};

/** Throws a `SearchError` for an invalid query. */
export function parseQuery(text: string, context: QueryContext): QueryNode {
  const lexer = new Lexer(text, context);
  const root = new Parser(lexer, text).query() ?? createNode({ kind: 'empty' });
  lexer.finish();
  validateQuery(root, context);
  return root;
}

class Parser {
  private readonly continues: Record<Operator, ReadonlySet<Token>>;
  /** The kinds of group that take in a left operand. This reorders the parts, which some queries cannot allow. */
  private readonly openGroups: GroupNode['kind'][] = [];
  private depth = 0;
  private fieldClauses = 0;
  /** Only opening parentheses have been read, so `*` may follow. */
  private isAtStart = true;

  constructor(
    private readonly lexer: Lexer,
    text: string,
  ) {
    this.continues = CONTINUES[lexer.isLegacy ? 'legacy' : 'current'];
    const { profile, inOrder } = lexer.context;
    if (lexer.isLegacy || !profile.searchFlattensGroups) return;
    this.openGroups.push('union');
    if (!inOrder && !(text.includes('=>') && text.toLowerCase().includes('$inorder')))
      this.openGroups.push('intersect');
  }

  query(): Clause {
    return this.lexer.is('end') ? null : this.expression('none', false);
  }

  /**
   * With `isTextOnly`, the expression cannot name a field. With `mayStartUnion`, an expression that names no field
   * takes in the following alternatives: `@n:[1 2]|a|b|c` is `@n:[1 2]|a|(b|c)`. The nesting affects scores.
   */
  private expression(operator: Operator, isTextOnly: boolean, mayStartUnion = false): Clause {
    const { lexer } = this;
    if (++this.depth > MAX_QUERY_DEPTH) {
      const place = lexer.isLegacy ? `${lexer.syntaxError().message}. ` : '';
      throw new SearchError(`${place}The query is nested more than ${MAX_QUERY_DEPTH} levels deep`);
    }
    const fieldClauses = this.fieldClauses;
    let left = this.operand(isTextOnly);
    let isInUnion = false;
    for (;;) {
      const isText = fieldClauses === this.fieldClauses;
      const takesAlternative = mayStartUnion && lexer.is('|') && (isText || isInUnion);
      if (!takesAlternative && !this.continues[operator].has(lexer.token)) break;
      if (left?.kind === 'all' && (!lexer.is('=>') || lexer.isLegacy || this.depth > 1)) break;
      if (isTextOnly && lexer.is('field')) break;
      if (lexer.accept('=>')) {
        const allowsKnn = this.depth === 1 && !lexer.isLegacy;
        if (allowsKnn && (lexer.is('[') || left?.kind === 'all')) return parseKnn(lexer, left);
        parseAttributes(lexer, left);
      } else if (lexer.accept('|')) {
        // A union that starts with two text clauses takes no other kind, so `a|b|c @n:[1 2]` is `(a|b|c) @n:[1 2]`.
        left = this.join(
          'union',
          left,
          this.expression('or', isTextOnly || (isInUnion && isText), isInUnion && !isText),
        );
        isInUnion = !lexer.isLegacy;
      } else {
        left = this.join('intersect', left, this.expression('and', isTextOnly));
        isInUnion = false;
      }
    }
    this.depth--;
    return left;
  }

  private operand(isTextOnly: boolean): Clause {
    const { lexer } = this;
    const allowsStar = this.isAtStart;
    this.isAtStart &&= lexer.is('(') && !lexer.isLegacy;
    switch (lexer.token) {
      case '(': {
        lexer.advance();
        const inner = this.expression('none', isTextOnly);
        lexer.expect(')');
        return inner;
      }
      case '-':
      case '~': {
        const kind = lexer.is('-') ? 'not' : 'optional';
        lexer.advance();
        const child = this.expression(kind, isTextOnly);
        return child && createNode({ kind, child });
      }
      case '*':
        if (!allowsStar) throw lexer.syntaxError();
        lexer.advance();
        return createNode({ kind: 'all' });
      case 'field':
      case 'ismissing':
        if (isTextOnly) throw lexer.syntaxError();
        this.fieldClauses++;
        return lexer.is('field') ? this.fieldClause() : parseMissing(lexer);
      case 'pattern':
        return this.pattern();
      case '%':
        return this.fuzzy();
      case 'phrase':
        return this.phrase();
      case '"':
        return this.legacyPhrase();
      case 'stop-word':
        lexer.advance();
        return null;
      default:
        return lexer.isLegacy ? this.legacyWords('intersect') : this.word();
    }
  }

  private word(): Clause {
    const { lexer } = this;
    const { token } = lexer;
    const source = foldCase(lexer.takeTerm());
    if (token !== 'parameter' && lexer.context.stopWords.has(source)) return null;
    const isNumber =
      token === 'number' ||
      (token === 'parameter' && !(Number.isNaN(Number(source)) && Number.isNaN(parseNumber(source))));
    return termNode(removeEscapes(source), isNumber);
  }

  /** In dialect 1, adjacent words are one operand. Outside quotes, a stop word or a number after two words ends it. */
  private legacyWords(kind: 'intersect' | 'exact'): QueryNode {
    const { lexer } = this;
    const children: QueryNode[] = [];
    do {
      children.push(termNode(removeEscapes(foldCase(lexer.takeTerm())), kind === 'exact'));
      while (kind === 'exact' && children.length > 1 && lexer.is('stop-word')) lexer.advance();
    } while (lexer.is('word') || (lexer.is('number') && (kind === 'exact' || children.length === 1)));
    return children.length === 1 ? children[0] : createNode({ kind, children });
  }

  private legacyPhrase(): QueryNode {
    const { lexer } = this;
    lexer.advance();
    // In later dialects, a quote is a token only if it is not closed.
    if (!lexer.isLegacy) throw lexer.syntaxError();
    const node = this.legacyWords('exact');
    lexer.expect('"');
    return node;
  }

  private phrase(): QueryNode {
    const text = this.lexer.takeValue();
    if (text === '') return termNode('', true);
    const children: QueryNode[] = [];
    let start = 0;
    for (let at = 0; start < text.length; at++) {
      if (text[at] === '\\') at++;
      // A dollar sign stays in its word, and starts no parameter.
      else if (at >= text.length || (SEPARATORS[text.charCodeAt(at)] === 1 && text[at] !== '$')) {
        this.lexer.countToken();
        if (at > start) children.push(termNode(removeEscapes(foldCase(text.slice(start, at))), true));
        start = at + 1;
      }
    }
    return createNode({ kind: 'exact', children });
  }

  private pattern(): QueryNode {
    const { patternKind: kind, isParameter } = this.lexer;
    const value = this.lexer.takeValue();
    const text = foldCase(kind === 'wildcard' ? value : removeEscapes(value));
    return createNode({ kind, text, source: isParameter && kind !== 'wildcard' ? text : value });
  }

  private fuzzy(): QueryNode {
    const { lexer } = this;
    let distance = 0;
    while (distance < 3 && lexer.accept('%')) distance++;
    const text = removeEscapes(foldCase(lexer.is('stop-word') ? lexer.takeValue() : lexer.takeTermOrEmpty()));
    for (let i = 0; i < distance; i++) lexer.expect('%');
    return createNode({ kind: 'fuzzy', text, distance, skipsEmpty: lexer.isLegacy });
  }

  private fieldClause(): Clause {
    const { lexer } = this;
    const first = lexer.takeField();
    if (lexer.is('comparison')) return this.checked(first, parseComparison(lexer, first.name));
    const fields = [first];
    while (lexer.accept('|'))
      fields.push(lexer.takeField(lexer.is('number') || lexer.isEmptyWord() ? lexer.token : 'word'));
    lexer.expect(':');
    if (fields.length === 1 && lexer.accept('{')) return this.checked(first, parseTags(lexer, first.name));
    if (fields.length === 1 && lexer.accept('[')) return this.checked(first, parseBrackets(lexer, first.name));
    const clause = this.expression('field', !lexer.isLegacy);
    for (const field of fields) lexer.checkType(field, 'TEXT');
    const names = fields.map(({ name }) => name);
    if (clause !== null) restrictToFields(clause, lexer.context.definition, names);
    return clause;
  }

  private checked(field: FieldName, clause: QueryNode): QueryNode {
    const { profile, definition } = this.lexer.context;
    this.lexer.checkType(field, FIELD_TYPES[clause.kind]!);
    const isUnknown = profile.searchChecksFields && findField(definition, field.name) === undefined;
    return isUnknown ? createNode({ kind: 'empty' }) : clause;
  }

  /** A left operand of the same kind takes in the right one, even if it has parentheses or attributes. */
  private join(kind: 'intersect' | 'union', left: Clause, right: Clause): Clause {
    if (left === null || right === null) return left ?? right;
    if (left.kind === kind && left.fields === null) {
      left.children.push(right);
      return left;
    }
    const isPlain = right.fields === null && right.weight === 1 && right.slop === -1;
    if (right.kind !== kind || !isPlain || !this.openGroups.includes(kind))
      return createNode({ kind, children: [left, right] });
    right.children.push(left);
    return right;
  }
}

function termNode(text: string, verbatim: boolean): QueryNode {
  return createNode({ kind: 'term', text, expanded: false, verbatim });
}

/** Limits the text clauses to those of the named fields that are indexed as TEXT. */
export function restrictToFields(node: QueryNode, definition: IndexDefinition, names: readonly string[]): void {
  const found: string[] = [];
  for (const { type, name, noIndex } of definition.fields)
    if (type === 'TEXT' && !noIndex && names.includes(name)) found.push(name);
  restrict(node, found);
}

function restrict(node: QueryNode, fields: readonly string[]): void {
  // The restrictions of a node's descendants are at least as narrow as its own.
  if (node.fields?.every((name) => fields.includes(name))) return;
  node.fields = node.fields?.filter((name) => fields.includes(name)) ?? fields;
  for (const child of childrenOf(node)) restrict(child, fields);
}
