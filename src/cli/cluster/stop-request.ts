/**
 * Detects when a foreground command should stop: on a signal, or when its parent process exits. The second case is
 * needed because a killed test runner or `npm start` cannot forward a signal.
 */
import { readFileSync } from 'node:fs';

const STOP_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGBREAK'] as const;
/** npm forwards a Ctrl-C that the terminal has already delivered. Signals this close together count as one. */
const SAME_KEYPRESS_MS = 500;
const LOOK_AT_PARENT_MS = 500;

/** The first signal aborts the returned controller for a graceful stop. A second signal exits immediately. */
export function catchStopSignals(): AbortController {
  const controller = new AbortController();
  let askedAt = 0;
  const onSignal = () => {
    const now = performance.now();
    if (controller.signal.aborted && now - askedAt > SAME_KEYPRESS_MS) process.exit(1);
    if (!controller.signal.aborted) askedAt = now;
    controller.abort();
  };
  for (const signal of STOP_SIGNALS) process.on(signal, onSignal);
  return controller;
}

/** Calls `callback` when the parent process has exited. */
export function whenParentGoes(callBack: () => void): void {
  const before = parents();
  if (before.length === 0) return; // the parent has already exited, so this process runs in the background
  const timer = setInterval(() => {
    if (parents().join() === before.join()) return;
    clearInterval(timer);
    callBack();
  }, LOOK_AT_PARENT_MS);
  timer.unref();
}

/**
 * Returns the PIDs of the ancestors whose exit should stop this process. An exit shows as a change in this list,
 * because an orphaned process is reparented.
 *
 *     test runner ─▶ npm ─▶ sh ─▶ sextet      all three
 *     shell       ─▶ npm ─▶ sh ─▶ sextet      npm and sh, so that `npx sextet up &` outlives its script
 *     any process ─▶ sextet                   that process
 */
function parents(): number[] {
  const found: number[] = [];
  const links = process.env.npm_command === undefined ? 1 : LINKS_UNDER_NPM;
  for (let pid = process.ppid; pid > FIRST_PROCESS && found.length < links; pid = lookUp(pid).parent) {
    if (found.length === LINKS_UNDER_NPM - 1 && SHELL.test(lookUp(pid).name)) break;
    found.push(pid);
  }
  return found;
}

const FIRST_PROCESS = 1;
const LINKS_UNDER_NPM = 3;
const SHELL = /^(ba|da|z|k|fi|a)?sh$/;

function lookUp(pid: number): { name: string; parent: number } {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
    const end = stat.lastIndexOf(')');
    return { name: stat.slice(stat.indexOf('(') + 1, end), parent: Number(stat.slice(end + 2).split(' ')[1]) };
  } catch {
    return { name: '', parent: 0 }; // without /proc, only the direct parent is watched
  }
}
