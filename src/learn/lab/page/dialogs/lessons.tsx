/** The course: its chapters, their lessons and exercises, and the student's progress. */
import type { JSX } from 'preact';
import { EXERCISES } from '../../../exercises/catalogue.js';
import type { Exercise } from '../../../exercises/types.js';
import type { Lesson } from '../../../lessons/lesson.js';
import { COURSE, LESSONS } from '../../../lessons/table.js';
import { Dialog } from '../dialog.js';
import type { Lab } from '../lab.js';
import { keyOf, type LessonStatus } from '../story/course-progress.js';

const LABELS: Readonly<Record<LessonStatus, string>> = { started: 'Started', shown: 'Answer shown', solved: 'Solved' };

export function LessonList({ lab, onClose }: { lab: Lab; onClose: () => void }): JSX.Element {
  const statusOf = ({ name }: Lesson): LessonStatus | undefined => lab.course.statusOf(name);
  const solvedIn = (lessons: readonly Lesson[]): number => lessons.filter((one) => statusOf(one) === 'solved').length;
  const exercises = EXERCISES.map((exercise) => lab.course.statusOf(keyOf(exercise)));
  const reset = (): void => {
    if (!confirm('Reset your progress in all lessons and exercises? Your code is kept.')) return;
    for (const { name } of LESSONS) lab.course.reset(name);
    for (const exercise of EXERCISES) lab.course.reset(keyOf(exercise));
    lab.changed();
  };
  return (
    <Dialog title="Lessons" onClose={onClose}>
      <div class="course">
        <progress aria-label="Solved lessons" value={solvedIn(LESSONS)} max={LESSONS.length} />
        <span>{`${solvedIn(LESSONS)} of ${LESSONS.length} solved`}</span>
        <button type="button" disabled={!LESSONS.some(statusOf) && !exercises.some(Boolean)} onClick={reset}>
          Reset
        </button>
      </div>
      <p class="muted">
        In an exercise, you write a rule and the cluster runs it. You have solved{' '}
        {exercises.filter((status) => status === 'solved').length} of {EXERCISES.length}.
      </p>
      {!lab.course.isSaved && <p class="bad">This browser blocks storage, so closing the page resets your progress.</p>}
      {COURSE.map(({ title, summary, lessons }) => (
        <div key={title} class="chapter">
          <h3>
            {title} <small class="muted">{`${solvedIn(lessons)} of ${lessons.length}`}</small>
          </h3>
          <p>{summary}</p>
          <ol class="lessons">
            {lessons.flatMap((lesson) => [
              <Entry key={lesson.name} lab={lab} lesson={lesson} onClose={onClose} />,
              ...EXERCISES.filter((one) => one.lesson === lesson.name).map((exercise) => (
                <ExerciseEntry key={keyOf(exercise)} lab={lab} exercise={exercise} />
              )),
            ])}
          </ol>
        </div>
      ))}
      <Project />
    </Dialog>
  );
}

/** Only the site has the manual beside the lab. The command writes the same pages. */
function Project(): JSX.Element {
  const { home } = document.body.dataset;
  const title = 'Build your own cluster node';
  return (
    <section>
      <h3>Project: {home === undefined ? title : <a href={`${home}project.html`}>{title}</a>}</h3>
      <p>
        After the lessons, write a node that joins a real cluster and wins an election. To get the instructions and a
        starter, run <code>sextet project start my-node --language js</code>, or use <code>python</code> as the
        language.
      </p>
    </section>
  );
}

function ExerciseEntry({ lab, exercise }: { lab: Lab; exercise: Exercise }): JSX.Element {
  const status = lab.course.statusOf(keyOf(exercise));
  return (
    <li class={`exercise-entry ${status ?? ''}`}>
      <button type="button" onClick={() => lab.openExercise(exercise)}>
        <span class="number" aria-hidden="true">
          {'{ }'}
        </span>
        Exercise: {exercise.title} {status && <small>{LABELS[status]}</small>}
      </button>
    </li>
  );
}

function Entry({ lab, lesson, onClose }: { lab: Lab; lesson: Lesson; onClose: () => void }): JSX.Element {
  const status = lab.course.statusOf(lesson.name);
  const begin = (): void => {
    onClose();
    void lab.startLesson(lesson);
  };
  return (
    <li class={status}>
      <button type="button" aria-current={lab.scenario.lesson === lesson.name} onClick={begin}>
        <span class="number" aria-hidden="true">
          {LESSONS.indexOf(lesson) + 1}
        </span>
        <b>
          {lesson.title} {status && <small>{LABELS[status]}</small>}
        </b>
        <span class="muted">{lesson.summary}</span>
      </button>
    </li>
  );
}
