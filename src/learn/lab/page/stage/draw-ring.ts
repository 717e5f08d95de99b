/** Draws the slot ring in the colours of the shards. */
import { boxAt, touchesRing } from './boxes.js';
import { angleOf, grown, type Layout, onOval, type Point, SLOTS } from './layout.js';
import type { Arc } from './owners.js';
import { type Frame, type Line, measureText, type Pen } from './pen.js';
import { shardColour } from './shards.js';

/** An arc of a few slots is widened to this fraction of the ring, so that it stays visible. */
const MIN_ARC = 0.008;
const GAP = 0.002;

export function drawRing(pen: Pen, frame: Frame): void {
  const crossings = crossingsOf(frame);
  for (const arc of frame.arcs.toSorted((a, b) => b.last - b.first - (a.last - a.first))) {
    drawArc(pen, frame, arc);
    nameArc(pen, frame.layout, arc, crossings);
  }
}

function drawArc(pen: Pen, { layout, shards }: Frame, { first, last, owners }: Arc): void {
  const { ring, band, centre } = layout;
  const [from, to] = [first / SLOTS, (last + 1) / SLOTS];
  const gap = Math.min(GAP, (to - from - MIN_ARC) / 2);
  const stroke = (radii: Point, line: Line, inset = gap): void => {
    pen.context.beginPath();
    pen.context.ellipse(centre.x, centre.y, radii.x, radii.y, 0, angleOf(from + inset), angleOf(to - inset));
    pen.stroke(line);
  };
  stroke(ring, { width: band + 1, colour: '--ground' }, gap < 0 ? gap - GAP : gap);
  if (owners.length > 0) stroke(ring, { width: band, colour: shardColour(shards.get(owners[0]!)) });
  if (owners.length !== 1)
    for (const side of [-0.5, 0.5])
      stroke(grown(ring, side * band), { width: owners.length > 1 ? 3 : 1.5, colour: '--bad', dash: [6, 5] });
}

/** Returns the turns at which a request crosses the ring. */
function crossingsOf({ layout, routes }: Frame): number[] {
  const { centre, ring, band } = layout;
  return routes
    .flatMap(({ kind, points }) => (kind === 'background' ? [] : points))
    .filter((point) => touchesRing(layout, boxAt(point, band / 4)))
    .map(({ x, y }) => (Math.atan2((y - centre.y) / ring.y, (x - centre.x) / ring.x) / (2 * Math.PI) + 1.25) % 1);
}

/** Writes an arc's slots and owner on its longest stretch that no request crosses. */
function nameArc(pen: Pen, layout: Layout, { first, last, owners }: Arc, crossings: readonly number[]): void {
  const [from, to] = [first / SLOTS, (last + 1) / SLOTS];
  const borders = [from, ...crossings.filter((turn) => turn > from && turn < to).sort((a, b) => a - b), to];
  const stretches = borders
    .slice(1)
    .map((end, at) => ({ middle: (end + borders[at]!) / 2, length: end - borders[at]! }));
  const { middle, length } = stretches.reduce((a, b) => (a.length >= b.length ? a : b));
  const tangent = onOval({ x: 0, y: 0 }, layout.ring, middle + 0.25);
  const space = length * 2 * Math.PI * Math.hypot(tangent.x, tangent.y) - 1.5 * layout.unit;
  const owner = owners.length > 1 ? `claimed by ${owners.join(' and ')}` : (owners[0] ?? 'not served');
  const { fontSize } = layout;
  const text = [`slots ${first}–${last}: ${owner}`, `${first}–${last}: ${owner}`, owner].find(
    (one) => measureText(one, fontSize) < space,
  );
  pen.setFont(fontSize);
  pen.context.fillStyle = pen.colour(owners.length === 0 ? '--bad' : '--on-shard');
  if (text !== undefined) writeAlongRing(pen, layout, text, middle);
}

/** Writes text centred on `middle`, one character at a time. On the lower half, the text runs anticlockwise. */
function writeAlongRing({ context }: Pen, layout: Layout, text: string, middle: number): void {
  const { centre, ring } = layout;
  const { fontSize } = layout;
  const direction = middle > 0.25 && middle < 0.75 ? -1 : 1;
  const tangentAt = (turn: number): Point => onOval({ x: 0, y: 0 }, ring, turn + 0.25);
  let turn = middle;
  const advance = (pixels: number): void => {
    const { x, y } = tangentAt(turn);
    turn += (direction * pixels) / (2 * Math.PI * Math.hypot(x, y));
  };
  const characters = [...text].map((character) => ({ character, width: measureText(character, fontSize) }));
  for (const { width } of characters) advance(-width / 2);
  for (const { character, width } of characters) {
    advance(width / 2);
    const [{ x, y }, tangent] = [onOval(centre, ring, turn), tangentAt(turn)];
    context.save();
    context.translate(x, y);
    context.rotate(Math.atan2(direction * tangent.y, direction * tangent.x));
    context.fillText(character, 0, 1);
    context.restore();
    advance(width / 2);
  }
}
