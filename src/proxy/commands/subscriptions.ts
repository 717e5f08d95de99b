/**
 * Pub/Sub. A subscribing client gets its own RESP3 links, and the proxy keeps its subscriptions in place on them:
 *
 *   channels and patterns      on one node, because the cluster bus carries each message to all nodes
 *   keyspace notifications     on every primary, because each node reports only its own keys
 *   shard channels             on the owner of the channel's slot
 *
 * After a failover or a resharding they are renewed. Messages that are published in between are lost, as they are for
 * any Redis client that reconnects.
 */
import Denque from 'denque';
import { copyOf } from '../../base/bytes.js';
import { ERRORS } from '../../base/errors.js';
import type { BackendNode } from '../backend/cluster-map.js';
import { authCommand, type Link, type LinkOwner } from '../backend/link.js';
import { LinkSet } from '../backend/links.js';
import type { ProxyClient } from '../clients/client.js';
import { sleep, type Task, waitFor } from '../clients/task.js';
import { bulk, decode, elementsOf, error, integer, isError, lineOf, nil, push, textOf } from '../frames.js';
import { ARGUMENT_HEAP_BYTES } from '../memory.js';
import { isKeyspaceChannel, mayMatchKeyspace, PUBSUB_SLOT, slotOfKey } from '../routing/keys.js';
import { describeFailure, type Failure, failureOf } from '../routing/retry.js';

const KINDS = ['subscribe', 'psubscribe', 'ssubscribe'] as const;
type Kind = (typeof KINDS)[number];
type Names = Record<Kind, Set<string>>;
/** An error reply, a temporary failure, or null for success. */
type Outcome = Buffer | Failure | null;

const MESSAGE_KINDS = new Map<string, Kind>(
  Object.entries({ message: 'subscribe', pmessage: 'psubscribe', smessage: 'ssubscribe' } as const),
);
const RETRY_MS = 50;

const noNames = (): Names => ({ subscribe: new Set(), psubscribe: new Set(), ssubscribe: new Set() });
const opposite = (kind: Kind): string => kind.replace('subscribe', 'unsubscribe');

export class Subscriptions implements LinkOwner {
  readonly wanted = noNames();
  /** True while a SUBSCRIBE command is placing its channels. */
  isChanging = false;
  /** An estimate of the heap that the subscriptions use. */
  heapBytes = 0;
  /** For each link, its subscriptions and the confirmations that are due. */
  private readonly placed = new Map<Link, { readonly names: Names; readonly due: Denque<string> }>();
  private readonly links: LinkSet;
  private home: BackendNode | null = null;
  private needsRenewal = false;
  private checksum: number;

  constructor(private readonly client: ProxyClient) {
    const { proxy } = client;
    this.links = new LinkSet((node) => proxy.links.connect(node, client.login, 3, this));
    this.checksum = proxy.map.checksum;
    proxy.listeners.add(client);
  }

  get isActive(): boolean {
    return this.wanted.subscribe.size + this.wanted.psubscribe.size + this.wanted.ssubscribe.size > 0;
  }

  countOf(kind: Kind): number {
    const { subscribe, psubscribe, ssubscribe } = this.wanted;
    return kind === 'ssubscribe' ? ssubscribe.size : subscribe.size + psubscribe.size;
  }

  /** Returns false if the client already has the subscription. */
  add(kind: Kind, name: string): boolean {
    if (this.wanted[kind].has(name)) return false;
    this.wanted[kind].add(name);
    this.heapBytes += name.length + ARGUMENT_HEAP_BYTES;
    return true;
  }

  /**
   * Changes the user of the open links after AUTH. As on a server, the subscriptions stay, and new ones need the
   * rights of the new user. A link whose node refuses is replaced.
   */
  logInAgain(): void {
    const [command] = authCommand(this.client.login);
    for (const link of this.links.all) {
      const replace = (): void => link.close('the login has changed');
      if (command === undefined || link.state !== 'ready' || link.pendingCount > 0 || !this.isActive) replace();
      else link.prepareAgain(command, (reply) => isError(reply) && replace());
    }
  }

  /**
   * Subscribes wherever a subscription is missing, or everywhere if the nodes must check the user's rights. `done`
   * receives the worst outcome.
   */
  place(kind: Kind, names: Iterable<string>, checksRights: boolean, done: (outcome: Outcome) => void): void {
    let worst: Outcome = null;
    let missing = 1;
    const settle = (outcome: Outcome): void => {
      if (outcome !== null && !Buffer.isBuffer(worst)) worst = outcome;
      if (--missing === 0) done(worst);
    };
    for (const name of names)
      for (const node of this.nodesFor(kind, name)) {
        missing++;
        if (node === null || !node.isUsable) settle({ kind: 'unsent', reason: 'no node serves the channel' });
        else this.subscribeOn(this.links.to(node), kind, name, checksRights, settle);
      }
    settle(null);
  }

  /** Removes a subscription. `done` is called when the nodes have confirmed it, so that PUBLISH counts correctly. */
  remove(kind: Kind, name: string, done: () => void = () => {}): void {
    if (this.wanted[kind].delete(name)) this.heapBytes -= name.length + ARGUMENT_HEAP_BYTES;
    const links = [...this.placed].filter(([, { names }]) => names[kind].delete(name));
    let missing = links.length;
    if (missing === 0) done();
    for (const [link] of links) this.request(link, opposite(kind), name, () => --missing === 0 && done());
  }

  /** Called periodically. Restores the subscriptions after a link has closed or the slots have changed. */
  renew(): void {
    const { map, discovery } = this.client.proxy;
    if (this.isChanging || (!this.needsRenewal && this.checksum === map.checksum)) return;
    this.needsRenewal = false;
    this.checksum = map.checksum;
    for (const kind of KINDS)
      this.place(kind, this.wanted[kind], false, (outcome) => {
        if (Buffer.isBuffer(outcome)) return this.client.disconnect(`cannot subscribe again: ${lineOf(outcome)}`);
        if (outcome === null) return;
        this.needsRenewal = true;
        discovery.refreshSoon();
      });
  }

  close(): void {
    this.placed.clear();
    this.heapBytes = 0;
    for (const kind of KINDS) this.wanted[kind].clear();
    this.links.close();
  }

  onLoginRefused(reply: Buffer): void {
    this.client.onLoginRefused(reply);
  }

  onClose(link: Link): void {
    this.placed.delete(link);
    if (link.node === this.home) this.home = null;
    this.needsRenewal = true;
  }

  onPush(link: Link, frame: Buffer): boolean {
    const [type, name, channel] = elementsOf(frame);
    const [verb, subscription] = [textOf(decode(type)), name === undefined ? '' : textOf(decode(name))];
    const kind = MESSAGE_KINDS.get(verb);
    if (kind === undefined) {
      const state = this.placed.get(link);
      if (state?.due.peekFront() === `${verb} ${subscription}`) return true;
      // A node ends the subscriptions of a slot that it loses.
      if (verb === 'sunsubscribe' && state?.names.ssubscribe.delete(subscription) === true) this.needsRenewal = true;
      return false;
    }
    const isEvent = isKeyspaceChannel(kind === 'psubscribe' ? textOf(decode(channel)) : subscription);
    const isRightNode = kind === 'ssubscribe' || (isEvent ? link.node.isPrimary : link.node === this.home);
    if (!isRightNode || !this.wanted[kind].has(subscription)) return false;
    if (this.client.resp === 2) frame[0] = 0x2a; // *
    this.client.push(frame);
    return false;
  }

  private nodesFor(kind: Kind, name: string): (BackendNode | null)[] {
    const { map } = this.client.proxy;
    if (kind === 'ssubscribe') return [map.owners[slotOfKey(name)]];
    if (this.home === null || !this.home.isUsable) {
      const owner = map.owners[PUBSUB_SLOT];
      this.home = owner?.isUsable === true && owner.isReachable ? owner : map.anyPrimary();
    }
    if (!(kind === 'subscribe' ? isKeyspaceChannel(name) : mayMatchKeyspace(name))) return [this.home];
    return [
      this.home,
      ...map.primaries.filter((node) => node !== this.home && (node.isReachable || node.firstSlot >= 0)),
    ];
  }

  private subscribeOn(link: Link, kind: Kind, name: string, isForced: boolean, done: (outcome: Outcome) => void): void {
    const state = this.placed.get(link) ?? { names: noNames(), due: new Denque<string>() };
    this.placed.set(link, state);
    if (state.names[kind].has(name)) return isForced ? this.request(link, kind, name, done) : done(null);
    state.names[kind].add(name);
    // An old primary keeps a shard channel when it becomes a replica, and both nodes would deliver its messages.
    if (kind === 'ssubscribe')
      for (const [other, { names }] of this.placed)
        if (other !== link && names[kind].delete(name)) this.request(other, opposite(kind), name, () => {});
    this.request(link, kind, name, (outcome) => {
      if (outcome !== null) state.names[kind].delete(name);
      done(outcome);
    });
  }

  private request(link: Link, verb: string, name: string, done: (outcome: Outcome) => void): void {
    const due = this.placed.get(link)?.due;
    due?.push(`${verb} ${name}`);
    link.send([verb, name], {
      onFailure: done,
      onReply(bytes, _view, start, end) {
        const reply = copyOf(bytes, start, end - start);
        due?.shift();
        done(isError(reply) ? (failureOf(lineOf(reply), false) ?? reply) : null);
      },
    });
  }
}

export function* subscribe(client: ProxyClient, [command, ...names]: readonly string[]): Task {
  const kind = command.toLowerCase() as Kind;
  const subscriptions = (client.subscriptions ??= new Subscriptions(client));
  const { host, settings, discovery } = client.proxy;
  if (subscriptions.wanted[kind].size + names.length > (host.process.heap?.maxMapSize ?? Number.POSITIVE_INFINITY))
    return error(ERRORS.MAP_FULL);
  const added: string[] = [];
  const confirmations = names.map((name) => {
    if (subscriptions.add(kind, name)) added.push(name);
    return push(client.resp, [bulk(kind), bulk(name), integer(subscriptions.countOf(kind))]);
  });
  const giveUpAt = host.monotonicMs() + settings['retry-timeout'];
  subscriptions.isChanging = true;
  for (;;) {
    const outcome = yield* waitFor<Outcome>((done) => subscriptions.place(kind, names, true, done));
    if (outcome === null || Buffer.isBuffer(outcome) || client.hasLeft || host.monotonicMs() >= giveUpAt) {
      subscriptions.isChanging = false;
      if (outcome === null) return confirmations.join('');
      for (const name of added) subscriptions.remove(kind, name);
      return Buffer.isBuffer(outcome) ? outcome : error(describeFailure('timeout', outcome));
    }
    discovery.refreshSoon();
    yield* sleep(client, RETRY_MS);
  }
}

export function* unsubscribe(client: ProxyClient, [command, ...given]: readonly string[]): Task {
  const verb = command.toLowerCase();
  const kind = verb.replace('unsubscribe', 'subscribe') as Kind;
  const { subscriptions, resp } = client;
  const confirm = (name: string): string => push(resp, [bulk(verb), name, integer(subscriptions?.countOf(kind) ?? 0)]);
  const names = given.length > 0 ? given : [...(subscriptions?.wanted[kind] ?? [])];
  if (names.length === 0) return confirm(nil(resp));
  if (subscriptions === null) return names.map(bulk).map(confirm).join('');
  let confirmations = '';
  yield* waitFor<void>((done) => {
    let missing = names.length + 1;
    const settle = (): void => void (--missing === 0 && done());
    for (const name of names) {
      subscriptions.remove(kind, name, settle);
      confirmations += confirm(bulk(name));
    }
    settle();
  });
  return confirmations;
}
