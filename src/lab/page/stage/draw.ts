/**
 * Draws the canvas: the slot ring, the links, the PFAIL and FAIL lines and the packets in flight. A frame takes about a
 * millisecond, so slow machines keep their frame rate.
 */
import type { Flight, Look, NodePicture, Picture, WayPicture } from '../../../sim/playback/terms.js';
import { LOOK_OF, LOOKS } from './looks.js';
import { type Arc, arcsOf } from './owners.js';
import { angleOf, between, edgeOf, grown, onOval, type Places, type Point, SLOTS } from './places.js';

export interface Frame {
  readonly places: Places;
  readonly picture: Picture;
  readonly flights: readonly Flight[];
  readonly atMs: number;
  readonly hidden: ReadonlySet<Look>;
  /** The selected nodes and flight. */
  readonly chosen: readonly string[];
  readonly chosenFlight: number | null;
  readonly stroke: readonly Point[];
  /** For reduced motion: flights are drawn at the midpoint of their link. */
  readonly isStill: boolean;
}

export type Colours = ReadonlyMap<string, string>;

const NAMES = ['--line', '--muted', '--ink', '--band', '--accent', '--bad', '--warn', '--ground'];
const PATHS = new Map(LOOKS.map(({ look, path }) => [look, new Path2D(path)]));

/** Reads the colours of the current theme. */
export function coloursOf(element: Element): Colours {
  const style = getComputedStyle(element);
  const names = new Set([...NAMES, ...LOOKS.map(({ colour }) => colour)]);
  return new Map([...names].map((name) => [name, style.getPropertyValue(name).trim()]));
}

export class Painter {
  private arcs: readonly Arc[] = [];
  private arcsOfPicture: Picture | null = null;

  constructor(
    private readonly pen: CanvasRenderingContext2D,
    private readonly colours: Colours,
  ) {}

  draw(frame: Frame): void {
    const { width, height } = frame.places;
    const scale = this.pen.canvas.width / width;
    this.pen.setTransform(scale, 0, 0, scale, 0, 0);
    this.pen.clearRect(0, 0, width, height);
    this.drawRing(frame);
    this.drawNet(frame);
    this.drawThoughts(frame);
    for (const flight of frame.flights) if (!frame.hidden.has(flight.look)) this.drawFlight(frame, flight);
    this.drawStroke(frame.stroke);
  }

  private ink(name: string): string {
    return this.colours.get(name) ?? '';
  }

  // ── slots ─────────────────────────────────────────────────────────────────

  private drawRing(frame: Frame): void {
    if (this.arcsOfPicture !== frame.picture) this.arcs = arcsOf(frame.picture.nodes);
    this.arcsOfPicture = frame.picture;
    for (const arc of this.arcs) this.drawArc(frame, arc);
  }

  private drawArc(frame: Frame, { first, last, owners }: Arc): void {
    const { ring, isSmall, unit } = frame.places;
    const [from, to] = [first / SLOTS, (last + 1) / SLOTS];
    const band = (isSmall ? 0.5 : 0.8) * unit;
    if (owners.length === 0) this.drawBand(frame, [from, to], { radii: ring, wide: 2, colour: '--bad' });
    const wide = band / Math.max(1, owners.length);
    for (const [at, owner] of owners.entries()) {
      const isDisputed = owners.length > 1;
      const colour = frame.chosen.includes(owner) ? '--accent' : isDisputed ? '--warn' : '--band';
      const radii = grown(ring, (at - (owners.length - 1) / 2) * (wide + 2));
      this.drawBand(frame, [from, to], { radii, wide, colour });
    }
    if (to - from > 0.03) this.nameArc(frame, { first, last, owners });
  }

  private drawBand({ places }: Frame, [from, to]: [number, number], how: Band): void {
    const gap = Math.min(0.0015, (to - from) / 4);
    this.pen.beginPath();
    this.pen.ellipse(
      places.centre.x,
      places.centre.y,
      how.radii.x,
      how.radii.y,
      0,
      angleOf(from + gap),
      angleOf(to - gap),
    );
    this.pen.lineWidth = how.wide;
    this.pen.strokeStyle = this.ink(how.colour);
    this.pen.stroke();
  }

  private nameArc({ places }: Frame, { first, last, owners }: Arc): void {
    const { pen } = this;
    const turn = (first + last + 1) / 2 / SLOTS;
    const radii = grown(places.ring, (places.isSmall ? 0.8 : 1.15) * places.unit);
    const { x, y } = onOval(places.centre, radii, turn);
    const along = onOval({ x: 0, y: 0 }, radii, turn + 0.25);
    const range = last - first < SLOTS / 8 ? '' : `${places.isSmall ? '' : 'slots '}${first}–${last}: `;
    pen.save();
    pen.translate(x, y);
    const isBelow = turn > 0.25 && turn < 0.75;
    const tilt = Math.atan2(along.y, along.x) + (isBelow ? Math.PI : 0);
    pen.rotate(tilt);
    pen.font = `600 ${places.unit * (places.isSmall ? 0.7 : 0.9)}px system-ui, sans-serif`;
    pen.textAlign = 'center';
    pen.textBaseline = 'middle';
    pen.fillStyle = this.ink(owners.length === 1 ? '--muted' : owners.length === 0 ? '--bad' : '--warn');
    const words = range + (owners.join(' and ') || 'unassigned');
    // Shift a label along its baseline if it would overflow the canvas.
    const half = pen.measureText(words).width / 2;
    const excess = (room: number): number => Math.max(0, half - (room - places.unit / 2) / Math.abs(Math.cos(tilt)));
    pen.fillText(words, excess(x) - excess(places.width - x), 0);
    pen.restore();
  }

  // ── links and flights ─────────────────────────────────────────────────────

  private drawNet({ places, picture, chosen }: Frame): void {
    const names = [...places.nodes.keys()];
    for (const [at, from] of names.entries())
      for (const to of names.slice(at + 1)) {
        const ways = picture.ways.filter((way) => isBetween(way, from, to));
        const isChosen = chosen.length === 2 && chosen.includes(from) && chosen.includes(to);
        this.drawWay(places.nodes.get(from)!, places.nodes.get(to)!, ways, isChosen);
      }
  }

  private drawWay(a: Point, b: Point, ways: readonly WayPicture[], isChosen: boolean): void {
    const cuts = ways.filter(({ isCut }) => isCut).length;
    const isTroubled = ways.some(({ delayMs, lossShare }) => delayMs > 0 || lossShare > 0);
    this.drawLine(a, b, { wide: isChosen ? 3 : 1, colour: isChosen ? '--accent' : '--line', dash: [] });
    if (isTroubled) this.drawLine(a, b, { wide: 2, colour: '--warn', dash: [2, 6] });
    if (cuts === 0) return;
    this.drawLine(a, b, { wide: 3, colour: '--ground', dash: [] });
    this.drawLine(a, b, { wide: 1.5, colour: '--bad', dash: cuts === 2 ? [3, 9] : [12, 5] });
  }

  private drawLine(a: Point, b: Point, { wide, colour, dash }: Line): void {
    const { pen } = this;
    pen.beginPath();
    pen.moveTo(a.x, a.y);
    pen.lineTo(b.x, b.y);
    pen.lineWidth = wide;
    pen.strokeStyle = this.ink(colour);
    pen.setLineDash(dash);
    pen.stroke();
    pen.setLineDash([]);
  }

  /** Draws a line from each node to the nodes that it has flagged: dashed for PFAIL, solid for FAIL. */
  private drawThoughts({ places, picture }: Frame): void {
    const draw = (node: NodePicture, other: string, line: Line): void => {
      const [from, to] = [places.nodes.get(node.name), places.nodes.get(other)];
      if (from && to) this.drawLine(from, to, line);
    };
    for (const node of picture.nodes) {
      for (const other of node.suspects) draw(node, other, { wide: 2.5, colour: '--warn', dash: [7, 6] });
      for (const other of node.failed) draw(node, other, { wide: 2.5, colour: '--bad', dash: [] });
    }
  }

  private drawFlight(frame: Frame, flight: Flight): void {
    const look = LOOK_OF.get(flight.look);
    const place = placeOf(flight, frame);
    if (look === undefined || place === null) return;
    const { pen } = this;
    const path = PATHS.get(flight.look)!;
    pen.save();
    pen.translate(place.x, place.y);
    const scale =
      (frame.places.unit / 16) * (frame.places.isSmall ? 0.9 : 1.25) * (flight.id === frame.chosenFlight ? 1.6 : 1);
    pen.scale(scale, scale);
    pen.lineWidth = look.isFilled ? 3 : 5;
    pen.strokeStyle = this.ink('--ground');
    pen.stroke(path);
    pen.lineWidth = 2;
    pen.strokeStyle = pen.fillStyle = this.ink(look.colour);
    if (look.isFilled) pen.fill(path);
    else pen.stroke(path);
    pen.restore();
  }

  private drawStroke(stroke: readonly Point[]): void {
    if (stroke.length > 1) this.drawLine(stroke[0]!, stroke.at(-1)!, { wide: 4, colour: '--bad', dash: [] });
  }
}

interface Line {
  readonly wide: number;
  readonly colour: string;
  readonly dash: number[];
}

interface Band {
  readonly radii: Point;
  readonly wide: number;
  readonly colour: string;
}

const isBetween = (way: WayPicture, a: string, b: string): boolean =>
  (way.from === a && way.to === b) || (way.from === b && way.to === a);

/** Returns a flight's current position, or null if an endpoint is not displayed. On a cut link it stops partway. */
export function placeOf(flight: Flight, { places, picture, atMs, isStill }: Frame): Point | null {
  const placeOfEnd = (name: string): Point | undefined => places.nodes.get(name) ?? places.clients.get(name);
  const [from, to] = [placeOfEnd(flight.from), placeOfEnd(flight.to)];
  if (!from || !to) return null;
  const isCut = picture.ways.some((way) => way.isCut && way.from === flight.from && way.to === flight.to);
  const share = isStill ? 0.5 : (atMs - flight.leftAtMs) / Math.max(1, flight.dueAtMs - flight.leftAtMs);
  return between(edgeOf(places, from, to), edgeOf(places, to, from), Math.max(0, Math.min(isCut ? 0.42 : 1, share)));
}
