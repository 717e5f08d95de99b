/**
 * The Web Worker that runs the simulation. The worker only responds to calls, so virtual time advances only on request.
 */
import { LESSONS } from '../lessons/table.js';
import type { luaFrom } from '../playback/lua.js';
import { type Service, type ServiceName, serviceNameOf } from '../playback/services/service.js';
import { download, takeDownloadFailure } from './download.js';
import { PlaybackHost } from './playback-host.js';
import type { Call, CallResult } from './worker-backend.js';

/** scripts/build-lab.mjs copies this file from the Lua package. */
const LUA = new URL('lua51.wasm', import.meta.url);
const SERVICE_MODULES: Readonly<Record<ServiceName, () => Promise<{ SERVICE: Service }>>> = {
  sentinel: () => import('../playback/services/sentinel.js'),
  proxy: () => import('../playback/services/proxy.js'),
};

/** Finds every command that needs Lua, also if it is typed with escapes. A false match only costs a download. */
const MAY_NEED_LUA = /eval|script|function|fcall|\\/i;

let compileLua: typeof luaFrom;
let lua: ReturnType<typeof luaFrom> | undefined;
const services: Partial<Record<ServiceName, Service>> = {};
const host = new PlaybackHost({ lessons: LESSONS, lua: () => (lua ??= download(LUA, compileLua)), services });

async function handle(call: Call): Promise<CallResult> {
  const name = call.method === 'open' ? serviceNameOf(...call.args) : null;
  try {
    if (name !== null) services[name] ??= (await SERVICE_MODULES[name]()).SERVICE;
    if (MAY_NEED_LUA.test(JSON.stringify(call.args).replaceAll("'", '')))
      compileLua ??= (await import('../playback/lua.js')).luaFrom;
  } catch (error) {
    return { id: call.id, problem: `Cannot load the ${name ?? 'Lua libraries'}: ${error}. Reload the page.` };
  }
  const result = host.handle(call);
  const problem = takeDownloadFailure();
  return problem === null ? result : { id: call.id, problem };
}

/** Calls that arrive during a download wait for it, so results keep the order of their calls. */
let queue = Promise.resolve();

addEventListener('message', ({ data }: MessageEvent<Call>) => {
  queue = queue.then(async () => postMessage(await handle(data)));
});
