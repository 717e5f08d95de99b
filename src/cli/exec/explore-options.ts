/** The options of `sextet exec --explore`. */
import type { ExploreOptions, Fault } from '../../embed/public.js';
import {
  flagOption,
  integerOption,
  type OptionSpec,
  type ParsedOptions,
  stringOption,
} from '../../terminal/subcommand.js';

export const SECONDS = { min: 1, max: 86_400 };

export function repeatedOption(flags: string, description: string, separator?: string): OptionSpec<string[] | null> {
  const split = (value: string): string[] => (separator ? value.split(separator).map((each) => each.trim()) : [value]);
  return { flags, description, parse: (values) => (values.length > 0 ? values.flatMap(split) : null) };
}

export const EXPLORE_OPTIONS = {
  explore: flagOption('--explore', 'run the command again for each fault at each of its Redis commands'),
  exploreFaults: repeatedOption('--explore-faults <names>', 'the faults to inject, separated by commas, or all', ','),
  exploreOnly: stringOption('--explore-only <case>', 'replay one case, such as lost-reply@3, and show its output'),
  exploreCommands: repeatedOption('--explore-commands <names>', 'only these Redis commands, separated by commas', ','),
  exploreMatch: repeatedOption('--explore-match <pattern>', 'only keys that match this glob pattern; can be repeated'),
  exploreAccept: repeatedOption(
    '--explore-accept <rule>',
    'accept known failures, such as "lost-reply INCR"; can be repeated',
  ),
  exploreBudget: integerOption('--explore-budget <seconds>', 'start no case after this time', SECONDS),
  exploreTimeout: integerOption('--explore-timeout <seconds>', 'end a run after this time', {
    ...SECONDS,
    defaultText: '10 plus five times a run without faults',
  }),
};

export type ExploreFlags = ParsedOptions<typeof EXPLORE_OPTIONS>;

/** The search validates the values. */
export function searchOptions(flags: ExploreFlags): ExploreOptions {
  const { exploreFaults: faults, exploreOnly: only, exploreAccept: accept, exploreBudget: budget } = flags;
  return {
    ...(faults !== null && { faults: String(faults) === 'all' ? 'all' : (faults as Fault[]) }),
    ...(only !== null && { only }),
    ...(accept !== null && { accept }),
    ...(budget !== null && { budgetMs: budget * 1000 }),
  };
}
