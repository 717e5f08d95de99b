/**
 * The process, as far as a node may command it: to stand still, to crash, to end. And the signals that it hands on.
 *
 * DEBUG and SHUTDOWN need it; a node in a simulated world has none. Before the node is there, and for a server that
 * only prints its version, a signal ends the process at once. A terminal that goes away, or an alarm, ends nothing.
 */
import { closeSync } from 'node:fs';
import { isatty } from 'node:tty';
import type { Machine } from '../node/machine.js';
import type { ShutdownSignal } from '../node/admin/shutdown.js';

/** `die` writes the crash report, `tidy` removes the files of the process. */
export function realMachine(die: (error: unknown) => never, cleanUp: () => void): Machine {
  const never = new Int32Array(new SharedArrayBuffer(4));
  return {
    block: (ms) => void Atomics.wait(never, 0, 0, ms), // nothing ever notifies: it lasts as long as it should
    crash: (what) => die(new Error(what)),
    cleanUp,
    exit: (code) => process.exit(code),
  };
}

/**
 * Exit code for SIGUSR1, as a shell shows it: the signal ends Redis. Node would open its debugger, for anyone who can
 * reach it.
 */
const ENDED_BY_SIGUSR1 = 128 + 10;

/**
 * Closes terminals that are gone: Node resets terminals at its end, aborts if one is gone, and leaves closed ones
 * alone.
 */
function forgetLostTerminals(): void {
  const terminals = [0, 1, 2].filter(isatty);
  process.on('exit', () => {
    for (const file of terminals) if (!isatty(file)) closeSync(file);
  });
}

/** Returns the way to hand signals on. */
export function followSignals(): (receive: (signal: ShutdownSignal) => void) => void {
  let receive: (signal: ShutdownSignal) => void = () => process.exit(0);
  forgetLostTerminals();
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, () => receive(signal));
  if (process.platform === 'win32') {
    // Windows has no SIGTERM. It sends SIGHUP when the console closes and kills the process a few seconds later.
    for (const signal of ['SIGHUP', 'SIGBREAK'] as const) process.on(signal, () => receive('SIGTERM'));
  } else {
    for (const signal of ['SIGHUP', 'SIGALRM'] as const) process.on(signal, () => {});
    process.on('SIGUSR1', () => process.exit(ENDED_BY_SIGUSR1));
  }
  return (receiver) => {
    receive = receiver;
  };
}
