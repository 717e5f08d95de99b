/**
 * Measures event-loop delay inside a server. Load it with NODE_OPTIONS.
 *
 * Each SIGUSR2 writes `max p99.9 gc cpu`, in ms since the previous signal, to the file named by LOOP_DELAY_FILE. `cpu`
 * is the CPU time of the longest iteration, which does not depend on other load. It is available only on Linux.
 */
const { openSync, readSync, writeFileSync } = require('node:fs');
const { monitorEventLoopDelay, PerformanceObserver } = require('node:perf_hooks');

const file = process.env.LOOP_DELAY_FILE;
const RESOLUTION_MS = 1;
const NS_A_MS = 1e6;

/** Returns a function that reads this thread's CPU time in ms. */
function stopwatch() {
  try {
    const stat = openSync(`/proc/self/task/${process.pid}/schedstat`, 'r');
    const text = Buffer.alloc(64);
    return () => Number(text.toString('latin1', 0, readSync(stat, text, 0, text.length, 0)).split(' ')[0]) / NS_A_MS;
  } catch {
    return () => 0;
  }
}

if (file !== undefined && process.argv[1]?.includes('sextet-server')) {
  const delays = monitorEventLoopDelay({ resolution: RESOLUTION_MS });
  let longestGc = 0;
  new PerformanceObserver((list) => {
    for (const { duration } of list.getEntries()) longestGc = Math.max(longestGc, duration);
  }).observe({ entryTypes: ['gc'] });
  const cpuMs = stopwatch();
  let longestTurn = 0;
  let before = cpuMs();
  const turn = () => {
    const now = cpuMs();
    longestTurn = Math.max(longestTurn, now - before);
    before = now;
    setImmediate(turn);
  };
  setImmediate(turn);
  delays.enable();
  process.on('SIGUSR2', () => {
    const ms = (ns) => Math.max(0, ns / NS_A_MS - RESOLUTION_MS).toFixed(1);
    const wall = `${ms(delays.max)} ${ms(delays.percentile(99.9))} ${longestGc.toFixed(1)}`;
    writeFileSync(file, `${wall} ${longestTurn.toFixed(1)}`);
    delays.reset();
    longestGc = longestTurn = 0;
  });
}
