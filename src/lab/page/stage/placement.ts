/**
 * Places the labels of the diagram. A label never covers a node, a client, the slot ring or another label. It takes the
 * free position that is nearest to its anchor, and avoids the arrows if it can.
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

export interface Wanted {
  readonly badge: Badge;
  readonly width: number;
  readonly height: number;
  readonly anchor: Box;
  /** Positions on the line that the label names. They are tried first. */
  readonly spots?: readonly Point[];
  /** True for a key, which keeps enough distance from its slot for an arrow. */
  readonly isPin?: boolean;
  /** True if the label is left out when none of its `spots` is free. */
  readonly isOptional?: boolean;
}

export interface Label extends Wanted {
  readonly box: Box;
  /** True if the label does not touch its anchor, and so needs a line to it. */
  readonly isDetached: boolean;
}

export interface Obstacles {
  readonly boxes: readonly Box[];
  readonly hasRing: boolean;
  /** Points along the arrows. */
  readonly arrows: readonly Point[];
}

/** The distances from the anchor, in multiples of `Layout.unit`. Costs have the same unit. */
const GAPS = [0, 0.5, 1, 1.6, 2.2, 3, 4, 5, 6.5, 8, 10, 12];
const PIN_GAP = 2.2;
const SHIFTS = [0, 0.15, -0.15, 0.3, -0.3, 0.5, -0.5, 0.75, -0.75, 1, -1];
const COVERED_ARROW_COST = 0.9;
const HIDDEN_LINE_COST = 6;
/** A badge that also touches another node could be read as that node's. */
const AMBIGUITY_COST = 1.5;

export function placeLabels(layout: Layout, obstacles: Obstacles, wanted: readonly Wanted[]): Label[] {
  const labels: Label[] = [];
  const taken = [...obstacles.boxes];
  for (const one of wanted) {
    const label = place(layout, { ...obstacles, boxes: taken }, one);
    if (label === null) continue;
    labels.push(label);
    taken.push(label.box);
  }
  return labels;
}

function place(layout: Layout, { boxes, hasRing, arrows }: Obstacles, wanted: Wanted): Label | null {
  const { anchor, width, height, spots = [], isPin } = wanted;
  const others = boxes.filter((box) => box !== anchor);
  const isFree = (box: Box): boolean =>
    isInside(layout, box) && !(hasRing && touchesRing(layout, box)) && !others.some((other) => overlap(box, other, 1));
  const spot = spots.map((point) => boxAt(point, width, height)).find(isFree);
  if (spot) return { ...wanted, box: spot, isDetached: false };
  if (wanted.isOptional) return null;

  const penaltyOf = (box: Box, gap: number): number =>
    COVERED_ARROW_COST * Math.min(3, arrows.filter((point) => overlap(box, boxAt(point), 2)).length) +
    (others.some((other) => other.height > height && overlap(box, other, layout.unit / 2)) ? AMBIGUITY_COST : 0) +
    (gap > 0 && isLineHidden(layout, leaderOf(layout, wanted, box), others) ? HIDDEN_LINE_COST : 0);
  let best = {
    box: boxAt({ x: anchor.x, y: anchor.y + (anchor.height + height) / 2 }, width, height),
    gap: 0,
    cost: Number.POSITIVE_INFINITY,
  };
  for (const gap of GAPS) {
    if (gap >= best.cost) break;
    if (isPin && gap < PIN_GAP) continue;
    for (const { box, cost: bias } of candidatesAt(wanted, gap * layout.unit)) {
      if (gap + bias >= best.cost || !isFree(box)) continue;
      const cost = gap + bias + penaltyOf(box, gap);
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
