/**
 * Keeps the URL fragment in sync with the run, or with the exercise whose editor is open. The fragment is updated while
 * playback is paused, and a link pasted into the address bar is opened.
 */
import { exerciseLinkOf, readExerciseLink } from '../../sim/exercises/link.js';
import { readLessonLink } from '../../sim/lessons/link.js';
import { linkOf, readLink } from '../../sim/playback/link.js';
import { DEFAULT_SCENARIO, type Lab } from './lab.js';

/** The minimum interval between URL updates. Browsers limit history updates to about 100 per 30 seconds. */
const PAUSE_MS = 400;

export function followAddress(lab: Lab): void {
  let timer = 0;
  const write = (): void => {
    timer = 0;
    if (lab.player.isPlaying || lab.player.isSeeking) return;
    const session = lab.window === 'exercise' ? lab.session : null;
    const written = `#${session ? exerciseLinkOf(session.exercise) : linkOf(lab.scenario, Math.floor(lab.player.atMs))}`;
    if (written !== location.hash) history.replaceState(null, '', written);
  };
  // Use the URL from the event, because `write` may already have replaced `location.hash`.
  addEventListener('hashchange', ({ newURL }) => void openAddress(lab, new URL(newURL).hash));
  void openAddress(lab, location.hash).then(() =>
    lab.onChange(() => {
      if (timer === 0) timer = window.setTimeout(write, PAUSE_MS);
    }),
  );
}

async function openAddress(lab: Lab, hash: string): Promise<void> {
  if (lab.window === 'exercise') lab.show(null);
  if (hash.length < 2) return lab.open(DEFAULT_SCENARIO).then(() => lab.autoplay());
  const link = readExerciseLink(hash) ?? readLessonLink(hash) ?? readLink(hash);
  if ('lesson' in link) return lab.startLesson(link.lesson);
  if ('exercise' in link) {
    lab.openExercise(link.exercise);
    return lab.open(DEFAULT_SCENARIO);
  }
  if (!('wrong' in link)) await lab.open(link.scenario, link.atMs);
  const wrong = 'wrong' in link ? link.wrong : lab.problem && `Cannot start the run of this link: ${lab.problem}`;
  if (wrong === null) return;
  await lab.open(DEFAULT_SCENARIO);
  lab.fail(wrong);
}
