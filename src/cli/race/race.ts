/** `sextet race`: the search of `explorePairs`, on the server of `exec`, with HTTP requests as the actions. */
import { createRequire } from 'node:module';
import { constants } from 'node:os';
import { join } from 'node:path';
import { SextetError } from '../../embed/error.js';
import type { PairsReport } from '../../explore/pairs/findings.js';
import type { EmbeddedServer } from '../../embed/in-process/server.js';
import { freePorts } from '../../embed/ports.js';
import type * as start from '../../package/start.js';
import { hasProc } from '../../system/processes.js';
import { UserError } from '../../system/user-error.js';
import { childEnvironment, EXIT, reportSpawnError } from '../../terminal/child.js';
import { closeAll, given, startDeployments } from '../exec/deployments.js';
import { EXEC_OPTIONS, type ExecOptions } from '../exec/options.js';
import { execVariables } from '../exec/variables.js';
import { plansOf } from '../exec/plans.js';
import { redactCredentials } from '../../terminal/redact.js';
import { type Subcommand, UsageError } from '../../terminal/subcommand.js';
import type { ProgressIndicator, Terminal } from '../../terminal/terminal.js';
import { Actions } from '../../explore/race/actions.js';
import { Application } from '../../explore/race/application.js';
import { originOf } from '../../explore/race/http-client.js';
import { type HttpFile, readHttpFile } from '../../explore/race/http-file.js';
import { RACE_OPTIONS, type RaceOptions } from './options.js';
import { blindSpotsOf, IGNORE_HINT, jsonOf, showReply, WORDING } from '../../explore/race/output.js';
import { Scope } from '../../explore/race/scope.js';
import { POSTGRES_URL } from '../../explore/race/settings.js';
import { StoreStop } from '../../explore/race/store-guard.js';
import { addEnvironment } from '../../explore/race/variables.js';

const MAY_HAVE_CHANGED = 'If the application uses a store of yours, data there may have changed.';

export const raceCommand: Subcommand<typeof RACE_OPTIONS> = {
  name: 'race',
  args: '<file.http> -- <command> [arg...]',
  summary: 'find races between the HTTP requests of an application',
  description:
    'Start an application with REDIS_URL, PORT and a temporary copy of the Postgres database in DATABASE_URL, and ' +
    'race each pair of the requests in a .http file. A pair fails on a final state that no serial order gives, on a ' +
    'new 5xx, or if both callers get what only the first should. A stored value that no serial order leaves warns, ' +
    'and fails with --strict. Requests marked "# @setup", such as a login, begin each run.',
  options: RACE_OPTIONS,
  examples: [
    'race shop.http --strict -- npm start',
    'race shop.http --only buy+buy:race@3B -- npm start',
    'race api.http --reset ./reset.sh --json -- go run .',
  ],
  run: runRace,
};

async function runRace(options: RaceOptions, terminal: Terminal, root: string): Promise<number> {
  const [path, program] = options.args;
  if (!path || !program)
    throw new UsageError('expected a file and a command, such as "sextet race shop.http -- npm start"');
  const race = new Race(options, terminal, root);
  try {
    const report = await terminal.withProgress((progress) => race.run(loadFile(path, options), progress));
    terminal.print(
      options.json ? jsonOf({ ...report, warnings: [...race.warnings, ...report.warnings] }) : report.text,
    );
    if (report.hasPassed && report.hasGaps) terminal.printError('sextet: Warning: the search was incomplete.');
    if (report.warnings.length > 0) terminal.printError('sextet: Warning: the notes show an unusual reply or state.');
    if (report.hasWrongState && !options.json) terminal.print(IGNORE_HINT);
    return report.hasPassed ? 0 : 1;
  } catch (error) {
    const { signal } = race.scope;
    const reason = await race.reasonFor(error);
    if (options.json) terminal.print(race.jsonOfStop(redactCredentials(reason, process.argv)));
    if (signal !== null) return EXIT.signalBase + constants.signals[signal];
    if (String(Object(error).syscall).startsWith('spawn')) return reportSpawnError(program, error, terminal);
    if (error instanceof UserError) throw new UserError(reason);
    if (!(error instanceof SextetError)) throw error;
    throw new (/^INVALID|UNSUPPORTED/.test(error.code) ? UsageError : UserError)(reason);
  } finally {
    for (const each of race.warnings) terminal.printError(`sextet: Warning: ${each}`);
    await race.close();
  }
}

function loadFile(path: string, { env, variables }: RaceOptions): HttpFile {
  const file = readHttpFile(path);
  if (env !== null) addEnvironment(file, env);
  for (const text of variables ?? []) {
    const [, name, value = ''] = /^([^=]+)=(.*)$/s.exec(text) ?? [];
    if (name === undefined) throw new UsageError('--var expects name=value');
    file.variables.set(name, value);
  }
  return file;
}

class Race {
  scope = new Scope();
  application: Application | null = null;
  /** What the search had found when it was stopped. */
  private partial: PairsReport | null = null;

  constructor(
    private readonly options: RaceOptions,
    private readonly terminal: Terminal,
    private readonly root: string,
  ) {}

  async run(file: HttpFile, progress: ProgressIndicator): Promise<PairsReport> {
    let server = await this.start(file, progress);
    // A container could outlive its command, and keep the port.
    if (hasProc() && this.application!.guard.seesApplication) {
      progress.step('Looking for short connections to your own Redis');
      await this.rehearse(file, server);
      // The search gets a new application, because those requests have changed its memory, such as a rate limit.
      await this.close();
      if (this.scope.signal !== null) throw new UserError(`Stopped by ${this.scope.signal}.`);
      this.scope = new Scope();
      server = await this.start(file, progress);
    }
    return this.search(file, server, this.application!, progress);
  }

  get warnings(): string[] {
    return [...(this.application?.guard.warnings ?? [])];
  }

  close(): Promise<void> {
    return this.scope.close(({ message }) => this.terminal.printError(`sextet: ${message}`));
  }

  async reasonFor(error: unknown): Promise<string> {
    if (error instanceof StoreStop) return this.application!.explain(error);
    const message = String(Object(error).message);
    return this.application?.program?.pid ? `${message}\n${MAY_HAVE_CHANGED}` : message;
  }

  jsonOfStop(reason: string): string {
    const found = this.partial && JSON.parse(jsonOf(this.partial));
    const warnings = [...this.warnings, ...(found?.warnings ?? [])];
    const stop = { passed: false, complete: false, warnings, text: reason, stopped: reason };
    return JSON.stringify({ pairs: 0, failures: [], notes: [], ...found, ...stop }, null, 2);
  }

  private async rehearse(file: HttpFile, server: EmbeddedServer): Promise<void> {
    const { scope, options } = this;
    const actions = new Actions(file, this.application!, [], scope);
    this.application!.program!.onOutput = () => {}; // these requests are no part of the case of --only
    const snapshot = await server.snapshot();
    server.staysBlocked = () => true; // a worker may crash if a reset ends its wait
    await scope
      .run(() => actions.rehearse(options.only, options.timeout * 1000, () => server.restore(snapshot)))
      // Whether any other error matters is for the search to decide.
      .catch((error) => (error instanceof StoreStop ? Promise.reject(error) : null));
  }

  private async start(file: HttpFile, progress: ProgressIndicator): Promise<EmbeddedServer> {
    const { options, terminal, scope } = this;
    const origin = originOf(file) ?? new URL(`http://localhost:${await freePorts(1, Math.random)}`);
    const defaults = Object.fromEntries(Object.entries(EXEC_OPTIONS).map(([key, spec]) => [key, spec.parse([])]));
    const plans = plansOf({ ...(defaults as ExecOptions), ...options, standalone: true, explore: true }, terminal);
    const deployments = await startDeployments(plans, terminal, this.root);
    scope.defer(() => closeAll(deployments));
    const server = deployments[0] as EmbeddedServer;
    const env = childEnvironment(execVariables(deployments, plans, undefined));
    this.application = new Application(origin, env, options, scope, this.application);
    await this.application.start(server, progress);
    return server;
  }

  private async search(
    file: HttpFile,
    server: EmbeddedServer,
    application: Application,
    progress: ProgressIndicator,
  ): Promise<PairsReport> {
    const { pairSearch }: typeof start = createRequire(join(this.root, 'package.json'))('./lib/bundle.cjs');
    const { only, accept, depth, timeout, budget, database, ignore, reset, strict } = this.options;
    const { scope } = this;
    const { postgres } = application;
    const actions = new Actions(file, application, ignore ?? [], scope);
    const isCopied = POSTGRES_URL.test(database ?? '');
    const limits = given({ only, accept, ignore, depth, timeoutMs: timeout * 1000, budgetMs: budget && budget * 1000 });
    const at = { pair: '', heading: '', run: '' };
    // A spinner would overwrite the application's output.
    let showsProgress = only === null;
    if (!showsProgress) progress.done();
    const search = pairSearch(
      server,
      { ...actions.options, ...limits, strict },
      {
        wording: WORDING,
        hasExactState: false,
        resetsDatabase: isCopied,
        skipIds: isCopied ? (count) => application.skipIds(count) : undefined,
        rows: postgres && {
          counts: () => scope.run(() => postgres.counts()),
          changes: () => scope.run(() => postgres.changes()),
        },
        // The search cannot see which requests share data in another store.
        tables: reset === null && this.options.allow === null ? ((await postgres?.tables()) ?? new Map()) : undefined,
        show: showReply,
        describe: (name) => actions.describe(name),
        neverSucceeded: () => actions.neverSucceeded,
        notes: () => [...actions.notes, ...application.notes],
        blindSpots: blindSpotsOf,
        onPair(name, { done, total, failed }) {
          at.pair = name;
          at.heading = `Pair ${done + 1} of ${total}, ${name}${failed > 0 ? ` (${failed} failed so far)` : ''}`;
        },
        onRun(position) {
          at.run = position;
          if (showsProgress) progress.step(`${at.heading}: ${position}`);
        },
        watch: () => () => {}, // the scope does
      },
    );
    try {
      return await this.scope.run(() => search.run());
    } catch (error) {
      showsProgress = false;
      progress.done();
      this.partial = search.findings.report(WORDING, '');
      for (const text of search.findings.failureTexts) this.terminal.printError(`${text}\n`);
      const position = /^\S+@\S+$/.test(at.run) ? `${at.pair}:${at.run}` : `${at.pair} (${at.run})`;
      if (!(error instanceof SextetError)) this.terminal.printError(`sextet race stopped in ${position}.`);
      throw error;
    }
  }
}
