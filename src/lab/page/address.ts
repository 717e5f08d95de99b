/**
 * The address of the page holds the run and its moment, so that whoever gets it sees the same. It follows when time
 * stands, and a new one that is put there opens.
 */
import { linkOf, readLink } from '../../sim/playback/link.js';
import { FIRST_PLOT, type Lab } from './lab.js';

/** Browsers allow some hundred changes in half a minute. */
const PAUSE_MS = 400;

export function followAddress(lab: Lab): void {
  let timer = 0;
  const write = (): void => {
    timer = 0;
    if (lab.player.isPlaying || lab.player.isSeeking) return;
    const written = `#${linkOf(lab.plot, Math.floor(lab.player.atMs))}`;
    if (written !== location.hash) history.replaceState(null, '', written);
  };
  // The event has the address as it was put there; by now `write` may have replaced it.
  addEventListener('hashchange', ({ newURL }) => void openAddress(lab, new URL(newURL).hash));
  void openAddress(lab, location.hash).then(() =>
    lab.onChange(() => {
      if (timer === 0) timer = window.setTimeout(write, PAUSE_MS);
    }),
  );
}

async function openAddress(lab: Lab, hash: string): Promise<void> {
  if (hash.length < 2) return lab.open(FIRST_PLOT);
  const link = readLink(hash);
  if (!('wrong' in link)) await lab.open(link.plot, link.atMs);
  const wrong = 'wrong' in link ? link.wrong : lab.problem && `The run of this link cannot begin: ${lab.problem}`;
  if (wrong === null) return;
  await lab.open(FIRST_PLOT);
  lab.fail(wrong);
}
