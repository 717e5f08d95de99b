/** The predicates. As in the OGC model, a point on a polygon's boundary intersects it but is not within it. */
import {
  areOpposed,
  areSame,
  contacts,
  cross,
  edgesOf,
  locate,
  midpoint,
  type Point,
  separation,
  type Shape,
  someNearPair,
} from './geometry.js';

/** Is told the number of edges that were examined. It throws to end a computation that takes too long. */
export type Spend = (edges: number) => void;

interface Side {
  readonly from: Point;
  readonly to: Point;
  readonly shape: Shape;
  readonly startsRing: boolean;
  /** Where the boundary of the other shape touches this edge. */
  readonly touches: Point[];
}

const isPoint = (shape: Shape): boolean => shape.rings[0].length === 1;

function sidesOf(shape: Shape): Side[] {
  return shape.rings.flatMap((ring) =>
    edgesOf(ring).map(({ from, to }, i) => ({ from, to, shape, startsRing: i === 0, touches: [] })),
  );
}

function place(shape: Shape, point: Point, spend: Spend): ReturnType<typeof locate> {
  for (const ring of shape.rings) spend(ring.length);
  return locate(shape, point);
}

export function intersects(a: Shape, b: Shape, spend: Spend): boolean {
  if (place(b, a.rings[0][0], spend) !== 'outside' || place(a, b.rings[0][0], spend) !== 'outside') return true;
  if (isPoint(a) || isPoint(b)) return false;
  const meet = (s: Side, t: Side): boolean => s.shape !== t.shape && (cross(s, t) || contacts(s, t).length > 0);
  return someNearPair([a, b].flatMap(sidesOf), a.isSpherical, () => spend(1), meet);
}

/**
 * A polygon is within another if no part of its boundary is outside, no part of the other's boundary is inside it, and
 * both are on the same side of the edges that they share.
 */
export function isWithin(inner: Shape, outer: Shape, spend: Spend): boolean {
  const [[first]] = inner.rings;
  if (isPoint(outer)) return false; // for the real module, not even an equal point
  if (isPoint(inner)) return place(outer, first, spend) === 'inside';
  const sides = [inner, outer].flatMap(sidesOf);
  const conflict = (s: Side, t: Side): boolean => {
    if (s.shape === t.shape) return false;
    const points = contacts(s, t);
    s.touches.push(...points);
    t.touches.push(...points);
    return cross(s, t) || (points.length > 1 && areOpposed(s, t));
  };
  if (someNearPair(sides, inner.isSpherical, () => spend(1), conflict)) return false;
  return sides.every((side) =>
    samplesOf(side).every((point) =>
      side.shape === inner ? place(outer, point, spend) !== 'outside' : place(inner, point, spend) !== 'inside',
    ),
  );
}

/** Without crossings, a boundary can change sides only where it touches the other. Returns a point of each piece. */
function samplesOf({ from, to, shape, startsRing, touches }: Side): Point[] {
  if (touches.length === 0) return startsRing ? [from] : [];
  const stops = [from, ...touches, to].sort((a, b) => separation(from, a) - separation(from, b));
  return stops
    .slice(1)
    .flatMap((stop, i) => (areSame(stops[i], stop) ? [] : [midpoint(stops[i], stop, shape.isSpherical)]));
}
