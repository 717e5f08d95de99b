/**
 * redis-cli at a node: a connection that stays until the node dies, so that SELECT, MULTI and SUBSCRIBE have their
 * effect, and an answer may come much later than its line.
 */
import { splitArguments } from '../../../base/quoting.js';
import { ServerConnection } from '../../simulation/server-connection.js';
import type { Instance } from '../../simulation/instance.js';
import type { Machine } from '../../simulation/machine.js';
import { CliReader } from './cli-reader.js';

export class Session {
  private readonly guest: ServerConnection;
  private readonly reader = new CliReader();

  constructor(
    private readonly machine: Machine,
    private readonly life: Instance,
  ) {
    if (life.node === null) throw new Error(`${machine.name} has no node yet`);
    this.guest = ServerConnection.console(life.node);
  }

  /** A node that was started again knows nothing of its old connections. */
  get isOver(): boolean {
    return this.machine.instance !== this.life;
  }

  /** Sends a line as redis-cli reads it. Returns why not in its words, or null. */
  type(line: string): string | null {
    const words = splitArguments(Buffer.from(line));
    if (words === null) return 'Invalid argument(s)';
    if (words.length === 0) return null;
    this.reader.asked(words.map(String));
    this.machine.deliver(this.life, () => this.guest.send(words));
    return null;
  }

  /** Answers that have come since. */
  heard(): string[] {
    const bytes = this.guest.takeReplies();
    return bytes.length === 0 ? [] : this.reader.read(bytes);
  }
}
