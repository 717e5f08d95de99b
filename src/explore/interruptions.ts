/**
 * Names the running case when a search in the test's process ends from outside. The test runner no longer waits for
 * the result then, so the report goes to stderr.
 *
 * Signals are not watched: with a listener, Ctrl-C could not end a function that retries in a busy loop.
 */
import { writeSync } from 'node:fs';
import type { EmbeddedCluster } from '../embed/in-process/cluster.js';
import type { EmbeddedServer } from '../embed/in-process/server.js';
import { errorLines } from './report.js';

const STDERR = 2;

export function watchInterruptions(
  whole: EmbeddedServer | EmbeddedCluster,
  interrupt: (reason: string) => string,
  checkOwned: () => void,
  position: () => string,
): () => void {
  let isWatching = true;
  const report = (reason: string): void => {
    if (!isWatching) return;
    stop();
    print(`\nsextet: ${interrupt(reason)}\n\n`);
  };
  const onExit = (): void => report('the process exited');
  const named = new Set<string>();
  const onUncaught = (error: unknown): void => {
    const text = `an uncaught error (${errorLines(error)[0]}). A client needs a listener for its 'error' event`;
    // A handler decides whether the error is fatal. A test runner's fails the test, whose fixture then takes over.
    const isHandled = process.listenerCount('uncaughtException') > 0 || process.hasUncaughtExceptionCaptureCallback();
    if (!isHandled) report(`of ${text}`);
    else if (!named.has(text)) print(`\nsextet: In ${position()}, explore() saw ${text}.\n\n`);
    named.add(text);
  };
  const onTakeover = (method: string): void =>
    report(`${method}() was called. If the test has timed out, give it more time, or set budgetMs`);
  const stop = (): void => {
    // A later search may own `onClose` by now.
    if (isWatching) whole.onClose = null;
    isWatching = false;
    process.off('exit', onExit).off('uncaughtExceptionMonitor', onUncaught);
  };
  process.on('exit', onExit).on('uncaughtExceptionMonitor', onUncaught);
  whole.onClose = () => onTakeover('close');
  // The search has installed this hook, and removes it at its end.
  const { onRestore } = whole.snapshots;
  whole.snapshots.onRestore = (snapshot) => {
    onRestore?.(snapshot);
    try {
      checkOwned();
    } catch {
      onTakeover('restore');
    }
  };
  return stop;
}

/** The stream of a worker thread is asynchronous, and loses its output at an exit. */
function print(text: string): void {
  try {
    writeSync(STDERR, text);
  } catch {
    process.stderr.write(text); // a full pipe
  }
}
