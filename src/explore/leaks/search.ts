/**
 * The option `leaks` of `explore`: repeats the function without a fault or a reset, and reports what keeps growing.
 * No reset follows either, because it would unblock the application's workers and delete what the user wants to see.
 */
import { counted } from '../../system/user-error.js';
import { pause } from '../../system/wait.js';
import { flushLoopback } from '../../embed/loopback.js';
import type { ExploreOptions, ExploreSummary } from '../../embed/public.js';
import { describeValue, invalidOption } from '../../embed/validate.js';
import { characterStart, showBytes } from '../bytes.js';
import type { Driver } from '../driver.js';
import { searchError, showError, withNotes } from '../report.js';
import { Run } from '../run.js';
import { ScheduleRunner } from '../schedule/runner.js';
import type { Target } from '../target.js';
import { type Growth, growthIn, sampledRuns } from './growth.js';
import { KeyUses } from './key-uses.js';
import { ListenerWatch } from './listeners.js';
import { RESOURCES, Usage } from './usage.js';
import { Variation } from './variation.js';

/** The first sample follows run 12: after a pool of ten is full, and after Node.js warns of an eleventh listener. */
const DEFAULT_RUNS = 30;
/** The application gets this long for a cleanup that the function does not await. */
const CLEANUP_PAUSES_MS = [20, 180, 800];
/** A backlog shrinks in each of this many waits. Together they stay below the five seconds of a Vitest or Jest test. */
const BACKLOG_WAITS = 3;
const MAX_SHOWN_LEAKS = 10;
const MAX_EXAMPLE_BYTES = 100;
const OWN_OPTIONS = ['leaks', 'accept', 'timeoutMs'];
const RULE = new RegExp(`^(${Object.keys(RESOURCES).join('|')}) \\S+$`);

export class LeakSearch {
  private readonly runs: number;
  private readonly rules: readonly string[];
  private readonly samples: Usage[] = [];
  private readonly uses = new KeyUses();
  private commands = 0;
  private repeatsKeys = false;

  constructor(
    private readonly target: Target,
    private readonly driver: Driver,
    options: ExploreOptions,
  ) {
    this.runs = typeof options.leaks === 'number' ? options.leaks : DEFAULT_RUNS;
    this.rules = options.accept ?? [];
    const given = Object.entries({ ...options, check: driver.check });
    const other = given.find(([name, value]) => value !== undefined && value !== false && !OWN_OPTIONS.includes(name));
    if (other !== undefined)
      throw invalidOption(`With 'leaks', explore() injects no fault, so '${other[0]}' has no effect. Use two calls.`);
    const wrong = this.rules.find((rule) => !RULE.test(rule));
    if (wrong !== undefined)
      throw invalidOption(`Cannot accept ${describeValue(wrong)}. With 'leaks', a rule looks like 'keys order:*'.`);
  }

  async run(): Promise<ExploreSummary> {
    const listeners = new ListenerWatch();
    try {
      await this.repeat(listeners);
      let backlogs = await this.waitForCleanup(listeners);
      for (let i = 1; i < BACKLOG_WAITS && backlogs.length > 0; i++) {
        const fallen = new Set(await this.waitForCleanup(listeners));
        backlogs = backlogs.filter((rule) => fallen.has(rule));
      }
      return this.conclude(growthIn(this.samples), backlogs);
    } finally {
      listeners.close();
      this.uses.close();
    }
  }

  /** Takes the last sample again. Returns the rules for the counts that have fallen, but still look like leaks. */
  private async waitForCleanup(listeners: ListenerWatch): Promise<string[]> {
    const { samples } = this;
    const suspects = (): Growth[] => growthIn(samples).filter((growth) => !this.accepts(growth));
    const before = new Map(suspects().map((growth) => [ruleFor(growth), growth.counts.at(-1)!]));
    for (const ms of CLEANUP_PAUSES_MS) {
      if (suspects().length === 0) break;
      await pause(ms);
      samples[samples.length - 1] = await this.sample(listeners);
      samples.at(-1)!.ignoreTrimmedEntries();
    }
    return suspects()
      .filter((growth) => growth.counts.at(-1)! < (before.get(ruleFor(growth)) ?? 0))
      .map(ruleFor);
  }

  private async repeat(listeners: ListenerWatch): Promise<void> {
    const { target, driver } = this;
    let previousKeys = '';
    let variation: Variation | undefined;
    for (let n = 1; n <= this.runs; n++) {
      const run = new Run(null);
      this.uses.run = n;
      target.checkOwned();
      target.setFilter((node, request, client) => {
        this.uses.watch(node);
        return run.filter(node, request, client);
      });
      const actors = new ScheduleRunner(target.servers);
      const thrown = await driver
        .call(run, `run ${n}`, actors)
        .finally(() => actors.end())
        .finally(() => target.setFilter(undefined));
      if (thrown !== null) {
        const hint = n === 1 ? '' : ". With 'leaks', each run finds the data of the earlier ones";
        const message = `The function of explore() failed in run ${n}${hint}:\n${showError(thrown.error)}`;
        throw searchError(message, [], thrown.error);
      }
      const keys = run.commands.flatMap((command) => (command.mayWrite ? command.keys : [])).join(' ');
      this.repeatsKeys = keys !== '' && keys === previousKeys;
      previousKeys = keys;
      this.commands = Math.max(this.commands, run.count);
      if (sampledRuns(this.runs).includes(n)) this.samples.push(await this.sample(listeners));
      const [first, second] = this.samples;
      if (variation?.keys.size) variation.observe(await this.sample(listeners, variation.keys));
      if (first && second) variation ??= new Variation(first, second, this.runs - n);
    }
    for (const sample of this.samples) sample.ignoreTrimmedEntries();
    variation?.removeVarying(this.samples[1]!); // a count that is missing from one sample does not rise
  }

  private async sample(listeners: ListenerWatch, onlyKeys?: ReadonlySet<string>): Promise<Usage> {
    await flushLoopback();
    this.target.checkOwned();
    const usage = new Usage(this.uses, onlyKeys);
    for (const server of this.target.servers)
      if (server.isActive) await server.withAdminConnection((runner) => usage.addServer(runner));
    listeners.addTo(usage);
    return usage;
  }

  private accepts(growth: Growth): boolean {
    return this.rules.includes(ruleFor(growth));
  }

  private conclude(found: readonly Growth[], backlogs: readonly string[]): ExploreSummary {
    const { runs, commands, rules } = this;
    const leaks = found.filter((growth) => !this.accepts(growth) && !backlogs.includes(ruleFor(growth)));
    const notes = rules.map((rule) =>
      found.some((growth) => ruleFor(growth) === rule)
        ? `Accepted '${rule}'.`
        : `No leak matches ${describeValue(rule)}.`,
    );
    for (const rule of backlogs)
      notes.push(
        `'${rule}' grew, but was still shrinking at the end. To check it, wait for the worker in the function.`,
      );
    const heading = `explore() ran the function ${runs} times, and found`;
    if (leaks.length > 0) {
      const paragraphs = [
        `${heading} ${counted(leaks.length, 'leak', 'leaks')}. It counted after runs ${sampledRuns(runs).join(', ')}.`,
        ...leaks.slice(0, MAX_SHOWN_LEAKS).map((leak) => this.show(leak)),
        ...(leaks.length > MAX_SHOWN_LEAKS ? [`And ${leaks.length - MAX_SHOWN_LEAKS} more.`] : []),
        "If the growth ends at a limit, such as the last 100 jobs, set 'leaks' to twice that limit.",
      ];
      throw searchError(withNotes(paragraphs.join('\n\n'), notes));
    }
    if (commands === 0)
      throw searchError(`The function of explore() sent no command. ${this.driver.wording.ifNoCommand}`);
    if (this.repeatsKeys)
      notes.push('The last two runs named the same keys. A leak shows only if each run uses new IDs.');
    const text = withNotes(`${heading} no leak.`, notes);
    const complete = backlogs.length === 0 && !this.repeatsKeys;
    if (!complete) this.driver.warn(text);
    return { commands, cases: 0, complete, notes, text };
  }

  private show(leak: Growth): string {
    const { resource, pattern, example, counts } = leak;
    const { title, advice } = RESOURCES[resource];
    const bytes = Buffer.from(example, 'latin1');
    const name = showBytes(bytes.subarray(0, characterStart(bytes, MAX_EXAMPLE_BYTES)));
    return [
      `${title} (${resource === 'connections' ? 'last command: ' : ''}${pattern}): ${counts.join(', ')}`,
      ...(pattern.includes('*') ? [`  Example: ${name}`] : []),
      `  ${advice} To accept the growth, pass ${this.driver.wording.accept([ruleFor(leak)])}.`,
    ].join('\n');
  }
}

function ruleFor({ resource, pattern }: Growth): string {
  return `${resource} ${pattern}`;
}
