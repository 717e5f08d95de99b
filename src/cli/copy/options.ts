/** The options that `copy`, `compare` and `restore` share. */
import { Glob } from '../../base/glob.js';
import { isTypeName, type Job, type Report, type Selection, selectionOf } from '../../copy/job.js';
import {
  flagOption,
  integerOption,
  type OptionSpec,
  type ParsedOptions,
  UsageError,
} from '../../terminal/subcommand.js';

function listOption(flags: string, description: string, split: (value: string) => string[]): OptionSpec<string[]> {
  return { flags, description: `${description}; can be repeated`, parse: (values) => values.flatMap(split) };
}

const byComma = (value: string): string[] => value.split(',');

export const FILTER_OPTIONS = {
  match: listOption('--match <pattern>', 'only keys that match this glob pattern', (value) => [value]),
  exclude: listOption('--exclude <pattern>', 'no keys that match this glob pattern', (value) => [value]),
  types: listOption('--type <type>', 'only keys of this type, as TYPE names it', byComma),
  databases: listOption('--db <n[:m]>', 'only database n, as database m on the other side', byComma),
};

export const WRITE_OPTIONS = {
  replace: flagOption('--replace', 'overwrite keys that exist in the target'),
  skip: flagOption('--skip', 'leave keys that exist in the target as they are'),
  rate: integerOption('--rate <keys>', 'write at most this many keys per second', { min: 1, max: 1e9 }),
  dryRun: flagOption('--dry-run', 'print the plan and what would be copied, and write nothing'),
};

export const SCAN_OPTION = flagOption('--scan', 'read with SCAN and DUMP instead of PSYNC');

type FilterOptions = ParsedOptions<typeof FILTER_OPTIONS>;

export function selectionFrom({ match, exclude, types, databases }: FilterOptions): Selection {
  const unknown = types.find((type) => !isTypeName(type));
  if (unknown !== undefined) throw new UsageError(`--type expects a type such as string or hash, got "${unknown}"`);
  const pairs = databases.map((text) => {
    const [, from, to = from] = /^(\d{1,9})(?::(\d{1,9}))?$/.exec(text) ?? [];
    if (from === undefined) throw new UsageError(`--db expects a number, or two such as 3:0, got "${text}"`);
    return [Number(from), Number(to)] as const;
  });
  if ([0, 1].some((side) => new Set(pairs.map((pair) => pair[side])).size < pairs.length))
    throw new UsageError('--db must name each database of the source and of the target only once');
  const globs = (patterns: readonly string[]): Glob[] => patterns.map((pattern) => new Glob(Buffer.from(pattern)));
  return selectionOf({ match: globs(match), exclude: globs(exclude), types, databases: new Map(pairs) });
}

export function jobFrom(
  options: FilterOptions & ParsedOptions<typeof WRITE_OPTIONS> & { scan?: boolean },
  report: Report,
): Job {
  if (options.replace && options.skip) throw new UsageError('only one of --replace and --skip can be used');
  return {
    selection: selectionFrom(options),
    existing: options.replace ? 'replace' : options.skip ? 'skip' : 'error',
    keysPerSecond: options.rate,
    isDryRun: options.dryRun,
    usesScan: options.scan ?? false,
    report,
  };
}
