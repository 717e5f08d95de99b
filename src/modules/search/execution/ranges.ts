/** Collects the visible documents in a numeric range or a circle. */
import { type Area, distanceWithin, spansOf } from '../../../commands/geo/area.js';
import { locate } from '../../../commands/geo/grid.js';
import { type NumberIndex, numberOfWords } from '../index/number-index.js';
import type { GeoNode, NumericNode } from '../query/ast.js';
import type { IndexView } from './index-view.js';
import { DocumentIterator, END, type IteratorProfile } from './iterator.js';
import { SetIterator } from './leaves.js';

export const METERS = { m: 1, km: 1000, mi: 1609.34, ft: 0.3048 };

/** Testing one document costs about as much as collecting this many. */
const PROBE_COST = 16;

/**
 * Beside a rare term, it is cheaper to test a few documents than to collect a wide range. So the range is collected
 * only when the tests have cost as much as that.
 */
export class RangeIterator extends DocumentIterator {
  private readonly term: string;
  private count = 0;
  private probes = 0;
  private set: SetIterator | null = null;

  constructor(
    private readonly view: IndexView,
    private readonly numbers: NumberIndex,
    private readonly node: NumericNode,
  ) {
    super(1, 0);
    const { hidden } = view;
    numbers.scan(node, (words, at, end) => {
      this.count += (end - at) / 3;
      if (hidden !== null) for (; at < end; at += 3) this.count -= hidden[words[at + 2]];
    });
    view.budget.spend(this.count >> 2);
    this.term = `${node.minExclusive ? '(' : ''}${node.min} - ${node.maxExclusive ? '(' : ''}${node.max}`;
    this.estimate = view.share(`${this.term} ${node.field}`, this.count);
  }

  seek(target: number): number {
    const { documents, postings } = this.view.index;
    for (; this.probes * PROBE_COST < this.count; target++) {
      this.probes++;
      if (target >= documents.limit) return (this.doc = END);
      if (postings.hasNumber(target, this.numbers, this.node)) return (this.doc = target);
    }
    return (this.doc = (this.set ??= this.collect()).seek(target));
  }

  profile(): IteratorProfile {
    return { type: 'NUMERIC', term: this.term, size: this.estimate };
  }

  private collect(): SetIterator {
    const { view } = this;
    const set = new SetIterator(this.profile(), this.count, view.index.documents.limit);
    view.budget.allocate(set.bytes);
    view.budget.spend(this.count >> 2);
    this.numbers.scan(this.node, (words, at, end) => {
      for (; at < end; at += 3) if (view.shows(words[at + 2])) set.add(words[at + 2]);
    });
    return set;
  }
}

export function inCircle(view: IndexView, numbers: NumberIndex, node: GeoNode): number[] {
  const { longitude, latitude, radius } = node;
  const centre = { longitude, latitude };
  const area: Area = { centre, unit: METERS[node.unit], isBox: false, radius, width: 0, height: 0, polygon: null };
  const position = { longitude: 0, latitude: 0 };
  const docs: number[] = [];
  for (const span of spansOf(area)) {
    numbers.scan({ min: span.min, max: span.end, maxExclusive: true }, (words, at, end) => {
      view.budget.spend(end - at);
      for (; at < end; at += 3) {
        locate(numberOfWords(words[at], words[at + 1]), position);
        if (distanceWithin(area, position) >= 0) docs.push(words[at + 2]);
      }
    });
  }
  return docs;
}
