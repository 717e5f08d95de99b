/** The narration above the diagram, with the buttons that move the story on. It is a live region for screen readers. */
import type { JSX, RefObject } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import { EXERCISES } from '../../../exercises/catalogue.js';
import type { Lesson } from '../../../lessons/lesson.js';
import { LESSONS } from '../../../lessons/table.js';
import type { Lab } from '../lab.js';
import { useScrollIntoView } from '../scroll-into-view.js';
import { narrationOf } from './narration.js';
import { progressAt } from './progress.js';

export function Headline({ lab }: { lab: Lab }): JSX.Element {
  const { lesson, verdict, breakage } = lab;
  const { text, detail } = narrationOf(lab);
  const { scene } = breakage ? progressAt(lab.marks, breakage.atMs) : lab.progress;
  const box = useScrollIntoView(lesson ? `${lesson.name} ${scene} ${verdict?.atMs} ${breakage?.atMs}` : null);
  useStoryFocus(box, lab);
  return (
    <section
      ref={box}
      class={lab.isAsking ? 'story asking' : 'story'}
      aria-label={lesson ? `Lesson: ${lesson.title}` : 'Narration'}
    >
      <div aria-live="polite">
        {lesson && <Progress lesson={lesson} scene={scene} />}
        <h2 tabIndex={-1}>{text}</h2>
        <Details lab={lab} detail={detail} />
      </div>
      <div class={lesson ? 'next paired' : 'next'}>
        {lesson ? <LessonButtons lab={lab} lesson={lesson} /> : <StartButtons lab={lab} />}
      </div>
    </section>
  );
}

/**
 * Moves the focus to the heading when a lesson starts or asks its question, and when the focused button of a lesson
 * disappears. The heading is no button, so a key that is still held cannot skip a scene or show a hint.
 */
function useStoryFocus(box: RefObject<HTMLElement | null>, lab: Lab): void {
  const focused = document.activeElement; // before this render changes the document
  const focusHeading = (): void => box.current?.querySelector('h2')?.focus({ preventScroll: true });
  useLayoutEffect(() => {
    const isLost = document.activeElement === document.body || focused?.matches(':disabled');
    if (lab.lesson && isLost && focused !== document.body) focusHeading();
  });
  useLayoutEffect(() => {
    if (lab.lesson && lab.window === null && !document.activeElement?.closest('aside, footer')) focusHeading();
  }, [lab.lesson, lab.isAsking]);
}

function Details({ lab, detail }: { lab: Lab; detail: string }): JSX.Element {
  const { lesson, verdict, breakage, hasHint, isJudging } = lab;
  if (breakage) return <Notice kind="broken" title="Lesson interrupted." text={breakage.text} />;
  const hasDetail = lesson?.question.given ? verdict?.kind !== 'correct' : !verdict && !isJudging && !hasHint;
  const progress = lab.player.isPlaying ? 'The lab is watching what the cluster does.' : 'Press Play for the verdict.';
  return (
    <>
      {hasDetail && <p>{detail}</p>}
      {isJudging && <Notice kind="judging" title="Checking…" text={progress} />}
      {verdict && (
        <Notice kind={verdict.kind} title={verdict.kind === 'correct' ? 'Correct.' : 'Not yet.'} text={verdict.text} />
      )}
      {hasHint && (
        <p>
          <b>Hint:</b> {lesson?.question.hint}
        </p>
      )}
    </>
  );
}

function Notice({ kind, title, text }: { kind: string; title: string; text: string }): JSX.Element {
  return (
    <p class={`verdict ${kind}`}>
      <b>{title}</b> <span>{text}</span>
    </p>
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
      <button type="button" class="main" onClick={() => lab.startLesson(LESSONS[0]!)}>
        Start the tour
      </button>
      <button type="button" disabled={victim === undefined} onClick={kill}>
        Kill a primary
      </button>
    </>
  );
}

function LessonButtons({ lab, lesson }: { lab: Lab; lesson: Lesson }): JSX.Element {
  return (
    <>
      <button type="button" data-repeats disabled={lab.progress.scene === 0} onClick={() => lab.previousScene()}>
        Back
      </button>
      {lab.isAsking ? <QuestionButtons lab={lab} lesson={lesson} /> : <SceneButton lab={lab} />}
      <button type="button" class="quiet exit" aria-label="Exit lesson" onClick={() => lab.exitLesson()}>
        Exit
      </button>
    </>
  );
}

function SceneButton({ lab }: { lab: Lab }): JSX.Element {
  const { breakage, player } = lab;
  if (breakage)
    return (
      <button type="button" class="main" onClick={() => lab.restartScene(breakage)}>
        Restart scene
      </button>
    );
  return (
    <button type="button" class={player.isPlaying ? '' : 'main'} onClick={() => lab.playOrPause()}>
      {player.isPlaying ? 'Pause' : 'Continue'}
    </button>
  );
}

function QuestionButtons({ lab, lesson }: { lab: Lab; lesson: Lesson }): JSX.Element {
  const next = LESSONS[LESSONS.indexOf(lesson) + 1];
  const exercise = EXERCISES.find((one) => one.lesson === lesson.name);
  const isSolved = lab.verdict?.kind === 'correct';
  return (
    <>
      {!isSolved && (
        <button type="button" onClick={() => (lab.hasHint ? lab.showSolution(lesson) : lab.showHint())}>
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
        onClick={() => (next ? lab.startLesson(next) : lab.show('lessons'))}
      >
        {next ? 'Next lesson' : 'All lessons'}
      </button>
      {!isSolved && lab.answeredAtMs !== null && (
        <button type="button" class={lab.verdict ? 'main' : ''} onClick={() => lab.tryAgain(lesson)}>
          Try again
        </button>
      )}
    </>
  );
}
