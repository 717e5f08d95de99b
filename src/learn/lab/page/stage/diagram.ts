/**
 * Computes everything in the diagram except the packets: where the nodes and clients stand, the routes of requests, and
 * the labels. It does not use the DOM, so a test can check the layout of every scene.
 */
import type { Lesson, Scene, Topic } from '../../../lessons/lesson.js';
import type { LessonRecord, Mark, NodeSnapshot, Snapshot } from '../../../playback/types.js';
import { progressAt } from '../story/progress.js';
import { type Badge, badgesOf, CLUSTER_DOWN, eventBadges } from './badges.js';
import type { Box, MeasureText } from './boxes.js';
import { clientBox } from './client-text.js';
import {
  type Client,
  clientsOf,
  isBackground,
  lostValue,
  OPERATOR,
  type Pin,
  pinsOf,
  summed,
  VISITOR,
} from './clients.js';
import { annotations, arrowPoints } from './labels.js';
import { computeLayout, isNarrow, type Layout, type Size } from './layout.js';
import { ALL_TOPICS, factsOf, linesOf, nodeBox } from './node-text.js';
import { type Arc, arcsOf } from './owners.js';
import { type Label, placeLabels } from './placement.js';
import { promotionsOf, type Route, routesOf } from './routes.js';
import { recordsOf } from './shard-records.js';
import { orderOf, shardsOf } from './shards.js';
import { type Wall, wallsOf } from './walls.js';

/** What to draw. */
export interface Subject {
  readonly picture: Snapshot;
  readonly atMs: number;
  /** The marks up to `atMs`. */
  readonly marks: readonly Mark[];
  readonly initialNodes: readonly NodeSnapshot[];
  readonly order: readonly string[];
  readonly focus: readonly string[];
  readonly selectedNode?: string | undefined;
  readonly exercise?: string | undefined;
  /** During a lesson: the time at which its scene or question began, and the scene. */
  readonly lesson?: { readonly sinceMs: number; readonly scene: Scene | undefined } | undefined;
}

export interface DrawnNode {
  readonly node: NodeSnapshot;
  readonly box: Box;
  readonly lines: readonly string[];
  readonly badges: readonly Badge[];
  readonly shard: number | undefined;
  readonly isInFocus: boolean;
  readonly isInSync: boolean;
}

/** The diagram before its labels are placed. */
export interface Drawing {
  readonly layout: Layout;
  readonly picture: Snapshot;
  /** Empty without cluster mode. */
  readonly arcs: readonly Arc[];
  readonly shards: ReadonlyMap<string, number>;
  readonly nodes: readonly DrawnNode[];
  readonly clients: readonly Client[];
  /** The boxes of the nodes and clients, by name. Clients that share a card share a box. */
  readonly boxes: ReadonlyMap<string, Box>;
  readonly routes: readonly Route[];
  readonly pins: readonly Pin[];
  readonly walls: readonly Wall[];
  /** The details that the lesson's scene asks for. Null outside a scene, where all packets are drawn. */
  readonly topics: readonly Topic[] | null;
}

export interface Diagram extends Drawing {
  readonly labels: readonly Label[];
}

/** More background clients than this share one card. In a lesson or on a narrow screen, two already do. */
const MAX_CLIENT_CARDS = 3;

export function diagramOf(subject: Subject, size: Size, measure: MeasureText): Diagram {
  const drawing = drawingOf(subject, size, measure);
  const obstacles = {
    boxes: [...new Set(drawing.boxes.values())],
    hasRing: drawing.arcs.length > 0,
    walls: drawing.walls,
    arrows: arrowPoints(drawing),
  };
  return { ...drawing, labels: placeLabels(drawing.layout, obstacles, annotations(drawing, measure)) };
}

/** Returns the outcome of a scene in a recorded run. */
export function outcomeSubject({ scenes }: Lesson, run: LessonRecord, index: number): Subject {
  const [picture, scene] = [run.outcomes[index]!, scenes[index]];
  const { atMs } = picture;
  const order = [...new Set([...orderOf(run.initialNodes), ...picture.nodes.map(({ name }) => name)])];
  const marks = run.marks.filter((mark) => mark.atMs <= atMs);
  const lesson = { sinceMs: progressAt(marks, atMs).startedAtMs, scene };
  return { picture, atMs, marks, initialNodes: run.initialNodes, order, focus: scene?.focus ?? [], lesson };
}

function drawingOf(subject: Subject, size: Size, measure: MeasureText): Drawing {
  const { picture, lesson } = subject;
  const scene = lesson?.scene;
  const proxy = picture.nodes.find(({ kind }) => kind === 'proxy')?.name;
  const hasRing = picture.nodes.some(({ kind }) => kind === undefined);
  const cards = cardsOf(subject, size);
  const names = subject.order.filter((name) => name !== proxy && picture.nodes.some((node) => node.name === name));
  const layout = computeLayout(size, { nodes: names, proxy, hasRing, clients: cards.map(({ name }) => name) });
  const shards = shardsOf(subject.initialNodes, picture.nodes);
  const nodes = [...layout.nodes.keys()].map((name) => drawnNode(subject, layout, name, shards.get(name), measure));
  // A request from an earlier scene would distract, unless this scene is about the slot of its key.
  const slotKey = scene?.facts?.includes('value') ? undefined : scene?.key;
  const clients = cards.filter(({ isStale, request }) => !isStale || request.split(' ').includes(slotKey ?? ' '));
  const boxes = new Map(nodes.map(({ node, box }) => [node.name, box]));
  for (const client of clients) {
    const box = clientBox(layout, client, measure);
    for (const { name } of [client, ...(client.members ?? [])]) boxes.set(name, box);
  }
  // Outside a scene, the packets of clients that share a card are drawn, and each needs its line.
  const senders = scene ? clients : clients.flatMap((client) => client.members ?? client);
  return {
    layout,
    picture,
    shards,
    nodes,
    clients,
    boxes,
    arcs: hasRing ? arcsOf(picture.nodes) : [],
    routes: [
      ...routesOf(layout, boxes, senders, picture.forwards ?? []),
      ...promotionsOf(layout, boxes, picture.nodes),
    ],
    pins: hasRing ? pinsFor(subject, clients, layout) : [],
    walls: wallsOf(layout, picture.ways),
    topics: scene ? (scene.facts ?? []) : null,
  };
}

function pinsFor(
  { picture, marks, lesson, focus, atMs }: Subject,
  clients: readonly Client[],
  { isSmall }: Layout,
): Pin[] {
  const { key, facts } = lesson?.scene ?? {};
  // A background client's key would distract from a lesson, or from the nodes that the headline names.
  const pinned = clients.filter(({ name }) => name === VISITOR || (lesson === undefined && focus.length === 0));
  const pins = pinsOf(key, pinned, marks, atMs);
  if (!facts?.includes('value')) return pins;
  const lost = lostValue(key, marks, picture.nodes);
  return isSmall && lost.length > 0 ? lost : [...lost, ...pins.filter(({ isLost }) => isLost)];
}

function cardsOf({ picture, marks, lesson, exercise }: Subject, size: Size): Client[] {
  const isMigrating = picture.nodes.some(({ openSlots = [] }) => openSlots.length > 0);
  const all = clientsOf(picture.clients, marks, lesson?.sinceMs, exercise).filter(
    ({ name }) => name !== OPERATOR || isMigrating,
  );
  const background = all.filter(({ name }) => isBackground(name));
  if (background.length <= (lesson || isNarrow(size) ? 1 : MAX_CLIENT_CARDS)) return all;
  return [summed(background), ...all.filter((client) => !background.includes(client))];
}

function drawnNode(
  subject: Subject,
  layout: Layout,
  name: string,
  shard: number | undefined,
  measure: MeasureText,
): DrawnNode {
  const { picture, marks, atMs, focus, selectedNode } = subject;
  const { facts = [], key, hidesVotes } = subject.lesson?.scene ?? {};
  const node = picture.nodes.find((one) => one.name === name)!;
  const isInFocus = focus.includes(name);
  const topics =
    name === selectedNode ? ALL_TOPICS : facts.filter((topic) => isInFocus || topic === 'value' || topic === 'knows');
  const lines = linesOf(layout, node, factsOf(node, topics, key));
  const events = eventBadges(node, picture, marks, atMs);
  // Every primary reports that the cluster is down, which would bury the badges that a scene is about.
  const isQuiet = events.length > 0 || (subject.lesson?.scene !== undefined && (!isInFocus || lines.length > 1));
  // An isolated node times out on healthy peers, which would draw attention away from the scene's nodes.
  const hidesTimeout = subject.lesson?.scene !== undefined && focus.length > 0 && !isInFocus;
  const badges = [
    ...events,
    ...badgesOf(node, picture.nodes, atMs).filter((badge) => !isQuiet || badge !== CLUSTER_DOWN),
  ].filter(
    ({ votes, left, tone }) => !(hidesVotes && votes) && !(hidesTimeout && left !== undefined && tone === 'warn'),
  );
  const isInSync = recordsOf(picture.nodes).some(({ inSync }) => inSync.includes(name));
  return { node, lines, badges, shard, isInFocus, isInSync, box: nodeBox(layout, name, lines, measure) };
}
