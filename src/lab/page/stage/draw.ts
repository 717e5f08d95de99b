/** Draws the canvas from back to front: the links, the slot ring, the clients' requests and the packets in flight. */
import type { Snapshot } from '../../../sim/playback/types.js';
import { drawLinks, drawWalls } from './draw-links.js';
import { drawArc, drawPins } from './draw-ring.js';
import { drawFlight, drawMigrations, drawRequest } from './draw-traffic.js';
import { type Arc, arcsOf } from './owners.js';
import type { Frame, Pen } from './pen.js';

export class Painter {
  private arcs: readonly Arc[] = [];
  private arcsSnapshot: Snapshot | null = null;

  constructor(private readonly pen: Pen) {}

  draw(frame: Frame): void {
    const { pen } = this;
    const { layout, picture, stroke } = frame;
    const scale = pen.context.canvas.width / layout.width;
    pen.context.setTransform(scale, 0, 0, scale, 0, 0);
    pen.context.clearRect(0, 0, layout.width, layout.height);
    if (this.arcsSnapshot !== picture) this.arcs = arcsOf(picture.nodes);
    this.arcsSnapshot = picture;
    drawLinks(pen, frame);
    if (frame.hasRing) for (const arc of this.arcs) drawArc(pen, frame, arc);
    drawWalls(pen, frame);
    drawMigrations(pen, frame);
    for (const client of frame.clients) if (!client.isStale) drawRequest(pen, frame, client);
    for (const flight of frame.flights) if (!frame.hidden.has(flight.look)) drawFlight(pen, frame, flight);
    drawPins(pen, frame);
    if (stroke.length > 1) pen.line(stroke[0]!, stroke.at(-1)!, { width: 4, colour: '--bad' });
  }
}
