/** Runs and records each check, and prints progress, failures and the summary. */
import { redisCli } from '../cluster/nodes.mjs';
import { causeOf, field, Mismatch, NotRun, Stop } from './problems.mjs';

const MAX_LINES = 30;
const MAX_LINE_LENGTH = 1_000;
const MAX_QUERIES = 3;
const MAX_CAUSES = 10;
const MAX_CAUSE_LENGTH = 160;
const STATUSES = ['passed', 'failed', 'not run', 'skipped'];

/**
 * @typedef {object} Result
 * @property {string} area
 * @property {string} name
 * @property {'passed' | 'failed' | 'not run' | 'skipped'} status
 * @property {string} [cause] one line
 * @property {string} [details]
 */

export const idOf = ({ area, name }) => `${area}: ${name}`;
export const isProblem = ({ status }) => status === 'failed' || status === 'not run';

/** A server's text must not control the terminal, and XML cannot contain most of these characters. */
export function printable(text) {
  const escaped = (char) => `\\${char <= '\xff' ? 'x' : 'u'}${char.charCodeAt(0).toString(16).padStart(2, '0')}`;
  return text.replace(/(?![\n\t])[\p{Cc}\p{Cs}\p{Bidi_Control}\ufffe\uffff]/gu, escaped);
}

export class Report {
  /** @type {Result[]} */
  results = [];
  #areas = [];
  #options;

  /** @param {{ isVerbose?: boolean, areaCount: number, signal: AbortSignal, known?: Set<string> }} options */
  constructor(options) {
    this.#options = options;
  }

  begin({ name, about }) {
    this.#areas.push(name);
    console.log(`[${this.#areas.length}/${this.#options.areaCount}] ${name}: ${about}`);
  }

  /**
   * If `needed` is the result of a check that has not passed, this check is not run, for the same cause.
   * @returns {Promise<Result>}
   * @throws a `Stop` that names the check.
   */
  async check(name, run, needed) {
    const { signal } = this.#options;
    signal.throwIfAborted();
    const check = { area: this.#areas.at(-1), name };
    if (needed !== undefined && needed.status !== 'passed')
      return this.#add({ ...check, status: 'not run', cause: needed.cause });
    redisCli.history.length = 0;
    try {
      await run();
    } catch (thrown) {
      signal.throwIfAborted();
      const error = thrown instanceof NotRun ? thrown.cause : thrown;
      const runs = runsToShow(error);
      const details = describe(error, runs);
      if (error instanceof Stop) {
        this.results.push({ ...check, status: 'failed', cause: printable(error.message.split('\n')[0]), details });
        throw new Stop(`The run ends at the check "${idOf(check)}".\n${details}`);
      }
      const cause = printable(causeOf(error, runs, check).slice(0, MAX_CAUSE_LENGTH));
      return this.#add({ ...check, status: thrown instanceof NotRun ? 'not run' : 'failed', cause, details });
    }
    return this.#add({ ...check, status: 'passed' });
  }

  skip(name, cause) {
    this.#add({ area: this.#areas.at(-1), name, status: 'skipped', cause });
  }

  #add(result) {
    const { name, status, cause, details } = result;
    const isRepeated = status === 'not run' && this.results.some((earlier) => earlier.cause === cause);
    this.results.push(result);
    if (status === 'passed' && this.#options.isVerbose) console.log(`  ok      ${name}`);
    if (!isProblem(result)) return result;
    const known = this.#options.known?.has(idOf(result)) ? ' [known]' : '';
    console.log(status === 'failed' ? `  FAILED  ${name}${known}` : `  NOT RUN ${name} (${cause})${known}`);
    if (details !== undefined && !isRepeated) console.log(details.replace(/^/gm, ' '.repeat(10)));
    return result;
  }

  count(status, area) {
    return this.results.filter((one) => one.status === status && (area ?? one.area) === one.area).length;
  }

  printTables() {
    const skips = this.results.filter(({ status }) => status === 'skipped').map((one) => `${idOf(one)} (${one.cause})`);
    if (skips.length > 0) console.log(`\nSkipped:\n  ${skips.join('\n  ')}`);
    const line = (name, cells) => name.padEnd(14) + cells.map((cell) => String(cell).padStart(9)).join('');
    console.log(`\n${line('area', STATUSES)}`);
    for (const area of this.#areas) {
      const counts = STATUSES.map((status) => this.count(status, area));
      console.log(line(area, counts));
    }
    const counts = new Map();
    for (const { cause } of this.results.filter(isProblem)) counts.set(cause, (counts.get(cause) ?? 0) + 1);
    const ranked = [...counts].sort(([, a], [, b]) => b - a);
    if (ranked.length > 0) console.log('\nCauses, by the number of checks that each fails or blocks:');
    for (const [cause, count] of ranked.slice(0, MAX_CAUSES)) console.log(`${String(count).padStart(5)}  ${cause}`);
    if (ranked.length > MAX_CAUSES) console.log(`       and ${ranked.length - MAX_CAUSES} more`);
    console.log();
  }
}

/** A cluster check runs an operation and then many queries. Its failure shows the operations and the last queries. */
function runsToShow(error) {
  if (error.run !== undefined) return [error.run];
  const distinct = [...new Map(redisCli.history.map((run) => [run.command, run])).values()];
  return distinct.filter(({ command }, i) => command.includes(' --cluster ') || i >= distinct.length - MAX_QUERIES);
}

export function outputOf({ text, code }) {
  const ending = typeof code === 'number' ? `exit code ${code}` : code?.replace(/^SIG/, 'ended by SIG');
  return (text.replace(/\r$/gm, '').replace(/\n+$/, '') || 'no output') + (code ? `\n(${ending})` : '');
}

function describe(error, runs) {
  const parts = runs.flatMap((run) => [
    field('command', run.command),
    ...(error.hasOutput ? [] : [field('output', outputOf(run))]),
  ]);
  if (error.request !== undefined) parts.push(field('command', `${error.request.join(' ')} (sent by the runner)`));
  if (error instanceof Mismatch) parts.push(field('expected', error.expected), field('found', error.found));
  else parts.push(error.message.trimEnd());
  return printable(parts.map(shorten).join('\n'));
}

function shorten(text) {
  const lines = text.split('\n');
  if (lines.length > MAX_LINES) lines.splice(MAX_LINES / 2, lines.length - MAX_LINES, '…');
  return lines.map((line) => (line.length > MAX_LINE_LENGTH ? `${line.slice(0, MAX_LINE_LENGTH)}…` : line)).join('\n');
}
