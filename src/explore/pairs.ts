/** `explorePairs`: one search for each pair of actions, in which the serial orders take the place of an assertion. */
import { inspect } from 'node:util';
import type { ExplorePairsOptions, ExploreSummary } from '../embed/public.js';
import { arrayOf, BOOLEAN, checkOptions, FUNCTION, invalidOption, type Rules, rule, TEXT } from '../embed/validate.js';
import { WORDING } from './function.js';
import type { PairCaller } from './pairs/caller.js';
import { PairSearch } from './pairs/search.js';
import { searchError } from './report.js';
import { RULES } from './search.js';
import { withoutNewSnapshots } from './snapshot-use.js';

const CALLER: PairCaller = {
  wording: {
    ...WORDING,
    tool: 'explorePairs()',
    only: (name) => `{ only: ${inspect(name)} }`,
    onlyOption: "The option 'only' of explorePairs()",
    ifUnstable: "Reset it in 'setup'.",
    scope: 'A result that differs between equal runs fails a pair only if the action asserts on it.',
    ifWrongValue: "With 'strict: true' this fails. 'ignore' leaves out one field or key pattern.",
    ifUnchanged: "No action changed 'state', so only Redis was compared. Return the data that the actions write.",
  },
  hasExactState: true,
};

const PAIR_RULES: Rules<ExplorePairsOptions> = {
  setup: FUNCTION,
  actions: rule('an object of named functions', (value) => {
    const actions = Array.isArray(value) ? [] : Object.values(Object(value));
    return actions.length > 0 && actions.every((each) => typeof each === 'function');
  }),
  state: FUNCTION,
  strict: BOOLEAN,
  ignore: arrayOf(TEXT),
  only: TEXT,
  accept: RULES.accept,
  depth: RULES.depth,
  timeoutMs: RULES.timeoutMs,
  budgetMs: RULES.budgetMs,
};

export async function searchPairs<T>(
  target: unknown,
  options: ExplorePairsOptions<T>,
  globals: object,
): Promise<ExploreSummary> {
  checkOptions('explorePairs', options as ExplorePairsOptions, PAIR_RULES);
  if (options.actions === undefined || options.state === undefined)
    throw invalidOption("explorePairs() needs the options 'actions' and 'state'");
  const functions = [options.setup, options.state, ...Object.values(options.actions)];
  const search = new PairSearch(target, options, CALLER);
  const { commands, cases, notes, text, ...report } = await withoutNewSnapshots(functions, globals, () => search.run());
  if (!report.hasPassed) throw searchError(text, report.failures);
  if (report.hasGaps || report.warnings.length > 0) process.emitWarning(text, 'SextetWarning');
  return { commands, cases, complete: report.isComplete, notes, text };
}
