/** Imitates a busy machine for the servers that this process has started, directly or through a harness. Linux only. */
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

const SERVER = /^(redis-server|valkey-server|sextet|node)/;
/** The share of the servers that are suspended in each round. */
const SHARE = 0.5;

/** Returns undefined if the process that `action` refers to has exited. */
function unlessExited(action) {
  try {
    return action();
  } catch (error) {
    if (!['ENOENT', 'ESRCH'].includes(error.code)) throw error;
  }
}

const read = (pid, file) => unlessExited(() => readFileSync(`/proc/${pid}/${file}`, 'utf8')) ?? '';

function descendantsOf(pid) {
  const children = read(pid, `task/${pid}/children`).split(' ').filter(Boolean).map(Number);
  return children.flatMap((child) => [child, ...descendantsOf(child)]);
}

/**
 * Suspends random servers for up to `maxMs` at a time, until this process exits.
 *
 * A server that a test has suspended is left alone. But a test that sends SIGSTOP during a stall is undone by the
 * SIGCONT here, so the failure of such a test proves nothing.
 */
export async function stallServers(maxMs) {
  const pause = (ref) => sleep(Math.random() * maxMs, undefined, { ref });
  const isRunningServer = (pid) => SERVER.test(read(pid, 'comm')) && !read(pid, 'stat').includes(') T ');
  for (;;) {
    const stalled = descendantsOf(process.pid).filter((pid) => Math.random() < SHARE && isRunningServer(pid));
    for (const pid of stalled) unlessExited(() => process.kill(pid, 'SIGSTOP'));
    await pause(stalled.length > 0);
    for (const pid of stalled) unlessExited(() => process.kill(pid, 'SIGCONT'));
    await pause(false);
  }
}
