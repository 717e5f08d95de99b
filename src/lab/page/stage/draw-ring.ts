/** Draws the slot ring in the colours of the shards, and the keys that are pinned to it. */
import { angleOf, grown, type Layout, onOval, type Point, SLOTS } from './layout.js';
import type { Arc } from './owners.js';
import type { Frame, Line, Pen } from './pen.js';
import { shardColour } from './shards.js';

export function drawArc(pen: Pen, { layout, shards }: Frame, { first, last, owners }: Arc): void {
  const { ring, band, centre } = layout;
  const [from, to] = [first / SLOTS, (last + 1) / SLOTS];
  // An arc of a few slots is widened so that it stays visible.
  const gap = Math.min(0.002, (to - from) / 2 - 0.001);
  const stroke = (radii: Point, line: Line): void => {
    pen.context.beginPath();
    pen.context.ellipse(centre.x, centre.y, radii.x, radii.y, 0, angleOf(from + gap), angleOf(to - gap));
    pen.stroke(line);
  };
  if (owners.length > 0) stroke(ring, { width: band, colour: shardColour(shards.get(owners[0]!)) });
  if (owners.length !== 1)
    for (const side of [-0.5, 0.5])
      stroke(grown(ring, side * band), { width: owners.length > 1 ? 4 : 1.5, colour: '--bad', dash: [6, 5] });
  const owner = owners.length > 1 ? `claimed by ${owners.join(' and ')}` : (owners[0] ?? 'not served');
  pen.setFont(layout);
  pen.context.fillStyle = pen.colour(owners.length === 0 ? '--bad' : '--on-shard');
  const space = (to - from) * 2 * Math.PI * Math.min(ring.x, ring.y);
  const text = [`slots ${first}–${last}: ${owner}`, owner].find((one) => pen.context.measureText(one).width < space);
  if (text !== undefined) writeAlongRing(pen, layout, text, (from + to) / 2);
}

/** Writes text centred on `middle`, one character at a time. On the lower half, the text runs anticlockwise. */
function writeAlongRing({ context }: Pen, { centre, ring }: Layout, text: string, middle: number): void {
  const direction = middle > 0.25 && middle < 0.75 ? -1 : 1;
  const tangentAt = (turn: number): Point => onOval({ x: 0, y: 0 }, ring, turn + 0.25);
  let turn = middle;
  const advance = (pixels: number): void => {
    const { x, y } = tangentAt(turn);
    turn += (direction * pixels) / (2 * Math.PI * Math.hypot(x, y));
  };
  const characters = [...text].map((character) => ({ character, width: context.measureText(character).width }));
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

/** Marks each key's slot on the ring. A lost key is labelled there; any other key points to it from the centre. */
export function drawPins(pen: Pen, { layout, pins, walls, picture }: Frame): void {
  const { centre, ring, band, unit } = layout;
  const isCentreTaken = walls.length > 0 || picture.nodes.some(({ kind }) => kind === 'proxy');
  const taken: Point[] = [];
  let y = centre.y + (isCentreTaken ? layout.card.y + unit : 0);
  for (const { slot, label, isLost } of pins) {
    const turn = (slot + 0.5) / SLOTS;
    const [inner, outer] = [onOval(centre, grown(ring, -band / 2), turn), onOval(centre, grown(ring, band / 2), turn)];
    if (isLost) {
      const at = { ...outer };
      while (taken.some((other) => Math.abs(other.x - at.x) < 7 * unit && Math.abs(other.y - at.y) < 1.4 * unit))
        at.y += unit / 2;
      taken.push(at);
      pen.label(layout, label, at, '--bad');
    } else {
      const at = { x: centre.x, y };
      y += 1.7 * unit;
      pen.arrow(at, inner, { width: 2, colour: '--ink', dash: [2, 4] });
      pen.line(inner, outer, { width: 4, colour: '--ink' });
      pen.label(layout, label, at, '--ink');
    }
  }
}
