/**
 * Implements process control for DEBUG and SHUTDOWN (block, crash, exit) and handles signals. Simulated nodes do not
 * use this file.
 *
 * A shutdown signal that arrives before the node has been created exits the process immediately. On POSIX systems,
 * SIGHUP and SIGALRM are ignored.
 */
import { closeSync } from 'node:fs';
import { isatty } from 'node:tty';
import type { Machine } from '../node/machine.js';
import type { ShutdownSignal } from '../node/admin/shutdown.js';

/** `die` writes the crash report. `cleanUp` removes the pid file and the Unix socket. */
export function realMachine(die: (error: unknown) => never, cleanUp: () => void): Machine {
  const never = new Int32Array(new SharedArrayBuffer(4));
  return {
    block: (ms) => void Atomics.wait(never, 0, 0, ms), // never notified, so it sleeps for `ms`
    ...(process.platform === 'win32' ? {} : { suspend: () => void process.kill(process.pid, 'SIGSTOP') }),
    crash: (what) => die(new Error(what)),
    cleanUp,
    exit: (code) => process.exit(code),
  };
}

/**
 * The exit code that a shell shows when SIGUSR1 kills Redis. We handle this signal because Node's default action is to
 * start its inspector, which is open to anyone who can connect.
 */
const ENDED_BY_SIGUSR1 = 128 + 10;

let watchesTerminals = false;

/**
 * Closes the descriptors of disconnected terminals at exit. Node resets each open terminal on exit, and aborts if a
 * terminal has been disconnected.
 */
export function closeLostTerminals(): void {
  if (watchesTerminals) return; // a descriptor must not be closed twice
  watchesTerminals = true;
  const terminals = [0, 1, 2].filter(isatty);
  process.on('exit', () => {
    for (const file of terminals) if (!isatty(file)) closeSync(file);
  });
}

/** Installs the signal handlers. Returns a function that registers the callback for shutdown signals. */
export function installSignalHandlers(): (receive: (signal: ShutdownSignal) => void) => void {
  let receive: (signal: ShutdownSignal) => void = () => process.exit(0);
  closeLostTerminals();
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
