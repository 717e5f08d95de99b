/** The course: its chapters, their lessons and the student's progress. */
import type { JSX } from 'preact';
import type { Lesson } from '../../../sim/lessons/lesson.js';
import { COURSE, LESSONS } from '../../../sim/lessons/table.js';
import { Dialog } from '../dialog.js';
import type { Lab } from '../lab.js';
import type { LessonStatus } from '../story/course-progress.js';

const LABELS: Readonly<Record<LessonStatus, string>> = { started: 'Started', shown: 'Answer shown', solved: 'Solved' };

export function LessonList({ lab, onClose }: { lab: Lab; onClose: () => void }): JSX.Element {
  const statusOf = ({ name }: Lesson): LessonStatus | undefined => lab.course.statusOf(name);
  const solvedIn = (lessons: readonly Lesson[]): number => lessons.filter((one) => statusOf(one) === 'solved').length;
  const reset = (): void => {
    if (!confirm('Reset your progress in all lessons?')) return;
    for (const { name } of LESSONS) lab.course.reset(name);
    lab.changed();
  };
  return (
    <Dialog title="Lessons" onClose={onClose}>
      <div class="course">
        <progress aria-label="Solved lessons" value={solvedIn(LESSONS)} max={LESSONS.length} />
        <span>{`${solvedIn(LESSONS)} of ${LESSONS.length} solved`}</span>
        <button type="button" disabled={!LESSONS.some(statusOf)} onClick={reset}>
          Reset
        </button>
      </div>
      {!lab.course.isSaved && <p class="bad">This browser blocks storage, so closing the page resets your progress.</p>}
      {COURSE.map(({ title, summary, lessons }) => (
        <div key={title} class="chapter">
          <h3>
            {title} <small class="muted">{`${solvedIn(lessons)} of ${lessons.length}`}</small>
          </h3>
          <p>{summary}</p>
          <ol class="lessons">
            {lessons.map((lesson) => (
              <Entry key={lesson.name} lab={lab} lesson={lesson} onClose={onClose} />
            ))}
          </ol>
        </div>
      ))}
    </Dialog>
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
