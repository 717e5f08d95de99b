/**
 * Keeps the URL fragment in sync with the run, or with the exercise whose editor is open. The fragment is updated while
 * playback is paused and after each action, so a reload loses none. A link pasted into the address bar is opened.
 */
import { exerciseLinkOf, readExerciseLink } from '../../exercises/link.js';
import { readLessonLink } from '../../lessons/link.js';
import { linkOf, readLink } from '../../playback/link.js';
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
    writeAddress(lab);
  };
  const onChange = (): void => {
    if (lab.scenario !== written.scenario && performance.now() - written.at >= PAUSE_MS) write();
    if (timer !== 0) return;
    timer = window.setTimeout(() => {
      timer = 0;
      write();
    }, PAUSE_MS);
  };
  // The dialog of an exercise changes the address at once. A link to the exercise that has just been closed would
  // otherwise equal the address, and following it would raise no event.
  let session = sessionOf(lab);
  let isFollowingLink = false;
  lab.onChange(() => {
    if (sessionOf(lab) !== session && !isFollowingLink) writeAddress(lab);
    session = sessionOf(lab);
  });
  const follow = (hash: string): Promise<void> => {
    isFollowingLink = true;
    const opened = openAddress(lab, hash); // opens or closes the dialog before it returns
    isFollowingLink = false;
    return opened;
  };
  // Use the URL from the event, because `write` may already have replaced `location.hash`.
  addEventListener('hashchange', ({ newURL }) => void follow(new URL(newURL).hash));
  void follow(location.hash).then(() => {
    written.scenario = lab.scenario;
    lab.onChange(onChange);
  });
}

function sessionOf(lab: Lab): Lab['session'] {
  return lab.window === 'exercise' ? lab.session : null;
}

function writeAddress(lab: Lab): void {
  const session = sessionOf(lab);
  const hash = `#${session ? exerciseLinkOf(session.exercise) : linkOf(lab.scenario, lab.player.targetMs)}`;
  if (hash !== location.hash) history.replaceState(null, '', hash);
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
