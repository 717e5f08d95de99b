/**
 * Points and edges on a plane or a sphere.
 *
 * A FLAT point is (x, y, 1), and a SPHERICAL one is a unit vector. In both cases an edge lies in a plane through the
 * origin, so one determinant tells on which side of it a point is. Spherical edges are arcs of great circles.
 */

export type CoordinateSystem = 'FLAT' | 'SPHERICAL';
export type Point = readonly [x: number, y: number, z: number];
/** The last point is not a repetition of the first. The polygon's interior is on the left of each edge. */
export type Ring = readonly Point[];
/** The least and the greatest coordinates. */
export type Box = readonly [Point, Point];

/** A point is one ring with one point. A polygon's rings after the first are holes. */
export interface Shape {
  readonly isSpherical: boolean;
  readonly rings: readonly Ring[];
}

export interface Edge {
  readonly from: Point;
  readonly to: Point;
}

/** The relative error up to which points are equal or on a line. On the Earth, this is far below a micrometer. */
const TOLERANCE = 2e-15;

const each = (coordinate: (axis: number) => number): Point => [coordinate(0), coordinate(1), coordinate(2)];
const minus = (a: Point, b: Point): Point => [a[0] - b[0], a[1] - b[1], a[2] - b[2]];
const dot = (a: Point, b: Point): number => a[0] * b[0] + a[1] * b[1] + a[2] * b[2];
const size = (a: Point): number => Math.abs(a[0]) + Math.abs(a[1]) + Math.abs(a[2]);

export function pointAt(x: number, y: number, isSpherical: boolean): Point {
  if (!isSpherical) return [x, y, 1];
  const [longitude, latitude] = [(x * Math.PI) / 180, (y * Math.PI) / 180];
  return [Math.cos(latitude) * Math.cos(longitude), Math.cos(latitude) * Math.sin(longitude), Math.sin(latitude)];
}

export function separation(a: Point, b: Point): number {
  return dot(minus(a, b), minus(a, b));
}

export function areSame(a: Point, b: Point): boolean {
  return size(minus(a, b)) <= TOLERANCE * size(a);
}

export function edgesOf(ring: Ring): Edge[] {
  return ring.map((from, i) => ({ from, to: ring[(i + 1) % ring.length] }));
}

export function midpoint(a: Point, b: Point, isSpherical: boolean): Point {
  const sum = each((axis) => a[axis] + b[axis]);
  const length = isSpherical ? Math.hypot(...sum) : 2;
  return each((axis) => sum[axis] / length);
}

/** Subtracting `a` first keeps the precision for points that are close together. */
function determinant(a: Point, b: Point, c: Point): number {
  const u = minus(b, a);
  const v = minus(c, a);
  return a[0] * (u[1] * v[2] - u[2] * v[1]) + a[1] * (u[2] * v[0] - u[0] * v[2]) + a[2] * (u[0] * v[1] - u[1] * v[0]);
}

/** 1 on the left of the edge, -1 on its right, and 0 in line with it. */
function side({ from, to }: Edge, point: Point): number {
  const value = determinant(from, to, point);
  const error = TOLERANCE * (size(from) + size(to)) * (size(minus(to, from)) + size(minus(point, from)));
  return Math.abs(value) <= error ? 0 : Math.sign(value);
}

export function isOn(edge: Edge, point: Point): boolean {
  if (areSame(edge.from, point) || areSame(edge.to, point)) return true;
  return dot(minus(edge.from, point), minus(edge.to, point)) < 0 && side(edge, point) === 0;
}

/** Whether the edges meet in one point that is the end of neither. The signs also rule out antipodal arcs. */
export function cross(a: Edge, b: Edge): boolean {
  const sign = side(a, b.from);
  return sign !== 0 && side(a, b.to) === -sign && side(b, a.from) === -sign && side(b, a.to) === sign;
}

/** The distinct ends of either edge that are on the other one. There are two if the edges overlap. */
export function contacts(a: Edge, b: Edge): Point[] {
  const ends = [...[a.from, a.to].filter((end) => isOn(b, end)), ...[b.from, b.to].filter((end) => isOn(a, end))];
  return ends.filter((end, i) => !ends.slice(0, i).some((earlier) => areSame(end, earlier)));
}

export function areOpposed(a: Edge, b: Edge): boolean {
  return dot(minus(a.to, a.from), minus(b.to, b.from)) < 0;
}

/** On a sphere, a ring encloses the smaller of the two areas that it separates. */
export function isCounterclockwise(ring: Ring, isSpherical: boolean): boolean {
  const [first] = ring;
  let area = 0;
  for (const { from, to } of edgesOf(ring)) {
    const volume = determinant(first, from, to);
    area += isSpherical ? Math.atan2(volume, 1 + dot(first, from) + dot(from, to) + dot(to, first)) : volume;
  }
  return (isSpherical ? Math.sin(area) : area) > 0;
}

/** Finds a point by the angle that the boundary covers when seen from it. */
export function locate({ rings, isSpherical }: Shape, point: Point): 'inside' | 'boundary' | 'outside' {
  let angle = 0;
  for (const edge of rings.flatMap(edgesOf)) {
    if (isOn(edge, point)) return 'boundary';
    const [u, v] = [minus(edge.from, point), minus(edge.to, point)];
    const vertical = isSpherical ? dot(u, point) * dot(v, point) : 0;
    angle += Math.atan2(determinant(point, edge.from, edge.to), dot(u, v) - vertical);
  }
  return angle > Math.PI ? 'inside' : 'outside';
}

/** A box around the area between the points. A sphere bulges by less than half the square of their distance. */
export function boxOf(points: Ring, isSpherical: boolean): Box {
  const low = each((axis) => points.reduce((least, point) => Math.min(least, point[axis]), Infinity));
  const high = each((axis) => points.reduce((most, point) => Math.max(most, point[axis]), -Infinity));
  const margin = TOLERANCE * size(high) + (isSpherical ? separation(low, high) / 2 : 0);
  return [each((axis) => low[axis] - margin), each((axis) => high[axis] + margin)];
}

/** Calls `test` for the pairs of edges whose boxes overlap, until it returns true. `onPair` sees every pair tried. */
export function someNearPair<E extends Edge>(
  edges: readonly E[],
  isSpherical: boolean,
  onPair: () => void,
  test: (a: E, b: E) => boolean,
): boolean {
  const boxed = edges.map((edge) => {
    const [low, high] = boxOf([edge.from, edge.to], isSpherical);
    // The sweep is diagonal, because borders often follow an axis.
    return { edge, low, high, start: dot(low, SWEEP), end: dot(high, SWEEP) };
  });
  boxed.sort((a, b) => a.start - b.start);
  return boxed.some((a, i) => {
    for (let j = i + 1; j < boxed.length && boxed[j].start <= a.end; j++) {
      const b = boxed[j];
      onPair();
      if (a.low.every((low, axis) => low <= b.high[axis] && b.low[axis] <= a.high[axis]) && test(a.edge, b.edge))
        return true;
    }
    return false;
  });
}

const SWEEP: Point = [1, 0.618, 0.382];
