/**
 * The Web Worker that runs the simulation. The worker only responds to calls, so virtual time advances only on request.
 */
import { LESSONS } from '../sim/lessons/table.js';
import { luaFrom } from '../sim/playback/lua.js';
import { PlaybackHost } from './playback-host.js';
import type { Call } from './worker-backend.js';

/** scripts/build-lab.mjs copies this file from the Lua package. */
const LUA = new URL('lua51.wasm', import.meta.url);

let lua: ReturnType<typeof luaFrom> | undefined;
/** The reason why Lua could not be loaded during the current call. The node that needed it has crashed. */
let problem: string | null = null;

/**
 * Downloads Lua when a node runs its first script, because most visits never need it. A node cannot wait in the middle
 * of a command, so the request is synchronous. It blocks only this worker.
 */
function loadLua(): ReturnType<typeof luaFrom> {
  try {
    const request = new XMLHttpRequest();
    request.open('GET', LUA, false);
    request.responseType = 'arraybuffer';
    request.send();
    if (request.status !== 200) throw new Error(`HTTP status ${request.status}`);
    return luaFrom(request.response);
  } catch (error) {
    problem = `Cannot load ${LUA}: ${error}. Reload the page.`;
    throw error;
  }
}

const host = new PlaybackHost({ lessons: LESSONS, lua: () => (lua ??= loadLua()) });

addEventListener('message', ({ data }: MessageEvent<Call>) => {
  const result = host.handle(data);
  postMessage(problem === null ? result : { id: data.id, problem });
  problem = null;
});
