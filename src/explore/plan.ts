/** Decides which faults a search tries, and at which commands. */
import { SextetError } from '../embed/error.js';
import type { ExploreOptions, Fault } from '../embed/public.js';
import { arrayOf, either, integer, invalidOption, oneOf, type Rules, rule } from '../embed/validate.js';
import { type CommandFault, FAULTS } from './faults.js';
import { type Case, listCases, longStallNote, nameOf } from './report.js';
import type { Injector, Run } from './run.js';
import { isScheduleFault, parseSchedule, type Schedule, type ScheduleFault } from './schedule/changes.js';
import type { Target } from './target.js';

export interface PlannedCase extends Case {
  readonly injector: Injector;
}

type PlanOptions = Pick<ExploreOptions, 'faults' | 'only' | 'depth'>;

const COMMAND_FAULTS = Object.keys(FAULTS) as CommandFault[];
const NAMES: readonly Fault[] = [...COMMAND_FAULTS, 'race', 'late-reply'];
const ACTOR_DEFAULTS: readonly Fault[] = ['race', 'late-reply', 'expiry'];
const NEEDS_ACTORS = 'needs a function that calls together()';
const NEEDS_CHECK = 'needs a check that runs after the crash';
const NEEDS_FUNCTION = 'needs the function explore() of JavaScript or Python';
const MAX_DEPTH = 100;
const CASE_NAME = new RegExp(`^((${COMMAND_FAULTS.join('|')})@[1-9]\\d*|restart@0)$`);

export const PLAN_RULES: Rules<PlanOptions> = {
  faults: either(oneOf('all'), arrayOf(oneOf(...NAMES))),
  only: rule(
    "a case such as 'lost-reply@3'",
    (value) => typeof value === 'string' && (CASE_NAME.test(value) || parseSchedule(value) !== null),
  ),
  depth: integer(0, MAX_DEPTH),
};

export class Plan {
  /** What the search leaves out, for the summary. */
  readonly notes: string[] = [];
  /** The notes about faults that the options name, but that have no case. */
  readonly gaps: string[] = [];
  /** The faults that the target allows, but that the options do not select. Empty for a replay. */
  readonly untried: Fault[] = [];
  /** The faults for the actors of `together`, and the schedule that `only` names. */
  readonly scheduleFaults: ScheduleFault[] = [];
  readonly onlySchedule: Schedule | null;
  private readonly only: Case | null = null;
  /** The faults that the options name. It is an error if one of them is impossible. */
  readonly named: readonly Fault[] | null;

  constructor(
    private readonly target: Target,
    private readonly options: PlanOptions,
  ) {
    const { faults, only } = options;
    const [fault, at] = only?.split('@') ?? [];
    if (CASE_NAME.test(only ?? '')) this.only = { fault: fault as CommandFault, at: Number(at) };
    this.onlySchedule = parseSchedule(only ?? '');
    const listed = faults === 'all' ? undefined : faults;
    this.named = (this.onlySchedule ?? (this.only && [this.only]))?.map((each) => each.fault) ?? listed ?? null;
    if (listed?.length === 0) throw invalidOption("The option 'faults' of explore() must not be empty");
    for (const each of this.named ?? []) {
      if (listed?.includes(each) === false)
        throw invalidOption(`The case '${only}' needs '${each}' in the option 'faults' of explore()`);
      const injector = isScheduleFault(each) ? null : FAULTS[each].injectorFor(target);
      if (typeof injector === 'string') throw unsupported(each, injector);
    }
  }

  /** Returns the cases at single commands. `baseline` is a run without faults. */
  cases(baseline: Run, shape: Readonly<Record<'hasActors' | 'hasCheck' | 'isProgram', boolean>>): PlannedCase[] {
    const { named, options, target } = this;
    const defaults = shape.hasActors ? ACTOR_DEFAULTS : COMMAND_FAULTS.filter((fault) => !FAULTS[fault].isOptIn);
    const selected = named ?? (options.faults === 'all' ? NAMES : defaults);
    if (!shape.hasActors) this.checkWithoutActors();
    const cases: PlannedCase[] = [];
    const needCluster: Fault[] = [];
    const needsCheck = shape.isProgram ? NEEDS_FUNCTION : NEEDS_CHECK;
    for (const fault of new Set([...selected, ...(options.only === undefined ? NAMES : [])])) {
      const isSelected = selected.includes(fault);
      if (shape.hasActors && isScheduleFault(fault)) (isSelected ? this.scheduleFaults : this.untried).push(fault);
      if (fault === 'race' || fault === 'late-reply' || (shape.hasActors && isScheduleFault(fault))) continue;
      const injector = fault === 'crash' && !shape.hasCheck ? needsCheck : FAULTS[fault].injectorFor(target);
      if (typeof injector !== 'string') {
        if (isSelected) cases.push(...this.casesOf(fault, injector, baseline));
        else if (!isScheduleFault(fault) || baseline.commands.some(injector.appliesTo)) this.untried.push(fault);
      } else if (named?.includes(fault)) throw unsupported(fault, injector);
      else if (target.cluster === null && fault !== 'crash') needCluster.push(fault);
      else if (isSelected) this.notes.push(`'${fault}' was not tried, because it ${injector}.`);
    }
    if (selected === NAMES && needCluster.length > 0)
      this.notes.push(`These faults were not tried, because they need a cluster: ${needCluster.join(', ')}.`);
    return cases;
  }

  private checkWithoutActors(): void {
    const { depth, only } = this.options;
    const fault = this.named?.find((each) => !Object.hasOwn(FAULTS, each));
    if (fault !== undefined) throw unsupported(fault, NEEDS_ACTORS);
    if (only !== undefined && this.only === null) throw invalidOption(`The case '${only}' ${NEEDS_ACTORS}`);
    if (depth !== undefined) throw invalidOption(`The option 'depth' of explore() ${NEEDS_ACTORS}`);
  }

  private casesOf(fault: CommandFault, injector: Injector, baseline: Run): PlannedCase[] {
    const { only } = this;
    const all = baseline.commands.flatMap((each, i) =>
      injector.appliesTo(each) ? { fault, at: i + 1, injector } : [],
    );
    if (injector.injectAtStart !== undefined && baseline.count > 0) all.unshift({ fault, at: 0, injector });
    const cases = all.filter(({ at }) => only === null || at === only.at);
    if (all.length === 0)
      (this.named === null ? this.notes : this.gaps).push(`'${fault}' applies to none of the commands.`);
    else if (cases.length === 0) this.notes.push(`There is no case ${nameOf(only!)}, only ${listCases(all)}.`);
    if (this.named !== null) return cases;
    const leftOut = cases.filter(({ at }) => injector.needsLongStall?.(baseline.commands[at - 1]!));
    if (leftOut.length > 0) this.notes.push(longStallNote(fault, leftOut.map(nameOf)));
    return cases.filter((each) => !leftOut.includes(each));
  }
}

function unsupported(fault: Fault, need: string): SextetError {
  return new SextetError('UNSUPPORTED', `The fault '${fault}' ${need}`);
}
