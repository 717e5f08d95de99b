/**
 * Computes the walls that show a network partition. A wall is the border between the areas nearest to two nodes (an
 * edge of their Voronoi diagram), if no path of working links connects those nodes.
 *
 *     ▢ ┃ ▢
 *   ▢   ┗━━━━      the node at the top right is isolated
 *     ▢   ▢
 */
import type { LinkFault } from '../../../playback/types.js';
import { type Box, boxAt, overlap } from './boxes.js';
import { between, distance, grown, type Layout, type Point } from './layout.js';

export type Wall = readonly [from: Point, to: Point];

export function isCut(ways: readonly LinkFault[], from: string, to: string): boolean {
  return ways.some((way) => way.isCut && way.from === from && way.to === to);
}

/** Maps each node to the first node on its side of the partition. Without a partition, all nodes are on one side. */
export function sidesOf(names: readonly string[], ways: readonly LinkFault[]): Map<string, string> {
  const sides = new Map<string, string>();
  const spread = (name: string, side: string): void => {
    if (sides.has(name)) return;
    sides.set(name, side);
    for (const other of names) if (!isCut(ways, name, other) || !isCut(ways, other, name)) spread(other, side);
  };
  for (const name of names) spread(name, name);
  return sides;
}

export function wallsOf(layout: Layout, ways: readonly LinkFault[]): Wall[] {
  const nodes = [...layout.nodes];
  const sides = sidesOf([...layout.nodes.keys()], ways);
  return nodes.flatMap(([name, a], at) =>
    nodes.slice(at + 1).flatMap(([other, b]) => (sides.get(name) === sides.get(other) ? [] : borderOf(layout, a, b))),
  );
}

/** Clips the perpendicular bisector of two nodes to the inside of the ring and to where no other node is nearer. */
function borderOf({ nodes, centre, ring, band }: Layout, a: Point, b: Point): Wall[] {
  const middle = between(a, b, 0.5);
  const along = { x: a.y - b.y, y: b.x - a.x };
  const radii = grown(ring, -band);
  const start = { x: (middle.x - centre.x) / radii.x, y: (middle.y - centre.y) / radii.y };
  const step = { x: along.x / radii.x, y: along.y / radii.y };
  const root = Math.sqrt(dot(start, step) ** 2 - dot(step, step) * (dot(start, start) - 1));
  let [low, high] = [(-dot(start, step) - root) / dot(step, step), (-dot(start, step) + root) / dot(step, step)];
  for (const other of nodes.values()) {
    if (other === a || other === b) continue;
    const slope = 2 * dot(along, { x: other.x - a.x, y: other.y - a.y });
    const limit = (distance(middle, other) ** 2 - distance(middle, a) ** 2) / slope;
    if (slope >= 0) high = Math.min(high, limit);
    else low = Math.max(low, limit);
  }
  const pointAt = (t: number): Point => ({ x: middle.x + along.x * t, y: middle.y + along.y * t });
  return low < high ? [[pointAt(low), pointAt(high)]] : [];
}

/** Returns the fraction of the way from `from` to `to` at which the first wall stands, or null if there is none. */
export function firstWall(walls: readonly Wall[], from: Point, to: Point): number | null {
  const shares = walls.flatMap(([a, b]) => {
    const determinant = (to.x - from.x) * (b.y - a.y) - (to.y - from.y) * (b.x - a.x);
    const share = ((a.x - from.x) * (b.y - a.y) - (a.y - from.y) * (b.x - a.x)) / determinant;
    const onWall = ((a.x - from.x) * (to.y - from.y) - (a.y - from.y) * (to.x - from.x)) / determinant;
    return share >= 0 && share <= 1 && onWall >= 0 && onWall <= 1 ? [share] : [];
  });
  return shares.length === 0 ? null : Math.min(...shares);
}

export function wallWidthOf({ unit, isSmall }: Layout): number {
  return unit * (isSmall ? 0.3 : 0.5);
}

/** A box is clear of a wall if it is outside the wall's bounding box, or entirely on one side of its line. */
export function touchesWall(layout: Layout, walls: readonly Wall[], box: Box): boolean {
  const margin = wallWidthOf(layout) / 2;
  return walls.some(([a, b]) => {
    const normal = { x: a.y - b.y, y: b.x - a.x };
    const [width, height] = [Math.abs(normal.y), Math.abs(normal.x)];
    const reach = (box.width / 2 + margin) * height + (box.height / 2 + margin) * width;
    return (
      overlap(box, boxAt(between(a, b, 0.5), width, height), margin) &&
      Math.abs(dot(normal, { x: box.x - a.x, y: box.y - a.y })) < reach
    );
  });
}

function dot(a: Point, b: Point): number {
  return a.x * b.x + a.y * b.y;
}
