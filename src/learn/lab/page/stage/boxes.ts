/** Rectangles in the diagram, and the tests that keep them apart. */
import { between, grown, type Layout, type Point } from './layout.js';

/** `x` and `y` are the centre. */
export interface Box extends Point {
  readonly width: number;
  readonly height: number;
}

/** Returns the width of bold text in pixels. */
export type MeasureText = (text: string, fontSize: number) => number;

/** Leaves room for the outline of a highlighted node, in pixels. */
const EDGE_GAP = 5;

export function boxAt({ x, y }: Point, width = 0, height = width): Box {
  return { x, y, width, height };
}

/** Returns true if the boxes are less than `margin` apart. */
export function overlap(a: Box, b: Box, margin = 0): boolean {
  const reach = margin - 0.01;
  return (
    Math.abs(a.x - b.x) < (a.width + b.width) / 2 + reach && Math.abs(a.y - b.y) < (a.height + b.height) / 2 + reach
  );
}

/** Returns true if the line from `a` to `b` passes through a box. */
export function isCrossedBy(box: Box, a: Point, b: Point): boolean {
  const [width, height] = [Math.abs(b.x - a.x), Math.abs(b.y - a.y)];
  // The distance of the centre from the line, and the box's reach in that direction, both times the line's length.
  const offset = Math.abs((b.x - a.x) * (box.y - a.y) - (b.y - a.y) * (box.x - a.x));
  const reach = (width * box.height + height * box.width) / 2;
  return offset < reach && overlap(box, boxAt(between(a, b, 0.5), width, height));
}

export function isInside({ width, height }: Layout, box: Box): boolean {
  return (
    Math.abs(box.x - width / 2) <= (width - box.width) / 2 && Math.abs(box.y - height / 2) <= (height - box.height) / 2
  );
}

/** Returns true if a box covers a part of the slot ring's band. */
export function touchesRing({ centre, ring, band }: Layout, box: Box): boolean {
  const [dx, dy] = [Math.abs(box.x - centre.x), Math.abs(box.y - centre.y)];
  const [inner, outer] = [grown(ring, -band / 2), grown(ring, band / 2)];
  const farthest = Math.hypot((dx + box.width / 2) / inner.x, (dy + box.height / 2) / inner.y);
  const nearest = Math.hypot(Math.max(0, dx - box.width / 2) / outer.x, Math.max(0, dy - box.height / 2) / outer.y);
  return farthest > 1 && nearest < 1;
}

/** Returns the point of a box that is nearest to `to`. */
export function nearestIn({ x, y, width, height }: Box, to: Point): Point {
  return {
    x: Math.max(x - width / 2, Math.min(x + width / 2, to.x)),
    y: Math.max(y - height / 2, Math.min(y + height / 2, to.y)),
  };
}

/** Returns the point where the line from the centre of a box to `to` has left the box. */
export function edgeOf(box: Box, to: Point): Point {
  const [x, y] = [box.width / 2 + EDGE_GAP, box.height / 2 + EDGE_GAP];
  return between(box, to, Math.min(0.9, x / Math.abs(to.x - box.x), y / Math.abs(to.y - box.y)));
}

/** Returns the CSS position and size of a box. */
export function styleOf({ x, y, width, height }: Box): Record<string, string> {
  return { left: `${x}px`, top: `${y}px`, width: `${width}px`, height: `${height}px` };
}
