/**
 * Places the labels of the diagram. A label never covers a node, a client, the slot ring or another label, and only
 * the name of a cut covers a wall. A label takes the free position that is nearest to its anchor, and avoids the arrows
 * if it can. A node's badge touches the node or another of its badges whenever there is room.
 *
 *      ┌ ─ ─ ─ ┐
 *   ┌ ─ ┌──────┐ ─ ┐     the candidates slide along each side of the anchor,
 *   └ ─ │anchor│ ─ ┘     at growing distances
 *       └──────┘
 *      [ label ]
 */
import type { Badge } from './badges.js';
import { type Box, boxAt, isInside, nearestIn, overlap, touchesRing } from './boxes.js';
import { between, grown, type Layout, type Point } from './layout.js';
import { touchesWall, type Wall } from './walls.js';

export interface SizedBadge {
  readonly badge: Badge;
  readonly width: number;
  readonly height: number;
}

export interface Wanted extends SizedBadge {
  readonly anchor: Box;
  /** The short form, which is used if the full one has no room next to the anchor. */
  readonly brief?: SizedBadge;
  /** Positions on the line that the label names. They are tried first. */
  readonly spots?: readonly Point[];
  /** True for a key, which keeps enough distance from its slot for an arrow. */
  readonly isPin?: boolean;
  /** True if the label is left out when none of its `spots` is free. */
  readonly isOptional?: boolean;
  readonly mayCoverWall?: boolean;
}

export interface Label extends Wanted {
  readonly box: Box;
  /** True if the label does not touch its anchor, and so needs a line to it. */
  readonly isDetached: boolean;
}

export interface Obstacles {
  readonly boxes: readonly Box[];
  readonly hasRing: boolean;
  readonly walls: readonly Wall[];
  /** Points along the arrows. */
  readonly arrows: readonly Point[];
}

/** The distances from the anchor, in multiples of `Layout.unit`. Costs have the same unit. */
const GAPS = [0, 0.5, 1, 1.6, 2.2, 3, 4, 5, 6, 7, 8, 9, 10, 12, 14, 16];
const PIN_GAP = 2.2;
const SHIFTS = [0, ...[0.1, 0.2, 0.3, 0.4, 0.5, 0.6, 0.75, 1].flatMap((shift) => [shift, -shift])];
const COVERED_ARROW_COST = 0.9;
const SHORT_ARROW_COST = 8;
const HIDDEN_LINE_COST = 6;
/** A badge that also touches another node could be read as that node's. */
const AMBIGUITY_COST = 1.5;
const DISPLACEMENT_COST = 10;
const STACKED_COST = 0.5;
/** The distance from a label to a node or client other than its anchor, in pixels. It clears a highlight's outline. */
const CLEARANCE = 5;

export function placeLabels(layout: Layout, obstacles: Obstacles, wanted: readonly Wanted[]): Label[] {
  const labels: Label[] = [];
  for (const [at, one] of wanted.entries()) {
    const next = wanted[at + 1]?.anchor === one.anchor ? wanted[at + 1] : undefined;
    const full = place(layout, obstacles, labels, one, next);
    const label =
      full?.isDetached && one.brief ? place(layout, obstacles, labels, { ...one, ...one.brief }, next) : full;
    if (label !== null) labels.push(label);
  }
  return labels;
}

/** `next` is the following badge of the same node, for which this one leaves room. */
function place(
  layout: Layout,
  obstacles: Obstacles,
  placed: readonly Label[],
  wanted: Wanted,
  next?: Wanted,
): Label | null {
  const { boxes, hasRing, walls, arrows } = obstacles;
  const { anchor, width, height, spots = [], isPin, mayCoverWall } = wanted;
  const others = [...boxes.filter((box) => box !== anchor), ...placed.map(({ box }) => box)];
  const isFree = (box: Box): boolean =>
    isInside(layout, box) &&
    !(hasRing && touchesRing(layout, box)) &&
    (mayCoverWall || !touchesWall(layout, walls, box)) &&
    !boxes.some((other) => overlap(box, other, other === anchor ? 0 : CLEARANCE)) &&
    !placed.some((other) => overlap(box, other.box, 1));
  const spot = spots.map((point) => boxAt(point, width, height)).find(isFree);
  if (spot) return { ...wanted, box: spot, isDetached: false };
  if (wanted.isOptional) return null;

  const displacesNext = (box: Box): boolean =>
    next !== undefined &&
    place(layout, obstacles, [...placed, { ...wanted, box, isDetached: false }], { ...next, ...next.brief })!
      .isDetached;
  const penaltyOf = (box: Box, gap: number): number =>
    (gap === 0 && displacesNext(box) ? DISPLACEMENT_COST : 0) +
    COVERED_ARROW_COST * Math.min(3, arrows.filter((point) => overlap(box, boxAt(point), 2)).length) +
    (others.some((other) => other.height > height && overlap(box, other, layout.unit / 2)) ? AMBIGUITY_COST : 0) +
    (gap > 0 && isLineHidden(layout, leaderOf(layout, wanted, box), others) ? HIDDEN_LINE_COST : 0);
  let best = {
    box: boxAt({ x: anchor.x, y: anchor.y + (anchor.height + height) / 2 }, width, height),
    gap: 0,
    cost: Number.POSITIVE_INFINITY,
  };
  const stacked = placed
    .filter((label) => label.anchor === anchor && !label.isDetached)
    .flatMap(({ box }) => candidatesAt({ ...wanted, anchor: box }, 1))
    .map(({ box, cost }) => ({ box, cost: cost + STACKED_COST }));
  const isOnNode = boxes.includes(anchor);
  for (const gap of GAPS) {
    if (gap >= best.cost || (isOnNode && best.gap === 0 && Number.isFinite(best.cost))) break;
    const gapCost = isPin && gap < PIN_GAP ? SHORT_ARROW_COST - gap : gap;
    for (const { box, cost: bias } of [...candidatesAt(wanted, gap * layout.unit), ...(gap === 0 ? stacked : [])]) {
      if (gapCost + bias >= best.cost || !isFree(box)) continue;
      const cost = gapCost + bias + penaltyOf(box, gap);
      if (cost < best.cost) best = { box, gap, cost };
    }
  }
  return { ...wanted, box: best.box, isDetached: best.gap > 0 };
}

/** Returns the positions around the anchor. Centred below is the cheapest. */
function candidatesAt({ anchor, width, height }: Wanted, gap: number): { box: Box; cost: number }[] {
  const [dx, dy] = [(anchor.width + width) / 2, (anchor.height + height) / 2];
  const at = (x: number, y: number, cost: number) => ({
    box: boxAt({ x: anchor.x + x, y: anchor.y + y }, width, height),
    cost,
  });
  return SHIFTS.flatMap((shift) => {
    const cost = shift * shift * 1.5 + Math.abs(shift) / 4;
    return [
      at(shift * dx, dy + gap, cost),
      at(shift * dx, -dy - gap, cost + 0.2),
      at(dx + gap, shift * dy, cost + 0.4),
      at(-dx - gap, shift * dy, cost + 0.4),
    ];
  });
}

/** Returns the line from a label to its anchor. A key's line ends on the near edge of the ring, clear of its text. */
export function leaderOf({ centre, ring, band }: Layout, { anchor, isPin }: Wanted, box: Box): [Point, Point] {
  const from = nearestIn(box, anchor);
  if (!isPin) return [from, nearestIn(anchor, from)];
  const isWithin = Math.hypot((box.x - centre.x) / ring.x, (box.y - centre.y) / ring.y) < 1;
  const edge = grown(ring, (isWithin ? -band : band) / 2);
  const to = {
    x: centre.x + ((anchor.x - centre.x) * edge.x) / ring.x,
    y: centre.y + ((anchor.y - centre.y) * edge.y) / ring.y,
  };
  return [nearestIn(box, to), to];
}

/** Returns true if a line would pass behind a box or along the ring. */
function isLineHidden(layout: Layout, [from, to]: readonly [Point, Point], boxes: readonly Box[]): boolean {
  const points = [0.2, 0.4, 0.6, 0.8].map((share) => boxAt(between(from, to, share)));
  return points.some((point) => touchesRing(layout, point) || boxes.some((box) => overlap(box, point, 2)));
}
