/**
 * Pauses TurboFan, V8's top tier, while a new server process has a light load. Such a load spends its time on I/O, so
 * the code of the tier below, Maglev, is nearly as fast, and TurboFan would take a fifth of the node's CPU time
 * (benchmark: whole-cluster). A fixed higher threshold would also delay pipelined loads, which need the top tier.
 *
 * The flags affect the whole process, so an embedded server must not set them. Node.js makes no promise about flags
 * that change at run time, so they are set only on the tested lines.
 */
import { setFlagsFromString } from 'node:v8';
import type { Node } from '../node/node.js';

/** Earlier lines run without Maglev. */
const NODE_LINES = { oldest: 24, newest: 26 };
/** Without the budget checks, a function that Maglev compiles during the pause could never reach the top tier. */
const PAUSE = '--force-emit-interrupt-budget-checks --no-turbofan';
const RESUME = '--turbofan --no-force-emit-interrupt-budget-checks';
const CHECK_MS = 100;
/** An idle server keeps the default flags, because code caches fit only those. */
const COMMANDS_PER_MS = { least: 0.5, most: 50 };
/** This many commands in each read from a client come from pipelines or scripts. */
const PIPELINE_DEPTH = 10;
const SATURATED_CPU_SHARE = 0.8;
/** TurboFan takes about a second and saves about a tenth, so by this CPU time it would have paid for itself. */
const PAYBACK_MS = 10_000;

interface Usage {
  readonly atMs: number;
  readonly cpuMs: number;
  readonly commands: number;
  readonly clientReads: number;
}

export function shouldPauseTopTier(before: Usage, now: Usage): boolean {
  const rateOf = (name: keyof Usage): number => (now[name] - before[name]) / (now.atMs - before.atMs);
  const isLight = rateOf('commands') >= COMMANDS_PER_MS.least && rateOf('commands') < COMMANDS_PER_MS.most;
  const isPipelined = rateOf('clientReads') > 0 && rateOf('commands') >= PIPELINE_DEPTH * rateOf('clientReads');
  return isLight && !isPipelined && rateOf('cpuMs') < SATURATED_CPU_SHARE && now.cpuMs < PAYBACK_MS;
}

function hasUsualTiers(): boolean {
  const { versions, execArgv, config, env } = process;
  const line = Number.parseInt(versions.node, 10);
  if (line < NODE_LINES.oldest || line > NODE_LINES.newest) return false;
  if (versions.bun || versions.deno || versions.electron) return false;
  const isTuned = /turbo|maglev|jitless|lite.mode|[-_]opt\b|optimizing/.test([...execArgv, env.NODE_OPTIONS].join(' '));
  return !isTuned && Boolean(Reflect.get(config.variables, 'v8_enable_maglev'));
}

export function delayTopTier({ host, dispatcher, requestHandler }: Node): void {
  if (!hasUsualTiers()) return;
  const measure = (): Usage => {
    const { user, system } = host.process.cpu();
    const cpuMs = (user + system) * 1000;
    return { atMs: host.monotonicMs(), cpuMs, commands: dispatcher.processed, clientReads: requestHandler.reads };
  };
  let before = measure();
  let isPaused: boolean | undefined; // DEBUG RESTART may have ended another node during a pause
  const timer = host.every(CHECK_MS, () => {
    const now = measure();
    const shouldPause = shouldPauseTopTier(before, now);
    if (shouldPause !== isPaused) setFlagsFromString(shouldPause ? PAUSE : RESUME);
    if (now.cpuMs >= PAYBACK_MS) timer.cancel();
    [before, isPaused] = [now, shouldPause];
  });
}
