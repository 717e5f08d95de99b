/**
 * Keeps the URL fragment in sync with the run. The fragment is updated while playback is paused, and a link pasted into
 * the address bar is opened.
 */
import { linkOf, readLink } from '../../sim/playback/link.js';
import { DEFAULT_SCENARIO, type Lab } from './lab.js';

/** The minimum interval between URL updates. Browsers limit history updates to about 100 per 30 seconds. */
const PAUSE_MS = 400;

export function followAddress(lab: Lab): void {
  let timer = 0;
  const write = (): void => {
    timer = 0;
    if (lab.player.isPlaying || lab.player.isSeeking) return;
    const written = `#${linkOf(lab.scenario, Math.floor(lab.player.atMs))}`;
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
  if (hash.length < 2) return lab.open(DEFAULT_SCENARIO).then(() => lab.autoplay());
  const link = readLink(hash);
  if (!('wrong' in link)) await lab.open(link.scenario, link.atMs);
  const wrong = 'wrong' in link ? link.wrong : lab.problem && `Cannot start the run of this link: ${lab.problem}`;
  if (wrong === null) return;
  await lab.open(DEFAULT_SCENARIO);
  lab.fail(wrong);
}
