/**
 * The Web Worker that runs the simulation. The worker only responds to calls, so virtual time advances only on request.
 */
import { LESSONS } from '../sim/lessons/table.js';
import { luaFrom } from '../sim/playback/lua.js';
import { PlaybackHost } from './playback-host.js';
import type { Call } from './worker-backend.js';

/** scripts/build-lab.mjs copies this file from the Lua package. */
const LUA = new URL('lua51.wasm', import.meta.url);

const ready = fetch(LUA)
  .then((response) => response.arrayBuffer())
  .then((bytes) => new PlaybackHost({ lessons: LESSONS, lua: luaFrom(bytes) }));

addEventListener('message', ({ data }: MessageEvent<Call>) => {
  ready.then(
    (host) => postMessage(host.handle(data)),
    (error: unknown) => postMessage({ id: data.id, problem: `Cannot load ${LUA}: ${error}` }),
  );
});
