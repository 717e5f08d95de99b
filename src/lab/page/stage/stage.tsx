/**
 * The cluster diagram: a canvas with the node buttons on top. A click selects the nearest packet or link, and a drag
 * cuts every link that it crosses.
 */
import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Deed } from '../../../sim/playback/terms.js';
import type { Lab, Selected } from '../lab.js';
import { ClientCard } from './client-card.js';
import { coloursOf, type Frame, Painter, placeOf } from './draw.js';
import { NodeButton } from './node-button.js';
import { distance, distanceToLine, type Places, type Point, placesOn } from './places.js';
import { cutsOf } from './stroke.js';

/** The hit radius in pixels. It is larger than a packet, to allow for touch input. */
const REACH = 22;
/** A shorter drag counts as a click. */
const STROKE_FROM = 12;

export function Stage({ lab }: { lab: Lab }): JSX.Element {
  const box = useRef<HTMLDivElement>(null);
  const size = useSize(box);
  const { picture } = lab;
  const present = lab.order.filter((name) => lab.node(name) !== null);
  const places = placesOn(size, present, picture?.clients.map(({ name }) => name) ?? []);
  const stroke = useRef<Point[]>([]);
  const canvas = useCanvas(lab, places, stroke);
  return (
    <div class={places.isSmall ? 'stage small' : 'stage'} ref={box}>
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
          if (from) finish(lab, frameOf(lab, places, []), [from, pointOf(event)]);
        }}
      />
      {present.map((name) => (
        <NodeButton
          key={name}
          lab={lab}
          node={lab.node(name)!}
          place={places.nodes.get(name)!}
          isSmall={places.isSmall}
        />
      ))}
      {picture?.clients.map((client) => (
        <ClientCard key={client.name} client={client} place={places.clients.get(client.name)!} />
      ))}
    </div>
  );
}

/** Handles the end of a click or a drag. */
function finish(lab: Lab, frame: Frame | null, [from, to]: readonly [Point, Point]): void {
  if (frame === null) return;
  if (!lab.can('cut')) return lab.select(null);
  if (distance(from, to) < STROKE_FROM) return lab.select(nearest(frame, to));
  const deeds: Deed[] = cutsOf(frame.places.nodes, from, to);
  if (deeds.length > 0) void lab.act(...deeds);
}

function nearest(frame: Frame, point: Point): Selected | null {
  const flights = frame.flights
    .filter(({ look }) => !frame.hidden.has(look))
    .map((flight) => ({ id: flight.id, away: distance(placeOf(flight, frame) ?? { x: -1e6, y: 0 }, point) }))
    .sort((a, b) => a.away - b.away);
  if (flights[0] && flights[0].away < REACH) return { kind: 'packet', id: flights[0].id };
  const nodes = [...frame.places.nodes];
  const ways = nodes
    .flatMap(([from, a], at) => nodes.slice(at + 1).map(([to, b]) => ({ from, to, away: distanceToLine(point, a, b) })))
    .sort((a, b) => a.away - b.away);
  const way = ways[0];
  return way && way.away < REACH / 2 ? { kind: 'way', from: way.from, to: way.to } : null;
}

function frameOf(lab: Lab, places: Places, stroke: readonly Point[]): Frame | null {
  const { picture, selected, player, hidden } = lab;
  if (picture === null) return null;
  const chosen =
    selected?.kind === 'node' ? [selected.node] : selected?.kind === 'way' ? [selected.from, selected.to] : [];
  const chosenFlight = selected?.kind === 'packet' ? selected.id : null;
  const isStill = matchMedia('(prefers-reduced-motion: reduce)').matches;
  const flights = player.flights();
  return { places, picture, flights, atMs: player.atMs, hidden, chosen, chosenFlight, stroke, isStill };
}

type Kept<T> = { readonly current: T };

/** Redraws the canvas on each animation frame in which something changed, using the layout of the latest render. */
function useCanvas(lab: Lab, places: Places, stroke: Kept<readonly Point[]>): Kept<HTMLCanvasElement | null> {
  const canvas = useRef<HTMLCanvasElement>(null);
  const latest = useRef(places);
  latest.current = places;
  const isStale = useRef(true);
  isStale.current = true;
  useEffect(() => {
    const element = canvas.current!;
    const painter = new Painter(element.getContext('2d')!, coloursOf(element));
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
    element.width = places.width * scale;
    element.height = places.height * scale;
  }, [places.width, places.height]);
  return canvas;
}

/** Tracks the width and height of the diagram, and the root font size. */
function useSize(box: Kept<HTMLElement | null>): readonly [number, number, number] {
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
