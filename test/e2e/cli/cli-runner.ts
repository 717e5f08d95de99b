/**
 * Runs `bin/sextet.js` in tests, to completion or in the foreground. Each instance has its own cluster directory and
 * stops the cluster after each test.
 */
import { type ChildProcess, type SpawnOptions, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll } from 'vitest';

export const ROOT = join(import.meta.dirname, '..', '..', '..');
export const CLI_PATH = join(ROOT, 'bin', 'sextet.js');
/** The environment without the variables that would change the CLI's behavior. */
export const ENVIRONMENT = Object.fromEntries(
  Object.entries(process.env).filter(([name]) => !/^(SEXTET_|npm_|INIT_CWD)/.test(name)),
);
/** Windows cannot deliver signals to a child process. */
export const isWindows = process.platform === 'win32';

export interface RunResult {
  code: number | null;
  out: string;
  err: string;
}

export interface NodeStatus {
  name: string;
  port: number;
  pid: number | null;
  id: string;
  role: string;
  primary: string | null;
  slots: [number, number][];
  keys: number | null;
  lagBytes: number | null;
}

export interface Status {
  state: string;
  slotsCovered: number;
  problems: string[];
  nodes: NodeStatus[];
}

/** A child process whose output is collected while it runs. */
export class RunningProcess {
  out = '';
  err = '';
  readonly child: ChildProcess;
  readonly ended: Promise<number | null>;

  constructor(program: string, args: readonly string[], options: SpawnOptions = {}) {
    this.child = spawn(program, args, { env: ENVIRONMENT, ...options });
    this.child.stdout?.on('data', (bytes) => (this.out += bytes));
    this.child.stderr?.on('data', (bytes) => (this.err += bytes));
    this.ended = once(this.child, 'close').then(([code]) => code);
  }

  /** Resolves when `text` has appeared on stdout or stderr. */
  async waitForOutput(text: string): Promise<void> {
    while (!(this.out + this.err).includes(text)) {
      if (this.child.exitCode !== null)
        throw new Error(`The process exited without printing "${text}":\n${this.out}${this.err}`);
      await Promise.race([once(this.child.stdout!, 'data'), once(this.child.stderr!, 'data'), this.ended]);
    }
  }
}

export class CliRunner {
  private tempDir = '';
  dir = '';
  private readonly others: string[] = [];

  constructor() {
    beforeAll(() => {
      this.tempDir = mkdtempSync(join(tmpdir(), 'sextet-up-'));
      this.dir = join(this.tempDir, 'data');
    });
    afterEach(() => {
      for (const dir of [this.dir, ...this.others]) if (existsSync(dir)) this.run('down', '--dir', dir);
    });
    afterAll(() => rmSync(this.tempDir, { recursive: true, force: true }));
  }

  /** Returns the path of an additional cluster directory, which is also cleaned up. */
  newDir(name: string): string {
    const dir = join(this.tempDir, name);
    this.others.push(dir);
    return dir;
  }

  run(command: string, ...args: string[]): RunResult {
    const where = args.includes('--dir') ? [] : ['--dir', this.dir];
    const run = spawnSync(process.execPath, [CLI_PATH, command, ...where, ...args], {
      encoding: 'utf8',
      env: ENVIRONMENT,
    });
    return { code: run.status, out: run.stdout, err: run.stderr };
  }

  start(command: string, ...args: string[]): RunningProcess {
    const where = args.includes('--dir') ? [] : ['--dir', this.dir];
    return new RunningProcess(process.execPath, [CLI_PATH, command, ...where, ...args]);
  }

  async up(...args: string[]): Promise<RunningProcess> {
    const running = this.start('up', ...args);
    await running.waitForOutput('stops all nodes');
    return running;
  }

  status(...args: string[]): Status {
    return JSON.parse(this.run('status', '--json', ...args).out);
  }
}
