/**
 * Draws the connections between nodes. Bus links are thin and grey, and replication links are arrows in the shard's
 * colour. A cut link has a gap, and a partition is a wall that no link crosses.
 */
import type { NodeSnapshot } from '../../../sim/playback/types.js';
import { between, distance, edgeOf, type Point } from './layout.js';
import type { Frame, Pen } from './pen.js';
import { shardColour } from './shards.js';
import { firstWall, isCut } from './walls.js';

export function drawLinks(pen: Pen, frame: Frame): void {
  const { layout, picture, shards } = frame;
  const nodes = picture.nodes.filter(({ name }) => layout.nodes.has(name));
  for (const [at, a] of nodes.entries())
    for (const b of nodes.slice(at + 1)) {
      const isUp = a.life !== 'dead' && b.life !== 'dead';
      drawLink(pen, frame, a.name, b.name, isUp && areConnected(a, b));
    }
  for (const { name, primary, suspects } of nodes) {
    const here = layout.nodes.get(name)!;
    const source = nodes.find((node) => node.name === primary && node.life !== 'dead');
    if (source && !isCut(picture.ways, source.name, name)) {
      const from = layout.nodes.get(source.name)!;
      pen.arrow(from, edgeOf(layout, here, from), {
        width: layout.isSmall ? 3 : 5,
        colour: shardColour(shards.get(name)),
      });
    }
    for (const there of suspects.flatMap((other) => layout.nodes.get(other) ?? []))
      if (firstWall(frame.walls, here, there) === null)
        pen.arrow(here, edgeOf(layout, there, here), { width: 1.5, colour: '--warn', dash: [6, 5] });
  }
}

/** Sentinels and proxies connect to every server. Cluster nodes connect once they have met. */
function areConnected(a: NodeSnapshot, b: NodeSnapshot): boolean {
  if (a.kind === 'standalone' && b.kind === 'standalone') return false;
  return a.kind !== undefined || b.kind !== undefined || a.knows.includes(b.name) || b.knows.includes(a.name);
}

function drawLink(
  pen: Pen,
  { layout, picture: { ways }, chosen, walls }: Frame,
  from: string,
  to: string,
  isConnected: boolean,
): void {
  const [a, b] = [layout.nodes.get(from)!, layout.nodes.get(to)!];
  const isChosen = chosen.length === 2 && chosen.includes(from) && chosen.includes(to);
  const line = isChosen ? { width: 3, colour: '--accent' } : { width: 1, colour: '--bus' };
  const faults = ways.filter((way) => (way.from === from && way.to === to) || (way.from === to && way.to === from));
  const cuts = faults.filter((way) => way.isCut).length;
  if (cuts === 2 && !isChosen && firstWall(walls, a, b) !== null) return;
  if (cuts > 0) {
    const gap = 10 / distance(a, b);
    pen.line(a, between(a, b, 0.5 - gap), line);
    pen.line(b, between(a, b, 0.5 + gap), line);
    pen.label(layout, cuts === 2 ? 'cut' : 'cut one way', between(a, b, 0.5), '--muted');
  } else if (isConnected || isChosen) pen.line(a, b, line);
  if (faults.some(({ delayMs, lossShare }) => delayMs > 0 || lossShare > 0))
    pen.line(a, b, { width: 2, colour: '--warn', dash: [2, 6] });
}

export function drawWalls(pen: Pen, { layout, walls }: Frame): void {
  if (walls.length === 0) return;
  pen.context.beginPath();
  for (const [from, to] of walls) {
    pen.context.moveTo(from.x, from.y);
    pen.context.lineTo(to.x, to.y);
  }
  pen.context.lineCap = 'round';
  pen.stroke({ width: layout.unit * 0.5, colour: '--muted' });
  pen.context.lineCap = 'butt';
  const fromCentre = (point: Point): number => distance(point, layout.centre);
  const innermost = walls.flat().reduce((a, b) => (fromCentre(a) <= fromCentre(b) ? a : b));
  pen.label(layout, 'network partition', innermost, '--muted');
}
