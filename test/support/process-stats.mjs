// @ts-check
/** CPU time and memory of another process, from /proc. Linux only. */
import { readFileSync } from 'node:fs';

/**
 * User plus system time since the process started, in clock ticks of 10 ms.
 * @param {number} pid
 */
export function cpuTicks(pid) {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1].split(' ');
  return Number(fields[11]) + Number(fields[12]);
}

/**
 * @param {number} pid
 * @param {string} [field] `RssAnon` is the part that no other process shares.
 */
export function residentKiB(pid, field = 'VmRSS') {
  return Number.parseInt(readFileSync(`/proc/${pid}/status`, 'utf8').split(`${field}:`)[1], 10);
}
