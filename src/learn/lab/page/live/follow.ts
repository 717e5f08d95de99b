/** Connects the page to a live cluster. */
import type { LiveAction } from '../../../playback/types.js';
import type { LiveBackend } from '../../live-backend.js';
import { DEFAULT_SCENARIO, Lab } from '../lab.js';

class LiveLab extends Lab {
  constructor(private readonly live: LiveBackend) {
    super(live);
  }

  /** A real cluster goes on during an action, so neither the picture nor the next action waits for it. */
  override async act(...actions: readonly LiveAction[]): Promise<boolean> {
    this.problem = null;
    try {
      return await this.live.perform(actions);
    } catch (error) {
      this.fail(error);
      return false;
    }
  }

  override clearFaults(): Promise<boolean> {
    const stopped = this.snapshot?.nodes.filter(({ process }) => process === 'dead') ?? [];
    return this.act({ kind: 'heal' }, ...stopped.map(({ name }): LiveAction => ({ kind: 'start', node: name })));
  }
}

/** Creates a lab that follows the snapshots pushed by a live backend. */
export function followLive(live: LiveBackend): Lab {
  const lab = new LiveLab(live);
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
