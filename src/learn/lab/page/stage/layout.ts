/**
 * Computes the layout of the diagram: the slot ring, the nodes inside it, and the clients beside or below it.
 *
 *      ╭── slot 0
 *    ╭─┴──────╮        The nodes of a shard are placed together, near their initial slots.
 *   │ ▢      ▢ │ ▭     A failover does not move them.
 *   │    ▢     │ ▭
 *    ╰────────╯  clients
 */

export interface Point {
  readonly x: number;
  readonly y: number;
}

export interface Layout {
  readonly width: number;
  readonly height: number;
  /** The root font size in pixels. Nodes and packets scale with it. */
  readonly unit: number;
  /** The size of the text in labels and nodes, in pixels. */
  readonly fontSize: number;
  readonly centre: Point;
  /** The radii of the slot ring. It is an ellipse, because screens and nodes are wider than they are tall. */
  readonly ring: Point;
  /** Half the width and height of a node. */
  readonly card: Point;
  /** True if space is so limited that nodes show only their name and role. */
  readonly isSmall: boolean;
  /** True if the clients are below the ring instead of beside it. */
  readonly isNarrow: boolean;
  /** The width of the slot ring's band. */
  readonly band: number;
  /** The largest size of a client's card. */
  readonly clientWidth: number;
  readonly clientHeight: number;
  readonly nodes: ReadonlyMap<string, Point>;
  readonly clients: ReadonlyMap<string, Point>;
}

export const SLOTS = 16384;
/**
 * The width reserved for clients beside the ring. On a narrow screen, clients are placed in a row below the ring
 * instead. This width and the lengths below are multiples of `Layout.unit`.
 */
const SIDE = 16;
const CLIENT_ROW = 4.9;
const CLIENT_HEIGHT = 7;
const WIDEST_CLIENT = 20;
const NARROW_BELOW = 42;
const PHONE_BELOW = 28;
/** The maximum aspect ratio of the ring. A low diagram exceeds it to keep the horizontal radius `ROOMY_RADIUS`. */
const FLATTEST = 1.4;
const ROOMY_RADIUS = 22;
/** Nodes are wider than they are tall, so a horizontal distance gives less room than a vertical one by this factor. */
const SPACING_ASPECT = 1.8;
const TRACK_POINTS = 72;

/**
 * `x` and `y` are half the width and height of a node. `inside` is the distance from the nodes to the middle of the
 * ring's band, and `outside` is the margin around it. `text` is the font size of labels.
 */
const LARGE = { x: 3.7, y: 2, inside: 2, outside: 1.5, band: 1.5, text: 0.8 };
const SMALL = { x: 2.1, y: 1.3, inside: 1.35, outside: 0.65, band: 1.1, text: 0.68 };
/** A phone has the smallest `unit`, so its labels do not shrink with the nodes. */
const PHONE = { ...SMALL, inside: 1.85, text: 0.8 };

export type Size = readonly [width: number, height: number, unit: number];

export interface Actors {
  /** The nodes along the ring, clockwise from the top. */
  readonly nodes: readonly string[];
  /** The proxy, which is placed in the centre. */
  readonly proxy: string | undefined;
  readonly clients: readonly string[];
  /** False without cluster mode. */
  readonly hasRing: boolean;
}

export function computeLayout(space: Size, actors: Actors): Layout {
  if (space[0] < PHONE_BELOW * space[2]) return laidOut(space, actors, PHONE);
  const large = laidOut(space, actors, LARGE);
  // A narrow diagram without a ring stands beside a cluster's, and so gets nodes of the same size.
  return isCrowded(large) || (large.isNarrow && !actors.hasRing) ? laidOut(space, actors, SMALL) : large;
}

export function isNarrow([width, , unit]: Size): boolean {
  return width < NARROW_BELOW * unit;
}

function isCrowded({ nodes, card, unit }: Layout): boolean {
  const all = [...nodes.values()];
  // The gap leaves room for a line of facts.
  const touch = (a: Point, b: Point): boolean =>
    Math.abs(a.x - b.x) < 2 * card.x + unit / 4 && Math.abs(a.y - b.y) < 2 * card.y + 1.1 * unit;
  return all.some((a, at) => all.slice(at + 1).some((b) => touch(a, b)));
}

function laidOut(space: Size, { nodes, proxy, clients, hasRing }: Actors, size: typeof LARGE): Layout {
  const [width, height, unit] = space;
  const [side, clientRow] = [SIDE * unit, CLIENT_ROW * unit];
  const isInRow = isNarrow(space);
  const centre = { x: (isInRow ? width : width - side) / 2, y: (isInRow ? height - clientRow - unit / 2 : height) / 2 };
  const within = (half: number): number => Math.max(unit, half - size.outside * unit);
  const [wide, high] = [within(centre.x), within(centre.y)];
  const ring = {
    x: Math.min(wide, Math.max(high * FLATTEST, ROOMY_RADIUS * unit)),
    y: Math.min(high, wide * FLATTEST),
  };
  const card = { x: size.x * unit, y: size.y * unit };
  const room = hasRing ? grown(ring, -size.inside * unit) : ring;
  const points = evenlySpaced(nodes.length, (turn) => inside(centre, room, card, turn));
  const positions = new Map(nodes.map((name, at) => [name, points[at]!]));
  if (proxy !== undefined) positions.set(proxy, centre);
  return {
    width,
    height,
    unit,
    centre,
    ring,
    card,
    fontSize: size.text * unit,
    isSmall: size !== LARGE,
    isNarrow: isInRow,
    band: size.band * unit,
    clientWidth: isInRow ? Math.min(WIDEST_CLIENT * unit, width / (clients.length || 1) - unit / 2) : side - unit,
    clientHeight: isInRow
      ? clientRow - unit / 4
      : Math.min(CLIENT_HEIGHT * unit, height / (clients.length || 1) - unit / 4),
    nodes: positions,
    clients: new Map(clients.map((name, at) => [name, isInRow ? inRow(at) : inColumn(at)])),
  };

  function inRow(at: number): Point {
    return { x: (width * (at + 0.5)) / clients.length, y: height - clientRow / 2 };
  }

  function inColumn(at: number): Point {
    // A single client stands off the middle, where its line would disappear behind the rightmost node.
    const alone = proxy === undefined ? 0.75 : 0.2;
    return { x: width - side / 2, y: height * (clients.length === 1 ? alone : (at + 0.5) / clients.length) };
  }
}

/** Returns points at equal distances along a closed track. Equal angles would crowd the ends of a flat ring. */
function evenlySpaced(count: number, trackAt: (turn: number) => Point): Point[] {
  const lengths = [0];
  for (let i = 0; i < TRACK_POINTS; i++) {
    const [a, b] = [trackAt(i / TRACK_POINTS), trackAt((i + 1) / TRACK_POINTS)];
    lengths.push(lengths[i]! + Math.hypot((b.x - a.x) / SPACING_ASPECT, b.y - a.y));
  }
  return Array.from({ length: count }, (_, at) => {
    const wanted = (lengths.at(-1)! * (at + 0.5)) / count;
    const i = lengths.findLastIndex((length) => length <= wanted);
    return trackAt((i + ((wanted - lengths[i]!) / (lengths[i + 1]! - lengths[i]!) || 0)) / TRACK_POINTS);
  });
}

/** Returns the outermost position in a direction at which all corners of a node are inside an ellipse. */
function inside(centre: Point, radii: Point, card: Point, turn: number): Point {
  const { x, y } = onOval({ x: 0, y: 0 }, { x: 1, y: 1 }, turn);
  const corner = { x: card.x / radii.x, y: card.y / radii.y };
  const along = Math.abs(x) * corner.x + Math.abs(y) * corner.y;
  const scale = Math.max(0.1, Math.sqrt(along ** 2 + 1 - corner.x ** 2 - corner.y ** 2) - along || 0);
  return onOval(centre, { x: radii.x * scale, y: radii.y * scale }, turn);
}

/** Returns a point on an ellipse. `turn` is a fraction of a full turn, clockwise from the top. */
export function onOval(centre: Point, radii: Point, turn: number): Point {
  const angle = angleOf(turn);
  return { x: centre.x + radii.x * Math.cos(angle), y: centre.y + radii.y * Math.sin(angle) };
}

export function grown(radii: Point, by: number): Point {
  return { x: Math.max(0, radii.x + by), y: Math.max(0, radii.y + by) };
}

export function angleOf(turn: number): number {
  return (turn - 0.25) * 2 * Math.PI;
}

export function between(from: Point, to: Point, share: number): Point {
  return { x: from.x + (to.x - from.x) * share, y: from.y + (to.y - from.y) * share };
}

export function distance(a: Point, b: Point): number {
  return Math.hypot(a.x - b.x, a.y - b.y);
}

export function distanceToLine(point: Point, from: Point, to: Point): number {
  const length = distance(from, to) ** 2;
  const along = (point.x - from.x) * (to.x - from.x) + (point.y - from.y) * (to.y - from.y);
  return distance(point, between(from, to, Math.max(0, Math.min(1, along / length))));
}

export function doCross(a: Point, b: Point, c: Point, d: Point): boolean {
  return sideOf(a, b, c) !== sideOf(a, b, d) && sideOf(c, d, a) !== sideOf(c, d, b);
}

function sideOf(from: Point, to: Point, point: Point): boolean {
  return (to.x - from.x) * (point.y - from.y) > (to.y - from.y) * (point.x - from.x);
}
