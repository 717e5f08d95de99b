/**
 * Finds out whether the default user needs a password. A node decides this when a client connects, so a link that is
 * already open keeps its rights after a password is set. The proxy must not lend those rights to a new client.
 *
 * All primaries are asked every second, and one that requires a password is enough. While none does, one is also asked
 * for each new client. Clients that connect at the same time share that question.
 */
import type { Host } from '../../base/host.js';
import type { BackendNode, ClusterMap } from './cluster-map.js';
import type { Discovery } from './discovery.js';

/** If the first node has not answered by then, the others are asked. */
const ASK_OTHERS_MS = 100;
/** If no node has answered by then, the earlier answers apply. */
const GIVE_UP_MS = 1000;

export class PasswordCheck {
  /** The IDs of the primaries whose latest answer was NOAUTH. */
  protectedIds: readonly string[] = [];
  /** The callers of `confirm` that need an answer to a question which has not been asked yet. */
  private waiting: (() => void)[] = [];
  private isConfirming = false;

  constructor(
    private readonly host: Host,
    private readonly map: ClusterMap,
    private readonly discovery: Discovery,
  ) {}

  get isRequired(): boolean {
    return this.protectedIds.length > 0;
  }

  /** Asks all primaries. A node that has failed or left no longer counts, unless none is left. */
  checkAll(done: () => void = () => {}): void {
    const nodes = this.candidates();
    const finish = this.withDeadline(done);
    let missing = nodes.length;
    if (missing === 0) return finish();
    for (const node of nodes)
      this.ask(node, (isAnswered) => {
        if (isAnswered)
          this.protectedIds = this.protectedIds.filter((id) => nodes.some((it) => it.description.id === id));
        if (--missing === 0) finish();
      });
  }

  /** Calls `done` once a node has answered a question that was asked after this call. */
  confirm(done: () => void): void {
    this.waiting.push(done);
    if (!this.isConfirming) this.confirmWaiting();
  }

  private confirmWaiting(): void {
    const { waiting } = this;
    const [first, ...others] = this.candidates();
    const askOthers = (): void => {
      for (const node of others.splice(0)) this.ask(node, (isAnswered) => isAnswered && finish());
    };
    const timer = this.host.after(ASK_OTHERS_MS, askOthers);
    const finish = this.withDeadline(() => {
      timer.cancel();
      this.isConfirming = false;
      if (this.waiting.length > 0) this.confirmWaiting();
      for (const done of waiting) done();
    });
    this.waiting = [];
    this.isConfirming = true;
    if (first === undefined) finish();
    else this.ask(first, (isAnswered) => (isAnswered ? finish() : askOthers()));
  }

  /** The primaries, starting with those that are likely to answer. */
  private candidates(): BackendNode[] {
    const isSilent = (node: BackendNode): number =>
      Number(!node.isReachable || this.discovery.silent.has(node.address));
    return this.map.primaries.filter((node) => node.isUsable).sort((a, b) => isSilent(a) - isSilent(b));
  }

  private ask({ description }: BackendNode, done: (isAnswered: boolean) => void): void {
    this.discovery.askForPassword(description, (isRequired) => {
      const others = this.protectedIds.filter((id) => id !== description.id);
      if (isRequired !== null) this.protectedIds = isRequired ? [...others, description.id] : others;
      done(isRequired !== null);
    });
  }

  /** Returns a function that calls `done` once. It is also called after GIVE_UP_MS. */
  private withDeadline(done: () => void): () => void {
    let isDone = false;
    const finish = (): void => {
      timer.cancel();
      if (isDone) return;
      isDone = true;
      done();
    };
    const timer = this.host.after(GIVE_UP_MS, finish);
    return finish;
  }
}
