/**
 * Draws the connections between nodes. Bus links are thin and grey, and replication links are arrows in the shard's
 * colour. A cut link has a gap, and a partition is a wall that no link crosses.
 */
import type { NodeSnapshot } from '../../../playback/types.js';
import { edgeOf } from './boxes.js';
import { between, distance } from './layout.js';
import type { Frame, Pen } from './pen.js';
import { shardColour } from './shards.js';
import { isCut, sidesOf, wallWidthOf } from './walls.js';

/** A scene about heartbeats draws bolder links, if there are few. */
const MAX_BOLD_NODES = 4;

export function drawLinks(pen: Pen, frame: Frame): void {
  const { layout, picture, shards } = frame;
  const nodes = picture.nodes.filter(({ name }) => layout.nodes.has(name));
  const sides = sidesOf([...layout.nodes.keys()], picture.ways);
  for (const [at, a] of nodes.entries())
    for (const b of nodes.slice(at + 1)) {
      const isUp = a.life !== 'dead' && b.life !== 'dead';
      const isChosen = frame.chosen.length === 2 && frame.chosen.includes(a.name) && frame.chosen.includes(b.name);
      if (isChosen) pen.line(layout.nodes.get(a.name)!, layout.nodes.get(b.name)!, { width: 3, colour: '--accent' });
      if (sides.get(a.name) === sides.get(b.name)) drawLink(pen, frame, a.name, b.name, isUp && areConnected(a, b));
    }
  for (const { name, primary } of nodes) {
    const here = frame.boxes.get(name)!;
    const source = nodes.find((node) => node.name === primary && node.life !== 'dead');
    if (source && !isCut(picture.ways, source.name, name)) {
      const from = layout.nodes.get(source.name)!;
      pen.arrow(from, edgeOf(here, from), {
        width: layout.isSmall ? 3 : 5,
        colour: shardColour(shards.get(name)),
      });
    }
  }
  drawSuspicions(pen, frame);
}

/** Draws an arrow from each node that suspects a PFAIL node, and from each sentinel that considers a server down. */
function drawSuspicions(pen: Pen, { nodes, picture }: Frame): void {
  for (const { node, box } of nodes)
    for (const other of nodes) {
      const { name } = other.node;
      const isSuspected =
        node.kind === 'sentinel'
          ? other.node.kind === 'standalone' && [...node.suspects, ...node.failed].includes(name)
          : node.suspects.includes(name) && other.badges.some(({ short }) => short === 'PFAIL');
      if (isSuspected && !isCut(picture.ways, name, node.name))
        pen.arrow(box, edgeOf(other.box, box), { width: 1.5, colour: '--warn', dash: [6, 5] });
    }
}

/** Sentinels connect to every server, and cluster nodes once they have met. A proxy shows only its requests. */
function areConnected(a: NodeSnapshot, b: NodeSnapshot): boolean {
  if (a.kind === 'proxy' || b.kind === 'proxy') return false;
  if (a.kind === 'standalone' && b.kind === 'standalone') return false;
  return a.kind !== undefined || b.kind !== undefined || a.knows.includes(b.name) || b.knows.includes(a.name);
}

function drawLink(
  pen: Pen,
  { layout, picture: { ways }, topics }: Frame,
  from: string,
  to: string,
  isConnected: boolean,
): void {
  const [a, b] = [layout.nodes.get(from)!, layout.nodes.get(to)!];
  const isTopic = layout.nodes.size <= MAX_BOLD_NODES && topics?.includes('heartbeats');
  const line = isTopic ? { width: 2, colour: '--band' } : { width: 1, colour: '--bus' };
  const faults = ways.filter((way) => (way.from === from && way.to === to) || (way.from === to && way.to === from));
  const cuts = faults.filter((way) => way.isCut).length;
  if (cuts > 0) {
    const gap = Math.min(0.3, (2.5 * layout.unit) / distance(a, b));
    pen.line(a, between(a, b, 0.5 - gap), line);
    pen.line(b, between(a, b, 0.5 + gap), line);
  } else if (isConnected) pen.line(a, b, line);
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
  pen.stroke({ width: wallWidthOf(layout), colour: '--muted' });
  pen.context.lineCap = 'butt';
}
