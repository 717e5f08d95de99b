/**
 * Implements `supervised`: notifies the init system when the server is ready.
 *
 *   upstart   the process stops itself with SIGSTOP, and upstart resumes it
 *   systemd   STATUS=…, READY=1, STOPPING=1 ──▶ systemd-notify ──▶ $NOTIFY_SOCKET
 *
 * Node does not support Unix datagram sockets, so systemd-notify sends the messages. As root it sends them with this
 * process's pid. Otherwise it uses its own, and the unit needs NotifyAccess=all.
 */
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { byteString } from '../base/text.js';
import type { Supervisor } from '../node/machine.js';
import type { Log } from './logger.js';
import { MAY_SPAWN, SPAWN_DENIED } from './permissions.js';

type Kind = Supervisor['kind'];

const PROGRAM = 'systemd-notify';
/**
 * An error from systemd-notify that contains this word is harmless. The message was sent, but the program could not
 * wait for systemd to process it.
 */
const AFTERWARDS = 'barrier';
const TIMEOUTS = 'Reporting to systemd. TimeoutStartSec must cover loading the data, and TimeoutStopSec saving it.';
const NEEDS_ACCESS = `This server notifies systemd through ${PROGRAM}, so its service unit needs NotifyAccess=all.`;

export class RealSupervisor implements Supervisor {
  readonly kind: Kind;
  /** The reason why the init system cannot be notified, or '' if there is no problem. */
  private readonly problem: string;
  private log: Log | null = null;

  constructor(private readonly wanted: Kind | 'auto') {
    const found = wanted === 'auto' ? detected() : wanted;
    this.problem = problemWith(found);
    this.kind = this.problem === '' ? found : 'no';
  }

  /** Logs the supervision mode. Under upstart, the process stops here until upstart resumes it. */
  start(log: Log): void {
    this.log = log;
    const found = this.kind === 'upstart' ? 'Upstart' : 'Systemd';
    if (this.wanted === 'auto' && this.kind !== 'no') log.log('verbose', `${found} supervision detected.`);
    if (this.problem !== '') log.log('warning', this.problem);
    if (this.kind === 'upstart') {
      log.log('notice', 'Reporting readiness to upstart with SIGSTOP.');
      process.kill(process.pid, 'SIGSTOP');
      delete process.env.UPSTART_JOB;
    }
    if (this.kind !== 'systemd') return;
    log.log('notice', TIMEOUTS);
    if (process.getuid?.() !== 0) log.log('notice', NEEDS_ACCESS);
    this.notify('STATUS=Redis is loading...');
  }

  ready(isReplica: boolean): void {
    const status = isReplica ? '; read-only until the sync with the primary ends' : '';
    this.notify(`STATUS=Ready to accept connections${status}`, 'READY=1');
  }

  notify(...args: string[]): void {
    if (this.kind !== 'systemd') return;
    if (!MAY_SPAWN) return this.log?.log('warning', `Cannot report to systemd: ${SPAWN_DENIED}`);
    const child = spawn(PROGRAM, args, { stdio: ['ignore', 'ignore', 'pipe'] });
    let stderrText = '';
    child.stderr.on('data', (text: Buffer) => (stderrText += text.toString()));
    child.on('error', (error) => (stderrText = error.message));
    child.on('close', (code) => {
      if (code === 0 || stderrText.includes(AFTERWARDS)) return;
      this.log?.log('warning', `Cannot report to systemd: ${byteString(stderrText.trim())}`);
    });
  }
}

function detected(): Kind {
  if (process.env.UPSTART_JOB !== undefined) return 'upstart';
  return process.env.NOTIFY_SOCKET === undefined ? 'no' : 'systemd';
}

function problemWith(kind: Kind): string {
  const { UPSTART_JOB: job, NOTIFY_SOCKET: socket } = process.env;
  if (kind === 'upstart' && process.platform === 'win32')
    return 'upstart supervision needs SIGSTOP, which Windows lacks';
  if (kind === 'upstart' && job === undefined) return 'Cannot report to upstart: UPSTART_JOB is not set.';
  if (kind !== 'systemd') return '';
  if (socket === undefined) return 'Cannot report to systemd: NOTIFY_SOCKET is not set.';
  return socket.startsWith('/') && !existsSync(socket) ? 'Cannot report to systemd: NOTIFY_SOCKET does not exist.' : '';
}
