/** The cases that random shapes do not reach. ../vectors/recorded.test.ts compares those with the real module. */
import { expect, test } from 'vitest';
import { Arena } from '../../../src/keyspace/arena.js';
import { ShapeIndex } from '../../../src/modules/search/shapes/shape-index.js';
import { parseShape } from '../../../src/modules/search/shapes/wkt.js';

const HOLE = '(2 2, 4 2, 4 4, 2 4)';
const FRAME = `POLYGON((0 0, 9 0, 9 9, 0 9), ${HOLE})`;
const polygon = (length, point) => `POLYGON((${Array.from({ length }, (_, i) => point(i))}))`;

// biome-ignore format: a table
test.each([
  ['FLAT',      FRAME,                                        `POLYGON(${HOLE})`,      'INTERSECTS'],
  ['FLAT',      FRAME,                                        FRAME,                   'WITHIN CONTAINS INTERSECTS'],
  ['FLAT',      'POLYGON((0 0, 0.3 0.9, 1 0))',               'POINT(0.1 0.3)',        'INTERSECTS'],
  ['SPHERICAL', 'POLYGON((0 80, 120 80, -120 80))',           'POINT(7 90)',           'CONTAINS INTERSECTS'],
  ['SPHERICAL', 'POLYGON((0 5, 120 5, -120 5))',              'POINT(7 -90)',          'DISJOINT'],
  ['SPHERICAL', 'POLYGON((170 -5, -170 -5, -170 5, 170 5))',  'POINT(180 0)',          'CONTAINS INTERSECTS'],
  ['SPHERICAL', 'POLYGON((-40 50, 40 50, 0 0))',              'POINT(0 55)',           'CONTAINS INTERSECTS'],
  ['SPHERICAL', 'POLYGON((13 52, 13.00001 52, 13 52.00001))', 'POINT(13 52.000005)',   'INTERSECTS'],
])('%s: %s and %s: %s', (system, stored, given, expected) => {
  const arena = new Arena();
  const index = new ShapeIndex(arena, system);
  index.add(3, parseShape(stored, system));
  const holds = (predicate) => index.find(predicate, parseShape(given, system), () => {}).includes(3);
  expect(['WITHIN', 'CONTAINS', 'INTERSECTS', 'DISJOINT'].filter(holds).join(' ')).toBe(expected);
  index.remove(3);
  expect(arena.used).toBe(0);
});

test.each([
  ['unknown geometry type', 'LINESTRING(1 1, 2 2)'],
  ["Expected a number at ')'", 'POINT(1)'],
  ["Too many tokens at 'x' in 'POINT(1 1) x'", 'POINT(1 1)\nx'],
  ['outside the outer boundary', `POLYGON((0 0, 1 0, 1 1), ${HOLE})`],
  ['more than 50000 points', polygon(50_001, () => '0 0')],
])('an invalid shape is refused: %s', (error, text) => expect(parseShape(text, 'FLAT')).toContain(error));
