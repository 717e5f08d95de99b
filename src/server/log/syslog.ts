/**
 * Writes to syslog through the `logger` program, because Node does not support Unix datagram sockets.
 *
 *   <133>text ──▶ logger --prio-prefix --tag redis --id=4711 ──▶ syslog: redis[4711]: text
 */
import { type ChildProcess, spawn } from 'node:child_process';
import type { LogLevel } from '../../base/host.js';

const PRIORITY: Record<LogLevel, number> = { debug: 7, verbose: 6, notice: 5, warning: 4 };
const LOCAL_0 = 16;
const USER = 1;

export class Syslog {
  private readonly program: ChildProcess;
  private readonly facility: number;

  /** `facility` is `user`, or `local0` to `local7`. */
  constructor(ident: string, facility: string) {
    this.facility = facility === 'user' ? USER : LOCAL_0 + Number(facility.slice(-1));
    const args = ['--prio-prefix', '--tag', ident, `--id=${process.pid}`];
    this.program = spawn('logger', args, { stdio: ['pipe', 'ignore', 'ignore'] });
    this.program.on('error', () => {}); // without `logger`, the regular log still works
    this.program.stdin?.on('error', () => {});
    this.program.unref();
  }

  write(level: LogLevel, text: string): void {
    this.program.stdin?.write(`<${this.facility * 8 + PRIORITY[level]}>${text}\n`);
  }
}
