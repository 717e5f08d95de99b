/** The user's application with its stores: starts them, and resets all but Redis, which the search resets. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { stripVTControlCharacters } from 'node:util';
import type { EmbeddedServer } from '../../embed/in-process/server.js';
import type { Relay } from '../../embed/relay/relays.js';
import { UserError } from '../../tools/user-error.js';
import { until, within } from '../../tools/wait.js';
import { ProgramRun } from '../exec/explore-process.js';
import { UsageError } from '../subcommand.js';
import type { ProgressIndicator } from '../terminal.js';
import type { RaceOptions } from './options.js';
import { PostgresCopy } from './postgres-copy.js';
import type { PostgresReset } from './postgres-reset.js';
import type { Scope } from './scope.js';
import { checkHasNoDatabase, POSTGRES_URL } from './settings.js';

const SHOWN_LINES = 20;
const SHELL = process.platform === 'win32' ? ['cmd.exe', '/d', '/c'] : ['sh', '-c'];

export class Application {
  /** Sentences for the report about the application's other connections. They do not make a search incomplete. */
  readonly notes: string[] = [];
  /** The saved rows of the copy. Null before `start` has ended, and without a Postgres database. */
  postgres: PostgresReset | null = null;
  private copy: PostgresCopy | null = null;
  private resetRun: ProgramRun | null = null;
  private relay: Relay | undefined;

  constructor(
    readonly origin: URL,
    private readonly env: NodeJS.ProcessEnv,
    private readonly options: RaceOptions,
    private readonly scope: Scope,
  ) {}

  async start(server: EmbeddedServer, progress: ProgressIndicator): Promise<void> {
    const { origin, options, scope } = this;
    const { args, timeout, only } = options;
    // It may be the same application, connected to the real database.
    if (await isListening(origin))
      throw new UserError(`Another program already listens on ${origin.host}. Stop it, or change the file's port.`);
    if (options.database === null) checkHasNoDatabase();
    if (options.database) await this.prepareDatabase(options.database, server, progress);
    progress.step('Starting the application');
    const env = { ...this.env, PORT: origin.port || '80' };
    const program = new ProgramRun(args.slice(1), env, only !== null && 'stderr');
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
    this.postgres = await scope.run(async () => this.copy?.save() ?? null);
  }

  private async prepareDatabase(url: string, server: EmbeddedServer, progress: ProgressIndicator): Promise<void> {
    const { env, scope } = this;
    const isPostgres = POSTGRES_URL.test(url);
    if (!isPostgres && this.options.reset === null)
      throw new UsageError('only Postgres is copied. For another database, use one that may change, and pass --reset');
    env.DATABASE_URL = /^(jdbc:)?(sqlite|file)/i.test(url) ? url : await scope.run(() => server.relay(url));
    if (!isPostgres) return;
    const copy = new PostgresCopy(url);
    this.copy = copy;
    this.relay = server.relays.all[0];
    progress.step(`Copying the database to ${copy.name}`);
    scope.defer(() => copy.drop());
    await scope.run(() => copy.create());
    Object.assign(env, copy.variables(env.DATABASE_URL));
  }

  /** An application may connect only for the time of a request, so the check repeats until it has used the relay. */
  async checkDatabase(isNewRequest: boolean): Promise<void> {
    const { copy } = this;
    const hasUsedRelay = this.relay?.hasHadClient;
    if (copy === null || (hasUsedRelay && !isNewRequest)) return;
    if (!(await copy.isBypassed()) && (hasUsedRelay || !(await copy.hasOriginalHadSession()))) return;
    throw new UserError(
      'The application seems to use your database instead of the copy, so it gets no further request. ' +
        'Make it connect to DATABASE_URL. If another program has just connected to your database, try again.',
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

function failure(message: string, { output }: ProgramRun): UserError {
  const lines = stripVTControlCharacters(output).split(/[\r\n]+/);
  return new UserError([message, ...lines.filter(Boolean).slice(-SHOWN_LINES)].join('\n  '));
}
