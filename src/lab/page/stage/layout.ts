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
  readonly centre: Point;
  /** The radii of the slot ring. It is an ellipse, because screens and nodes are wider than they are tall. */
  readonly ring: Point;
  /** Half the width and height of a node. */
  readonly card: Point;
  /** True if space is so limited that nodes show only their name and role. */
  readonly isSmall: boolean;
  /** The width of the slot ring's band. */
  readonly band: number;
  readonly clientWidth: number;
  readonly nodes: ReadonlyMap<string, Point>;
  readonly clients: ReadonlyMap<string, Point>;
}

export const SLOTS = 16384;
/**
 * The width reserved for clients beside the ring. On a narrow screen, clients are placed in rows below the ring
 * instead. This width and the lengths below are multiples of `Layout.unit`.
 */
const SIDE = 16;
const CLIENT_ROW = 4.6;
export const CLIENTS_IN_ROW = 3;
const NARROW_BELOW = 38;
/** The maximum aspect ratio of the ring. */
const FLATTEST = 1.4;

/**
 * `x` and `y` are half the width and height of a node in stage.css. `inside` is the gap between the nodes and the ring,
 * and `outside` is the margin for the labels of lost keys.
 */
const LARGE = { x: 3.7, y: 2, inside: 2.6, outside: 1.6, band: 1.5 };
const SMALL = { x: 2.1, y: 1.3, inside: 1.3, outside: 1.1, band: 1.1 };

type Size = readonly [width: number, height: number, unit: number];

export interface Actors {
  /** The nodes along the ring, clockwise from the top. */
  readonly nodes: readonly string[];
  /** The proxy, which is placed in the centre. */
  readonly proxy: string | undefined;
  readonly clients: readonly string[];
}

export function computeLayout(space: Size, actors: Actors): Layout {
  const large = laidOut(space, actors, LARGE);
  return isCrowded(large) ? laidOut(space, actors, SMALL) : large;
}

function isCrowded({ nodes, card, unit, width }: Layout): boolean {
  const all = [...nodes.values()];
  const touch = (a: Point, b: Point): boolean =>
    Math.abs(a.x - b.x) < 2 * card.x + unit / 4 && Math.abs(a.y - b.y) < 2 * card.y + unit;
  return width < NARROW_BELOW * unit || all.some((a, at) => all.slice(at + 1).some((b) => touch(a, b)));
}

function laidOut(space: Size, { nodes, proxy, clients }: Actors, size: typeof LARGE): Layout {
  const [width, height, unit] = space;
  const [side, clientRow] = [SIDE * unit, CLIENT_ROW * unit];
  const isNarrow = width < NARROW_BELOW * unit;
  const rows = isNarrow ? Math.ceil(clients.length / CLIENTS_IN_ROW) : 0;
  const centre = { x: (isNarrow ? width : width - side) / 2, y: (height - rows * clientRow) / 2 };
  const within = (half: number): number => Math.max(unit, half - size.outside * unit);
  const [wide, high] = [within(centre.x), within(centre.y)];
  const ring = { x: Math.min(wide, high * FLATTEST), y: Math.min(high, wide * FLATTEST) };
  const card = { x: size.x * unit, y: size.y * unit };
  const inner = grown({ x: ring.x - card.x, y: ring.y - card.y }, -size.inside * unit);
  const positions = new Map(nodes.map((name, at) => [name, onOval(centre, inner, (at + 0.5) / nodes.length)]));
  if (proxy !== undefined) positions.set(proxy, centre);
  return {
    width,
    height,
    unit,
    centre,
    ring,
    card,
    isSmall: size === SMALL,
    band: size.band * unit,
    clientWidth: isNarrow ? width / Math.min(CLIENTS_IN_ROW, clients.length || 1) - unit / 2 : side - unit,
    nodes: positions,
    clients: new Map(clients.map((name, at) => [name, isNarrow ? inRow(at) : inColumn(at)])),
  };

  function inRow(at: number): Point {
    const x = (width * ((at % CLIENTS_IN_ROW) + 0.5)) / Math.min(CLIENTS_IN_ROW, clients.length);
    return { x, y: 2 * centre.y + (Math.floor(at / CLIENTS_IN_ROW) + 0.5) * clientRow };
  }

  function inColumn(at: number): Point {
    // A single client stands off the middle, where its line would disappear behind the rightmost node.
    const alone = proxy === undefined ? 0.7 : 0.2;
    return { x: width - side / 2, y: height * (clients.length === 1 ? alone : (at + 0.5) / clients.length) };
  }
}

/** Returns a point on an ellipse. `turn` is a fraction of a full turn, clockwise from the top. */
export function onOval(centre: Point, radii: Point, turn: number): Point {
  const angle = angleOf(turn);
  return { x: centre.x + radii.x * Math.cos(angle), y: centre.y + radii.y * Math.sin(angle) };
}

export function grown(radii: Point, by: number): Point {
  return { x: Math.max(0, radii.x + by), y: Math.max(0, radii.y + by) };
}

/** Returns the point where the line from a node's centre to `to` leaves the node's box. */
export function edgeOf({ card, unit }: Layout, from: Point, to: Point): Point {
  const { x, y } = grown(card, unit / 2);
  return between(from, to, Math.min(0.5, x / Math.abs(to.x - from.x), y / Math.abs(to.y - from.y)));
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
