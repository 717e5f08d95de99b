/** Runs Postgres' own client programs. The login is in their environment, which a process list does not show. */
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { UserError } from '../../system/user-error.js';

const PSQL_ARGS = ['--no-psqlrc', '--quiet', '--no-align', '--tuples-only', '--set=ON_ERROR_STOP=1'];
const END_MARK = 'sextet-end-of-result';

export class PostgresTool {
  readonly child: ChildProcessWithoutNullStreams;
  /** Rejects with the program's message if it fails. */
  readonly ended: Promise<void>;
  errors = '';

  constructor(program: string, args: readonly string[], env: NodeJS.ProcessEnv) {
    // Detached, it does not get the terminal's Ctrl-C, which could cancel the removal of the copy.
    this.child = spawn(program, ['--no-password', ...args], { env, detached: process.platform !== 'win32' });
    this.child.stderr.on('data', (text) => (this.errors += text));
    this.child.stdin.on('error', () => {}); // `ended` has the cause
    this.ended = new Promise((resolve, reject) => {
      const fail = (cause: string): void => reject(new UserError(`Cannot work on a copy of the database: ${cause}`));
      this.child.on('error', () => fail(`${program} is not on the PATH. Install the Postgres client programs.`));
      this.child.on('close', (code) =>
        code === 0 ? resolve() : fail(this.errors.trim() || `${program} was stopped.`),
      );
    });
    this.ended.catch(() => {}); // it may fail before anyone waits
  }
}

/** One session, which ends at its first error. */
export class Psql extends PostgresTool {
  private readonly waiting: ((output: string) => void)[] = [];

  constructor(env: NodeJS.ProcessEnv) {
    super('psql', PSQL_ARGS, env);
    const lines: string[] = [];
    createInterface(this.child.stdout).on('line', (line) => {
      if (line === END_MARK) this.waiting.shift()?.(lines.splice(0).join('\n'));
      else lines.push(line);
    });
  }

  query(sql: string): Promise<string> {
    this.child.stdin.write(`${sql}\n\\echo ${END_MARK}\n`);
    return Promise.race([new Promise<string>((resolve) => this.waiting.push(resolve)), this.ended.then(() => '')]);
  }

  static async once(env: NodeJS.ProcessEnv, sql: string): Promise<string> {
    const session = new Psql(env);
    const output = session.query(sql);
    session.child.stdin.end();
    return (await Promise.all([output, session.ended]))[0];
  }
}
