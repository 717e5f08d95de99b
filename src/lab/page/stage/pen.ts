/** The contents of a canvas frame, and the drawing primitives. Colours are names of CSS custom properties. */
import type { Flight, FlightKind, Snapshot } from '../../../sim/playback/types.js';
import type { Client, Pin } from './clients.js';
import { between, distance, type Layout, type Point } from './layout.js';
import type { Wall } from './walls.js';

/** The part of a frame that changes only when the page renders. */
export interface Diagram {
  readonly layout: Layout;
  readonly hasRing: boolean;
  readonly shards: ReadonlyMap<string, number>;
  readonly clients: readonly Client[];
  readonly pins: readonly Pin[];
  readonly walls: readonly Wall[];
}

export interface Frame extends Diagram {
  readonly picture: Snapshot;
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

  setFont({ unit, isSmall }: Layout): number {
    const size = unit * (isSmall ? 0.7 : 0.85);
    this.context.font = `600 ${size}px system-ui, sans-serif`;
    this.context.textAlign = 'center';
    this.context.textBaseline = 'middle';
    return size;
  }

  /** Draws text on a rounded background, moved if necessary to stay inside the canvas. */
  label(layout: Layout, text: string, at: Point, colour: string): void {
    const { context } = this;
    const size = this.setFont(layout);
    const [width, height] = [context.measureText(text).width + size, size * 1.6];
    const x = Math.max(width / 2 + 2, Math.min(layout.width - width / 2 - 2, at.x));
    const y = Math.max(height / 2, Math.min(layout.height - height / 2, at.y));
    context.beginPath();
    context.roundRect(x - width / 2, y - height / 2, width, height, height / 2);
    context.fillStyle = this.colour(colour);
    context.fill();
    context.fillStyle = this.colour('--ground');
    context.fillText(text, x, y + 1);
  }
}
