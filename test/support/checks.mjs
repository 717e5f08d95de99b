/**
 * How every runner reports: named checks that print `ok` or `failed`, and the last line, `N passed, N failed`.
 *
 * A failed check does not stop the run, so one run reports all failures. If a required step fails (for example, a
 * server does not start), it throws and counts as one failed check.
 */
import { TimeoutError } from './until.mjs';

/** Longer lines are truncated. A rebalance prints one `#` per slot. */
const LINE_MAX = 300;

/** An assertion failure in a check. */
export class Unexpected extends Error {}

/** Prints the last line and sets the exit code. A run without any case counts as a failure. */
export function printSummary(passed, failed) {
  const isEmpty = !(passed + failed > 0);
  if (isEmpty) console.log('No case ran. Check the size and the selection.');
  console.log(isEmpty ? '0 passed, 1 failed' : `${passed} passed, ${failed} failed`);
  process.exitCode = isEmpty || failed > 0 ? 1 : 0;
}

/** Ends a runner that lacks a privilege on this machine. Nothing counts as passed. */
export function skipRun(reason) {
  console.log(`SKIPPED: ${reason}\n0 passed, 0 failed`);
  process.exit(0);
}

// A runner that crashes still ends with the line that CI counts.
process.once('uncaughtExceptionMonitor', () => console.log('0 passed, 1 failed'));

export class Checks {
  passed = 0;
  failed = 0;

  /** `say` receives the output lines, so that concurrent suites can buffer them. */
  constructor(say = (line) => console.log(line)) {
    this.say = say;
  }

  heading(text) {
    this.say(`\n${text}`);
  }

  /** Counts a case that the runner has judged and reported itself. */
  count(isPassed) {
    if (isPassed) this.passed++;
    else this.failed++;
  }

  printSummary() {
    printSummary(this.passed, this.failed);
  }

  /** Runs one check. `run` throws on failure, and may return a one-line note to print after the name. */
  async check(name, run) {
    const begunAt = performance.now();
    try {
      const note = await run();
      this.passed++;
      const seconds = ((performance.now() - begunAt) / 1000).toFixed(1);
      this.say(
        `  ok      ${name} (${seconds} s)${typeof note === 'string' && note !== '' ? `: ${note.trim().split('\n')[0]}` : ''}`,
      );
      return true;
    } catch (failure) {
      this.failed++;
      const isExpected = failure instanceof Unexpected || failure instanceof TimeoutError;
      const text = isExpected ? failure.message : (failure.stack ?? String(failure));
      this.say(`  failed  ${name}\n${indented(text)}`);
      return false;
    }
  }
}

/** @throws if `holds` is false, with `what` as the message. */
export function expect(holds, what) {
  if (!holds) throw new Unexpected(what);
}

export function expectSame(found, expected, what) {
  const [a, b] = [found, expected].map((value) => (typeof value === 'string' ? value : JSON.stringify(value)));
  if (a !== b) throw new Unexpected(`${what}\nexpected: ${b}\nfound:    ${a}`);
}

export function expectMatch(text, pattern, what) {
  if (!pattern.test(text)) throw new Unexpected(`${what}: ${pattern} does not match\n${text}`);
}

function indented(text) {
  const lines = text.trimEnd().split('\n');
  return [...lines.slice(0, 30), ...(lines.length > 30 ? ['…'] : [])]
    .map((line) => `            ${line.length > LINE_MAX ? `${line.slice(0, LINE_MAX)}…` : line}`)
    .join('\n');
}
