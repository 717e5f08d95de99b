/**
 * Runs parts (see `test/parts.mjs`) under time limits, counts their results and ends their leftover processes.
 *
 * This is the one place that counts jobs, because tests with short timeouts fail on an overloaded machine. A part
 * counts as one job, even if it uses threads. A part with workers of its own runs alone, and is told how many to start.
 */
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { closeSync, mkdirSync, openSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join, relative } from 'node:path';

const KILL_GRACE_MS = 20_000;

const SUMMARY = /^\d+ passed, \d+ failed\r?$|^ +Tests +\d.*$/gm;
const FAILURE_LINE = /^ *(FAIL|failed|left|first:) |^seed \d+, |NOT CAUGHT/;
/** Printed by `skipRun` if the machine lacks a privilege. */
const SKIPPED = /^SKIPPED: .*/m;
/** Lines that the summary repeats even if their part has passed. */
const NOTICES = /^(SKIPPED|SECOND RUN): .*/gm;
const EXCERPT_LINES = 40;
const CLOCK_TICKS_PER_SECOND = 100;

const running = new Set();
let isStopping = false;
let countedTicks = 0;

/** Ends the running commands. The remaining parts are reported as failed. */
export function stopParts() {
  isStopping = true;
  for (const child of running) terminate(child);
}

/** A name selects the part with that name and the parts that start with `<name>-`. No names select all. */
export function selectParts(parts, names) {
  const matches = (part, name) => part.name === name || part.name.startsWith(`${name}-`);
  const unknown = names.filter((name) => !parts.some((part) => matches(part, name)));
  if (unknown.length > 0) throw new Error(`No such part: ${unknown.join(', ')}. Use --list to see the names.`);
  return parts.filter((part) => names.length === 0 || names.some((name) => matches(part, name)));
}

/** Reads the last summary line. A command that failed, or that ran no test, counts as at least one failure. */
function countResults(output, problem, hasNoSummary) {
  if (hasNoSummary) return { passed: problem ? 0 : 1, failed: problem ? 1 : 0, problem };
  const summary = output.match(SUMMARY)?.at(-1) ?? '';
  const count = (word) => Number(new RegExp(`(\\d+) ${word}`).exec(summary)?.[1] ?? 0);
  const [passed, failed] = [count('passed'), count('failed')];
  if (passed + failed === 0 && !SKIPPED.test(output)) problem ??= 'ran no test';
  return { passed, failed: Math.max(failed, problem ? 1 : 0), problem };
}

function terminate(child) {
  child.kill('SIGTERM');
  setTimeout(() => child.kill('SIGKILL'), KILL_GRACE_MS).unref();
}

/**
 * Kills the descendants of a command, which would take CPU time and ports from the next one. They are found by an
 * inherited environment variable, because runners put servers into process groups of their own. Linux only.
 */
function killLeftovers(id) {
  if (process.platform !== 'linux') return;
  for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
    try {
      if (readFileSync(`/proc/${pid}/environ`).includes(`SEXTET_PART=${id}`)) process.kill(Number(pid), 'SIGKILL');
    } catch (error) {
      // The process has exited, or belongs to another user.
      if (!['ENOENT', 'ESRCH', 'EACCES', 'EPERM'].includes(error.code)) throw error;
    }
  }
}

/**
 * Returns the CPU time of the commands that have exited since the last call, or NaN outside Linux. It includes their
 * descendants, except for daemons, for which no parent waits.
 */
function takeCpuSeconds() {
  if (process.platform !== 'linux') return Number.NaN;
  // The fields cutime and cstime of proc(5). The name of the process, before the parenthesis, can contain spaces.
  const [user, system] = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1).split(' ').slice(13, 15);
  const ticks = Number(user) + Number(system) - countedTicks;
  countedTicks += ticks;
  return ticks / CLOCK_TICKS_PER_SECOND;
}

/** Resolves to the reason why the command failed, or to undefined. */
async function runCommand(command, cwd, logFd, limitSeconds) {
  if (isStopping) return 'not run';
  const args = command.split(' ');
  const id = randomUUID();
  const env = { ...process.env, NO_COLOR: '1', SEXTET_PART: id };
  while (/^\w+=/.test(args[0])) {
    const [, name, value] = /^(\w+)=(.*)/.exec(args.shift());
    env[name] = value;
  }
  // The output goes to a file: a leftover server would hold a pipe open.
  const child = spawn(process.execPath, args, { cwd, env, stdio: ['ignore', logFd, logFd] });
  let timedOut = false;
  const timer = setTimeout(() => {
    timedOut = true;
    terminate(child);
  }, limitSeconds * 1000);
  running.add(child);
  const [code, signal] = await once(child, 'exit');
  running.delete(child);
  clearTimeout(timer);
  killLeftovers(id);
  if (timedOut) return `timed out after ${limitSeconds} s`;
  if (isStopping) return 'interrupted';
  return code === 0 ? undefined : `exited with ${signal ?? code}`;
}

/** The lines that name failures, each with its share of the lines below it, or else the end of the output. */
function excerptOf(output) {
  const lines = output.trimEnd().split('\n');
  const starts = lines.flatMap((line, i) => (FAILURE_LINE.test(line) ? [i] : []));
  const share = Math.max(4, Math.floor(EXCERPT_LINES / starts.length));
  const failures = lines.filter((_, i) => starts.some((start) => i >= start && i < start + share));
  const excerpt = failures.length > 0 ? failures.slice(0, EXCERPT_LINES) : lines.slice(-EXCERPT_LINES);
  return excerpt.map((line) => `    ${line.slice(0, 200)}`).join('\n');
}

/** A command that already has the option keeps its own number, which must be 1. */
function withWorkers(command, option, jobs) {
  return option === undefined || command.includes(` ${option} `) ? command : `${command} ${option} ${jobs}`;
}

async function runPart(part, { cwd, logDirectory, print, limitSeconds, jobs, lanes }) {
  const { name, workersOption, maxWorkers = jobs, hasNoSummary } = part;
  const logPath = join(logDirectory, `${name}.txt`);
  const logFd = openSync(logPath, 'w');
  const startedAt = Date.now();
  const result = { passed: 0, failed: 0, cpuSeconds: 0, reports: [] };
  if (lanes === 1) print(`start  ${name.padEnd(25)} output in ${relative(cwd, logPath)}`);
  for (const command of part.commands.map((text) => withWorkers(text, workersOption, Math.min(jobs, maxWorkers)))) {
    const offset = statSync(logPath).size;
    const exitProblem = await runCommand(command, cwd, logFd, limitSeconds);
    result.cpuSeconds += takeCpuSeconds();
    const output = readFileSync(logPath).subarray(offset).toString();
    const { passed, failed, problem = 'reported failures' } = countResults(output, exitProblem, hasNoSummary);
    result.passed += passed;
    result.failed += failed;
    for (const notice of output.match(NOTICES) ?? []) result.reports.push(`${name}: ${notice}`);
    if (failed > 0) result.reports.push(`${name}: ${problem}: ${command}\n${excerptOf(output)}`.trimEnd());
  }
  closeSync(logFd);
  const seconds = Math.round((Date.now() - startedAt) / 1000);
  const verdict = result.failed > 0 ? 'FAILED' : result.passed > 0 ? 'ok    ' : 'skip  ';
  const cpu = Number.isNaN(result.cpuSeconds) ? '' : ` (CPU ${Math.round(result.cpuSeconds)} s)`;
  print(`${verdict} ${name.padEnd(25)} ${result.passed} passed, ${result.failed} failed in ${seconds} s${cpu}`);
  return result;
}

/**
 * Prints a line per part and then the failures. `limitSeconds` applies to each command. Parts with workers come last.
 * @param {{ name: string, commands: string[], workersOption?: string, maxWorkers?: number,
 *   hasNoSummary?: boolean }[]} parts
 * @param {{ cwd: string, logDirectory: string, print(line: string): void, limitSeconds: number,
 *   jobs?: number }} options
 * @returns {Promise<{ passed: number, failed: number }>}
 */
export async function runParts(parts, options) {
  mkdirSync(options.logDirectory, { recursive: true });
  const results = [];
  const alone = parts.filter((part) => part.workersOption !== undefined);
  const together = parts.filter((part) => !alone.includes(part));
  const { jobs = 1 } = options;
  const runLane = async (waiting, lanes) => {
    while (waiting.length > 0 && !isStopping) results.push(await runPart(waiting.shift(), { ...options, jobs, lanes }));
  };
  const lanes = Math.min(jobs, together.length);
  await Promise.all(Array.from({ length: lanes }, () => runLane(together, lanes)));
  await runLane(alone, 1);
  for (const report of results.flatMap(({ reports }) => reports)) options.print(`\n${report}`);
  const notRun = [...together, ...alone].map(({ name }) => name);
  if (notRun.length > 0) options.print(`\nNot run: ${notRun.join(', ')}`);
  const sum = (field) => results.reduce((total, result) => total + result[field], 0);
  return { passed: sum('passed'), failed: sum('failed') + notRun.length };
}
