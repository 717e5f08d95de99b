/**
 * Draws the canvas: the slot ring, the links, the PFAIL and FAIL lines and the packets in flight. A frame takes about a
 * millisecond, so slow machines keep their frame rate.
 */
import type { Flight, FlightKind, NodeSnapshot, Snapshot, LinkFault } from '../../../sim/playback/types.js';
import { STYLE_OF, PACKET_STYLES } from './packet-styles.js';
import { type Arc, arcsOf } from './owners.js';
import { angleOf, between, edgeOf, grown, onOval, type Layout, type Point, SLOTS } from './layout.js';

export interface Frame {
  readonly layout: Layout;
  readonly picture: Snapshot;
  readonly flights: readonly Flight[];
  readonly atMs: number;
  readonly hidden: ReadonlySet<FlightKind>;
  /** The names of the selected nodes: one name for a node, or two for a link. */
  readonly chosen: readonly string[];
  readonly chosenFlight: number | null;
  readonly stroke: readonly Point[];
  /**
   * True if the user prefers reduced motion. Packets are then drawn at the midpoint of their link instead of moving.
   */
  readonly isStill: boolean;
}

export type Colours = ReadonlyMap<string, string>;

const NAMES = ['--line', '--muted', '--ink', '--band', '--accent', '--bad', '--warn', '--ground'];
const PATHS = new Map(PACKET_STYLES.map(({ look, path }) => [look, new Path2D(path)]));

/** Reads the colours of the current theme. */
export function coloursOf(element: Element): Colours {
  const style = getComputedStyle(element);
  const names = new Set([...NAMES, ...PACKET_STYLES.map(({ colour }) => colour)]);
  return new Map([...names].map((name) => [name, style.getPropertyValue(name).trim()]));
}

export class Painter {
  private arcs: readonly Arc[] = [];
  private arcsSnapshot: Snapshot | null = null;

  constructor(
    private readonly context: CanvasRenderingContext2D,
    private readonly colours: Colours,
  ) {}

  draw(frame: Frame): void {
    const { width, height } = frame.layout;
    const scale = this.context.canvas.width / width;
    this.context.setTransform(scale, 0, 0, scale, 0, 0);
    this.context.clearRect(0, 0, width, height);
    this.drawRing(frame);
    this.drawLinks(frame);
    this.drawFailureFlags(frame);
    for (const flight of frame.flights) if (!frame.hidden.has(flight.look)) this.drawFlight(frame, flight);
    this.drawStroke(frame.stroke);
  }

  private colour(name: string): string {
    return this.colours.get(name) ?? '';
  }

  // ── slots ─────────────────────────────────────────────────────────────────

  private drawRing(frame: Frame): void {
    if (this.arcsSnapshot !== frame.picture) this.arcs = arcsOf(frame.picture.nodes);
    this.arcsSnapshot = frame.picture;
    for (const arc of this.arcs) this.drawArc(frame, arc);
  }

  private drawArc(frame: Frame, { first, last, owners }: Arc): void {
    const { ring, isSmall, unit } = frame.layout;
    const [from, to] = [first / SLOTS, (last + 1) / SLOTS];
    const band = (isSmall ? 0.5 : 0.8) * unit;
    if (owners.length === 0) this.drawBand(frame, [from, to], { radii: ring, width: 2, colour: '--bad' });
    const width = band / Math.max(1, owners.length);
    for (const [at, owner] of owners.entries()) {
      const isDisputed = owners.length > 1;
      const colour = frame.chosen.includes(owner) ? '--accent' : isDisputed ? '--warn' : '--band';
      const radii = grown(ring, (at - (owners.length - 1) / 2) * (width + 2));
      this.drawBand(frame, [from, to], { radii, width, colour });
    }
    if (to - from > 0.03) this.nameArc(frame, { first, last, owners });
  }

  private drawBand({ layout }: Frame, [from, to]: [number, number], how: Band): void {
    const gap = Math.min(0.0015, (to - from) / 4);
    this.context.beginPath();
    this.context.ellipse(
      layout.centre.x,
      layout.centre.y,
      how.radii.x,
      how.radii.y,
      0,
      angleOf(from + gap),
      angleOf(to - gap),
    );
    this.context.lineWidth = how.width;
    this.context.strokeStyle = this.colour(how.colour);
    this.context.stroke();
  }

  private nameArc({ layout }: Frame, { first, last, owners }: Arc): void {
    const { context } = this;
    const turn = (first + last + 1) / 2 / SLOTS;
    const radii = grown(layout.ring, (layout.isSmall ? 0.8 : 1.15) * layout.unit);
    const { x, y } = onOval(layout.centre, radii, turn);
    const along = onOval({ x: 0, y: 0 }, radii, turn + 0.25);
    const range = last - first < SLOTS / 8 ? '' : `${layout.isSmall ? '' : 'slots '}${first}–${last}: `;
    context.save();
    context.translate(x, y);
    const isBelow = turn > 0.25 && turn < 0.75;
    const tilt = Math.atan2(along.y, along.x) + (isBelow ? Math.PI : 0);
    context.rotate(tilt);
    context.font = `600 ${layout.unit * (layout.isSmall ? 0.7 : 0.9)}px system-ui, sans-serif`;
    context.textAlign = 'center';
    context.textBaseline = 'middle';
    context.fillStyle = this.colour(owners.length === 1 ? '--muted' : owners.length === 0 ? '--bad' : '--warn');
    const label = range + (owners.join(' and ') || 'not served');
    // Shift a label along its baseline if it would overflow the canvas.
    const half = context.measureText(label).width / 2;
    const excess = (space: number): number => Math.max(0, half - (space - layout.unit / 2) / Math.abs(Math.cos(tilt)));
    context.fillText(label, excess(x) - excess(layout.width - x), 0);
    context.restore();
  }

  // ── links and flights ─────────────────────────────────────────────────────

  private drawLinks({ layout, picture, chosen }: Frame): void {
    const names = [...layout.nodes.keys()];
    for (const [at, from] of names.entries())
      for (const to of names.slice(at + 1)) {
        const ways = picture.ways.filter((way) => isBetween(way, from, to));
        const isChosen = chosen.length === 2 && chosen.includes(from) && chosen.includes(to);
        this.drawLink(layout.nodes.get(from)!, layout.nodes.get(to)!, ways, isChosen);
      }
  }

  private drawLink(a: Point, b: Point, ways: readonly LinkFault[], isChosen: boolean): void {
    const cuts = ways.filter(({ isCut }) => isCut).length;
    const isDegraded = ways.some(({ delayMs, lossShare }) => delayMs > 0 || lossShare > 0);
    this.drawLine(a, b, { width: isChosen ? 3 : 1, colour: isChosen ? '--accent' : '--line', dash: [] });
    if (isDegraded) this.drawLine(a, b, { width: 2, colour: '--warn', dash: [2, 6] });
    if (cuts === 0) return;
    this.drawLine(a, b, { width: 3, colour: '--ground', dash: [] });
    this.drawLine(a, b, { width: 1.5, colour: '--bad', dash: cuts === 2 ? [3, 9] : [12, 5] });
  }

  private drawLine(a: Point, b: Point, { width, colour, dash }: Line): void {
    const { context } = this;
    context.beginPath();
    context.moveTo(a.x, a.y);
    context.lineTo(b.x, b.y);
    context.lineWidth = width;
    context.strokeStyle = this.colour(colour);
    context.setLineDash(dash);
    context.stroke();
    context.setLineDash([]);
  }

  /** Draws a line from each node to the nodes that it has flagged: dashed for PFAIL, solid for FAIL. */
  private drawFailureFlags({ layout, picture }: Frame): void {
    const draw = (node: NodeSnapshot, other: string, line: Line): void => {
      const [from, to] = [layout.nodes.get(node.name), layout.nodes.get(other)];
      if (from && to) this.drawLine(from, to, line);
    };
    for (const node of picture.nodes) {
      for (const other of node.suspects) draw(node, other, { width: 2.5, colour: '--warn', dash: [7, 6] });
      for (const other of node.failed) draw(node, other, { width: 2.5, colour: '--bad', dash: [] });
    }
  }

  private drawFlight(frame: Frame, flight: Flight): void {
    const look = STYLE_OF.get(flight.look);
    const position = positionOf(flight, frame);
    if (look === undefined || position === null) return;
    const { context } = this;
    const path = PATHS.get(flight.look)!;
    context.save();
    context.translate(position.x, position.y);
    const scale =
      (frame.layout.unit / 16) * (frame.layout.isSmall ? 0.9 : 1.25) * (flight.id === frame.chosenFlight ? 1.6 : 1);
    context.scale(scale, scale);
    context.lineWidth = look.isFilled ? 3 : 5;
    context.strokeStyle = this.colour('--ground');
    context.stroke(path);
    context.lineWidth = 2;
    context.strokeStyle = context.fillStyle = this.colour(look.colour);
    if (look.isFilled) context.fill(path);
    else context.stroke(path);
    context.restore();
  }

  private drawStroke(stroke: readonly Point[]): void {
    if (stroke.length > 1) this.drawLine(stroke[0]!, stroke.at(-1)!, { width: 4, colour: '--bad', dash: [] });
  }
}

interface Line {
  readonly width: number;
  readonly colour: string;
  readonly dash: number[];
}

interface Band {
  readonly radii: Point;
  readonly width: number;
  readonly colour: string;
}

const isBetween = (way: LinkFault, a: string, b: string): boolean =>
  (way.from === a && way.to === b) || (way.from === b && way.to === a);

/**
 * Returns the current position of a packet in flight, or null if its sender or receiver is not displayed. On a cut
 * link, the packet stops partway.
 */
export function positionOf(flight: Flight, { layout, picture, atMs, isStill }: Frame): Point | null {
  const positionOfEnd = (name: string): Point | undefined => layout.nodes.get(name) ?? layout.clients.get(name);
  const [from, to] = [positionOfEnd(flight.from), positionOfEnd(flight.to)];
  if (!from || !to) return null;
  const isCut = picture.ways.some((way) => way.isCut && way.from === flight.from && way.to === flight.to);
  const share = isStill ? 0.5 : (atMs - flight.leftAtMs) / Math.max(1, flight.dueAtMs - flight.leftAtMs);
  return between(edgeOf(layout, from, to), edgeOf(layout, to, from), Math.max(0, Math.min(isCut ? 0.42 : 1, share)));
}
