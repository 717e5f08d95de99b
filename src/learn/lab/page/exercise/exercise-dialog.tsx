/** An exercise: the task on the left, and the editor with its result on the right. A phone stacks them. */
import type { JSX } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import { GROUND_RULES } from '../../../exercises/catalogue.js';
import type { Exercise } from '../../../exercises/types.js';
import { Dialog } from '../dialog.js';
import type { Lab } from '../lab.js';
import { useScrollIntoView } from '../scroll-into-view.js';
import { Editor } from './editor.js';
import { Prose } from './prose.js';
import { Result } from './result.js';
import type { ExerciseSession } from './session.js';

export function ExerciseDialog({ lab, session }: { lab: Lab; session: ExerciseSession }): JSX.Element {
  const { exercise, grader } = session;
  useLayoutEffect(() => {
    grader.load();
    return () => grader.stop();
  }, [grader]);
  return (
    <Dialog title={`Exercise: ${exercise.title}`} onClose={() => lab.show(null)}>
      <div class="exercise">
        <div class="task">
          <Task exercise={exercise} />
          <Hints session={session} />
        </div>
        <div class="work">
          <Editor key={exercise.name} session={session} />
          {!lab.course.isSaved && (
            <p class="bad">This browser refuses to store your code. Copy it before you close the page.</p>
          )}
          <Result lab={lab} session={session} />
          {session.report?.outcome !== 'passed' && <p class="muted">{GROUND_RULES}</p>}
        </div>
      </div>
    </Dialog>
  );
}

function Task({ exercise: { task, inputs, returns } }: { exercise: Exercise }): JSX.Element {
  return (
    <>
      {task.map((text) => (
        <p key={text}>
          <Prose text={text} />
        </p>
      ))}
      <h3>Inputs</h3>
      <dl>
        {inputs.map(({ name, type, meaning }) => (
          <div key={name}>
            <dt>
              <code>{name}</code> <small>{type}</small>
            </dt>
            <dd>
              <Prose text={meaning} />
            </dd>
          </div>
        ))}
      </dl>
      <p>
        <b>Returns:</b> <Prose text={returns} />
      </p>
    </>
  );
}

function Hints({ session }: { session: ExerciseSession }): JSX.Element {
  const { shownHints, exercise } = session;
  const hasMore = shownHints < exercise.hints.length;
  const box = useScrollIntoView(shownHints > 0 ? String(shownHints) : null);
  const showHint = (): void => {
    if (hasMore) session.showHint();
  };
  return (
    <section ref={box} class="hints" aria-label="Hints">
      <ol aria-live="polite">
        {exercise.hints.slice(0, shownHints).map((text) => (
          <li key={text}>
            <Prose text={text} />
          </li>
        ))}
      </ol>
      {/* With `disabled`, the button would lose the focus after the last hint. */}
      <button type="button" aria-disabled={!hasMore} onClick={showHint}>
        {hasMore ? `Show hint ${shownHints + 1} of ${exercise.hints.length}` : 'No more hints'}
      </button>
    </section>
  );
}
