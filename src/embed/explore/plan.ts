/** Decides which faults a search tries, and at which commands. */
import { SextetError } from '../error.js';
import type { ExploreOptions, Fault } from '../public.js';
import { arrayOf, either, invalidOption, oneOf, type Rules, rule } from '../validate.js';
import { FAULTS } from './faults.js';
import { type Case, listCases, nameOf } from './report.js';
import type { Injector, Run } from './run.js';
import type { Target } from './target.js';

export interface PlannedCase extends Case {
  readonly injector: Injector;
}

type PlanOptions = Pick<ExploreOptions, 'faults' | 'only'>;

const NAMES = Object.keys(FAULTS) as Fault[];
const CASE_NAME = new RegExp(`^((${NAMES.join('|')})@[1-9]\\d*|restart@0)$`);

export const PLAN_RULES: Rules<PlanOptions> = {
  faults: either(oneOf('all'), arrayOf(oneOf(...NAMES))),
  only: rule("a case such as 'lost-reply@3'", (value) => typeof value === 'string' && CASE_NAME.test(value)),
};

export class Plan {
  /** What the search leaves out, for the summary. */
  readonly notes: string[] = [];
  /** The faults that the target allows, but that the options do not select. Empty for a replay. */
  readonly untried: Fault[] = [];
  private readonly only: Case | null = null;
  private readonly injectors = new Map<Fault, Injector>();

  constructor(target: Target, options: PlanOptions) {
    const [fault, at] = options.only?.split('@') ?? [];
    if (fault !== undefined) this.only = { fault: fault as Fault, at: Number(at) };
    this.chooseFaults(target, options);
  }

  /** `baseline` is a run without faults. */
  cases(baseline: Run): PlannedCase[] {
    return [...this.injectors].flatMap(([fault, injector]) => this.casesOf(fault, injector, baseline));
  }

  private chooseFaults(target: Target, options: PlanOptions): void {
    const { only } = this;
    if (options.faults?.length === 0) throw invalidOption("The option 'faults' of explore() must not be empty");
    if (only !== null && options.faults !== 'all' && options.faults?.includes(only.fault) === false)
      throw invalidOption(`The case '${nameOf(only)}' needs '${only.fault}' in the option 'faults' of explore()`);
    const wanted = only === null ? options.faults : [only.fault];
    const defaults = NAMES.filter((fault) => !FAULTS[fault].isOptIn);
    const selected = wanted === 'all' ? NAMES : (wanted ?? defaults);
    for (const fault of selected) {
      const injector = FAULTS[fault].injectorFor(target);
      if (typeof injector !== 'string') this.injectors.set(fault, injector);
      else if (Array.isArray(wanted)) throw new SextetError('UNSUPPORTED', `The fault '${fault}' ${injector}`);
      else if (target.cluster !== null) this.notes.push(`'${fault}' was not tried, because it ${injector}.`);
    }
    const others = only === null ? NAMES.filter((fault) => !this.injectors.has(fault)) : [];
    this.untried.push(...others.filter((fault) => typeof FAULTS[fault].injectorFor(target) !== 'string'));
    if (wanted === 'all' && target.cluster === null)
      this.notes.push(`These faults were not tried, because they need a cluster: ${others.join(', ')}.`);
  }

  private casesOf(fault: Fault, injector: Injector, baseline: Run): PlannedCase[] {
    const { only } = this;
    const all = baseline.commands.flatMap((each, i) =>
      injector.appliesTo(each) ? { fault, at: i + 1, injector } : [],
    );
    if (injector.injectAtStart !== undefined) all.unshift({ fault, at: 0, injector });
    const cases = all.filter(({ at }) => only === null || at === only.at);
    if (all.length === 0) this.notes.push(`'${fault}' applies to none of the commands.`);
    else if (cases.length === 0) this.notes.push(`There is no case ${nameOf(only!)}, only ${listCases(all)}.`);
    return cases;
  }
}
