/**
 * A redis-cli console on one node. The connection lasts until the node stops, so SELECT, MULTI, SUBSCRIBE and blocking
 * commands work.
 */
import { splitArguments } from '../../../base/quoting.js';
import type { Instance } from '../../../sim/simulation/instance.js';
import type { LocalConsole, Machine } from '../../../sim/simulation/machine.js';
import { CliReader } from './cli-reader.js';

export class ConsoleSession {
  private readonly reader = new CliReader();
  private awaitsReply = false;

  constructor(
    private readonly machine: Machine,
    private readonly life: Instance,
    private readonly guest: LocalConsole,
  ) {}

  /** True once the node has stopped, restarted or closed the connection. */
  get isClosed(): boolean {
    return this.machine.instance !== this.life || this.guest.isOpen === false;
  }

  /**
   * Parses a line as redis-cli does and sends the command. Returns redis-cli's error message if the line is invalid, or
   * null otherwise.
   */
  type(line: string): string | null {
    const args = splitArguments(Buffer.from(line));
    if (args === null) return 'Invalid argument(s)';
    if (args.length === 0) return null;
    this.awaitsReply = true;
    this.reader.expectReply(args.map(String));
    this.machine.deliver(this.life, () => this.guest.send(args));
    return null;
  }

  /** Returns the replies received since the last call. */
  takeReplies(): string[] {
    const bytes = this.guest.takeReplies();
    if (bytes.length === 0 && !(this.awaitsReply && this.guest.isOpen === false)) return [];
    this.awaitsReply = false;
    return bytes.length === 0 ? ['Error: Server closed the connection'] : this.reader.read(bytes);
  }
}
