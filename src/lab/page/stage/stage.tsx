/**
 * The cluster diagram: a canvas with the node buttons on top. A click selects the nearest packet or link, and a drag
 * cuts every link that it crosses.
 */
import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Action } from '../../../sim/playback/types.js';
import type { Lab, Selected } from '../lab.js';
import { narrationOf } from '../story/narration.js';
import { ClientCard } from './client-card.js';
import { clientsOf, OPERATOR, pinsOf, VISITOR } from './clients.js';
import { Painter } from './draw.js';
import { positionOf } from './draw-traffic.js';
import { type Diagram, type Frame, Pen } from './pen.js';
import { shardsOf } from './shards.js';
import { wallsOf } from './walls.js';
import { NodeButton } from './node-button.js';
import { CLIENTS_IN_ROW, distance, distanceToLine, type Point, computeLayout } from './layout.js';
import { cutsOf } from './stroke.js';

/** The hit radius in pixels. It is larger than a packet, to allow for touch input. */
const REACH = 22;
/** The minimum length of a drag in pixels. A shorter drag counts as a click. */
const STROKE_FROM = 12;

export function Stage({ lab }: { lab: Lab }): JSX.Element {
  const box = useRef<HTMLDivElement>(null);
  const size = useSize(box);
  const diagram = diagramOf(lab, size);
  const { layout, clients, shards } = diagram;
  const stroke = useRef<Point[]>([]);
  const canvas = useCanvas(lab, diagram, stroke);
  const style = { '--client-rows': Math.ceil(clients.length / CLIENTS_IN_ROW) };
  return (
    <div class={layout.isSmall ? 'stage small' : 'stage'} style={style} ref={box}>
      <canvas
        ref={canvas}
        onPointerDown={(event) => {
          stroke.current = [pointOf(event)];
          event.currentTarget.setPointerCapture(event.pointerId);
        }}
        onPointerMove={(event) => {
          if (stroke.current.length > 0) stroke.current = [stroke.current[0]!, pointOf(event)];
        }}
        onPointerCancel={() => {
          stroke.current = [];
        }}
        onPointerUp={(event) => {
          const [from] = stroke.current;
          stroke.current = [];
          if (from) finish(lab, frameOf(lab, diagram, []), [from, pointOf(event)]);
        }}
      />
      {[...layout.nodes].map(([name, position]) => (
        <NodeButton
          key={name}
          lab={lab}
          node={lab.node(name)!}
          position={position}
          isSmall={layout.isSmall}
          shard={shards.get(name)}
        />
      ))}
      {clients.map((client) => (
        <ClientCard key={client.name} client={client} layout={layout} />
      ))}
    </div>
  );
}

function diagramOf(lab: Lab, size: readonly [number, number, number]): Diagram {
  const { nodes = [], ways = [] } = lab.snapshot ?? {};
  const marks = lab.pastMarks;
  const proxy = nodes.find(({ kind }) => kind === 'proxy')?.name;
  const isMigrating = nodes.some(({ openSlots = [] }) => openSlots.length > 0);
  const clients = clientsOf(lab.snapshot?.clients ?? [], lab.can('clients') ? marks : []).filter(
    ({ name }) => name !== OPERATOR || isMigrating,
  );
  const present = lab.order.filter((name) => name !== proxy && lab.node(name) !== null);
  const layout = computeLayout(size, { nodes: present, proxy, clients: clients.map(({ name }) => name) });
  // A background client's key would distract from a lesson or from the nodes that the headline names.
  const isIdle = lab.lesson === undefined && narrationOf(lab).focus.length === 0;
  const pinned = clients.filter(({ name }) => isIdle || name === VISITOR);
  const hasRing = nodes.some(({ kind }) => kind === undefined);
  return {
    layout,
    clients,
    hasRing,
    shards: shardsOf(lab.initialNodes ?? [], nodes),
    walls: wallsOf(layout, ways),
    pins: hasRing ? pinsOf(lab.lesson?.scenes[lab.scene]?.key, pinned, marks, lab.player.atMs) : [],
  };
}

/** Handles the end of a click or a drag. */
function finish(lab: Lab, frame: Frame | null, [from, to]: readonly [Point, Point]): void {
  if (frame === null) return;
  if (!lab.can('cut')) return lab.select(null);
  if (distance(from, to) < STROKE_FROM) return lab.select(nearest(frame, to));
  const actions: Action[] = cutsOf(frame.layout.nodes, from, to);
  if (actions.length > 0) void lab.act(...actions);
}

function nearest(frame: Frame, point: Point): Selected | null {
  const flights = frame.flights
    .filter(({ look }) => !frame.hidden.has(look))
    .map((flight) => ({ id: flight.id, away: distance(positionOf(flight, frame) ?? { x: -1e6, y: 0 }, point) }))
    .sort((a, b) => a.away - b.away);
  if (flights[0] && flights[0].away < REACH) return { kind: 'packet', id: flights[0].id };
  const nodes = [...frame.layout.nodes];
  const ways = nodes
    .flatMap(([from, a], at) => nodes.slice(at + 1).map(([to, b]) => ({ from, to, away: distanceToLine(point, a, b) })))
    .sort((a, b) => a.away - b.away);
  const way = ways[0];
  return way && way.away < REACH / 2 ? { kind: 'way', from: way.from, to: way.to } : null;
}

function frameOf(lab: Lab, diagram: Diagram, stroke: readonly Point[]): Frame | null {
  const { snapshot, selected, player, hidden } = lab;
  if (snapshot === null) return null;
  const chosen =
    selected?.kind === 'node' ? [selected.node] : selected?.kind === 'way' ? [selected.from, selected.to] : [];
  const chosenFlight = selected?.kind === 'packet' ? selected.id : null;
  const isStill = matchMedia('(prefers-reduced-motion: reduce)').matches;
  const flights = player.flights();
  return { ...diagram, picture: snapshot, flights, atMs: player.atMs, hidden, chosen, chosenFlight, stroke, isStill };
}

type ReadonlyRef<T> = { readonly current: T };

/** Redraws the canvas on each animation frame in which something changed, using the diagram of the latest render. */
function useCanvas(
  lab: Lab,
  diagram: Diagram,
  stroke: ReadonlyRef<readonly Point[]>,
): ReadonlyRef<HTMLCanvasElement | null> {
  const canvas = useRef<HTMLCanvasElement>(null);
  const { layout } = diagram;
  const latest = useRef(diagram);
  latest.current = diagram;
  const isStale = useRef(true);
  isStale.current = true;
  useEffect(() => {
    const element = canvas.current!;
    const painter = new Painter(new Pen(element));
    isStale.current = true;
    let [request, before] = [0, performance.now()];
    const onFrame = (now: number): void => {
      lab.player.tick(now - before);
      before = now;
      const moves = lab.player.isPlaying || stroke.current.length > 0;
      const frame = moves || isStale.current ? frameOf(lab, latest.current, stroke.current) : null;
      isStale.current = moves;
      if (frame) painter.draw(frame);
      request = requestAnimationFrame(onFrame);
    };
    request = requestAnimationFrame(onFrame);
    return () => cancelAnimationFrame(request);
  }, [lab, lab.theme, stroke]);
  useLayoutEffect(() => {
    const [element, scale] = [canvas.current!, Math.min(2, devicePixelRatio)];
    element.width = layout.width * scale;
    element.height = layout.height * scale;
  }, [layout.width, layout.height]);
  return canvas;
}

/** Tracks the width and height of the diagram, and the root font size. */
function useSize(box: ReadonlyRef<HTMLElement | null>): readonly [number, number, number] {
  const [size, setSize] = useState<readonly [number, number, number]>([800, 600, 16]);
  useLayoutEffect(() => {
    const watcher = new ResizeObserver(([entry]) => {
      const unit = Number.parseFloat(getComputedStyle(document.documentElement).fontSize);
      if (entry) setSize([Math.round(entry.contentRect.width), Math.round(entry.contentRect.height), unit]);
    });
    watcher.observe(box.current!);
    return () => watcher.disconnect();
  }, [box]);
  return size;
}

function pointOf(event: PointerEvent): Point {
  return { x: event.offsetX, y: event.offsetY };
}
