/** Collects the verdicts of a search, applies `mayFail` and `accept`, and writes the report. */
import { counted } from '../system/user-error.js';
import type { SextetError } from '../embed/error.js';
import type { ExploreOptions, Fault } from '../embed/public.js';
import { type AcceptRule, parseRule, ruleFor, unusedRuleNote } from './accept.js';
import { type Failure, groupByCause, OUTCOMES, outcomeOf, type TriedCase } from './causes.js';
import type { Driver, Wording } from './driver.js';
import { errorLines, listNames, searchError, showError, withNotes } from './report.js';
import type { Result } from './runner.js';

/** Further causes get one line each. */
const MAX_FULL_CAUSES = 5;
const MAX_CAUSES = 20;
const MAX_OFFERED_RULES = 2;
const IF_CRASHED = "If an assertion needs the work of every actor, consult 'crashed' in the function's argument.";
const IF_SILENT =
  'The client needs a timeout below that limit, such as socketTimeout in ioredis or socket_timeout in redis-py.\n' +
  'If it may wait forever, pass';

const UNUSUAL_END_RULE = 'race (assertion: unusual end)';

type Ending = Pick<Result, 'thrown' | 'checkThrown' | 'neededKey'>;

export class Verdicts {
  readonly failures: Failure[] = [];
  readonly faults = new Set<Fault>();
  count = 0;
  private readonly accepted: string[] = [];
  private readonly allowed: Failure[] = [];
  private readonly rules: readonly AcceptRule[];
  /** For each rule that has accepted a failure, the places in the user's code that threw. */
  private readonly sites = new Map<AcceptRule, Set<string | undefined>>();
  /** The cases that do not count, by the key that the test needs. */
  private readonly leftOut = new Map<string, string[]>();
  private readonly wording: Wording;

  constructor(
    private readonly driver: Driver,
    private readonly options: ExploreOptions,
  ) {
    this.wording = driver.wording;
    this.rules = (options.accept ?? []).map(parseRule);
  }

  /** Records a case whose fault was injected. */
  add(tried: TriedCase, ending: Ending): void {
    const { thrown, neededKey } = ending;
    if (thrown?.isAllowed) this.allowed.push({ ...tried, thrown, isFromCheck: false, earlier: null });
    const found = failuresOf(tried, ending);
    const failure = this.firstUnaccepted(found, (rule, site) => this.noteUse(rule, site));
    if (failure !== undefined && neededKey !== undefined) {
      if (!this.leftOut.get(neededKey)?.push(tried.name)) this.leftOut.set(neededKey, [tried.name]);
      return;
    }
    this.count++;
    this.faults.add(tried.fault);
    if (failure !== undefined) this.failures.push(failure);
    else if (found.length > 0) this.accepted.push(tried.name);
  }

  /** True if the options tolerate the ending. It records nothing. */
  tolerates(tried: TriedCase, ending: Ending): boolean {
    return this.firstUnaccepted(failuresOf(tried, ending), () => {}) === undefined;
  }

  /** Returns the warning for an end that no serial order gives, or nothing if a rule accepts it. */
  suspect(message: string): string[] {
    const rule = this.rules.find(({ text }) => text === UNUSUAL_END_RULE);
    if (rule !== undefined) this.noteUse(rule, undefined);
    return rule
      ? []
      : [
          `${message} If that is wrong, add an assertion. If it is right, pass ${this.wording.accept([UNUSUAL_END_RULE])}.`,
        ];
  }

  private noteUse(rule: AcceptRule, site: string | undefined): void {
    this.sites.set(rule, (this.sites.get(rule) ?? new Set<string | undefined>()).add(site));
    this.driver.usedRules?.add(rule.text);
  }

  /** The worst failure decides. If a rule names its message, an equally bad one needs a rule of its own. */
  private firstUnaccepted([worst, ...rest]: readonly Failure[], onUse: Verdicts['noteUse']): Failure | undefined {
    if (worst === undefined) return undefined;
    const rules = this.rules.filter((rule) =>
      [worst, ...(worst.changes ?? [])].some((change) => rule.matches({ ...worst, ...change })),
    );
    if (rules.length === 0) return worst;
    for (const rule of rules) onUse(rule, worst.thrown.site);
    if (rules.some(({ hasWords }) => !hasWords)) return undefined;
    return this.firstUnaccepted(
      rest.filter((each) => outcomeOf(each) === outcomeOf(worst)),
      onUse,
    );
  }

  get warnings(): string[] {
    return [...this.sites]
      .filter(([{ hasWords }, { size }]) => hasWords && size > 1)
      .map(
        ([{ text }, { size }]) => `The rule '${text}' accepted failures at ${size} places. Give each its own message.`,
      );
  }

  /** True if an allowed error has skipped the function's assertions in every case, and there are no others. */
  get hasCheckedNothing(): boolean {
    return this.count > 0 && this.allowed.length === this.count && this.driver.check === undefined;
  }

  /** Completes "ran 6 cases, and …". */
  get tally(): string {
    if (this.failures.length > 0) return `${this.failures.length} failed`;
    return this.accepted.length > 0 ? 'all passed or were accepted' : 'all passed';
  }

  /** Says what the options have kept out of the report. */
  get notes(): string[] {
    const { accepted } = this;
    const cases = ({ length }: readonly unknown[]): string => counted(length, 'case', 'cases');
    const allowed = groupByCause(this.allowed).slice(0, MAX_CAUSES);
    const isWhole = this.options.only === undefined && this.driver.usedRules === undefined;
    return [
      ...allowed.map((group) => `${cases(group)} ended with an allowed error: ${gistOf(group[0]!)}`),
      ...(accepted.length > 0 ? [`Accepted ${cases(accepted)}: ${listNames(accepted)}.`] : []),
      ...this.rules.filter((rule) => isWhole && !this.sites.has(rule)).map(({ text }) => unusedRuleNote(text)),
      ...[...this.leftOut].map(
        ([key, names]) =>
          `Left out ${listNames(names)}: the test also fails if ${key} expires before the actors start. ` +
          'To include such cases, name their fault.',
      ),
    ];
  }

  error(heading: string, notes: readonly string[]): SextetError {
    const causes = groupByCause(this.failures);
    const brief = causes
      .slice(MAX_FULL_CAUSES, MAX_CAUSES)
      .map((group) => `  ${listNames(group.map(({ name }) => name))}: ${gistOf(group[0]!)}`);
    if (causes.length > MAX_CAUSES) brief.push(`  and ${causes.length - MAX_CAUSES} more`);
    const paragraphs = [
      heading,
      ...causes.slice(0, MAX_FULL_CAUSES).flatMap((group, i) => {
        const title = `Cause ${i + 1} of ${causes.length}: ${OUTCOMES[outcomeOf(group[0]!)]}`;
        const size = counted(group.length, 'case', 'cases');
        return [this.failures.length > 1 && `--- ${title} (${size}) ---`, ...this.showCause(group)];
      }),
      brief.length > 0 && `Other causes:\n${brief.join('\n')}`,
      this.mayFailAdvice(),
      this.failures.some((each) => outcomeOf(each) === 'stopped') &&
        `If the program may stop at a fault, pass ${this.wording.accept(['* (stopped)'])}.`,
    ];
    const failed = this.failures.map(({ name, thrown }) => ({ case: name, error: thrown.error }));
    const text = withNotes(paragraphs.filter(Boolean).join('\n\n'), notes);
    return searchError(text, failed, causes[0]?.[0]?.thrown.error);
  }

  private showCause(group: readonly Failure[]): string[] {
    const { subject, only, accept } = this.wording;
    const { name, fault, trace, thrown, earlier, isFromCheck } = group[0]!;
    const others = group.slice(1).map((each) => each.name);
    const rules = [...new Set(group.map(ruleFor))];
    const advice = [
      fault === 'silence' && thrown.kind === 'hang' && `${IF_SILENT} ${accept(['silence (hang)'])}.`,
      fault === 'crash' && !isFromCheck && !thrown.isBuiltIn && IF_CRASHED,
      `To replay this case, pass ${only(name)}.`,
      others.length > 0 && `Also failed: ${listNames(others)}.`,
      others.length > 0 && rules.length <= MAX_OFFERED_RULES
        ? `To accept them, pass ${accept(rules)}.`
        : `To accept ${name}, pass ${accept(rules.slice(0, 1))}.`,
    ];
    return [
      `${name}: ${trace}`,
      (earlier === null ? '' : `The ${subject} failed:\n${showError(earlier.error)}\n`) +
        `The ${thrown.isBuiltIn ? 'comparison with the serial orders' : isFromCheck ? 'check' : subject} then failed:\n${showError(thrown.error)}`,
      advice.filter(Boolean).join('\n'),
    ];
  }

  private mayFailAdvice(): string | false {
    const { mayFail } = this.wording;
    const applies =
      mayFail !== null && this.failures.some((each) => !each.isFromCheck && outcomeOf(each) === 'connection');
    return (
      applies &&
      !this.options.mayFail &&
      `If the caller may get a connection error, pass ${mayFail}, and assert on the data in the option 'check'.`
    );
  }
}

/** Returns the worst failure first. */
function failuresOf(tried: TriedCase, { thrown, checkThrown }: Ending): Failure[] {
  const found: Failure[] = [];
  // The check's failure wins a tie, because the report shows it together with the function's.
  if (checkThrown !== null) found.push({ ...tried, thrown: checkThrown, isFromCheck: true, earlier: thrown });
  if (thrown !== null && !thrown.isAllowed)
    for (const each of [thrown, ...(thrown.also ?? [])])
      found.push({ ...tried, thrown: each, isFromCheck: false, earlier: null });
  return groupByCause(found).flat();
}

function gistOf({ thrown }: Failure): string {
  return errorLines(thrown.error).slice(0, 2).join(' ');
}
