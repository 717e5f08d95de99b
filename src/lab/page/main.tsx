/** The entry point. It opens the live cluster or the link in the URL fragment, or else a default cluster. */
import { render } from 'preact';
import { LiveSpectacle, surroundingsOf } from '../live-spectacle.js';
import { WorkerSpectacle } from '../worker-spectacle.js';
import { followAddress } from './address.js';
import { FIRST_PLOT, Lab } from './lab.js';
import { Page } from './page.js';

const surroundings = surroundingsOf(location.hash);
const lab = surroundings ? watching(new LiveSpectacle(surroundings)) : new Lab(new WorkerSpectacle());
render(<Page lab={lab} />, document.getElementById('page')!);
if (surroundings) void lab.open(FIRST_PLOT);
else followAddress(lab);

/** Creates a lab that follows the snapshots pushed by a live backend. */
function watching(live: LiveSpectacle): Lab {
  const lab = new Lab(live);
  const lost = 'The connection to the cluster was lost. Is `sextet lab` still running?';
  live.onPicture = (atMs) => {
    if (lab.problem === lost) lab.problem = null;
    lab.player.seek(atMs);
  };
  live.onLoss = () => lab.fail(lost);
  return lab;
}
