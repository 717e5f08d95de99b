/** Draws what travels: packets, the clients' requests and their redirections, and migrating keys. */
import { edgeOf } from './boxes.js';
import { migrationTargets } from './labels.js';
import { PACKET_STYLES, STYLE_OF } from './packet-styles.js';
import { nameSizeOf, type Packet, packetsOf } from './packets.js';
import { type Frame, type Line, measureText, type Pen } from './pen.js';
import type { Route } from './routes.js';

const PATHS = new Map(PACKET_STYLES.map(({ look, path }) => [look, new Path2D(path)]));
const LINES: Readonly<Record<Route['kind'], Line>> = {
  request: { width: 2.5, colour: '--clients' },
  redirection: { width: 2, colour: '--warn', dash: [6, 4] },
  background: { width: 1.5, colour: '--clients' },
};

export function drawRoute(pen: Pen, { kind, points }: Route): void {
  pen.path(points, LINES[kind]);
}

export function drawMigrations(pen: Pen, { boxes, picture }: Frame): void {
  for (const node of picture.nodes)
    for (const target of migrationTargets(node)) {
      const [from, to] = [boxes.get(node.name), boxes.get(target)];
      if (from && to) pen.arrow(from, edgeOf(to, from), { width: 3, colour: '--muted', dash: [4, 5] });
    }
}

export function visiblePackets(frame: Frame): Packet[] {
  const flights = frame.flights.filter(({ look }) => !frame.hidden.has(look));
  return packetsOf(frame, flights, frame.isStill ? null : frame.atMs, measureText);
}

export function drawPackets(pen: Pen, frame: Frame): void {
  const packets = visiblePackets(frame);
  for (const packet of packets.toReversed()) drawShape(pen, frame, packet);
  for (const { flight, name, isNotable } of packets) {
    if (name === null) continue;
    pen.setFont(nameSizeOf(frame, isNotable));
    pen.write(name.text, name.box, STYLE_OF.get(flight.look)!.colour);
  }
}

function drawShape(pen: Pen, { layout, chosenFlight }: Frame, { flight, position, isNotable }: Packet): void {
  const { context } = pen;
  const [look, path] = [STYLE_OF.get(flight.look)!, PATHS.get(flight.look)!];
  context.save();
  context.translate(position.x, position.y);
  const scale =
    (layout.unit / 16) * (layout.isSmall ? 0.75 : 1) * (flight.id === chosenFlight ? 2 : isNotable ? 1.3 : 0.9);
  context.scale(scale, scale);
  context.lineWidth = look.isFilled ? 3 : 5;
  context.strokeStyle = pen.colour('--ground');
  context.stroke(path);
  context.lineWidth = 2;
  context.strokeStyle = context.fillStyle = pen.colour(look.colour);
  if (look.isFilled) context.fill(path);
  else context.stroke(path);
  context.restore();
}
