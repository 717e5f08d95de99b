/** `sextet compare`: checks that two deployments have the same data. */
import { Comparer } from '../../copy/compare.js';
import { totalKeys } from '../../client/databases.js';
import { withDeployment } from '../../client/deployment.js';
import { UserError } from '../../system/user-error.js';
import { NO_COLOR_OPTION } from '../../terminal/common-options.js';
import { CLIENT_OPTIONS } from '../../terminal/endpoints.js';
import { jsonKey, jsonText } from '../../terminal/key-text.js';
import {
  flagOption,
  integerOption,
  type ParsedOptions,
  type Subcommand,
  withDefault,
} from '../../terminal/subcommand.js';
import type { Terminal } from '../../terminal/terminal.js';
import { oneOrTwo, resolveFirstLocation, resolveLocation } from './locations.js';
import { FILTER_OPTIONS, selectionFrom } from './options.js';
import { Meter, printComparison } from './output.js';

const RECHECK_PAUSE_MS = 500;
/** The exit code if the comparison could not be made. As with diff, 1 means only that the sides differ. */
const FAILED = 2;

const OPTIONS = {
  ...FILTER_OPTIONS,
  rechecks: withDefault(
    integerOption('--rechecks <n>', 'check differences again this many times', { min: 0, max: 10_000 }),
    3,
  ),
  ttlTolerance: withDefault(
    integerOption('--ttl-tolerance <ms>', 'accept expiry times that differ by this much', { min: 0, max: 1e12 }),
    100,
  ),
  limit: withDefault(integerOption('--limit <n>', 'list at most this many differences', { min: 0, max: 100_000 }), 50),
  json: flagOption('--json', 'list the differences as JSON, one object per line', { env: 'SEXTET_JSON' }),
  ...CLIENT_OPTIONS,
  noColor: NO_COLOR_OPTION,
};

export const compareCommand: Subcommand<typeof OPTIONS> = {
  name: 'compare',
  args: '<a> [b]',
  checkArgs: oneOrTwo('the two deployments'),
  summary: 'check that two deployments have the same data',
  description:
    'Compare the keys, types, values, TTLs and function libraries of two servers, clusters or Sentinel groups. The ' +
    'exit code is 0 if they are equal, 1 if they differ, and 2 if they could not be compared.',
  options: OPTIONS,
  examples: ['compare 6379 7000', 'compare redis://old.example.com redis://new.example.com --rechecks 10 --json'],
  run: runCompare,
};

async function runCompare(options: ParsedOptions<typeof OPTIONS>, terminal: Terminal, root: string): Promise<number> {
  const selection = selectionFrom(options);
  const meter = new Meter(terminal, 'Comparing');
  const onProgress = (keys: number): void => void (meter.report.read = keys);
  const settings = {
    selection,
    rechecks: options.rechecks,
    pauseMs: RECHECK_PAUSE_MS,
    ttlToleranceMs: options.ttlTolerance,
    onProgress,
    onNote: (text: string): void => meter.report.note(text),
  };
  try {
    const a = await resolveFirstLocation(options.args[0] ?? '', options, terminal, root);
    const b = await resolveLocation(options.args[1] ?? null, 'target', options, terminal, root);
    const comparison = await withDeployment(a, async (first) => {
      meter.report.expected = await totalKeys(first);
      return withDeployment(b, (second) => new Comparer(first, second, settings).compare());
    }).finally(() => meter.done());
    if (!options.json) return printComparison(terminal, comparison, options.limit);
    const listed = comparison.differences.slice(0, options.limit);
    for (const { database, key, kind, detail } of listed)
      terminal.print(`{${jsonKey(key)},"database":${database},"difference":"${kind}","detail":${jsonText(detail)}}`);
    const omitted = comparison.differences.length + comparison.unlisted - listed.length;
    if (omitted > 0) terminal.printError(`${omitted} more differences are not listed; see --limit.`);
    return comparison.differences.length > 0 ? 1 : 0;
  } catch (error) {
    if (!(error instanceof UserError)) throw error;
    terminal.printError(error.message);
    return FAILED;
  } finally {
    meter.done();
  }
}
