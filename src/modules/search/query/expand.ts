/** Replaces each word of a query with the union of the word, its synonyms, its sound and its stem. */
import type { Profile } from '../../../base/profiles.js';
import type { Synonyms } from '../schema/catalog.js';
import type { IndexDefinition } from '../schema/definition.js';
import { SearchError } from '../search-error.js';
import { chineseWords } from '../text/chinese.js';
import type { Stemmer } from '../text/languages.js';
import { soundOf } from '../text/phonetics.js';
import { createNode, type GroupNode, type QueryNode, type TermNode } from './ast.js';
import { MAX_QUERY_TOKENS } from './lexer.js';
import { searches } from './validate.js';

/** DEFAULT combines the other three. */
export type Expander = 'DEFAULT' | 'SBSTEM' | 'SYNONYM' | 'PHONETIC';

export interface ExpansionContext {
  readonly profile: Profile;
  readonly expander: Expander;
  readonly definition: IndexDefinition;
  readonly synonyms: Synonyms;
  /** Null for Chinese, where a word is segmented instead. */
  readonly stem: Stemmer | null;
}

/** Changes the tree in place, and returns its new root. In Search 2.10, `-`, `~` and KNN stop the expansion. */
export function expandQuery(root: QueryNode, context: ExpansionContext): QueryNode {
  return new Expansion(context).expand(root);
}

class Expansion {
  private added = 0;

  constructor(private readonly context: ExpansionContext) {}

  expand(node: QueryNode): QueryNode {
    if (node.kind === 'term') return node.verbatim ? node : this.expandTerm(node);
    if (node.kind === 'intersect' || node.kind === 'union')
      node.children = node.children.map((child) => this.expand(child));
    else if (!this.context.profile.searchExpandsAllClauses) return node;
    else if (node.kind === 'not' || node.kind === 'optional') node.child = this.expand(node.child);
    else if (node.kind === 'knn' && node.filter !== null) node.filter = this.expand(node.filter);
    return node;
  }

  private expandTerm(node: TermNode): QueryNode {
    const { definition, synonyms, stem, expander } = this.context;
    const { text } = node;
    const children: QueryNode[] = [node];
    const isDefault = expander === 'DEFAULT';
    if (isDefault || expander === 'SYNONYM')
      for (const group of synonyms.get(text) ?? []) children.push(this.variant(node, `~${group}`));
    const hasPhonetics = definition.fields.some((field) => searches(node, field) && field.phonetic);
    if (node.phonetic !== null && !hasPhonetics) throw new SearchError('field does not support phonetics');
    const sound = (isDefault ? (node.phonetic ?? hasPhonetics) : expander === 'PHONETIC') ? soundOf(text) : null;
    if (sound !== null) children.push(this.variant(node, sound));
    if (!isDefault && expander !== 'SBSTEM') return children.length === 1 ? node : groupNode('union', node, children);
    if (stem === null) {
      const ranges = chineseWords(Buffer.from(text, 'latin1'), 0, text.length);
      const words = Array.from(ranges, ([start, end]) => this.variant(node, text.slice(start, end)));
      if (words.length > 0) children.push(groupNode('intersect', node, words));
    } else {
      const stemmed = { fields: this.stemmedFields(node) };
      if (stemmed.fields?.length === 0 && this.context.profile.searchExpandsAllClauses)
        return children.length === 1 ? node : groupNode('union', node, children);
      const root = stem(text);
      children.push(this.variant(stemmed, `+${root}`));
      if (root !== text) children.push(this.variant(stemmed, root));
    }
    return groupNode('union', node, children);
  }

  private stemmedFields(node: TermNode): readonly string[] | null {
    const { definition, profile } = this.context;
    if (node.fields === null || !profile.searchExpandsAllClauses) return node.fields;
    return definition.fields.filter((field) => searches(node, field) && !field.noStem).map(({ name }) => name);
  }

  private variant(original: Pick<TermNode, 'fields'>, text: string): QueryNode {
    if (++this.added > MAX_QUERY_TOKENS)
      throw new SearchError(`The query has more than ${MAX_QUERY_TOKENS} stems, sounds and synonyms`);
    const node = createNode({ kind: 'term', text, expanded: true, verbatim: true });
    node.fields = original.fields;
    return node;
  }
}

function groupNode(kind: GroupNode['kind'], original: TermNode, children: QueryNode[]): QueryNode {
  const node = createNode({ kind, children });
  node.fields = original.fields;
  return node;
}
