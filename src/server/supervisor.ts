/**
 * `supervised`: the program that started this server is told when it is ready.
 *
 *   upstart   we stop ourselves, and are told to go on
 *   systemd   STATUS=…, READY=1, STOPPING=1 ──▶ systemd-notify ──▶ $NOTIFY_SOCKET
 *
 * Node has no datagrams for unix sockets, so systemd's own program sends them. Where we are root it speaks in our name.
 * Otherwise it speaks in its own, and the unit has to allow that: NotifyAccess=all.
 */
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { byteString } from '../base/text.js';
import type { Supervisor } from '../node/machine.js';
import type { Log } from './logger.js';

type Kind = Supervisor['kind'];

const PROGRAM = 'systemd-notify';
/**
 * Word in the complaint of a systemd-notify that could not wait until all was read: the message itself has been sent.
 */
const AFTERWARDS = 'barrier';
const TIMEOUTS =
  'Supervised by systemd. Please make sure you set appropriate values for TimeoutStartSec and TimeoutStopSec in your ' +
  'service unit.';
const NEEDS_ACCESS = `systemd hears of this server through ${PROGRAM}: its service unit needs NotifyAccess=all.`;

export class RealSupervisor implements Supervisor {
  readonly kind: Kind;
  /** The obstacle to telling the supervisor; '' if there is none. */
  private readonly trouble: string;
  private log: Log | null = null;

  constructor(private readonly wanted: Kind | 'auto') {
    const found = wanted === 'auto' ? detected() : wanted;
    this.trouble = troubleWith(found);
    this.kind = this.trouble === '' ? found : 'no';
  }

  /** The first that is logged. With upstart this process is stopped here until upstart continues it. */
  meet(log: Log): void {
    this.log = log;
    const found = this.kind === 'upstart' ? 'Upstart' : 'Systemd';
    if (this.wanted === 'auto' && this.kind !== 'no') log.log('verbose', `${found} supervision detected.`);
    if (this.trouble !== '') log.log('warning', this.trouble);
    if (this.kind === 'upstart') {
      log.log('notice', 'supervised by upstart, will stop to signal readiness.');
      process.kill(process.pid, 'SIGSTOP');
      delete process.env.UPSTART_JOB;
    }
    if (this.kind !== 'systemd') return;
    log.log('notice', TIMEOUTS);
    if (process.getuid?.() !== 0) log.log('notice', NEEDS_ACCESS);
    this.notify('STATUS=Redis is loading...');
  }

  ready(isReplica: boolean): void {
    const status = isReplica ? ' in read-only mode. Waiting for MASTER <-> REPLICA sync' : '';
    this.notify(`STATUS=Ready to accept connections${status}`, 'READY=1');
  }

  notify(...words: string[]): void {
    if (this.kind !== 'systemd') return;
    const child = spawn(PROGRAM, words, { stdio: ['ignore', 'ignore', 'pipe'] });
    let complaint = '';
    child.stderr.on('data', (text: Buffer) => (complaint += text.toString()));
    child.on('error', (error) => (complaint = error.message));
    child.on('close', (code) => {
      if (code === 0 || complaint.includes(AFTERWARDS)) return;
      this.log?.log('warning', `systemd supervision error: ${byteString(complaint.trim())}`);
    });
  }
}

function detected(): Kind {
  if (process.env.UPSTART_JOB !== undefined) return 'upstart';
  return process.env.NOTIFY_SOCKET === undefined ? 'no' : 'systemd';
}

function troubleWith(kind: Kind): string {
  const { UPSTART_JOB: job, NOTIFY_SOCKET: socket } = process.env;
  if (kind === 'upstart' && process.platform === 'win32')
    return 'upstart supervision needs SIGSTOP, which Windows lacks';
  if (kind === 'upstart' && job === undefined) return 'upstart supervision requested, but UPSTART_JOB not found!';
  if (kind !== 'systemd') return '';
  if (socket === undefined) return 'systemd supervision error: NOTIFY_SOCKET not found!';
  return socket.startsWith('/') && !existsSync(socket) ? 'systemd supervision error: sd_notify: -2' : '';
}
