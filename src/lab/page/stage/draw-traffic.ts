/** Draws what travels: packets, the clients' requests and their redirections, and migrating keys. */
import type { Flight, FlightKind, NodeSnapshot } from '../../../sim/playback/types.js';
import type { Client } from './clients.js';
import { between, edgeOf, type Point } from './layout.js';
import { PACKET_STYLES, STYLE_OF } from './packet-styles.js';
import type { Frame, Pen } from './pen.js';
import { firstWall, isCut } from './walls.js';

const PATHS = new Map(PACKET_STYLES.map(({ look, path }) => [look, new Path2D(path)]));
/** These packets are rare and decide something, so they carry their name. */
const NAMED: readonly FlightKind[] = ['meet', 'fail', 'vote-request', 'vote', 'failover-start', 'update'];

/** Draws a client's line to its node. A redirection bounces back from the first node and leads on to the second. */
export function drawRequest(pen: Pen, { layout }: Frame, client: Client): void {
  // Background clients get a MOVED for every new key, which would hide what the user is looking at.
  const isBackground = client.name.startsWith('client');
  const redirection = isBackground && client.redirection?.kind !== 'ASK' ? null : client.redirection;
  const card = layout.clients.get(client.name)!;
  const isBelow = card.y > layout.centre.y + layout.ring.y && card.x < 2 * layout.centre.x;
  const start = isBelow ? card : { x: card.x - layout.clientWidth / 2, y: card.y };
  const endAt = (name: string): Point | undefined => {
    const node = layout.nodes.get(name);
    return node && edgeOf(layout, node, start);
  };
  const end = endAt(redirection && client.followsRedirections ? redirection.to : client.node);
  const bounce = redirection && endAt(redirection.from);
  if (end && (!bounce || client.followsRedirections))
    pen.arrow(start, end, isBackground ? { width: 1, colour: '--band' } : { width: 2, colour: '--clients' });
  if (!bounce) return;
  const line = { width: 2, colour: '--warn', dash: [6, 4] };
  const returned = { x: start.x, y: start.y - layout.unit };
  pen.arrow(start, bounce, line);
  pen.arrow(bounce, returned, line);
  const { x, y } = between(bounce, returned, isBelow ? 0.3 : 0.5);
  pen.label(
    layout,
    `${redirection.kind} to ${redirection.to}`,
    { x, y: isBelow ? y : y - 1.4 * layout.unit },
    '--warn',
  );
}

function migrationTargets({ openSlots = [], atomicMigration }: NodeSnapshot): string[] {
  const targets = openSlots.filter(({ state }) => state === 'MIGRATING').map(({ peer }) => peer);
  return atomicMigration?.direction === 'export' ? [...targets, atomicMigration.peer] : targets;
}

export function drawMigrations(pen: Pen, { layout, picture }: Frame): void {
  for (const node of picture.nodes)
    for (const target of migrationTargets(node)) {
      const [from, to] = [layout.nodes.get(node.name), layout.nodes.get(target)];
      if (from && to) pen.arrow(from, edgeOf(layout, to, from), { width: 4, colour: '--ink', dash: [4, 5] });
    }
}

export function drawFlight(pen: Pen, frame: Frame, flight: Flight): void {
  const { layout, picture } = frame;
  const look = STYLE_OF.get(flight.look);
  const position = positionOf(flight, frame);
  if (look === undefined || position === null) return;
  const sender = flight.look === 'stream' ? picture.nodes.find(({ name }) => name === flight.from) : undefined;
  if (sender && migrationTargets(sender).includes(flight.to)) return pen.label(layout, 'keys', position, '--clients');
  const isNamed = NAMED.includes(flight.look);
  const { context } = pen;
  const path = PATHS.get(flight.look)!;
  context.save();
  context.translate(position.x, position.y);
  const scale =
    (layout.unit / 16) * (layout.isSmall ? 0.75 : 1) * (flight.id === frame.chosenFlight ? 2 : isNamed ? 1.4 : 0.9);
  context.scale(scale, scale);
  context.lineWidth = look.isFilled ? 3 : 5;
  context.strokeStyle = pen.colour('--ground');
  context.stroke(path);
  context.lineWidth = 2;
  context.strokeStyle = context.fillStyle = pen.colour(look.colour);
  if (look.isFilled) context.fill(path);
  else context.stroke(path);
  context.restore();
  if (!isNamed) return;
  const size = pen.setFont(layout);
  context.fillStyle = pen.colour(look.colour);
  context.fillText(look.name, position.x, position.y - 1.3 * size);
}

/**
 * Returns the current position of a packet in flight, or null if its sender or receiver is not displayed. On a cut
 * link, the packet stops before the wall or the gap.
 */
export function positionOf(flight: Flight, { layout, picture, walls, atMs, isStill }: Frame): Point | null {
  const positionOfEnd = (name: string): Point | undefined => layout.nodes.get(name) ?? layout.clients.get(name);
  const [sender, receiver] = [positionOfEnd(flight.from), positionOfEnd(flight.to)];
  if (!sender || !receiver) return null;
  const [from, to] = [edgeOf(layout, sender, receiver), edgeOf(layout, receiver, sender)];
  const limit = isCut(picture.ways, flight.from, flight.to) ? (firstWall(walls, from, to) ?? 0.5) * 0.85 : 1;
  const share = isStill ? 0.5 : (atMs - flight.leftAtMs) / Math.max(1, flight.dueAtMs - flight.leftAtMs);
  return between(from, to, Math.max(0, Math.min(limit, share)));
}
