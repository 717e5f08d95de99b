/** The narration above the diagram, with the buttons that move the story on. It is a live region for screen readers. */
import type { JSX } from 'preact';
import type { Lesson } from '../../../sim/lessons/lesson.js';
import { LESSONS } from '../../../sim/lessons/table.js';
import type { Mark } from '../../../sim/playback/types.js';
import type { Lab } from '../lab.js';
import { useScrollIntoView } from '../scroll-into-view.js';
import { narrationOf } from './narration.js';
import { askedAt } from './progress.js';

export function Headline({ lab }: { lab: Lab }): JSX.Element {
  const { lesson } = lab;
  const { text, detail } = narrationOf(lab);
  const verdict = lab.pastMarks.findLast(({ kind }) => kind === 'correct' || kind === 'incorrect');
  const box = useScrollIntoView(lesson ? `${lesson.name} ${lab.progress.scene} ${verdict?.atMs}` : null);
  return (
    <section
      ref={box}
      class={lab.isAsking ? 'story asking' : 'story'}
      aria-label={lesson ? `Lesson: ${lesson.title}` : 'Narration'}
    >
      <div aria-live="polite">
        {lesson && <Progress lesson={lesson} scene={lab.progress.scene} />}
        <h2>{text}</h2>
        {verdict ? (
          <p class={`verdict ${verdict.kind}`}>
            <b>{verdict.kind === 'correct' ? 'Correct.' : 'Not yet.'}</b> <span>{verdict.text}</span>
          </p>
        ) : (
          <p>{detail}</p>
        )}
      </div>
      <div class="next">
        {lesson ? <LessonButtons lab={lab} lesson={lesson} verdict={verdict} /> : <StartButtons lab={lab} />}
      </div>
    </section>
  );
}

function Progress({ lesson, scene }: { lesson: Lesson; scene: number }): JSX.Element {
  const { scenes, title } = lesson;
  return (
    <small>
      <b>
        Lesson {LESSONS.indexOf(lesson) + 1}: {title}
      </b>{' '}
      · {scene < scenes.length ? `step ${scene + 1} of ${scenes.length}` : 'your turn'}
    </small>
  );
}

function StartButtons({ lab }: { lab: Lab }): JSX.Element | null {
  if (!lab.backend.capabilities.time) return null;
  const nodes = lab.snapshot?.nodes ?? [];
  const primaries = nodes.filter(({ role, life }) => role === 'primary' && life === 'runs');
  const victim = primaries.find(({ name }) => nodes.some(({ primary }) => primary === name)) ?? primaries[0];
  const kill = (): void => void lab.act({ kind: 'kill', node: victim!.name }).then(() => lab.autoplay());
  return (
    <>
      <button type="button" class="main" onClick={() => void lab.startLesson(LESSONS[0]!)}>
        Start the tour
      </button>
      <button type="button" disabled={victim === undefined} onClick={kill}>
        Kill a primary
      </button>
    </>
  );
}

function LessonButtons({ lab, lesson, verdict }: { lab: Lab; lesson: Lesson; verdict: Mark | undefined }): JSX.Element {
  const { isPlaying } = lab.player;
  if (!lab.isAsking)
    return (
      <button type="button" class={isPlaying ? '' : 'main'} onClick={() => lab.playOrPause()}>
        {isPlaying ? 'Pause' : 'Continue'}
      </button>
    );
  const next = LESSONS[LESSONS.indexOf(lesson) + 1];
  const isSolved = verdict?.kind === 'correct';
  return (
    <>
      {!isSolved && (
        <button type="button" onClick={() => void showSolution(lab, lesson)}>
          Show me
        </button>
      )}
      <button
        type="button"
        class={isSolved ? 'main' : ''}
        onClick={() => (next ? void lab.startLesson(next) : lab.show('lessons'))}
      >
        {next ? 'Next lesson' : 'All lessons'}
      </button>
    </>
  );
}

/** Rewinds to the question, because the solution applies to the state in which the question was asked. */
async function showSolution(lab: Lab, lesson: Lesson): Promise<void> {
  const askedAtMs = askedAt(lesson, lab.marks);
  const steps = lab.scenario.steps.filter(({ atMs }) => atMs < askedAtMs);
  await lab.open({ ...lab.scenario, steps }, askedAtMs);
  const snapshot = await lab.snapshotAt(askedAtMs);
  await lab.act(...lesson.question.solution(snapshot));
}
