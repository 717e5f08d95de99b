/** Counts the checks by area, and prints progress, failures and the table. The cluster suites use it as `Checks`. */
import { printSummary } from '../../support/checks.mjs';
import { redisCli } from '../cluster/nodes.mjs';

const MAX_LINES = 40;
const MAX_LINE_LENGTH = 1_000;
const MAX_COMMANDS = 4;

/** An unexpected result whose message already has its command. */
export class Mismatch extends Error {
  constructor(command, expected, found) {
    const field = (name, text) => `${name}${String(text).replaceAll('\n', `\n${' '.repeat(name.length)}`)}`;
    super([field('command:  ', command), field('expected: ', expected), field('found:    ', found)].join('\n'));
  }
}

export class Report {
  #rows = [];
  #skips = [];
  #options;

  /** @param {{ isVerbose?: boolean, areaCount: number, signal: AbortSignal }} options */
  constructor(options) {
    this.#options = options;
  }

  get #row() {
    return this.#rows.at(-1);
  }

  begin({ name, about }) {
    this.#rows.push({ name, passed: 0, failed: 0, skipped: 0 });
    redisCli.history.length = 0;
    console.log(`[${this.#rows.length}/${this.#options.areaCount}] ${name}: ${about}`);
  }

  async check(name, run) {
    const { signal, isVerbose } = this.#options;
    signal.throwIfAborted();
    redisCli.history.length = 0;
    try {
      await run();
    } catch (error) {
      signal.throwIfAborted();
      this.fail(name, error);
      return false;
    }
    this.#row.passed++;
    if (isVerbose) console.log(`  ok      ${name}`);
    return true;
  }

  fail(name, error) {
    this.#row.failed++;
    const commands = error instanceof Mismatch ? [] : recentCommands().map((command) => `command:  ${command}`);
    const request = error.request?.join(' ');
    const { message } = request ? new Mismatch(`${request} (sent by the runner)`, 'no error', error.message) : error;
    const lines = [...commands, message].join('\n').trimEnd().split('\n');
    if (lines.length > MAX_LINES) lines.splice(MAX_LINES / 2, lines.length - MAX_LINES, '…');
    console.log(`  FAILED  ${name}`);
    for (const line of lines)
      console.log(`          ${line.length > MAX_LINE_LENGTH ? `${line.slice(0, MAX_LINE_LENGTH)}…` : line}`);
  }

  skip(name, reason) {
    this.#row.skipped++;
    this.#skips.push(`  ${this.#row.name}: ${name} (${reason})`);
  }

  end() {
    if (this.#skips.length > 0) console.log(`\nSkipped:\n${this.#skips.join('\n')}`);
    const line = (name, ...cells) => name.padEnd(14) + cells.map((cell) => String(cell).padStart(9)).join('');
    console.log(`\n${line('area', 'passed', 'failed', 'skipped')}`);
    for (const { name, passed, failed, skipped } of this.#rows) console.log(line(name, passed, failed, skipped));
    console.log();
    const total = (field) => this.#rows.reduce((sum, row) => sum + row[field], 0);
    printSummary(total('passed'), total('failed'));
  }
}

/** A cluster check runs an operation and then many queries. Its failure shows the operations and the last queries. */
function recentCommands() {
  const distinct = [...new Set(redisCli.history.toReversed())].reverse();
  const isShown = (command, i) => command.includes(' --cluster ') || i >= distinct.length - MAX_COMMANDS;
  return distinct.filter(isShown);
}
