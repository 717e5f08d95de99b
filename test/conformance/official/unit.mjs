/**
 * Runs one unit of the official suite against one server, and parses the output of the harness.
 *
 *    [ok]: SET and GET an item (1 ms)            passed
 *    [err]: DEL all keys in tests/unit/…         failed; the details follow, up to the next bracket
 *    [exception]: Executing test client: …       the unit was aborted
 *    [skip]: …   [ignore]: …                     not run: on the skip list, or tagged for another mode
 *
 * `--durable` turns an exception in a test into a failure of that test, so one unknown command does not abort the unit.
 * A unit that exceeds its time limit is killed with all its processes.
 */
import { join } from 'node:path';
import { clearLogs, findCrashReports } from './crash-reports.mjs';
import { runGroup } from '../../support/harness.mjs';

/**
 * With `port` 0, the harness starts its own servers on the worker's ports. `skip` lists test names to skip, and
 * `flags` are extra arguments for the harness.
 * @returns {Promise<{ passed: string[], failed: { name: string, why: string }[], skipped: string[], ignored: string[],
 *   ending: string, seconds: number, timedOut: boolean, crashReports: { log: string, text: string }[],
 *   logs: { dir: string, output: string } }>}
 */
export async function runUnit({ workDir, unit, port, worker, limitMs, skip, flags = [] }) {
  const args = ['tests/test_helper.tcl', '--single', unit, '--durable', '--dont-clean'];
  if (port !== 0) args.push('--host', '127.0.0.1', '--port', String(port));
  args.push('--baseport', String(worker.basePort), '--portcount', String(worker.portCount), '--clients', '1');
  args.push('--timeout', String(Math.ceil(limitMs / 1000)), ...flags);
  for (const name of skip) args.push('--skiptest', name);
  const env = { ...process.env, TERM: 'dumb', LC_ALL: 'C.UTF-8' };
  const tmp = join(workDir, 'tests/tmp');
  clearLogs(tmp);
  const { text, timedOut, seconds } = await runGroup('tclsh', args, { cwd: workDir, env, limitMs });
  const parsed = readOutput(text);
  if (timedOut) parsed.ending = `stopped after ${Math.round(limitMs / 1000)} s, last test: ${parsed.last}`;
  const crashReports = findCrashReports(unit, tmp);
  return { ...parsed, seconds, timedOut, crashReports, logs: { dir: tmp, output: text } };
}

/** Parses the harness output into lists of test names. A test may print dots before its result. */
export function readOutput(text) {
  const parsed = { passed: [], failed: [], skipped: [], ignored: [], ending: '', last: 'none' };
  let failure = null;
  let isComplete = false;
  for (const line of text.split('\n')) {
    const mark = /^\.*\[(ok|err|skip|ignore|exception|TIMEOUT)\]: (.*)$/.exec(line);
    if (line.includes('The End')) isComplete = true;
    if (line.startsWith('*** [err]')) break; // the summary repeats the failures
    if (!mark) {
      if (/^\[[0-9a-z/ ]+\]:/i.test(line) || isComplete) failure = null;
      if (failure) failure.why += `${line}\n`;
      continue;
    }
    failure = null;
    const [, kind, rest] = mark;
    if (kind === 'ok') parsed.passed.push((parsed.last = rest.replace(/ \(\d+ ms\)$/, '')));
    else if (kind === 'skip') parsed.skipped.push(rest);
    else if (kind === 'ignore') parsed.ignored.push(rest);
    else if (kind === 'err')
      parsed.failed.push((failure = { name: rest.replace(/ in tests\/\S+\.tcl$/, ''), why: '' }));
    else parsed.ending = failure ? parsed.ending : (parsed.ending = `${kind}: ${rest}`);
    if (kind === 'err') parsed.last = failure.name;
  }
  if (!isComplete && parsed.ending === '') parsed.ending = 'ended without a word';
  return parsed;
}

/**
 * Parses the output of `./runtest-cluster`: lines `12:01:02> name: OK`. Progress output (dots, W) may precede the OK.
 */
export function readInstances(text) {
  const passed = [];
  const failed = [];
  let open = null;
  for (const raw of text.split('\n')) {
    const line = raw.replace(/\u001b\[[0-9;]*m/g, '');
    const began = /^\d\d:\d\d:\d\d> (.*?): ?(.*)$/.exec(line);
    if (began) open = { name: nameOf(line), why: '' };
    // A failed assertion leaves its unit with an error that has no message, which newer harnesses report as well.
    if (open === null && failed.length > 0 && line.trim() === 'FAILED: caught an error in the test') continue;
    if (open === null && !/FAILED|runtime error/.test(line)) continue;
    if (/(^|[\s.W])OK$/.test(line) && open !== null) {
      passed.push(open.name);
      open = null;
    } else if (/FAILED|runtime error/.test(line)) {
      failed.push({ name: open?.name ?? 'outside of a check', why: line });
      open = null;
    } else if (open !== null) open.why += `${line}\n`;
  }
  if (open !== null) failed.push({ name: open.name, why: `ended within it: ${open.why.slice(-600)}` });
  return { passed, failed };
}

/** Extracts the test name, which ends at the first `: ` after the timestamp. */
function nameOf(line) {
  const rest = line.slice('12:01:02> '.length).replace(/: OK$/, ': ');
  const at = rest.indexOf(': ');
  return (at < 0 ? rest : rest.slice(0, at)).trim();
}
