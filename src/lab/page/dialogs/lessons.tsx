/** The numbered list of lessons. */
import type { JSX } from 'preact';
import type { Lesson } from '../../../sim/lessons/lesson.js';
import { LESSONS } from '../../../sim/lessons/table.js';
import { Dialog } from '../dialog.js';
import type { Lab } from '../lab.js';

export function LessonList({ lab, onClose }: { lab: Lab; onClose: () => void }): JSX.Element {
  const begin = (lesson: Lesson): void => {
    onClose();
    void lab.startLesson(lesson);
  };
  return (
    <Dialog title="Lessons" onClose={onClose}>
      <ol class="lessons">
        {LESSONS.map((lesson, at) => (
          <li key={lesson.name}>
            <button type="button" aria-current={lab.scenario.lesson === lesson.name} onClick={() => begin(lesson)}>
              <span class="number" aria-hidden="true">
                {at + 1}
              </span>
              <b>{lesson.title}</b>
              <span class="muted">{lesson.summary}</span>
            </button>
          </li>
        ))}
      </ol>
    </Dialog>
  );
}
