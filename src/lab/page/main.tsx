/**
 * The entry point of the page. It opens the live cluster or the lab link given in the URL fragment. Without a fragment,
 * it opens the default scenario.
 */
import { render } from 'preact';
import { LiveBackend, transportFor } from '../live-backend.js';
import { WorkerBackend } from '../worker-backend.js';
import { followAddress } from './address.js';
import { Lab } from './lab.js';
import { followLive, reloadForLiveAddress } from './live/follow.js';
import { Page } from './page.js';
import { ignoreRepeats } from './repeats.js';

const transport = transportFor(location.hash);
const lab = transport ? followLive(new LiveBackend(transport)) : new Lab(new WorkerBackend());
render(<Page lab={lab} />, document.getElementById('page')!);
ignoreRepeats();
reloadForLiveAddress();
if (!transport) followAddress(lab);
