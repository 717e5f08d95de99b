/**
 * Shows the list of lessons and the current lesson's text. Playback pauses at each new scene until the student
 * continues.
 */
import type { JSX } from 'preact';
import type { Lesson } from '../../../sim/lessons/lesson.js';
import { LESSONS } from '../../../sim/lessons/table.js';
import { Dialog } from '../dialog.js';
import { useScrollIntoView } from '../scroll-into-view.js';
import type { Lab } from '../lab.js';

export function LessonList({ lab, onClose }: { lab: Lab; onClose: () => void }): JSX.Element {
  const begin = ({ name, setup }: Lesson): void => {
    onClose();
    void lab.open({ ...setup, lesson: name, steps: [] });
  };
  return (
    <Dialog title="Lessons" onClose={onClose}>
      <ol class="lessons">
        {LESSONS.map((lesson) => (
          <li key={lesson.name}>
            <button type="button" aria-current={lab.scenario.lesson === lesson.name} onClick={() => begin(lesson)}>
              <b>{lesson.title}</b>
              <span class="muted">{lesson.summary}</span>
            </button>
          </li>
        ))}
      </ol>
    </Dialog>
  );
}

export function LessonText({ lab }: { lab: Lab }): JSX.Element | null {
  const lesson = LESSONS.find(({ name }) => name === lab.scenario.lesson);
  const at = lab.scene;
  const box = useScrollIntoView(`${lesson?.name} ${at}`);
  if (lesson === undefined) return null;
  const { scenes, title, question } = lesson;
  const { isPlaying } = lab.player;
  const isOver = at >= scenes.length;
  return (
    <section ref={box} class="lesson" aria-label={`Lesson: ${title}`}>
      <h2>
        {title} <span class="muted">{isOver ? 'exercise' : `${at + 1} of ${scenes.length}`}</span>
        {!isOver && (
          <button type="button" class={isPlaying ? '' : 'main'} onClick={() => lab.playOrPause()}>
            {isPlaying ? 'Pause' : 'Continue'}
          </button>
        )}
      </h2>
      <p aria-live="polite">{isOver ? question.text : scenes[at]?.text}</p>
    </section>
  );
}
