/** The user's application with its stores: starts them, and resets all but Redis, which the search resets. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { stripVTControlCharacters } from 'node:util';
import type { EmbeddedServer } from '../../embed/in-process/server.js';
import type { Relay } from '../../embed/relay/relays.js';
import { UserError } from '../../system/user-error.js';
import { until, within } from '../../system/wait.js';
import { ProgramRun } from '../../terminal/explore-process.js';
import { UsageError } from '../../terminal/subcommand.js';
import type { ProgressIndicator } from '../../terminal/terminal.js';
import { parseAllowed } from './allowed.js';
import { PostgresCopy } from './postgres-copy.js';
import type { PostgresReset } from './postgres-reset.js';
import { RedisSettings } from './redis-settings.js';
import type { Scope } from './scope.js';
import { applicationSettings, checkHasNoDatabase, POSTGRES_URL, postgresPortsIn } from './settings.js';
import { springVariables } from './spring.js';
import { StoreGuard, type StoreOptions, StoreStop } from './store-guard.js';

interface ApplicationOptions extends StoreOptions {
  /** The command that starts the application. */
  readonly args: readonly string[];
  /** In seconds. */
  readonly timeout: number;
  /** The one case to replay. */
  readonly only: string | null;
}

const SHOWN_LINES = 20;
const EXPLAIN_MS = 2000;
const RELAY_WORDING = { relay: 'The relay to the database', needsAddress: 'DATABASE_URL needs one TCP address:' };
const SHELL = process.platform === 'win32' ? ['cmd.exe', '/d', '/c'] : ['sh', '-c'];

export class Application {
  /** The saved rows of the copy. Null before `start` has ended, and without a Postgres database. */
  postgres: PostgresReset | null = null;
  private copy: PostgresCopy | null = null;
  private resetRun: ProgramRun | null = null;
  private relay: Relay | undefined;
  /** Null until the application has been started. */
  program: ProgramRun | null = null;
  readonly guard: StoreGuard;

  constructor(
    readonly origin: URL,
    private readonly env: NodeJS.ProcessEnv,
    private readonly options: ApplicationOptions,
    private readonly scope: Scope,
    earlier: Application | null,
  ) {
    this.guard = new StoreGuard(options, scope, earlier?.guard);
  }

  /** Sentences for the report about the application's stores and peers. They do not make a search incomplete. */
  get notes(): string[] {
    return [...(this.copy?.notes ?? []), ...this.guard.notes];
  }

  async start(server: EmbeddedServer, progress: ProgressIndicator): Promise<void> {
    const { origin, options, scope } = this;
    const { args, timeout, only } = options;
    this.guard.allowed.push(...(await Promise.all((options.allow ?? []).map(parseAllowed))).flat());
    // It may be the same application, connected to the real database.
    if (await isListening(origin))
      throw new UserError(`Another program already listens on ${origin.host}. Stop it, or change the file's port.`);
    if (options.database === null) checkHasNoDatabase();
    this.applySettings();
    if (options.database) await this.prepareDatabase(options.database, server, progress);
    for (const { port } of [server, ...server.relays.all]) this.guard.ourPorts.add(await port);
    progress.step('Starting the application');
    const env = { ...this.env, PORT: origin.port || '80' };
    Object.assign(env, springVariables(env, applicationSettings(), this.copy?.name));
    const program = new ProgramRun(args.slice(1), env, false);
    if (only !== null) program.onOutput = (text) => process.stderr.write(text);
    this.program = program;
    scope.defer(() => Promise.all([program.end('SIGTERM'), this.resetRun?.end('SIGTERM')]));
    program.exited
      .then((exit) => within(100, program.closed).then(() => failure(`The application ${ending(exit)}.`, program)))
      .then(scope.stop, scope.stop);
    const poll = (): Promise<true | null> => scope.run(async () => (await isListening(origin)) || null);
    if ((await until(poll, { everyMs: 50, atMostMs: timeout * 1000 })) === null)
      throw failure(
        `The application did not listen on ${origin.host} within ${timeout} s. ` +
          'Make it use PORT, or put its port in the file. If it is only slow, raise --timeout.',
        program,
      );
    program.noteDescendants();
    await scope.run(() => this.guard.watch(program.pid!, Number(env.PORT)));
    this.postgres = await scope.run(async () => this.copy?.save() ?? null);
  }

  private applySettings(): void {
    const { namedPorts } = this.guard;
    const settings = applicationSettings();
    const redis = new RedisSettings(settings, this.env);
    Object.assign(this.env, redis.variables);
    for (const port of redis.ports) namedPorts.set(Number(port), 'Redis');
    for (const port of postgresPortsIn([...Object.values(settings), this.options.database ?? '']))
      namedPorts.set(port, 'Postgres');
  }

  private async prepareDatabase(url: string, server: EmbeddedServer, progress: ProgressIndicator): Promise<void> {
    const { env, scope } = this;
    const isPostgres = POSTGRES_URL.test(url);
    if (!isPostgres && this.options.reset === null)
      throw new UsageError('only Postgres is copied. For another database, use one that may change, and pass --reset');
    const isFile = /^(jdbc:)?(sqlite|file)/i.test(url);
    env.DATABASE_URL = isFile ? url : await scope.run(() => server.relays.open(url, RELAY_WORDING));
    if (!isPostgres) return;
    const copy = new PostgresCopy(url);
    this.copy = copy;
    this.relay = server.relays.all[0]!;
    const { service } = this.relay;
    this.relay.router = (name) => this.guard.databaseFor(name, copy, service);
    progress.step(`Copying the database to ${copy.name}`);
    scope.defer(() => copy.drop());
    await scope.run(() => copy.create());
    Object.assign(env, copy.variables(env.DATABASE_URL));
  }

  /** Throws if the application uses a store of the user. */
  async beforeRequest(name: string): Promise<void> {
    await this.guard.beforeRequest(name);
    await this.checkOriginal();
  }

  /** Returns the whole message. No option permits the original of the copy, so none is offered for it. */
  async explain({ message, permit, mayBeOriginal }: StoreStop): Promise<string> {
    const { copy } = this;
    if (permit === '') return message;
    if (copy === null || !mayBeOriginal) return `${message}\n${permit}`;
    const usesOriginal = await within(
      EXPLAIN_MS,
      copy.hasOriginalNewSession().catch(() => false),
    );
    return `${message}\n${usesOriginal ? '' : `${permit} `}No option permits ${copy.originalName}, the original of the copy.`;
  }

  /** Postgres knows the database of each connection, also of those that the guard has missed, but not their owner. */
  private async checkOriginal(): Promise<void> {
    const { copy, guard } = this;
    if (copy === null || (this.relay?.hasHadClient && !guard.bypassesRelay)) return;
    const mayOwnSession = guard.bypassesRelay || !guard.seesApplication;
    if (!(await copy.hasOriginalChanged()) && !(mayOwnSession && (await copy.hasOriginalNewSession()))) return;
    throw new StoreStop(
      'The application seems to use your database instead of the copy, so it gets no further request.',
      'Make it connect to DATABASE_URL. If another program has just used your database, try again.',
    );
  }

  skipIds(count: number): Promise<void> {
    return this.scope.run(async () => this.postgres?.skipIds(count));
  }

  async reset(): Promise<void> {
    const { reset } = this.options;
    await this.scope.run(async () => this.postgres?.reset());
    if (reset === null) return;
    await this.resetRun?.end('SIGKILL');
    await this.scope.run(async () => {
      const run = new ProgramRun([...SHELL, reset], this.env, false);
      this.resetRun = run;
      const exit = await run.exited;
      await run.end('SIGKILL');
      if (exit !== 0) throw failure(`The command of --reset ${ending(exit)}.`, run);
    });
  }
}

async function isListening({ hostname, port }: URL): Promise<boolean> {
  const socket = connect({ host: hostname.replace(/[[\]]/g, ''), port: Number(port || 80) });
  const connected = await once(socket, 'connect').catch(() => null);
  socket.destroy();
  return connected !== null;
}

function ending(exit: number | string): string {
  return `ended with ${typeof exit === 'number' ? 'exit code' : 'signal'} ${exit}`;
}

export function failure(message: string, { output }: ProgramRun): UserError {
  const lines = stripVTControlCharacters(output).split(/[\r\n]+/);
  return new UserError([message, ...lines.filter(Boolean).slice(-SHOWN_LINES)].join('\n  '));
}
