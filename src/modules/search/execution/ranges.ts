/** Collects the visible documents in a numeric range or a circle. */
import { type Area, distanceWithin, spansOf } from '../../../commands/geo/area.js';
import { locate } from '../../../commands/geo/grid.js';
import { type NumberIndex, numberOfWords } from '../index/number-index.js';
import type { GeoNode, NumericNode } from '../query/ast.js';
import type { IndexView } from './index-view.js';
import { SetIterator } from './leaves.js';

export const METERS = { m: 1, km: 1000, mi: 1609.34, ft: 0.3048 };

export function inRange(view: IndexView, numbers: NumberIndex, node: NumericNode): SetIterator {
  let count = 0;
  numbers.scan(node, (_, at, end) => {
    count += (end - at) / 3;
  });
  const term = `${node.minExclusive ? '(' : ''}${node.min} - ${node.maxExclusive ? '(' : ''}${node.max}`;
  const set = new SetIterator({ type: 'NUMERIC', term }, count, view.index.documents.limit);
  view.budget.allocate(set.bytes);
  view.budget.spend(count >> 2);
  numbers.scan(node, (words, at, end) => {
    for (; at < end; at += 3) {
      if (view.shows(words[at + 2])) set.add(words[at + 2]);
      else count--;
    }
  });
  set.estimate = view.share(`${term} ${node.field}`, count);
  return set;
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
