/** Lists the labels that a drawing needs, the most important first, and the arrows that they should leave visible. */
import type { NodeSnapshot } from '../../../playback/types.js';
import type { Badge } from './badges.js';
import { type Box, boxAt, isCrossedBy, type MeasureText } from './boxes.js';
import type { Drawing } from './diagram.js';
import { between, distance, onOval, type Point, SLOTS } from './layout.js';
import type { SizedBadge, Wanted } from './placement.js';
import { along } from './routes.js';
import { isCut, sidesOf } from './walls.js';

/** The positions along a line at which its label is tried. */
const SHARES = [0.5, 0.4, 0.6, 0.3, 0.7, 0.2, 0.8, 0.12, 0.88];
const MAX_NARROW_PIN = 20;

export function annotations(drawing: Drawing, measure: MeasureText): Wanted[] {
  const { layout, nodes, routes, pins, arcs, shards } = drawing;
  const { fontSize } = layout;
  const sized = (long: Badge, isShort = layout.isSmall): SizedBadge => {
    const badge = isShort ? { ...long, text: long.short ?? long.text, votes: undefined } : long;
    const icons = (badge.left === undefined ? 0 : 1.5) + 1.2 * (badge.votes?.needed ?? 0);
    // Digits are measured as zeros, so that a countdown keeps its width and its position.
    const width = measure(badge.text.replace(/\d/g, '0'), fontSize) + (1.1 + icons) * fontSize;
    return { badge, width, height: (layout.isSmall ? 1.4 : 1.6) * fontSize };
  };
  // A small diagram already has the short texts. A countdown can still lose its seconds, because it has a dial.
  const briefOf = (badge: Badge): Badge =>
    layout.isSmall && badge.left !== undefined ? { ...badge, short: badge.short!.replace(/ [\d.]+ s$/, '') } : badge;
  const onLine = (badge: Badge, spots: readonly Point[], isOptional = false): Wanted => ({
    ...sized(badge),
    anchor: boxAt(spots[0]!),
    spots,
    isOptional,
  });
  const cuts = cutLabels(drawing).map(([text, spots]) => {
    const label = onLine({ text, tone: 'muted' }, spots);
    if (!text.startsWith('cut')) return { ...label, mayCoverWall: true };
    // Where links cross, the label could be read as that of an intact link.
    const ranked = spots
      .map((spot) => ({ spot, count: intactLinksUnder(drawing, boxAt(spot, label.width, label.height)) }))
      .sort((a, b) => a.count - b.count);
    return { ...label, spots: ranked.map(({ spot }) => spot), mayCoverWall: true };
  });
  const keys = pins.map(({ slot, label, isLost }) => {
    const owner = arcs.find(({ first, last }) => first <= slot && slot <= last)?.owners[0];
    // A long name would cover the arrows of a narrow diagram. The client's card shows it.
    const isBrief = layout.isNarrow && pins.length === 1 && label.length > MAX_NARROW_PIN;
    const badge: Badge = isLost
      ? { text: label, tone: 'failure' }
      : { text: isBrief ? `slot ${slot}` : label, tone: 'key', shard: shards.get(owner ?? '') };
    return { ...sized(badge), anchor: boxAt(onOval(layout.centre, layout.ring, (slot + 0.5) / SLOTS)), isPin: true };
  });
  return [
    ...nodes.flatMap(({ badges, box }) =>
      badges.map((badge) => ({ ...sized(badge), anchor: box, brief: sized(briefOf(badge), true) })),
    ),
    ...cuts,
    ...keys.filter(({ badge }) => badge.tone === 'failure'),
    ...routes.flatMap(({ kind, label, points }) =>
      label === undefined
        ? []
        : onLine(
            { text: label, tone: kind === 'redirection' ? 'warn' : 'request' },
            SHARES.map((share) => along(points, share)),
            kind === 'request',
          ),
    ),
    ...keys.filter(({ badge }) => badge.tone === 'key'),
  ];
}

/** Returns the labels of a partition and of the links that are cut outside it. */
function cutLabels({ layout, walls, picture: { ways } }: Drawing): [text: string, spots: Point[]][] {
  const labels: [string, Point[]][] = [];
  const onWalls = walls.flatMap(([a, b]) => [0, ...SHARES, 1].map((share) => between(a, b, share)));
  const middle = { x: mean(onWalls.map(({ x }) => x)), y: mean(onWalls.map(({ y }) => y)) };
  onWalls.sort((a, b) => distance(a, middle) - distance(b, middle));
  if (walls.length > 0) labels.push([layout.isSmall ? 'partition' : 'network partition', onWalls]);
  const sides = sidesOf([...layout.nodes.keys()], ways);
  for (const { from, to } of ways.filter((way) => way.isCut)) {
    const [a, b, isBothWays] = [layout.nodes.get(from), layout.nodes.get(to), isCut(ways, to, from)];
    if (a && b && !(isBothWays && (from > to || sides.get(from) !== sides.get(to))))
      labels.push([isBothWays ? 'cut' : 'cut one way', SHARES.map((share) => between(a, b, share))]);
  }
  return labels;
}

function intactLinksUnder({ layout, picture: { ways } }: Drawing, box: Box): number {
  let count = 0;
  for (const [from, a] of layout.nodes)
    for (const [to, b] of layout.nodes)
      if (from < to && isCrossedBy(box, a, b) && !isCut(ways, from, to) && !isCut(ways, to, from)) count++;
  return count;
}

function mean(numbers: readonly number[]): number {
  return numbers.reduce((sum, number) => sum + number, 0) / numbers.length;
}

export function migrationTargets({ openSlots = [], atomicMigration }: NodeSnapshot): string[] {
  const targets = openSlots.filter(({ state }) => state === 'MIGRATING').map(({ peer }) => peer);
  return atomicMigration?.direction === 'export' ? [...targets, atomicMigration.peer] : targets;
}

/** Returns points along the requests and the replication and migration arrows. */
export function arrowPoints({ layout, nodes, routes }: Drawing): Point[] {
  const links = nodes.flatMap(({ node, box }) =>
    [node.primary ?? '', ...migrationTargets(node)].flatMap((name) => {
      const other = layout.nodes.get(name);
      return other ? [[box, other] as const] : [];
    }),
  );
  const pointsOf = ([from, to]: readonly [Point, Point]): Point[] => {
    const count = Math.ceil(distance(from, to) / (0.7 * layout.unit));
    return Array.from({ length: count }, (_, i) => between(from, to, i / count));
  };
  return [...links.flatMap(pointsOf), ...routes.flatMap(({ kind, points }) => (kind === 'background' ? [] : points))];
}
