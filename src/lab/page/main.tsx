/**
 * The entry point of the page. It opens the live cluster or the lab link given in the URL fragment. Without a fragment,
 * it opens the default scenario.
 */
import { render } from 'preact';
import { LiveBackend, transportFor } from '../live-backend.js';
import { WorkerBackend } from '../worker-backend.js';
import { followAddress } from './address.js';
import { DEFAULT_SCENARIO, Lab } from './lab.js';
import { Page } from './page.js';

const transport = transportFor(location.hash);
const lab = transport ? watching(new LiveBackend(transport)) : new Lab(new WorkerBackend());
render(<Page lab={lab} />, document.getElementById('page')!);
if (transport) void lab.open(DEFAULT_SCENARIO);
else followAddress(lab);

/** Creates a lab that follows the snapshots pushed by a live backend. */
function watching(live: LiveBackend): Lab {
  const lab = new Lab(live);
  const lost = 'The connection to the cluster was lost. Is `sextet lab` still running?';
  live.onSnapshot = (atMs) => {
    if (lab.problem === lost) lab.problem = null;
    lab.player.seek(atMs);
  };
  live.onDisconnect = () => lab.fail(lost);
  return lab;
}
