/** Connects the page to a live cluster. */
import type { LiveBackend } from '../../live-backend.js';
import { DEFAULT_SCENARIO, Lab } from '../lab.js';

/** Creates a lab that follows the snapshots pushed by a live backend. */
export function followLive(live: LiveBackend): Lab {
  const lab = new Lab(live);
  live.onSnapshot = (atMs) => lab.player.seek(atMs);
  void lab.open(DEFAULT_SCENARIO);
  return lab;
}

/**
 * A browser does not load the page again if only the fragment changes, as it does when `sextet lab` has restarted on
 * the same port. The page chooses its backend once, so it reloads whenever either address is that of a live cluster.
 */
export function reloadForLiveAddress(): void {
  addEventListener('hashchange', (event) => {
    if (![event.oldURL, event.newURL].some((url) => url.includes('#live='))) return;
    event.stopImmediatePropagation();
    location.reload();
  });
}
