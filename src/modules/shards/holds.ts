/**
 * Postpones MIGRATE and CLUSTER SETSLOT while queries count the keys of open slots. Queries and the migration take
 * turns: once a command is postponed, new holds wait until it has run.
 */
import type { Timer } from '../../base/host.js';
import type { Session } from '../../commands/handler.js';
import type { Request } from '../../resp/request.js';
import type { ShardNode } from './shard-node.js';

/** The longest time for which a coordinator that has stopped can delay a migration. */
const LEASE_MS = 5000;
const MIGRATE_POLL_MS = 1;
const HELD_COMMANDS = ['migrate', 'cluster|setslot'];

interface Hold {
  readonly lease: Timer;
  readonly done: (isGranted: boolean) => void;
  /** A hold is `draining` until a MIGRATE that began earlier has ended. */
  state: 'queued' | 'draining' | 'granted';
}

export class Holds {
  private readonly holds = new Map<string, Hold>();
  private hasPostponed = false;
  private poll: Timer | null = null;

  constructor(private readonly node: ShardNode) {}

  isGranted(name: string): boolean {
    return this.holds.get(name)?.state === 'granted';
  }

  acquire(name: string, done: Hold['done']): void {
    this.release(name);
    this.holds.set(name, { lease: this.node.host.after(LEASE_MS, () => this.release(name)), done, state: 'queued' });
    this.advance();
  }

  release(name: string): void {
    const { node, holds } = this;
    const hold = holds.get(name);
    if (hold === undefined) return;
    holds.delete(name);
    hold.lease.cancel();
    if (hold.state !== 'granted') hold.done(false);
    if ([...holds.values()].some(({ state }) => state !== 'queued') || !node.checks.holds.delete(this.postpones))
      return;
    node.unpause('query');
    if (!this.hasPostponed) return;
    node.host.endOfIteration(() => {
      this.hasPostponed = false;
      this.advance();
    });
  }

  releaseAll(prefix: string): void {
    for (const name of this.holds.keys()) if (name.startsWith(prefix)) this.release(name);
  }

  private advance(): void {
    const { checks, host } = this.node;
    this.poll?.cancel();
    this.poll = null;
    for (const hold of this.holds.values()) {
      if (hold.state === 'granted' || (hold.state === 'queued' && this.hasPostponed)) continue;
      checks.holds.add(this.postpones);
      checks.set('paused', true);
      hold.state = checks.isPausedFor('migrate') ? 'draining' : 'granted';
      if (hold.state === 'granted') hold.done(true);
      else this.poll ??= host.after(MIGRATE_POLL_MS, () => this.advance());
    }
  }

  private readonly postpones = (request: Request, session: Session): boolean => {
    const nameOf = ({ command }: Request): string => session.node.table.commands[command]?.name ?? '';
    const requests = nameOf(request) === 'exec' ? (session.transaction?.queued ?? []) : [request];
    const isHeld = requests.some((each) => HELD_COMMANDS.includes(nameOf(each)));
    this.hasPostponed ||= isHeld;
    return isHeld;
  };
}
