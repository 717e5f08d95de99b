/** `sextet exec --explore`: the search of `explore` with one process per case. The exit code is the verdict. */
import { createRequire } from 'node:module';
import { constants } from 'node:os';
import { join } from 'node:path';
import { Glob } from '../../base/glob.js';
import type { Deployment } from '../../embed/environment.js';
import { SextetError } from '../../embed/error.js';
import type { SeenCommand } from '../../explore/commands.js';
import { ADVICE, type Call, type Driver, type Wording } from '../../explore/driver.js';
import type * as start from '../../package/start.js';
import { within } from '../../system/wait.js';
import { GIVEN, UsageError } from '../../terminal/subcommand.js';
import type { ProgressIndicator, Terminal } from '../../terminal/terminal.js';
import { EXIT, reportSpawnError, SIGNALS } from '../../terminal/child.js';
import { searchOptions } from './explore-options.js';
import { excerptOf } from './explore-output.js';
import { ProgramRun } from '../../terminal/explore-process.js';
import type { ExecOptions } from './options.js';

/** A run without faults may have to compile the program first. */
const BASELINE_TIMEOUT_SECONDS = 600;
/** A case gets time for the client's timeouts and retries, and for a machine that has become busy. */
const CASE_TIMEOUT = { seconds: 10, baselines: 5 };
/** If options bound the number of cases, the commands of a run cost only memory. */
const MAX_COMMANDS_IF_BOUNDED = 100_000;

const WORDING: Wording = {
  ...ADVICE,
  tool: 'sextet exec --explore',
  subject: 'program',
  only: (name) => `--explore-only ${name}`,
  accept: (rules) => rules.map((rule) => `--explore-accept "${rule}"`).join(' '),
  mayFail: null,
  allFaults: 'pass --explore-faults all',
  ifNoCommand: 'Make it connect to REDIS_URL, or use --port. Turn off cached test results, as with go test -count=1.',
  ifTooLong:
    'Run fewer tests. ' +
    `With --explore-match, --explore-commands or --explore-budget, the limit is ${MAX_COMMANDS_IF_BOUNDED}.`,
  ifUnstable: 'Only the server is reset between runs, not files or other databases.',
};

export function validateExplore(options: ExecOptions): void {
  const given = new Set([...options[GIVEN]].map((name) => `--${name.replace(/[A-Z]/g, '-$&').toLowerCase()}`));
  if (!options.explore) {
    const stray = [...given].find((flag) => flag.startsWith('--explore-'));
    if (stray !== undefined) throw new UsageError(`${stray} needs --explore`);
    return;
  }
  const other = ['--proxy', '--sentinel', '--dir', '--check-cluster'].find((flag) => given.has(flag));
  if (other !== undefined) throw new UsageError(`--explore cannot be combined with ${other}`);
  if (options.standalone && options.cluster)
    throw new UsageError('--explore needs either --standalone or --cluster, not both');
}

/** Prints the report and returns the exit code. */
export async function exploreProgram(
  target: Deployment,
  options: ExecOptions,
  env: NodeJS.ProcessEnv,
  terminal: Terminal,
  root: string,
): Promise<number> {
  const { exploreWithDriver, keepAlive }: typeof start = createRequire(join(root, 'package.json'))('./lib/bundle.cjs');
  const driver = new ProgramDriver(options, env, terminal.progress());
  try {
    const search = exploreWithDriver(target, driver, searchOptions(options));
    const { text } = await keepAlive(search).finally(() => driver.close());
    terminal.printError(`\n${text}`);
    return 0;
  } catch (error) {
    if (String(Object(error).syscall).startsWith('spawn')) return reportSpawnError(options.args[0]!, error, terminal);
    if (!(error instanceof SextetError)) throw error;
    if (error.code === 'INVALID_OPTION' || error.code === 'UNSUPPORTED')
      throw new UsageError(error.message.replace(/the option '(\w+)' of explore\(\)/i, '--explore-$1'));
    terminal.printError(`\n${error.message}`);
    return driver.signal === null ? 1 : EXIT.signalBase + constants.signals[driver.signal];
  } finally {
    for (const flag of driver.unmatched) terminal.printError(`Note: No command matches ${flag}.`);
  }
}

class ProgramDriver implements Driver {
  readonly wording = WORDING;
  readonly isIsolated = true;
  /** The signal that has interrupted the search. */
  signal: NodeJS.Signals | null = null;
  private current: ProgramRun | null = null;
  private isInCase = false;
  private baselineMs = 0;
  /** For each value of `--explore-commands` and `--explore-match`, whether it has selected a command. */
  private readonly hasMatched = new Map<string, boolean>();

  constructor(
    private readonly options: ExecOptions,
    private readonly env: NodeJS.ProcessEnv,
    private readonly progress: ProgressIndicator,
  ) {}

  readonly call: Call = async (run) => {
    const { options, isInCase } = this;
    if (!isInCase) this.progress.step('Running the program twice without faults');
    const seconds = options.exploreTimeout ?? this.defaultTimeoutSeconds();
    const beganAt = performance.now();
    const program = new ProgramRun(options.args, this.env, isInCase && options.exploreOnly !== null);
    this.current = program;
    // The time that a failover or migration takes is not the program's.
    const exit = (await within(seconds * 1000, program.exited)) ?? (await within(await run.waitedMs(), program.exited));
    if (!isInCase) this.baselineMs = performance.now() - beganAt;
    // A program that has hung must send no further command.
    await program.end('SIGKILL');
    if (exit === 0) return null;
    const timeout = `No exit within ${seconds} s. If it is only slow, raise --explore-timeout.`;
    const ending = exit === null ? timeout : `(${typeof exit === 'number' ? 'exit code' : 'signal'} ${exit})`;
    const message = [...excerptOf(program.output), ending].join('\n');
    return { error: { message }, kind: exit === null ? 'hang' : 'exit' };
  };

  get maxCommands(): number | undefined {
    const { exploreMatch, exploreCommands, exploreBudget, exploreOnly } = this.options;
    return (exploreMatch ?? exploreCommands ?? exploreBudget ?? exploreOnly) ? MAX_COMMANDS_IF_BOUNDED : undefined;
  }

  private defaultTimeoutSeconds(): number {
    if (!this.isInCase) return BASELINE_TIMEOUT_SECONDS;
    return CASE_TIMEOUT.seconds + Math.ceil((CASE_TIMEOUT.baselines * this.baselineMs) / 1000);
  }

  /** EXEC counts as its queued commands too, because they run there. */
  selects(command: SeenCommand | undefined): boolean {
    const names = command === undefined ? [] : [command.name, ...command.queued];
    const byName = this.matchesAny('--explore-commands', this.options.exploreCommands, (given) => {
      const wanted = given.toLowerCase().replace('evalsha', 'eval').replace(' ', '|');
      return names.some((name) => name === wanted || name.startsWith(`${wanted}|`));
    });
    const byKey = this.matchesAny('--explore-match', this.options.exploreMatch, (pattern) => {
      const glob = new Glob(Buffer.from(pattern));
      return (command?.keys ?? []).some((key) => glob.matches(key));
    });
    return byName && byKey;
  }

  private matchesAny(flag: string, values: readonly string[] | null, matches: (value: string) => boolean): boolean {
    for (const value of values ?? [])
      if (!this.hasMatched.get(`${flag} ${value}`)) this.hasMatched.set(`${flag} ${value}`, matches(value));
    return values?.some(matches) ?? true;
  }

  get unmatched(): string[] {
    return [...this.hasMatched].flatMap(([flag, hasMatched]) => (hasMatched ? [] : flag));
  }

  onCase(name: string, { done, total, failed }: { done: number; total: number; failed: number }): void {
    this.isInCase = true;
    this.progress.step(`Case ${done + 1} of ${total}, ${name}${failed > 0 ? ` (${failed} failed so far)` : ''}`);
    if (this.options.exploreOnly !== null) this.progress.done(); // a spinner would overwrite the program's output
  }

  /** The listeners stay, because a second Ctrl-C must not end this process before the program has ended. */
  watch(interrupt: (reason: string) => string): () => void {
    let isWatching = true;
    for (const signal of SIGNALS)
      process.on(signal, () => {
        if (!isWatching) return;
        this.signal ??= signal;
        interrupt(`it received ${signal}`);
        void this.current?.end(signal);
      });
    return () => (isWatching = false);
  }

  /** The summary is always printed, and it contains the warnings. */
  warn(): void {}

  async close(): Promise<void> {
    this.progress.done();
    await this.current?.end('SIGKILL');
  }
}
