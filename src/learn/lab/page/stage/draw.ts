/** Draws the canvas from back to front. The nodes, clients and labels are elements on top of it. */
import { drawLinks, drawWalls } from './draw-links.js';
import { drawRing } from './draw-ring.js';
import { drawMigrations, drawPackets, drawRoute } from './draw-traffic.js';
import type { Frame, Pen } from './pen.js';
import { type Label, leaderOf } from './placement.js';

export function draw(pen: Pen, frame: Frame): void {
  const { layout, stroke, routes } = frame;
  const scale = pen.context.canvas.width / layout.width;
  pen.context.setTransform(scale, 0, 0, scale, 0, 0);
  pen.context.clearRect(0, 0, layout.width, layout.height);
  for (const route of routes) if (route.kind === 'background') drawRoute(pen, route);
  drawLinks(pen, frame);
  drawRing(pen, frame);
  drawWalls(pen, frame);
  drawMigrations(pen, frame);
  for (const route of routes) if (route.kind !== 'background') drawRoute(pen, route);
  for (const label of frame.labels) if (label.isDetached) drawLeader(pen, frame, label);
  drawPackets(pen, frame);
  if (stroke.length > 1) pen.line(stroke[0]!, stroke.at(-1)!, { width: 4, colour: '--bad' });
}

function drawLeader(pen: Pen, { layout }: Frame, label: Label): void {
  const [from, to] = leaderOf(layout, label, label.box);
  if (label.isPin) pen.arrow(from, to, { width: 2, colour: label.badge.tone === 'failure' ? '--bad' : '--ink' });
  else pen.line(label.box, to, { width: 1.5, colour: '--muted' });
}
