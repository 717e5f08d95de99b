/**
 * Makes Node on Linux look like Node on macOS: `NODE_OPTIONS="--require $PWD/test/platforms/like-macos.cjs"`.
 * The platform is `darwin`, /proc is missing, little memory is free, and open() locks with O_EXLOCK. A port can be
 * shared (shared-port.cjs), and npm's shell is bash. Other programs, such as ps and lsof, remain those of Linux.
 */
const childProcess = require('node:child_process');
const fs = require('node:fs');
const os = require('node:os');
require('./shared-port.cjs');

process.env.npm_config_script_shell ??= '/bin/bash';

/** These choose native code by the platform, so they must see the real one. */
const NATIVE = /^node:|node_modules\/@?(esbuild|rolldown|rollup|lightningcss|biomejs|typescript|tsx|vite)\//;
const O_EXLOCK = 0x20;
const { spawn, spawnSync } = childProcess;
const realPlatform = process.platform;

function platform() {
  const { prepareStackTrace, stackTraceLimit } = Error;
  Object.assign(Error, { prepareStackTrace: (_, [caller]) => caller?.getFileName() ?? '', stackTraceLimit: 1 });
  const trace = {};
  Error.captureStackTrace(trace, platform);
  const file = trace.stack;
  Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  return NATIVE.test(file) ? realPlatform : 'darwin';
}
Object.defineProperty(process, 'platform', { get: platform, configurable: true });
os.platform = platform;
os.type = () => 'Darwin';

// macOS fills unused memory with caches, and libuv does not count them as free.
os.freemem = () => Math.floor(os.totalmem() / 200);
process.availableMemory &&= os.freemem;
process.constrainedMemory &&= () => 0;

const hidden = (path) => (typeof path === 'string' && /^\/proc(\/|$)/.test(path) ? `/nonexistent${path}` : path);
const TAKES_PATH = /^(access|exists|l?stat|open|opendir|readdir|readFile|readlink|realpath|writeFile)(Sync)?$/;
for (const api of [fs, fs.promises]) {
  for (const name of Object.keys(api).filter((key) => TAKES_PATH.test(key))) {
    api[name] = new Proxy(api[name], { apply: (real, self, [path, ...rest]) => real.call(self, hidden(path), ...rest) });
  }
}

const { openSync } = fs;
fs.openSync = (path, flags, mode) => {
  if (typeof flags !== 'number' || !(flags & O_EXLOCK)) return openSync(path, flags, mode);
  const file = openSync(path, flags & ~O_EXLOCK, mode);
  if (spawnSync('flock', ['-x', '-n', '3'], { stdio: ['ignore', 'ignore', 'ignore', file] }).status === 0) return file;
  fs.closeSync(file);
  throw Object.assign(new Error(`EAGAIN: resource temporarily unavailable, open '${path}'`), { code: 'EAGAIN' });
};

// The development server is started without NODE_OPTIONS, but must see the same platform as its users.
childProcess.spawn = (program, args, options) => {
  const isCleared = options?.env && options.env.NODE_OPTIONS === undefined;
  const env = { ...options?.env, NODE_OPTIONS: `--require ${JSON.stringify(__filename)}` };
  return spawn(program, args, isCleared ? { ...options, env } : options);
};

require('node:module').syncBuiltinESMExports();
