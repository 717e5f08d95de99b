/** Finds the crash reports in the logs of an official unit's servers. baseline.mjs fails the unit for each. */
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';

/** Splits a log before each crash report, and before V8's last words when the heap is full. */
const BEFORE_REPORT = /^(?=.*BUG REPORT START|FATAL ERROR: )/m;
const REPORT_START = /BUG REPORT START|^FATAL ERROR: /m;
/** `restart_server` can rename `stdout` to `stdout.TIME.PID`. The harness `instances.tcl` uses the other two names. */
const LOG_NAME = /^(std(out|err)(\.|$)|(log|err)\.txt$)/;
const QUOTED_LINES = 12;

/** The units that crash a server on purpose, with the causes that they use. Any other cause still fails them. */
const INTENDED_CRASHES = {
  'integration/logging': /crashed by signal: (6|11)\b|ASSERTION FAILED/,
};

/** @returns {{ log: string, text: string }[]} the first lines of each report in `text` that `unit` does not intend */
export function crashReportsIn(unit, log, text) {
  if (!REPORT_START.test(text)) return [];
  return text
    .split(BEFORE_REPORT)
    .filter((part) => REPORT_START.test(part))
    .map((part) => part.replace(/(BUG REPORT END[^\n]*).*/s, '$1').trimEnd())
    .map((part) => ({ log, text: part.split('\n', QUOTED_LINES).join('\n') }))
    .filter((report) => !INTENDED_CRASHES[unit]?.test(report.text));
}

/** @returns {string[]} the paths of the servers' logs, relative to `dir` */
export const findLogs = (dir) => readdirSync(dir, { recursive: true }).filter((path) => LOG_NAME.test(basename(path)));

/** Searches every log below `dir`. Call it after the servers have ended, because a shutdown can crash too. */
export function findCrashReports(unit, dir) {
  return findLogs(dir).flatMap((path) => crashReportsIn(unit, path, readFileSync(join(dir, path), 'latin1')));
}

/** Deletes what the servers of the previous unit have left in `dir`, so that it cannot fail the next one. */
export function clearLogs(dir) {
  for (const name of readdirSync(dir)) rmSync(join(dir, name), { recursive: true, force: true, maxRetries: 3 });
}
