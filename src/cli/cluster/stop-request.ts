/**
 * Detects when a foreground command should stop: on a signal, or when its parent process exits. The parent is watched
 * because a test runner or `npm start` that is killed cannot forward the signal.
 */
import { closeLostTerminals } from '../../server/machine.js';
import { processInfo } from '../../tools/running/processes.js';
import { isAlive } from '../../tools/up/launch.js';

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
 * Returns the PIDs of the ancestors whose exit should stop this process.
 *
 *     test runner ─▶ npm ─▶ sh ─▶ sextet      all three
 *     shell       ─▶ npm ─▶ sh ─▶ sextet      npm and sh, so that `npx sextet up &` outlives its script
 *     any process ─▶ sextet                   that process
 */
function watchedAncestors(): number[] {
  const found: number[] = [];
  const depth = process.env.npm_command === undefined ? 1 : DEPTH_UNDER_NPM;
  for (let pid = process.ppid; pid > INIT_PID && found.length < depth; pid = processInfo(pid)?.parent ?? 0) {
    if (found.length === DEPTH_UNDER_NPM - 1 && SHELL.test(processInfo(pid)?.name ?? '')) break;
    found.push(pid);
  }
  return found;
}

const INIT_PID = 1;
const DEPTH_UNDER_NPM = 3;
const SHELL = /^(ba|da|z|k|fi|a)?sh$/;
