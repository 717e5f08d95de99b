/** The contents of a canvas frame, and the drawing primitives. Colours are names of CSS custom properties. */
import type { Flight, FlightKind } from '../../../playback/types.js';
import type { Diagram } from './diagram.js';
import { between, distance, type Point } from './layout.js';

export interface Frame extends Diagram {
  readonly flights: readonly Flight[];
  readonly atMs: number;
  readonly hidden: ReadonlySet<FlightKind>;
  /** The names of the selected nodes: one name for a node, or two for a link. */
  readonly chosen: readonly string[];
  readonly chosenFlight: number | null;
  readonly stroke: readonly Point[];
  /** True if the user prefers reduced motion. Packets are then drawn at the midpoint of their link. */
  readonly isStill: boolean;
}

export interface Line {
  readonly width: number;
  readonly colour: string;
  readonly dash?: number[];
}

/** A pen caches the theme's colours, so a change of theme needs a new pen. */
export class Pen {
  readonly context: CanvasRenderingContext2D;
  private readonly colours = new Map<string, string>();

  constructor(private readonly canvas: HTMLCanvasElement) {
    this.context = canvas.getContext('2d')!;
  }

  colour(name: string): string {
    if (!this.colours.has(name)) this.colours.set(name, getComputedStyle(this.canvas).getPropertyValue(name).trim());
    return this.colours.get(name)!;
  }

  /** Strokes the current path. */
  stroke({ width, colour, dash = [] }: Line): void {
    const { context } = this;
    context.lineWidth = width;
    context.strokeStyle = this.colour(colour);
    context.setLineDash(dash);
    context.stroke();
    context.setLineDash([]);
  }

  line(from: Point, to: Point, line: Line): void {
    this.context.beginPath();
    this.context.moveTo(from.x, from.y);
    this.context.lineTo(to.x, to.y);
    this.stroke(line);
  }

  arrow(from: Point, to: Point, line: Line): void {
    const length = distance(from, to);
    if (length < 1) return;
    const base = between(to, from, Math.min(1, (6 + 1.6 * line.width) / length));
    const [dx, dy] = [(to.y - base.y) * 0.6, (base.x - to.x) * 0.6];
    this.line(from, base, line);
    const { context } = this;
    context.beginPath();
    context.moveTo(to.x, to.y);
    context.lineTo(base.x + dx, base.y + dy);
    context.lineTo(base.x - dx, base.y - dy);
    context.fillStyle = this.colour(line.colour);
    context.fill();
  }

  /** Draws a path that ends in an arrowhead. */
  path(points: readonly Point[], line: Line): void {
    const end = points.at(-1)!;
    const neck = Math.max(
      0,
      points.findLastIndex((point) => distance(point, end) > 8 + 2 * line.width),
    );
    this.context.beginPath();
    for (const { x, y } of points.slice(0, neck + 1)) this.context.lineTo(x, y);
    this.stroke(line);
    this.arrow(points[neck]!, end, line);
  }

  setFont(size: number): void {
    this.context.font = fontOf(size);
    this.context.textAlign = 'center';
    this.context.textBaseline = 'middle';
  }

  /** Writes text in the current font, with a halo that keeps lines from running through it. */
  write(text: string, { x, y }: Point, colour: string): void {
    const { context } = this;
    context.lineJoin = 'round';
    context.lineWidth = 5;
    context.strokeStyle = this.colour('--ground');
    context.strokeText(text, x, y);
    context.fillStyle = this.colour(colour);
    context.fillText(text, x, y);
  }
}

function fontOf(size: number): string {
  return `600 ${size}px system-ui, sans-serif`;
}

/** Texts are measured once at this size, because their width scales with the font size. */
const MEASURED_SIZE = 100;
const MAX_MEASURED = 2000;
const widths = new Map<string, number>();
const ruler = document.createElement('canvas').getContext('2d')!;
ruler.font = fontOf(MEASURED_SIZE);

export function measureText(text: string, fontSize: number): number {
  if (widths.size > MAX_MEASURED) widths.clear();
  if (!widths.has(text)) widths.set(text, ruler.measureText(text).width);
  return (widths.get(text)! * fontSize) / MEASURED_SIZE;
}
