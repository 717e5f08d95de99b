/**
 * LATENCY DOCTOR: summarises the recorded latency events and gives advice.
 *
 * The line for each event has Redis' format. The advice is specific to sextet, because much of Redis' advice concerns
 * forks, allocators and huge pages.
 */
import type { LatencyEvent, LatencySample } from '../../commands/server/latency.js';

/** The inputs to the report besides the events: the relevant settings and the current time. */
export interface DoctorContext {
  readonly thresholdMs: number;
  readonly nowSeconds: number;
  /** The value of `slowlog-log-slower-than`, in µs. */
  readonly slowerThan: number;
}

type Advice = (context: DoctorContext) => string;

const LARGE_KEYS =
  'Large values are slow to read or write in full, delete, expire or evict. Split the frequently used ones. ' +
  'UNLINK and the lazyfree-lazy-* directives free values in the background.';

const BUSY_DISK =
  'The disk could not keep up with the AOF. Check for competing writes from a snapshot, a rewrite or another ' +
  'process. "no-appendfsync-on-rewrite yes" skips fsync while this server saves or rewrites.';
const FSYNC_POLICY =
  '"appendfsync always" makes clients wait for the disk. "everysec" is much faster and loses at most two seconds.';
const SLOW_FILE_SYSTEM = 'A stat or rename call was slow. Check whether the file system is slow or overloaded.';

const ADVICE: ReadonlyMap<string, readonly Advice[]> = new Map([
  ['command', [aboutSlowLog, () => LARGE_KEYS]],
  ['aof-write-pending-fsync', [() => BUSY_DISK]],
  ['aof-write-active-child', [() => BUSY_DISK]],
  ['aof-write-alone', [() => BUSY_DISK]],
  ['aof-fsync-always', [() => FSYNC_POLICY, () => BUSY_DISK]],
  ['aof-fstat', [() => SLOW_FILE_SYSTEM]],
  ['aof-rename', [() => SLOW_FILE_SYSTEM]],
  [
    'fast-command',
    [
      () =>
        'Constant-time commands were slow, so the process was probably not scheduled. Check the system load, swapping ' +
        'and other processes on this core. `redis-cli --intrinsic-latency 100` measures the latency of the machine. ' +
        'Garbage collection can also contribute: check the process size in INFO memory.',
    ],
  ],
  [
    'expire-cycle',
    [
      () =>
        'Many keys expired at the same time. Add random jitter to their TTLs, or lower active-expire-effort, which ' +
        'keeps expired keys in memory slightly longer.',
      () => LARGE_KEYS,
    ],
  ],
  ['active-defrag-cycle', [() => 'Compaction delayed commands. Lower active-defrag-cycle-max.']],
  ['expire-del', [() => LARGE_KEYS]],
  ['eviction-del', [() => LARGE_KEYS]],
  [
    'eviction-cycle',
    [
      () =>
        'Many keys were evicted at once, because maxmemory was lowered or large values were written. Lower maxmemory ' +
        'in small steps. maxmemory-eviction-tenacity controls how long eviction may delay clients.',
      () => LARGE_KEYS,
    ],
  ],
]);

function aboutSlowLog({ slowerThan, thresholdMs }: DoctorContext): string {
  const wanted = `CONFIG SET slowlog-log-slower-than ${thresholdMs * 1000}`;
  if (slowerThan < 0) return `The slow log is disabled. Run ${wanted} to record the slow commands.`;
  if (slowerThan > thresholdMs * 1000)
    return `The slow log threshold is too high to record all of these commands. Run ${wanted} to lower it.`;
  return 'Run SLOWLOG GET to see the slow commands.';
}

export function diagnose(events: readonly LatencyEvent[], context: DoctorContext): string {
  if (events.length === 0 && context.thresholdMs === 0)
    return 'The latency monitor is off. CONFIG SET latency-monitor-threshold <milliseconds> turns it on.\n';
  if (events.length === 0)
    return `No event has taken ${context.thresholdMs} ms or longer since latency monitoring started.\n`;
  let text = 'Latency spikes were recorded for these events:\n\n';
  const advice = new Set<string>();
  events.forEach((event, i) => {
    text += `${i + 1}. ${describe(event, context.nowSeconds)}\n`;
    for (const advise of ADVICE.get(event.name) ?? []) advice.add(advise(context));
  });
  if (advice.size > 0) text += '\nAdvice:\n\n';
  for (const words of advice) text += `- ${words}\n`;
  return text;
}

function describe({ name, samples, worstMs }: LatencyEvent, nowSeconds: number): string {
  const count = samples.length;
  const average = Math.floor(sum(samples, ({ ms }) => ms) / count);
  const deviation = Math.floor(sum(samples, ({ ms }) => Math.abs(average - ms)) / count);
  const period = (Math.max(1, nowSeconds - (samples[0]?.at ?? nowSeconds)) / count).toFixed(2);
  const spikes = `${count} spikes of ${average} ms on average (+/- ${deviation} ms), one every ${period} s`;
  return `${name}: ${spikes}. The longest ever took ${worstMs} ms.`;
}

function sum(samples: readonly LatencySample[], of: (sample: LatencySample) => number): number {
  return samples.reduce((total, sample) => total + of(sample), 0);
}
