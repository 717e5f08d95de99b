/** Computes where the packets in flight are, and where their names fit. */
import type { Flight } from '../../../playback/types.js';
import { type Box, boxAt, edgeOf, isInside, type MeasureText, overlap, touchesRing } from './boxes.js';
import { isBackground } from './clients.js';
import type { Diagram } from './diagram.js';
import { migrationTargets } from './labels.js';
import { between, type Point } from './layout.js';
import { STYLE_OF } from './packet-styles.js';
import { along, pathBetween } from './routes.js';
import { firstWall, isCut, touchesWall } from './walls.js';

export interface Packet {
  readonly flight: Flight;
  readonly position: Point;
  /** True for a rare packet that decides something or carries migrating keys. It is larger, and is named first. */
  readonly isNotable: boolean;
  /** Null if there is no room for the name. */
  readonly name: { readonly text: string; readonly box: Box } | null;
}

const NOTABLE: readonly Flight['look'][] = ['meet', 'fail', 'vote-request', 'vote', 'failover-start', 'update'];
const PERIODIC = /^(REPLCONF|INFO|PUBLISH|RESET|CLIENT|CLUSTER NODES)/;
/** The directions from a packet in which its name is tried. */
const SIDES = [
  [0, -1],
  [0, 1],
  [1, 0],
  [-1, 0],
  [1, -1],
  [-1, -1],
  [1, 1],
  [-1, 1],
] as const;

/** With `atMs` null, every packet stands at the midpoint of its link. */
export function packetsOf(
  diagram: Diagram,
  flights: readonly Flight[],
  atMs: number | null,
  measure: MeasureText,
): Packet[] {
  const { layout, arcs, walls } = diagram;
  const size = 0.9 * layout.unit;
  const covering = [...new Set(diagram.boxes.values()), ...diagram.labels.map(({ box }) => box)];
  const packets = flights.flatMap((flight) => {
    const position = isRelevant(diagram, flight) && positionOf(diagram, flight, atMs);
    return position
      ? [{ flight, position, isNotable: NOTABLE.includes(flight.look) || carriesKeys(diagram, flight) }]
      : [];
  });
  const taken = [...covering, ...packets.map(({ position }) => boxAt(position, size))];
  const isFree = (box: Box): boolean =>
    isInside(layout, box) &&
    !(arcs.length > 0 && touchesRing(layout, box)) &&
    !touchesWall(layout, walls, box) &&
    !taken.some((other) => overlap(box, other));
  const named = new Set<string>();
  return packets
    .sort((a, b) => Number(b.isNotable) - Number(a.isNotable))
    .map((packet) => {
      const { x, y } = packet.position;
      const text = nameOf(diagram, packet.flight);
      const fontSize = nameSizeOf(diagram, packet.isNotable);
      const [width, height] = [measure(text, fontSize) + 4, 1.15 * fontSize];
      const { from, to, look, leftAtMs } = packet.flight;
      // Packets that were sent together travel together, so one name is enough.
      const group = `${from} ${to} ${look} ${Math.round(leftAtMs)}`;
      const isSkipped = named.has(group) || covering.some((other) => overlap(other, boxAt(packet.position)));
      named.add(group);
      const box = (isSkipped ? [] : SIDES)
        .map(([dx, dy]) =>
          boxAt({ x: x + (dx * (width + size)) / 2, y: y + (dy * (height + size)) / 2 }, width, height),
        )
        .find(isFree);
      if (box) taken.push(box);
      return { ...packet, name: box ? { text, box } : null };
    });
}

export function nameSizeOf({ layout }: Diagram, isNotable: boolean): number {
  return layout.fontSize * (isNotable ? 1.05 : layout.isSmall ? 1 : 0.85);
}

/** A lesson's scene leaves out the periodic traffic that it is not about, and that of the background clients. */
function isRelevant({ topics, layout }: Diagram, { look, name = '', from, to }: Flight): boolean {
  if (topics === null) return true;
  if (look === 'ping' || look === 'pong' || look === 'shard-status' || name === 'PING' || name === 'PONG')
    return topics.includes('heartbeats') || topics.includes('gossip');
  if (isBackground(from) || isBackground(to)) return false;
  const isBetweenNodes = layout.nodes.has(from) && layout.nodes.has(to);
  return !isBetweenNodes || !(look === 'reply' || PERIODIC.test(name) || (look === 'stream' && name === ''));
}

function carriesKeys({ picture }: Diagram, { from, to, name = '' }: Flight): boolean {
  const sender = picture.nodes.find((node) => node.name === from);
  return sender !== undefined && /^(SET|RESTORE)/.test(name) && migrationTargets(sender).includes(to);
}

function nameOf(diagram: Diagram, flight: Flight): string {
  if (carriesKeys(diagram, flight)) return 'keys';
  const name = flight.name ?? STYLE_OF.get(flight.look)!.label;
  if (!diagram.topics?.includes('gossip') || flight.gossip === undefined) return name;
  return diagram.layout.isSmall ? `${name} + gossip` : `${name} + gossip (${flight.gossip} nodes)`;
}

/**
 * Returns the position of a packet, or null if its sender or receiver is not displayed. On a cut link, the packet stops
 * before the wall or the gap.
 */
function positionOf({ layout, boxes, picture, walls }: Diagram, flight: Flight, atMs: number | null): Point | null {
  const [sender, receiver] = [boxes.get(flight.from), boxes.get(flight.to)];
  if (!sender || !receiver) return null;
  const elapsed = atMs === null ? 0.5 : (atMs - flight.leftAtMs) / Math.max(1, flight.dueAtMs - flight.leftAtMs);
  const share = Math.max(0, Math.min(1, elapsed));
  const isFromNode = layout.nodes.has(flight.from);
  if (!isFromNode || !layout.nodes.has(flight.to)) {
    const [client, node] = isFromNode ? [flight.to, flight.from] : [flight.from, flight.to];
    const path = pathBetween(layout, boxes, client, node);
    return path.length === 0 ? null : along(path, isFromNode ? 1 - share : share);
  }
  const [from, to] = [edgeOf(sender, receiver), edgeOf(receiver, sender)];
  const limit = isCut(picture.ways, flight.from, flight.to) ? (firstWall(walls, from, to) ?? 0.5) * 0.85 : 1;
  return between(from, to, Math.min(limit, share));
}
