/** The headline of a run that plays the recorded answers of an exercise. Such a run executes no student code. */
import type { JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import type { Exercise } from '../../../exercises/types.js';
import type { Lab } from '../lab.js';
import { narrationOf } from '../story/narration.js';
import { timeText } from '../time/format.js';

export function ReplayHeadline({ lab, exercise }: { lab: Lab; exercise: Exercise }): JSX.Element {
  const { failure, player } = lab;
  const box = useRef<HTMLElement>(null);
  // The button that started the replay has gone with its dialog.
  useLayoutEffect(() => {
    if (failure) box.current?.focus();
  }, [failure]);
  const skipTo = (atMs: number): void => {
    player.pause();
    player.seek(atMs);
  };
  return (
    <section ref={box} tabIndex={-1} class="story asking replay" aria-label="Replay">
      <div aria-live="polite">
        <small>
          <b>Exercise: {exercise.title}</b> · {failure?.situation ?? 'recorded answers'}
        </small>
        <h2 class={failure ? 'bad' : ''}>{failure?.harm ?? narrationOf(lab).text}</h2>
        <p>
          {failure
            ? `The run pauses on this harm at ${timeText(failure.atMs)}.`
            : 'No code runs here: inputs without a recorded answer get sextet’s rule.'}{' '}
          <span class="decision">◆</span> in the timeline and the event log marks each decision that differs from
          sextet’s.
        </p>
      </div>
      <div class="next">
        <button type="button" class="main" onClick={() => lab.openExercise(exercise)}>
          {lab.session?.exercise === exercise ? 'Back to your code' : 'Open the exercise'}
        </button>
        {failure && (
          <button type="button" onClick={() => skipTo(failure.atMs)}>
            Go to the harm
          </button>
        )}
        <button type="button" class="quiet exit" aria-label="Exit exercise" onClick={() => void lab.exitLesson()}>
          Exit
        </button>
      </div>
    </section>
  );
}
