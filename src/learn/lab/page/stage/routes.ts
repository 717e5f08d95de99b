/**
 * The paths of requests: from a client to a node, back again for a redirection, and from the proxy to the nodes. A path
 * is a quadratic curve that bends just enough to stay clear of the other nodes.
 */
import type { Forward, NodeSnapshot, Redirection } from '../../../playback/types.js';
import { type Box, boxAt, overlap } from './boxes.js';
import { type Client, isBackground, VISITOR } from './clients.js';
import { between, distance, type Layout, type Point } from './layout.js';

export interface Route {
  readonly kind: 'request' | 'redirection' | 'background';
  /** The points of the path, from the sender's edge to the receiver's. */
  readonly points: readonly Point[];
  readonly label?: string;
}

/** The sideways offsets of the control point, as fractions of the path's length. */
const BENDS = [0, 0.12, -0.12, 0.25, -0.25, 0.4, -0.4, 0.55, -0.55];
/** The distance between the two legs of a redirection, in multiples of `Layout.unit`. */
const BOUNCE_WIDTH = 1.1;
/** A shorter path is hard to see. */
const MIN_LENGTH = 2.5;
const STEPS = 48;

/** The boxes of the nodes and clients, by name. */
type Boxes = ReadonlyMap<string, Box>;

/** `offset` moves the path sideways, in pixels. */
export function pathBetween(layout: Layout, boxes: Boxes, from: string, to: string, offset = 0): Point[] {
  const [a, b] = [boxes.get(from), boxes.get(to)];
  if (!a || !b || a === b) return [];
  const others = [...boxes.values()].filter((box) => box !== a && box !== b);
  const visible = (points: readonly Point[]): Point[] =>
    points.filter((point) => !overlap(a, boxAt(point)) && !overlap(b, boxAt(point), 4));
  const costOf = (points: readonly Point[]): number => {
    const hidden = points.filter((point) => others.some((box) => overlap(box, boxAt(point), layout.unit * 0.8)));
    const isShort = points.length < 2 || distance(points[0]!, points.at(-1)!) < MIN_LENGTH * layout.unit;
    return hidden.length + (isShort ? 0.5 : 0);
  };
  // Below the ring, a client's card is wide enough to start from either end.
  const shifts = layout.isNarrow && !layout.nodes.has(from) ? [0, 0.4, -0.4] : [0];
  const starts = shifts.map((shift) => ({ x: a.x + shift * a.width, y: a.y }));
  let best = { start: starts[0]!, bend: 0, cost: Number.POSITIVE_INFINITY };
  for (const bend of BENDS)
    for (const start of starts) {
      const cost = best.cost === 0 ? 0 : costOf(visible(curve(start, b, bend, 0)));
      if (cost < best.cost) best = { start, bend, cost };
    }
  return visible(curve(best.start, b, best.bend, offset));
}

function curve(a: Point, b: Point, bend: number, offset: number): Point[] {
  const moved = ({ x, y }: Point, by: number): Point => ({ x: x + (a.y - b.y) * by, y: y + (b.x - a.x) * by });
  const shift = offset / distance(a, b);
  const [start, control, end] = [moved(a, shift), moved(between(a, b, 0.5), bend + shift), moved(b, shift)];
  return Array.from({ length: STEPS + 1 }, (_, i) =>
    between(between(start, control, i / STEPS), between(control, end, i / STEPS), i / STEPS),
  );
}

/** Returns the arrow from the sentinel that leads a failover to the replica that it has promoted. */
export function promotionsOf(layout: Layout, boxes: Boxes, nodes: readonly NodeSnapshot[]): Route[] {
  const [leader, primary] = [nodes.find(({ isLeader }) => isLeader), nodes.find(({ role }) => role === 'primary')];
  if (!leader || !primary || leader.monitors === primary.name) return [];
  const points = pathBetween(layout, boxes, leader.name, primary.name);
  return points.length > 1 ? [{ kind: 'request', points, label: 'REPLICAOF NO ONE' }] : [];
}

export function routesOf(
  layout: Layout,
  boxes: Boxes,
  clients: readonly Client[],
  forwards: readonly Forward[],
): Route[] {
  const bounce = (sender: string, { kind, from, to }: Redirection): Route[] => {
    const leg = (side: number): Point[] =>
      pathBetween(layout, boxes, sender, from, (side * BOUNCE_WIDTH * layout.unit) / 2);
    return [
      { kind: 'redirection', points: leg(1) },
      { kind: 'redirection', points: leg(-1).reverse(), label: `${kind} to ${to}` },
    ];
  };
  const routesOfClient = ({ name, node, redirection, followsRedirections }: Client): Route[] => {
    // A background client's MOVED would hide what the user is looking at, so only its card explains it.
    const kind = isBackground(name) ? 'background' : 'request';
    if (!redirection || (isBackground(name) && redirection.kind !== 'ASK'))
      return [{ kind, points: pathBetween(layout, boxes, name, redirection?.to ?? node) }];
    const points = pathBetween(layout, boxes, name, redirection.to);
    const hasRoom = points.length > 1 && distance(points[0]!, points.at(-1)!) > 2 * MIN_LENGTH * layout.unit;
    const retry: Route = hasRoom ? { kind, points, label: 'retry' } : { kind, points };
    return [...bounce(name, redirection), ...(followsRedirections ? [retry] : [])];
  };
  const proxy = clients.find(({ name }) => name === VISITOR)?.node ?? '';
  const routesOfForward = ({ node, request, redirection }: Forward): Route[] => {
    if (redirection) return bounce(proxy, redirection);
    const label = request.split(' ', 2).join(' ');
    return [{ kind: 'request', points: pathBetween(layout, boxes, proxy, node), label }];
  };
  return [...clients.flatMap(routesOfClient), ...forwards.flatMap(routesOfForward)].filter(
    ({ points }) => points.length > 1,
  );
}

/** Returns the point at a fraction of a path. */
export function along(points: readonly Point[], share: number): Point {
  const at = share * (points.length - 1);
  return between(points[Math.floor(at)]!, points[Math.ceil(at)]!, at % 1);
}
