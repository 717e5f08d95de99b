/**
 * Detects when a foreground command should stop: on a signal, or when its parent process exits. The parent is watched
 * because a test runner or `npm start` that is killed cannot forward the signal.
 */
import { closeLostTerminals } from '../server/machine.js';
import { commandLineOf, processInfo } from '../system/processes.js';
import { isAlive } from '../deploy/up/launch.js';

const STOP_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGBREAK'] as const;
/**
 * Signals within this interval count as one Ctrl-C. Under npm, the signal arrives twice: once from the terminal and
 * once forwarded by npm.
 */
const SAME_KEYPRESS_MS = 500;
const PARENT_POLL_MS = 500;

/**
 * Installs handlers for the stop signals and returns an AbortController. The first signal aborts the controller to
 * request a graceful stop. Only a second SIGINT exits the process immediately: a closed terminal or a repeated SIGTERM
 * must not kill nodes that are saving.
 */
export function catchStopSignals(): AbortController {
  const controller = new AbortController();
  let interruptedAt: number | undefined;
  const onSignal = (signal: NodeJS.Signals): void => {
    if (signal === 'SIGINT') {
      interruptedAt ??= performance.now();
      if (performance.now() - interruptedAt > SAME_KEYPRESS_MS) process.exit(1);
    }
    controller.abort();
  };
  closeLostTerminals();
  for (const signal of STOP_SIGNALS) process.on(signal, onSignal);
  return controller;
}

/** Calls `callback` when the parent process has exited. */
export function onParentExit(callback: () => void): void {
  const before = watchedAncestors();
  if (before.length === 0) return; // the parent has already exited, so this process runs in the background
  const timer = setInterval(() => {
    if (process.ppid === before[0] && before.slice(1).every(isAlive)) return;
    clearInterval(timer);
    callback();
  }, PARENT_POLL_MS);
  timer.unref();
}

/**
 * Returns the PIDs of the ancestors whose exit should stop this process, starting with its parent.
 *
 *     test runner ─▶ npm ─▶ … ─▶ sextet      the parent, npm and the test runner
 *     shell       ─▶ npm ─▶ … ─▶ sextet      the parent and npm, so that `npx sextet up &` outlives its script
 *     any process ─▶ sextet                  that process
 *
 * The distance to npm varies: bash, the `sh` of macOS, replaces itself with its only command, and a script may use a
 * wrapper such as cross-env.
 */
function watchedAncestors(): number[] {
  const parent = process.ppid;
  if (parent <= INIT_PID) return [];
  if (process.env.npm_command === undefined) return [parent];
  let npm = parent;
  while (npm > INIT_PID && !isPackageManager(npm)) npm = parentOf(npm);
  // A script runner with an unknown name is probably the parent of the script's shell, and may itself run under npm.
  const runner = isShell(parent) ? parentOf(parent) : 0;
  const caller = npm > INIT_PID ? parentOf(npm) : 0;
  const isCallerWatched = caller > INIT_PID && !isShell(caller);
  return [parent, runner, npm, isCallerWatched ? caller : 0].filter((pid) => pid > INIT_PID);
}

function parentOf(pid: number): number {
  return processInfo(pid)?.parent ?? 0;
}

function isPackageManager(pid: number): boolean {
  const line = commandLineOf(pid);
  return PACKAGE_MANAGER.test(line) && !SHELL.test(line);
}

/** Reads the command line, because Linux names the shell of an executable script after the script. */
function isShell(pid: number): boolean {
  return SHELL.test(commandLineOf(pid));
}

const INIT_PID = 1;
/** Matches a title such as `npm start`, and a command line such as `node /usr/lib/pnpm.cjs start`. */
const PACKAGE_MANAGER = /(^|\/)(npm|npx|pnpm|pnpx|yarn|bun|bunx)(-cli)?(\.[cm]?js)?( |$)/;
/** The name of a login shell starts with a hyphen. */
const SHELL = /^-?(\S*\/)?(ba|da|z|k|fi|a|c|tc)?sh( |$)/;
