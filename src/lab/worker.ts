/**
 * The worker in which the cluster runs. It does one call after the other, and tells nothing by itself: time passes when
 * the page looks.
 */
import { LESSONS } from '../sim/lessons/table.js';
import { luaFrom } from '../sim/playback/lua.js';
import { ShowHost } from './show-host.js';
import type { Call } from './worker-spectacle.js';

/** The build finds this file in its package, see scripts/build-lab.mjs. */
const LUA = new URL('lua51.wasm', import.meta.url);

const ready = fetch(LUA)
  .then((response) => response.arrayBuffer())
  .then((bytes) => new ShowHost({ lessons: LESSONS, lua: luaFrom(bytes) }));

addEventListener('message', ({ data }: MessageEvent<Call>) => {
  ready.then(
    (host) => postMessage(host.answer(data)),
    (error: unknown) => postMessage({ id: data.id, problem: `${LUA} cannot be loaded: ${error}` }),
  );
});
