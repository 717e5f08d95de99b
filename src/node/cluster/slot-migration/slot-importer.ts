/**
 * Applies the commands that the target of an atomic slot migration receives. They run like those of a primary: without
 * redirection and without expiry. They are propagated to this node's replicas and AOF like any other write.
 */
import type { User } from '../../../acl/user.js';
import { FLAG } from '../../../commands/row.js';
import type { Request } from '../../../resp/request.js';
import type { Failure } from '../../../slots/atomic/dialect.js';
import { Client, NO_CONNECTION } from '../../client.js';
import type { Node } from '../../node.js';

/** The commands without the write flag that a source may send. */
const ALSO_ALLOWED: ReadonlySet<string> = new Set(['select', 'multi', 'exec', 'ping']);
/** Room for a value is checked as this multiple of the size of its command, which may hold compressed data. */
const MEMORY_FACTOR = 2;

export class SlotImporter {
  private readonly client: Client;

  /** `user` is the ACL user as which the source authenticated, or null if this node connected to the source. */
  constructor(
    private readonly node: Node,
    user: User | null,
    /** A Redis target goes over `maxmemory`, and evicts its other keys. A Valkey target gives up. */
    private readonly ignoresMaxmemory: boolean,
  ) {
    this.client = new Client(-1, node, NO_CONNECTION, node.host.monotonicMs());
    this.client.fromPrimary = true;
    if (user !== null) this.client.setUser(user, true);
  }

  /** Applies the requests from index `from` up to `to`. Returns why one of them failed, or null. */
  apply(requests: readonly Request[], from: number, to: number): Failure | null {
    const { node, client } = this;
    const { dispatcher, engine } = node;
    const batch = from === 0 ? requests : requests.slice(from, to);
    let bytes = 0;
    for (let k = from; k < to; k++) bytes += requests[k]!.totalBytes();
    if (!node.memory.canAllocate(bytes * MEMORY_FACTOR)) return { why: 'out-of-memory' };
    client.updateAccess();
    node.selectClient(client);
    if (this.ignoresMaxmemory) {
      node.memory.performEvictions();
      node.memory.isUnlimited = true;
    }
    engine.suspendExpiry(true);
    engine.mayExpire = false; // a time in our past may still be in the source's future
    dispatcher.prepare(batch, to - from, client);
    let failure: Failure | null = null;
    for (let k = from; k < to && failure === null; k++) failure = this.applyOne(requests[k]!);
    dispatcher.flushTimings();
    engine.suspendExpiry(false);
    node.updateExpiry();
    return failure;
  }

  private applyOne(request: Request): Failure | null {
    const { out, table, dispatcher } = this.node;
    const command = table.commands[request.command < 0 ? table.findAny(request) : request.command];
    if (command !== undefined && (command.flags & FLAG.WRITE) === 0 && !ALSO_ALLOWED.has(command.name))
      return { why: 'bad-command', detail: `'${command.name}' is not a write command` };
    const mark = out.mark();
    out.lastError = '';
    dispatcher.execute(request, this.client);
    out.dropFrom(mark);
    if (out.lastError === '') return null;
    const [error = ''] = out.lastError.split(', with args beginning with:');
    return error.startsWith('OOM') ? { why: 'out-of-memory' } : { why: 'bad-command', detail: error };
  }
}
