/**
 * Keeps the URL fragment in sync with the run, or with the exercise whose editor is open. The fragment is updated while
 * playback is paused and after each action, so a reload loses none. A link pasted into the address bar is opened.
 */
import { exerciseLinkOf, readExerciseLink } from '../../sim/exercises/link.js';
import { readLessonLink } from '../../sim/lessons/link.js';
import { linkOf, readLink } from '../../sim/playback/link.js';
import { DEFAULT_SCENARIO, type Lab } from './lab.js';

/** The minimum interval between URL updates. Browsers limit history updates to about 100 per 30 seconds. */
const PAUSE_MS = 400;

export function followAddress(lab: Lab): void {
  let timer = 0;
  let written = { scenario: lab.scenario, at: Number.NEGATIVE_INFINITY };
  const write = (): void => {
    const { scenario, player } = lab;
    if (scenario === written.scenario && (player.isPlaying || player.isSeeking)) return;
    if (scenario !== written.scenario) written = { scenario, at: performance.now() };
    const session = lab.window === 'exercise' ? lab.session : null;
    const hash = `#${session ? exerciseLinkOf(session.exercise) : linkOf(scenario, player.targetMs)}`;
    if (hash !== location.hash) history.replaceState(null, '', hash);
  };
  const onChange = (): void => {
    if (lab.scenario !== written.scenario && performance.now() - written.at >= PAUSE_MS) write();
    if (timer !== 0) return;
    timer = window.setTimeout(() => {
      timer = 0;
      write();
    }, PAUSE_MS);
  };
  // Use the URL from the event, because `write` may already have replaced `location.hash`.
  addEventListener('hashchange', ({ newURL }) => void openAddress(lab, new URL(newURL).hash));
  void openAddress(lab, location.hash).then(() => {
    written.scenario = lab.scenario;
    lab.onChange(onChange);
  });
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
