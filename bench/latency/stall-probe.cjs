/**
 * Runs inside a server (`node --require`) and records every time that a 1 ms timer fires late.
 *
 * Each record includes how long the thread ran and how long it waited for a CPU, according to Linux. Times are
 * monotonic microseconds, as in V8's profiler. The records are written at exit.
 */
const { openSync, readSync, writeFileSync } = require('node:fs');

const EVERY_US = 1000;
const NOTED_FROM_US = 1000;

const schedule = openSync('/proc/thread-self/schedstat', 'r');
const line = Buffer.alloc(128);
const stalls = [];

function look() {
  process.cpuUsage(); // updates the kernel's counters, which otherwise date from its last tick
  const [ran, queued] = line.toString('latin1', 0, readSync(schedule, line, 0, line.length, 0)).split(' ');
  return { at: Number(process.hrtime.bigint() / 1000n), ran: ran / 1000, queued: queued / 1000 };
}

let last = look();
setInterval(() => {
  const now = look();
  const late = now.at - last.at - EVERY_US;
  if (late > NOTED_FROM_US)
    stalls.push({ from: last.at, to: now.at, late, ran: now.ran - last.ran, queued: now.queued - last.queued });
  last = now;
}, EVERY_US / 1000).unref();

process.on('exit', () => writeFileSync('stalls.json', JSON.stringify(stalls)));
