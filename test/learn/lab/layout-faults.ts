/** Finds what makes a diagram hard to read. */
import {
  type Box,
  boxAt,
  isInside,
  type MeasureText,
  overlap,
  touchesRing,
} from '../../../src/learn/lab/page/stage/boxes.js';
import type { Diagram } from '../../../src/learn/lab/page/stage/diagram.js';
import { between } from '../../../src/learn/lab/page/stage/layout.js';
import { packetsOf } from '../../../src/learn/lab/page/stage/packets.js';

/** The width of a highlighted node's outline, and half the width of a wall, in pixels. */
const OUTLINE = 4;
const HALF_WALL = 2;

export function faultsOf(diagram: Diagram, measure: MeasureText): string[] {
  const { layout, nodes, clients, boxes, labels, picture, arcs, walls } = diagram;
  const all: (readonly [string, Box])[] = [
    ...nodes.map(({ node, box }) => [node.name, box] as const),
    ...clients.map(({ name }) => [name, boxes.get(name)!] as const),
    ...labels.map(({ badge, box }) => [badge.text, box] as const),
    ...packetsOf(diagram, picture.flights, picture.atMs, measure).flatMap(({ name }) =>
      name ? [[name.text, name.box] as const] : [],
    ),
  ];
  const wallPoints = walls.flatMap(([a, b]) => Array.from({ length: 201 }, (_, i) => boxAt(between(a, b, i / 200))));
  const faults: string[] = [];
  for (const [at, [name, box]] of all.entries()) {
    if (!isInside(layout, box)) faults.push(`${name} is cut off`);
    if (arcs.length > 0 && touchesRing(layout, box)) faults.push(`${name} covers the ring`);
    const isOnWall = wallPoints.some((point) => overlap(box, point, HALF_WALL));
    if (isOnWall !== name.endsWith('partition')) faults.push(`${name} ${isOnWall ? 'covers' : 'is off'} the wall`);
    for (const [other, otherBox] of all.slice(at + 1))
      if (overlap(box, otherBox)) faults.push(`${name} covers ${other}`);
  }
  return [...faults, ...nodeFaultsOf(diagram)];
}

/** A badge must touch its node, directly or through another of its badges, and must touch no other node. */
function nodeFaultsOf({ nodes, labels }: Diagram): string[] {
  const faults: string[] = [];
  for (const { node, box, badges } of nodes) {
    const attached = [box];
    const own = labels.filter(({ anchor }) => anchor === box);
    if (own.length !== badges.length) faults.push(`${node.name} lacks a badge`);
    for (const label of own)
      if (attached.some((other) => overlap(label.box, other, 2))) attached.push(label.box);
      else faults.push(`${label.badge.text} floats away from ${node.name}`);
    for (const other of nodes)
      if (other.box !== box && attached.some((part) => overlap(part, other.box, OUTLINE)))
        faults.push(`${node.name} or its badge touches ${other.node.name}`);
  }
  return faults;
}
