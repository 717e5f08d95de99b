/**
 * WATCH and MULTI in a deployment. A transaction runs on one node, and only its first key shows on which. MULTI
 * therefore starts on any node, and is repeated on the key's owner with the commands that were queued until then.
 */
import { type ClientSession, commandNameOf } from '../session/client-session.js';
import { type Args, ConnectionLostError, type ReplyStream } from '../session/reply-stream.js';
import { errorReply, type TypedReply } from '../session/typed-reply.js';
import { redirectOf } from './keys.js';
import type { Nodes } from './nodes.js';
import type { Member } from './topology.js';

const EXEC_ABORT = 'EXECABORT Transaction discarded because of previous errors.';

export class Transaction {
  isOpen = false;
  /** The stream shows whether the connection is still the one that has run WATCH. */
  private place: { node: Member; session: ClientSession; stream: ReplyStream } | null = null;
  /** The slot of the watched or queued keys. */
  private slot: number | null = null;
  private queued: Args[] = [];
  /** True if the client has refused a command, of which the node knows nothing. */
  private isAborted = false;

  constructor(private readonly nodes: Nodes) {}

  reset(): void {
    [this.isOpen, this.place, this.slot, this.queued, this.isAborted] = [false, null, null, [], false];
  }

  /** Returns the error, and makes EXEC fail. */
  refuse(error: string): TypedReply {
    this.isAborted = true;
    return errorReply(error);
  }

  /** Sends WATCH, UNWATCH, MULTI, or any command after MULTI. `slot` is null for a command without keys. */
  async call(args: Args, slot: number | null): Promise<TypedReply> {
    const name = commandNameOf(args);
    if (this.place?.stream.isOpen === false && name !== 'unwatch')
      throw new ConnectionLostError('The connection was lost, and the transaction with it');
    if (slot !== null && this.slot !== null && slot !== this.slot) {
      return this.refuse(
        `CROSSSLOT Keys in request don't hash to the same slot: the transaction is in slot ${this.slot}, and ` +
          `${name.toUpperCase()} in slot ${slot}. Give the keys the same hash tag.`,
      );
    }
    if (this.place === null && !this.nodes.topology?.primaries.every((node) => this.nodes.connected(node)))
      await this.nodes.refresh();
    const isFirstKey = slot !== null && this.slot === null;
    if (isFirstKey || this.place === null) await this.moveTo(this.nodes.ownerOf(slot ?? -1));
    if (name === 'exec' && this.isOpen && args.length === 1 && this.isAborted) {
      await this.send(['DISCARD']);
      this.reset();
      return errorReply(EXEC_ABORT);
    }
    let reply = await this.send(args);
    const redirect =
      this.slot === null && name !== 'exec' && this.place && redirectOf(this.nodes, this.place.node, reply);
    if (redirect && !redirect.isAsking) {
      await this.moveTo(redirect.node);
      reply = await this.send(args);
    }
    await this.record(name, args, slot, reply);
    return reply;
  }

  private async record(name: string, args: Args, slot: number | null, reply: TypedReply): Promise<void> {
    const { session } = this.place as { session: ClientSession };
    const hasEnded = this.isOpen ? !session.isInTransaction : name === 'unwatch' && reply.type !== 'error';
    const hasSelected = this.queued.some((command) => commandNameOf(command) === 'select');
    if (this.isOpen) this.queued.push(args);
    this.isOpen = session.isInTransaction;
    if (reply.type !== 'error') this.slot ??= slot;
    else if (name === 'watch' && !this.isOpen && slot !== null) this.isAborted = true; // the keys are not guarded
    if (!hasEnded) return;
    this.reset();
    if (name === 'reset') await this.nodes.share(session, args);
    else if (hasSelected) await this.nodes.share(session, ['SELECT', String(session.database)]);
  }

  private send(args: Args): Promise<TypedReply> {
    return (this.place as { session: ClientSession }).session.call(args, false);
  }

  private async moveTo(node: Member): Promise<void> {
    if (this.place?.node.label === node.label) return;
    if (this.isOpen) await this.send(['DISCARD']);
    try {
      const session = await this.nodes.connect(node);
      this.place = { node, session, stream: await session.connect() };
      const reply = this.isOpen ? await this.send(['MULTI']) : null;
      if (reply?.type === 'error') throw new Error(reply.bytes.toString());
    } catch (error) {
      // The following commands must not run outside the transaction.
      const reason = (error as Error).message;
      throw this.isOpen ? new ConnectionLostError(`The transaction was discarded: ${reason}`) : error;
    }
    for (const args of this.queued) await this.send(args);
  }
}
