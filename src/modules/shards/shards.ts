/**
 * Lets a module's command answer for the whole cluster. The command is a generator that asks the shards, any number of
 * times, and returns the writer of its reply. Its client is blocked meanwhile.
 *
 * @example
 * if (shards.isNeeded(session))
 *   shards.run(request, reply, session, function* (cluster) {
 *     const counts = yield* cluster.askAll<number>(filter);
 *     return (reply) => reply.integer(counts.reduce((sum, { value }) => sum + value, 0));
 *   });
 */
import type { ByteLink, LinkEvents } from '../../base/host.js';
import { isStall } from '../../base/stall.js';
import type { Session } from '../../commands/handler.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { SLOT_COUNT } from '../../slots/slot-set.js';
import type { ModuleContext } from '../module.js';
import { MAX_MESSAGE_MIB } from './channel.js';
import { sizeOf } from './codec.js';
import { type Answer, call, type Effect, type Failure, gather, type Outcome, type Topology } from './gather.js';
import { Peers, type ShardedModule } from './peers.js';
import type { Question, ShardResponse } from './protocol.js';
import { Responder, type ShardService } from './responder.js';
import type { ClusterFacts, ShardNode } from './shard-node.js';
import { DEADLINE_MS, Task } from './task.js';

export type Asking<T> = Generator<Effect, T, readonly ShardResponse[]>;
export type WriteReply = (reply: ReplyWriter) => void;

/** Both methods throw the module's error if a shard throws it or cannot answer. */
export interface Asker<Q> {
  /** Each key is in the scope of exactly one answer. A shard may get the question more than once. */
  askAll<T>(question: Q, access?: 'writes'): Asking<readonly Answer<T>[]>;
  /** Asks one node, at most once. */
  ask<T>(node: string, question: Q, access?: 'writes'): Asking<T>;
}

const CANNOT_WAIT = 'ERR This command needs all shards of the cluster, so it cannot run inside MULTI or a script';
const ONE_DATABASE = 'ERR This command needs all shards of the cluster, which is supported only in database 0';
const UNBLOCKED = 'UNBLOCKED client unblocked before all shards had answered';

export class Shards<Q> implements Topology {
  private readonly node: ShardNode;
  private readonly responder: Responder<Q>;
  private readonly peers: Peers<Q>;
  private lastHold = 0;

  constructor(
    private readonly context: ModuleContext,
    module: ShardedModule,
    private readonly service: ShardService<Q>,
  ) {
    this.node = context.node;
    this.responder = new Responder(this.node, service);
    this.peers = new Peers(this.node, module, this.responder);
  }

  /** Null outside cluster mode. */
  get cluster(): ClusterFacts | null {
    return this.node.membership?.cluster ?? null;
  }

  /** How long one step of a command may block this node. After half the node timeout, it counts as stalled. */
  get maxBlockingMs(): number {
    return this.cluster === null ? Number.POSITIVE_INFINITY : Math.ceil(this.node.config.clusterNodeTimeout / 4);
  }

  /** Whether this node counts as stalled after such a gap between two ticks. False outside cluster mode. */
  isStall(gapMs: number): boolean {
    return this.cluster !== null && isStall(gapMs, this.node.config.clusterNodeTimeout);
  }

  /** Whether the module may write outside a command now. */
  get mayWrite(): boolean {
    return this.cluster !== null && this.responder.obstacle(true) === null;
  }

  get isLoading(): boolean {
    return this.node.loading.progress !== null || this.node.replication.loading !== null;
  }

  /** False between commands and during a load. */
  get isInClientCommand(): boolean {
    return this.node.dispatcher.inCommand && !this.isLoading;
  }

  /** False if this node has all keys, or if the command comes from its primary or its AOF. */
  isNeeded(session: Session): boolean {
    const { cluster } = this;
    if (cluster === null || session.fromPrimary) return false;
    return cluster.slots.countOf(cluster.myId) < SLOT_COUNT || !cluster.moves.isEmpty;
  }

  /** The command starts after the handler has returned, so it must not use `request`. */
  run(
    request: Request,
    reply: ReplyWriter,
    session: Session,
    command: (cluster: Asker<Q>) => Asking<WriteReply>,
  ): void {
    if (session.inExec || session.isScript) return reply.error(CANNOT_WAIT);
    if (session.database !== 0) return reply.error(ONE_DATABASE);
    const reword = this.service.errorWording?.(request) ?? ((text: string) => text);
    const finish = (write: WriteReply): void =>
      void this.node.blocking.unblockWith(session, (out) => this.write(out, write, reword));
    const task = this.start(command(this.asker(this.readableBy(request, session))), finish, (error) =>
      finish((out) => out.error(reword(error))),
    );
    session.block(request, {
      timeoutMs: 0,
      keys: null,
      survivesRoleChange: true,
      timedOut: (out) => out.error(UNBLOCKED),
      ended: () => task.cancel(),
    });
  }

  /** Runs work that belongs to no client. */
  runInBackground(work: (cluster: Asker<Q>) => Asking<void>, done: (error: string | null) => void): void {
    this.start(work(this.asker(null)), () => done(null), done);
  }

  /** The other primaries that background work should ask. */
  neighbors(): string[] {
    const { view, myId } = this.cluster!;
    const others = view.table
      .all()
      .filter(({ id, role, health }) => id !== myId && role === 'primary' && health === 'ok');
    return others.map(({ id }) => id).filter((id) => !this.peers.isQuiet(id));
  }

  primaries(): ReturnType<Topology['primaries']> {
    const { view, slots } = this.cluster!;
    return view.table
      .all()
      .filter(({ id, role, health }) => slots.countOf(id) > 0 || (role === 'primary' && health === 'ok'))
      .map(({ id }) => ({ id, hasSlots: slots.countOf(id) > 0 }))
      .sort((a, b) => (a.id < b.id ? -1 : 1));
  }

  ownerOf(slot: number): string | null {
    return this.cluster!.slots.ownerOf(slot);
  }

  accept(firstByte: number, link: ByteLink): LinkEvents | null {
    return this.peers.accept(firstByte, link);
  }

  tick(): void {
    this.peers.tick();
  }

  private start<T>(work: Asking<T>, done: (result: T) => void, failed: (error: string) => void): Task {
    const { host } = this.node;
    const reason = `no answer within ${DEADLINE_MS / 1000} seconds`;
    const task = new Task(host, this.peers, this.guard(work, done, failed), (node = this.cluster!.myId) =>
      failed(this.describe({ why: 'unavailable', node, reason })),
    );
    host.endOfIteration(() => task.resume());
    return task;
  }

  private *guard<T>(work: Asking<T>, done: (result: T) => void, failed: (error: string) => void): Asking<void> {
    try {
      done(yield* work);
    } catch (error) {
      failed(this.responder.recover(error));
    }
  }

  private write(reply: ReplyWriter, write: WriteReply, reword: (text: string) => string): void {
    const mark = reply.mark();
    try {
      write(reply);
    } catch (error) {
      reply.dropFrom(mark);
      reply.error(reword(this.responder.recover(error)));
    }
  }

  /**
   * The patterns of the keys that the user may read in database 0, or null for all keys. They travel with a question,
   * because the other nodes may not know the user.
   */
  readableBy(request: Request, session: Session): Question['readable'] {
    if (this.context.keyPermission(request, session, 0) === null) return null;
    const rules = session.node.acl
      .selectorsAllowing(request, session, 0)
      .flatMap(({ keyRules }) => keyRules.split(' '));
    return rules
      .filter((rule) => rule.startsWith('~') || rule.startsWith('%R'))
      .map((rule) => rule.slice(rule.indexOf('~') + 1));
  }

  private asker(readable: Question['readable']): Asker<Q> {
    const questionOf = (body: Q, access?: 'writes'): Question => {
      if (sizeOf(body) <= MAX_MESSAGE_MIB << 20) return { body, readable, writes: access === 'writes' };
      throw new this.service.Error(`ERR A request to the shards is limited to ${MAX_MESSAGE_MIB} MiB`);
    };
    return {
      askAll: (body, access) => this.askAll(questionOf(body, access)),
      ask: (node, body, access) => this.ask(node, questionOf(body, access)),
    };
  }

  private *askAll<T>(question: Question): Asking<readonly Answer<T>[]> {
    return this.answersOf(this.failedShard() ?? (yield* gather(this, question, ++this.lastHold)));
  }

  private *ask<T>(node: string, question: Question): Asking<T> {
    return this.answersOf<T>(yield* call(node, question))[0].value;
  }

  /** When the cluster is down, every shard refuses. The error should name the one that is the cause. */
  private failedShard(): Failure | null {
    const cluster = this.cluster!;
    const isDown = (health?: string): boolean =>
      health === 'failed' || (health !== 'ok' && cluster.health.state !== 'ok');
    const node = cluster.slots.holders.find((id) => isDown(cluster.node(id)?.health));
    return node === undefined ? null : { why: 'unavailable', node, reason: 'it is marked as failing' };
  }

  private answersOf<T>(outcome: Outcome): readonly Answer<T>[] {
    if (!('why' in outcome)) return outcome as readonly Answer<T>[];
    throw new this.service.Error(this.describe(outcome.why === 'error' ? outcome : (this.failedShard() ?? outcome)));
  }

  private describe(failure: Failure): string {
    if (failure.why === 'error') return failure.message;
    if (failure.why === 'unassigned') return `CLUSTERDOWN Hash slot ${failure.slot} is not served`;
    const address = this.cluster!.node(failure.node)?.address;
    const name = address === undefined ? failure.node : `${address.ip}:${address.port} (${failure.node})`;
    return `ERR Shard ${name} cannot answer: ${failure.reason}`;
  }
}
