/** The diagram of the run. A lesson that compares two designs has the same scene of the other design beside it. */
import type { JSX } from 'preact';
import { useLayoutEffect, useMemo, useRef } from 'preact/hooks';
import type { Lesson } from '../../../lessons/lesson.js';
import type { LessonRecord } from '../../../playback/types.js';
import type { Lab } from '../lab.js';
import { useResolution, useSize } from './canvas-size.js';
import { outcomeSubject, diagramOf } from './diagram.js';
import { draw } from './draw.js';
import { Overlay } from './overlay.js';
import { measureText, Pen } from './pen.js';
import { RecordCard } from './record-card.js';
import { recordOf } from './shard-records.js';
import { shardsOf } from './shards.js';
import { Stage } from './stage.js';

export function Stages({ lab }: { lab: Lab }): JSX.Element {
  const { counterpart: run, progress } = lab;
  const comparison = run?.outcomes[progress.scene] && lab.lesson?.comparison;
  const nodes = lab.snapshot?.nodes ?? [];
  // The selected node's shard, or else the first one. The caption stays, so that the diagram does not move.
  const record = [lab.selectedNode?.name, ...lab.order].map((name) => recordOf(name, nodes)).find(Boolean);
  return (
    <div class={comparison ? 'stages compared' : 'stages'}>
      <figure>
        {(comparison || record) && (
          <figcaption>
            {comparison && <b>{comparison.title}</b>}
            {record && (
              <RecordCard record={record} shard={shardsOf(lab.initialNodes ?? [], nodes).get(record.primary)} />
            )}
          </figcaption>
        )}
        <Stage lab={lab} />
      </figure>
      {comparison && <Counterpart lab={lab} lesson={comparison.counterpart} run={run} scene={progress.scene} />}
    </div>
  );
}

interface CounterpartProps {
  readonly lab: Lab;
  readonly lesson: Lesson;
  readonly run: LessonRecord;
  readonly scene: number;
}

/** A still picture of the counterpart at the outcome of a scene. */
function Counterpart({ lab: { theme }, lesson, run, scene }: CounterpartProps): JSX.Element {
  const [box, canvas] = [useRef<HTMLDivElement>(null), useRef<HTMLCanvasElement>(null)];
  const size = useSize(box);
  const diagram = useMemo(
    () => diagramOf(outcomeSubject(lesson, run, scene), size, measureText),
    [lesson, run, scene, size],
  );
  useResolution(canvas, size);
  useLayoutEffect(() => {
    const still = {
      flights: [],
      atMs: 0,
      hidden: new Set<never>(),
      chosen: [],
      chosenFlight: null,
      stroke: [],
      isStill: true,
    };
    draw(new Pen(canvas.current!), { ...diagram, ...still });
  }, [diagram, theme]);
  return (
    <figure class="counterpart">
      <figcaption>
        <b>{lesson.title}</b> {lesson.scenes[scene]!.text}
      </figcaption>
      <div class="stage" ref={box} aria-hidden="true">
        <canvas ref={canvas} />
        <Overlay diagram={diagram} />
      </div>
    </figure>
  );
}
