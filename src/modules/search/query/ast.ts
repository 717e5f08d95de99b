/** The syntax tree of a query, with its parameters filled in. All strings are byte strings. */

export interface NodeOptions {
  /**
   * The TEXT fields to search, or null for all. An empty list matches nothing. In the result of `parseQuery`, each
   * node's list already includes the restrictions of its ancestors.
   */
  fields: readonly string[] | null;
  weight: number;
  /** `$slop`, or -1. */
  slop: number;
  /** `$inorder`, or null. */
  inOrder: boolean | null;
  /** `$phonetic`, or null. */
  phonetic: boolean | null;
}

/** A word in lower case. An expansion starts with its marker: `+` for a stem, `<` for a sound, `~` for synonyms. */
export interface TermNode extends NodeOptions {
  kind: 'term';
  text: string;
  expanded: boolean;
  /** The word is quoted or a number, so it gets no expansions. */
  verbatim: boolean;
}

/** `text*`, `*text`, `*text*` and `w'te?t'`. Only a wildcard pattern keeps its backslashes. */
export interface PatternNode extends NodeOptions {
  kind: 'prefix' | 'suffix' | 'infix' | 'wildcard';
  /** In lower case. */
  text: string;
  /** As the query spells it, for FT.EXPLAIN. */
  source: string;
}

export interface FuzzyNode extends NodeOptions {
  kind: 'fuzzy';
  text: string;
  distance: number;
  /** Dialect 1 has no empty word. */
  skipsEmpty: boolean;
}

/** `exact` is a quoted phrase: an intersection in order and without gaps. */
export interface GroupNode extends NodeOptions {
  kind: 'intersect' | 'exact' | 'union';
  children: QueryNode[];
}

export interface UnaryNode extends NodeOptions {
  kind: 'not' | 'optional';
  child: QueryNode;
}

export interface TagValue {
  kind: 'term' | PatternNode['kind'];
  /** Without escapes, and in lower case unless the field is CASESENSITIVE. */
  text: string;
  /** The words as the query spells them, for FT.EXPLAIN. */
  words: readonly string[];
  isParameter: boolean;
}

/** In this node and the following ones, `field` may be unknown or of another type. Then nothing matches. */
export interface TagNode extends NodeOptions {
  kind: 'tag';
  field: string;
  values: TagValue[];
}

export interface NumericNode extends NodeOptions {
  kind: 'numeric';
  field: string;
  min: number;
  max: number;
  minExclusive: boolean;
  maxExclusive: boolean;
}

export interface GeoNode extends NodeOptions {
  kind: 'geo';
  field: string;
  longitude: number;
  latitude: number;
  radius: number;
  unit: 'm' | 'km' | 'mi' | 'ft';
}

export interface ShapeNode extends NodeOptions {
  kind: 'shape';
  field: string;
  relation: 'WITHIN' | 'CONTAINS' | 'INTERSECTS' | 'DISJOINT';
  wkt: string;
}

export interface MissingNode extends NodeOptions {
  kind: 'missing';
  field: string;
}

interface VectorSearch extends NodeOptions {
  field: string;
  blob: string;
  /** The name of the parameter that held the blob. */
  parameter: string;
  /** Such as EF_RUNTIME, unchecked and as the query spells them. */
  attributes: [name: string, value: string][];
  /** The name under which the distance is yielded. KNN always has one. */
  distanceName: string | null;
}

/** Always the root. */
export interface KnnNode extends VectorSearch {
  kind: 'knn';
  k: number;
  /** Null for `*`. */
  filter: QueryNode | null;
}

export interface VectorRangeNode extends VectorSearch {
  kind: 'vector-range';
  radius: number;
}

/** `all` is `*`. `empty` is a query of stop words only, which matches nothing. */
export interface ConstantNode extends NodeOptions {
  kind: 'all' | 'empty';
}

export type QueryNode =
  | TermNode
  | PatternNode
  | FuzzyNode
  | GroupNode
  | UnaryNode
  | TagNode
  | NumericNode
  | GeoNode
  | ShapeNode
  | MissingNode
  | KnnNode
  | VectorRangeNode
  | ConstantNode;

type WithoutOptions<Node> = Node extends QueryNode ? Omit<Node, keyof NodeOptions> : never;

/** Completes a node with the default options. */
export function createNode(properties: WithoutOptions<QueryNode>): QueryNode {
  const node = properties as QueryNode;
  node.fields = null;
  node.weight = 1;
  node.slop = -1;
  node.inOrder = null;
  node.phonetic = null;
  return node;
}

export function childrenOf(node: QueryNode): readonly QueryNode[] {
  if ('children' in node) return node.children;
  if ('child' in node) return [node.child];
  return node.kind === 'knn' && node.filter !== null ? [node.filter] : [];
}
