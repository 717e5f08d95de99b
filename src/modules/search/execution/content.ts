/** The fields that FT.SEARCH returns for a match. Distances and the field of SORTBY come first, as in Redis. */
import { UNDEFINED_DISTANCE } from '../../vectors/vector-store.js';
import { fail } from '../arguments.js';
import type { SearchPlan } from '../commands/search-plan.js';
import { formatNumber, UNDEFINED_DISTANCE_TEXT } from '../number-text.js';
import type { ReplyValue } from '../reply-value.js';
import { stemmerFor } from '../text/languages.js';
import { soundOf } from '../text/phonetics.js';
import type { Execution } from './execution.js';
import type { DocumentIterator } from './iterator.js';
import type { Loader, ValueReader } from './loader.js';

export class Content {
  private readonly names: string[];
  private readonly readers: ValueReader<ReplyValue>[];

  constructor(
    private readonly execution: Execution,
    private readonly loader: Loader,
    private readonly plan: SearchPlan,
  ) {
    const { index, distances } = execution;
    const { returned, sortBy } = plan;
    const first = [...distances.keys()];
    if (sortBy !== null && !distances.has(sortBy)) first.push(sortBy);
    if (returned === null) {
      const marked = plan.highlighting?.fieldNames.filter((name) => !first.includes(name)) ?? [];
      this.names = [...new Set(first.concat(plan.loaded, marked, index.reader.isJson ? '$' : []))];
    } else {
      this.names = first.filter((name) => returned.has(name));
      for (const name of returned.keys()) if (!first.includes(name)) this.names.push(name);
    }
    this.readers = this.names.map((name) => this.readerOf(returned?.get(name) ?? name));
    for (const name of plan.highlighting?.fieldNames ?? []) {
      if (index.field(name) === undefined) fail(`No such property \`${name}\``);
    }
  }

  load(doc: number): ReplyValue[] {
    const { names, readers, execution } = this;
    const isWholeHash = this.plan.returned === null && !execution.index.reader.isJson;
    if (isWholeHash && names.length === 0) return this.loader.hashFields(doc);
    const fields: ReplyValue[] = [];
    for (let i = 0; i < names.length; i++) {
      const value = readers[i](doc);
      if (value === undefined) continue;
      execution.view.budget.allocate(typeof value === 'string' ? 32 + value.length : 32);
      fields.push(names[i], typeof value === 'number' ? this.format(value) : value);
    }
    if (!isWholeHash) return fields;
    const all = this.loader.hashFields(doc);
    for (let i = 0, leading = fields.length; i < all.length; i += 2) {
      let at = 0;
      while (at < leading && fields[at] !== all[i]) at += 2;
      if (at === leading) fields.push(all[i], all[i + 1]);
      else if (!execution.distances.has(all[i])) fields[at + 1] = all[i + 1];
    }
    return fields;
  }

  /** Applies HIGHLIGHT and SUMMARIZE to the fields of the current match of `root`. */
  highlight(root: DocumentIterator, fields: ReplyValue[]): void {
    const { highlighting } = this.plan;
    if (highlighting === null) return;
    const { index, view } = this.execution;
    const frequencies = new Map<string, number>();
    root.addTerms(frequencies);
    const terms = new Map<string | null, { id: number; score: number }>();
    for (const [term, frequency] of frequencies) {
      terms.set(term, { id: terms.size, score: 31 - Math.clz32(1 + (view.statistics.documents + 1) / frequency) });
    }
    index.read(root.doc);
    const language = index.language();
    const stem = stemmerFor(language, index.context.library);
    for (let i = 0; i < fields.length; i += 2) {
      const field = index.field(fields[i] as string)?.field;
      const text = fields[i + 1];
      if (field?.type !== 'TEXT' || typeof text !== 'string') continue;
      fields[i + 1] = highlighting.render(field.name, text, index.writer.tokenizer, language, (word) => {
        view.budget.spend(32);
        if (field.noIndex) return undefined;
        const forms = [word, field.phonetic ? soundOf(word) : null];
        if (stem !== null && !field.noStem && word.length >= index.wordRules.minStemLength)
          forms.push(`+${stem(word)}`);
        for (const group of index.synonyms.get(word) ?? []) forms.push(`~${group}`);
        return terms.get(forms.find((form) => terms.has(form)) ?? null);
      });
    }
  }

  private readerOf(name: string): ValueReader<ReplyValue> {
    const { loader, execution, plan } = this;
    const distances = execution.distances.get(name);
    if (distances !== undefined) {
      const undefinedValue = plan.query.expand ? { double: Number.NaN } : UNDEFINED_DISTANCE_TEXT;
      return (doc) => (distances.get(doc) === UNDEFINED_DISTANCE ? undefinedValue : distances.get(doc));
    }
    if (plan.query.expand) return loader.expanded(name);
    return plan.returned === null && name === plan.sortBy && !loader.isMultiValue
      ? loader.sortKey(name)
      : loader.value(name);
  }

  private format(value: number): ReplyValue {
    if (this.plan.query.expand) return Number.isSafeInteger(value) ? value : { double: value };
    return formatNumber(value);
  }
}
