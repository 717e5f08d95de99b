/** The narration above the diagram, with the buttons that move the story on. It is a live region for screen readers. */
import type { JSX } from 'preact';
import { EXERCISES } from '../../../sim/exercises/catalogue.js';
import type { Lesson } from '../../../sim/lessons/lesson.js';
import { LESSONS } from '../../../sim/lessons/table.js';
import type { Lab } from '../lab.js';
import { useScrollIntoView } from '../scroll-into-view.js';
import { narrationOf } from './narration.js';

export function Headline({ lab }: { lab: Lab }): JSX.Element {
  const { lesson, verdict, hasHint } = lab;
  const { text, detail } = narrationOf(lab);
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
          (!hasHint || lesson?.question.given) && <p>{detail}</p>
        )}
        {hasHint && (
          <p>
            <b>Hint:</b> {lesson?.question.hint}
          </p>
        )}
      </div>
      <div class={lesson ? 'next paired' : 'next'}>
        {lesson ? <LessonButtons lab={lab} lesson={lesson} /> : <StartButtons lab={lab} />}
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

function LessonButtons({ lab, lesson }: { lab: Lab; lesson: Lesson }): JSX.Element {
  const { isPlaying } = lab.player;
  return (
    <>
      <button type="button" disabled={lab.progress.scene === 0} onClick={() => lab.previousScene()}>
        Back
      </button>
      {lab.isAsking ? (
        <QuestionButtons lab={lab} lesson={lesson} />
      ) : (
        <button type="button" class={isPlaying ? '' : 'main'} onClick={() => lab.playOrPause()}>
          {isPlaying ? 'Pause' : 'Continue'}
        </button>
      )}
      <button type="button" class="quiet exit" aria-label="Exit lesson" onClick={() => void lab.exitLesson()}>
        Exit
      </button>
    </>
  );
}

function QuestionButtons({ lab, lesson }: { lab: Lab; lesson: Lesson }): JSX.Element {
  const next = LESSONS[LESSONS.indexOf(lesson) + 1];
  const exercise = EXERCISES.find((one) => one.lesson === lesson.name);
  const isSolved = lab.verdict?.kind === 'correct';
  return (
    <>
      {!isSolved && (
        <button type="button" onClick={() => (lab.hasHint ? void lab.showSolution(lesson) : lab.showHint())}>
          {lab.hasHint ? 'Show me' : 'Hint'}
        </button>
      )}
      {exercise && (
        <button type="button" class="offer" title={exercise.title} onClick={() => lab.openExercise(exercise)}>
          Exercise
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
