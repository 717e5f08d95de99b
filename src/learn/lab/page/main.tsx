/**
 * The entry point of the page. It opens the live cluster or the lab link given in the URL fragment. Without a fragment,
 * it opens the default scenario.
 */
import { render } from 'preact';
import type { LiveBackend } from '../live-backend.js';
import { WorkerBackend } from '../worker-backend.js';
import { followAddress } from './address.js';
import { Lab } from './lab.js';
import { followLive, reloadForLiveAddress } from './live/follow.js';
import { Page } from './page.js';
import { ignoreRepeats } from './repeats.js';

function start(live: LiveBackend | null): void {
  const lab = live ? followLive(live) : new Lab(new WorkerBackend());
  render(<Page lab={lab} />, document.getElementById('page')!);
  if (!live) followAddress(lab);
}

ignoreRepeats();
reloadForLiveAddress();
// A simulation does not download the live backend.
if (location.hash.startsWith('#live='))
  void import('../live-backend.js').then(({ LiveBackend, transportFor }) => {
    const transport = transportFor(location.hash);
    start(transport && new LiveBackend(transport));
  });
else start(null);
