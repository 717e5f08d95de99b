/**
 * The cluster diagram: a canvas with the node buttons on top. A click selects the nearest packet or link, and a drag
 * cuts every link that it crosses.
 */
import type { JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import type { Action } from '../../../playback/types.js';
import type { Lab, Selected } from '../lab.js';
import { narrationOf } from '../story/narration.js';
import { type ReadonlyRef, useResolution, useSize } from './canvas-size.js';
import { type Diagram, diagramOf, type Subject } from './diagram.js';
import { draw } from './draw.js';
import { visiblePackets } from './draw-traffic.js';
import { distance, distanceToLine, type Point } from './layout.js';
import { Overlay } from './overlay.js';
import { type Frame, measureText, Pen } from './pen.js';
import { cutsOf } from './stroke.js';

/** The hit radius in pixels. It is larger than a packet, to allow for touch input. */
const REACH = 22;
/** The minimum length of a drag in pixels. A shorter drag counts as a click. */
const STROKE_FROM = 12;

export function Stage({ lab }: { lab: Lab }): JSX.Element {
  const box = useRef<HTMLDivElement>(null);
  const size = useSize(box);
  const diagram = diagramOf(subjectOf(lab), size, measureText);
  const stroke = useRef<Point[]>([]);
  const canvas = useCanvas(lab, diagram, stroke);
  useResolution(canvas, size);
  return (
    <div class="stage" ref={box} data-at-ms={diagram.picture.atMs}>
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
      <Overlay lab={lab} diagram={diagram} />
    </div>
  );
}

function subjectOf(lab: Lab): Subject {
  const { lesson, progress, player } = lab;
  return {
    picture: lab.snapshot ?? { atMs: 0, nodes: [], clients: [], flights: [], ways: [] },
    atMs: player.atMs,
    // Live mode does not draw clients.
    marks: lab.can('clients') ? lab.pastMarks : lab.pastMarks.filter(({ kind }) => kind === 'turn'),
    initialNodes: lab.initialNodes ?? [],
    order: lab.order,
    focus: narrationOf(lab).focus,
    selectedNode: lab.selectedNode?.name,
    exercise: lab.scenario.exercise,
    lesson: lesson && { sinceMs: progress.startedAtMs, scene: lesson.scenes[progress.scene] },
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
  const flights = visiblePackets(frame)
    .map(({ flight, position }) => ({ id: flight.id, away: distance(position, point) }))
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
  return { ...diagram, flights, atMs: player.atMs, hidden, chosen, chosenFlight, stroke, isStill };
}

/** Redraws the canvas on each animation frame in which something changed, using the diagram of the latest render. */
function useCanvas(
  lab: Lab,
  diagram: Diagram,
  stroke: ReadonlyRef<readonly Point[]>,
): ReadonlyRef<HTMLCanvasElement | null> {
  const canvas = useRef<HTMLCanvasElement>(null);
  const latest = useRef(diagram);
  latest.current = diagram;
  const isStale = useRef(true);
  isStale.current = true;
  useEffect(() => {
    const element = canvas.current!;
    const pen = new Pen(element);
    isStale.current = true;
    let [request, before] = [0, performance.now()];
    const onFrame = (now: number): void => {
      lab.player.tick(now - before);
      before = now;
      const moves = lab.player.isPlaying || stroke.current.length > 0;
      const frame = moves || isStale.current ? frameOf(lab, latest.current, stroke.current) : null;
      isStale.current = moves;
      if (frame) draw(pen, frame);
      request = requestAnimationFrame(onFrame);
    };
    request = requestAnimationFrame(onFrame);
    return () => cancelAnimationFrame(request);
  }, [lab, lab.theme, stroke]);
  return canvas;
}

function pointOf(event: PointerEvent): Point {
  return { x: event.offsetX, y: event.offsetY };
}
