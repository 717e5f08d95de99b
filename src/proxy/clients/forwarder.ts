/**
 * Sends calls to nodes, and repeats them when `routing/retry.ts` allows it.
 *
 * A client's requests for one slot normally travel over one link, which keeps them in order. When one of them is
 * refused, the client's pipeline recovers:
 *
 *   1. No new request is sent.
 *   2. The requests in flight are answered or refused too.
 *   3. A refused request fails if a later one has used its key in the meantime.
 *   4. The others are repeated one at a time, in their original order.
 *
 * HOT path (benchmark: proxy): `send` and `onReply`.
 */
import { copyOf, viewOf } from '../../base/bytes.js';
import type { BackendNode } from '../backend/cluster-map.js';
import { IGNORE_REPLY, type Link, receiver } from '../backend/link.js';
import { decode, ERROR_TYPE, error, type Frame, isError, lineOf, listOf, requestOf, textOf } from '../frames.js';
import type { ClusterProxy } from '../proxy.js';
import { keysOf, NO_SLOT } from '../routing/keys.js';
import { decideRetry, describeFailure, type Failure, failureOf, findOvertaken } from '../routing/retry.js';
import type { Call, CallOptions } from './call.js';
import type { ProxyClient } from './client.js';
import { RESULT_OFFSET, ScriptEnvelope } from './script-envelope.js';
import { ScriptProbes } from './script-probes.js';

/**
 * A request of a client that has left follows a redirect only if it is younger than this. A node that was paused or cut
 * off redirects much later, when the client has long given up.
 */
export const PROMPT_MS = 500;
/** How long scripts are sent without an envelope after a node has refused one. Each NOPERM enters the ACL log. */
const BARE_MS = 1000;
const BARE_AFTER_NOPERM_MS = 60_000;
const ABORTED_BECAUSE = /^EXECABORT .*?because of: /;

export class Forwarder {
  redirects = 0;
  retries = 0;
  unknownOutcomes = 0;

  constructor(private readonly proxy: ClusterProxy) {}

  /** Sends a call to `replica` if one is given, and otherwise to the primary that its slot or options select. */
  send(call: Call, replica: BackendNode | null = null): void {
    const { client, options, askNode } = call;
    const node = replica ?? askNode ?? this.primaryFor(call);
    call.state = 'sent';
    call.askNode = null;
    if (client.isAbandoned && (options ?? call.spec)?.isWrite === true)
      return this.onFailure(call, { kind: 'unsent', reason: 'no primary answered when the client connected' });
    if (node === null || !node.isUsable || node.isPreparing) {
      const reason = node === null ? 'the slot has no owner' : `${node.address} is unavailable`;
      return this.onFailure(call, { kind: 'unsent', reason });
    }
    const link = (options?.links ?? client.links).to(node);
    call.link = link;
    call.wasAsking = askNode !== null || options?.isAsking === true;
    options?.beforeSend?.(link);
    if (call.script !== '') this.proxy.scripts.ensureLoaded(link, call.script);
    if (options !== null) for (const sha of options.scripts ?? []) this.proxy.scripts.ensureLoaded(link, sha);
    // EXEC would end the client's WATCH.
    call.wasEnveloped = call.isScript && client.watch?.link !== link && this.acceptsEnvelope(client, link);
    const needsProbes = call.isScript && !call.wasEnveloped && !call.isRepeatable && call.slot !== NO_SLOT;
    call.probes = needsProbes ? new ScriptProbes(call, link) : null;
    call.probes?.sendFirst();
    // Each of these applies to the next command only, so they exclude each other. Tracking a key too many is harmless.
    if (call.wasAsking) link.send(['ASKING'], IGNORE_REPLY);
    else if (call.isUntracked) link.send(['CLIENT', 'CACHING', 'NO'], IGNORE_REPLY);
    if (options !== null) this.prepareTaskCall(call, link, options);
    if (call.probes !== null) return call.probes.sendRest();
    if (call.wasEnveloped) return (call.envelope ??= new ScriptEnvelope(call)).send(link);
    link.write(call.bytes, call.view, call.length);
    link.expect(call);
  }

  /** After NOPERM, an empty transaction asks again. A script in a refused envelope would have no probes either. */
  private acceptsEnvelope({ sharedLinks: links }: ProxyClient, link: Link): boolean {
    const { nowMs } = this.proxy;
    if (links.retryMultiAt === null) return nowMs >= link.bareScriptsUntil;
    if (nowMs < links.retryMultiAt) return false;
    links.retryMultiAt = nowMs + BARE_AFTER_NOPERM_MS;
    const onExec = (reply: Buffer): void => {
      if (!isError(reply)) links.retryMultiAt = null;
    };
    link.send(['MULTI'], IGNORE_REPLY);
    link.send(['EXEC'], receiver(onExec));
    return false;
  }

  private primaryFor({ options, slot }: Call): BackendNode | null {
    const { map } = this.proxy;
    return options?.node ?? (slot === NO_SLOT ? map.anyPrimary() : map.owners[slot]);
  }

  /** A command without keys can move on to the next primary, and a read from its replica to the primary. */
  private hasOtherNode(call: Call): boolean {
    const next = this.primaryFor(call);
    return next !== null && next !== call.link?.node && next.isUsable && next.isReachable && !next.isPreparing;
  }

  private prepareTaskCall(call: Call, link: Link, { isBlocking = false, leadingReplies = 0 }: CallOptions): void {
    if (isBlocking) link.isBlocked = true;
    call.leadingError = null;
    let index = 0;
    const leading = receiver((reply) => {
      if (isError(reply)) call.leadingError ??= { index, reply };
      index++;
    });
    for (let i = 0; i < leadingReplies; i++) link.expect(leading);
  }

  onReply(call: Call, bytes: Uint8Array, view: DataView, start: number, end: number): void {
    if (call.options?.isBlocking === true && call.link !== null) call.link.isBlocked = false;
    if (call.probes !== null) return this.onProbed(call, call.probes, bytes.subarray(start, end));
    const envelope = call.wasEnveloped ? call.envelope : null;
    if (bytes[start] === ERROR_TYPE) this.onError(call, copyOf(bytes, start, end - start), envelope);
    else this.onResult(call, bytes, view, envelope === null ? start : start + RESULT_OFFSET, end);
  }

  private onProbed(call: Call, probes: ScriptProbes, lastReply: Uint8Array): void {
    const reply = probes.ownReply;
    const failure = isError(reply) ? this.failureIn(call, reply, probes.agreeWith(lastReply)) : null;
    call.probes = null;
    if (failure === null) this.onResult(call, reply, viewOf(reply), 0, reply.length);
    else this.onFailure(call, failure);
  }

  private onError(call: Call, lastReply: Buffer, envelope: ScriptEnvelope | null): void {
    const reply = envelope?.ownReply ?? lastReply;
    let failure: Failure | null;
    if (envelope?.refusal === null) failure = this.failureInEnvelope(call, lineOf(reply));
    else {
      if (envelope !== null) this.avoidEnvelopes(call, lineOf(envelope.refusal as Buffer));
      failure = isError(reply) ? this.failureIn(call, reply) : null;
    }
    if (failure === null) this.onResult(call, reply, viewOf(reply), 0, reply.length);
    else this.onFailure(call, failure);
  }

  private onResult(call: Call, bytes: Uint8Array, view: DataView, start: number, end: number): void {
    call.failure = null;
    this.noteIfWrite(call);
    if (call.onDone !== null) return this.finish(call, copyOf(bytes, start, end - start));
    call.client.pipeline.onReply(call, bytes, view, start, end);
    this.settle(call.client);
  }

  /** WAIT covers the writes that have run or may have run, but not an attempt that was redirected. */
  private noteIfWrite({ client, options, spec, link }: Call): void {
    if (link !== null && (options ?? spec)?.isWrite === true) client.noteWrite(link);
  }

  private failureIn(call: Call, reply: Buffer, probesAgree = false): Failure | null {
    const { leadingError, options, slot, link } = call;
    const text = lineOf(reply);
    if (text.startsWith('EXECABORT') && options?.leadingReplies !== undefined) {
      const cause = leadingError === null ? text.replace(ABORTED_BECAUSE, '') : lineOf(leadingError.reply);
      return leadingError?.index === 0 ? null : failureOf(cause, false);
    }
    const failure = failureOf(text, call.isScript);
    if (!call.isScript || failure === null) return failure;
    // A node redirects only the request's own slot, and never to itself. Anything else is the script's result.
    if ('slot' in failure && (failure.slot !== slot || failure.address === link?.node.address)) return null;
    if (call.isRepeatable || (probesAgree && 'slot' in failure)) return failure;
    // Later calls go to the new owner. If the script has made the redirect up, that node sends them back.
    if (failure.kind === 'moved') this.follow(call, failure);
    const doubt = `outside a transaction, "${text}" may be the node's refusal or the script's result`;
    return { kind: 'lost', reason: `${doubt}. Give the user +multi +exec if it lacks them.` };
  }

  /** `text` is the node's own error. A node that is out of memory queues nothing, but still runs a script alone. */
  private failureInEnvelope(call: Call, text: string): Failure | null {
    const cause = text.replace(ABORTED_BECAUSE, '');
    const failure = failureOf(cause, false);
    if (failure !== null || (cause === text && !/^OOM |^ERR .* transaction/.test(text))) return failure;
    this.avoidEnvelopes(call, cause);
    return { kind: 'refused', reason: cause };
  }

  private avoidEnvelopes({ client, link }: Call, cause: string): void {
    const { nowMs } = this.proxy;
    if (cause.startsWith('NOPERM')) client.sharedLinks.retryMultiAt = nowMs + BARE_AFTER_NOPERM_MS;
    else if (link !== null) link.bareScriptsUntil = nowMs + BARE_MS;
  }

  onFailure(call: Call, cause: Failure): void {
    const { client, options } = call;
    if (client.isClosed) return;
    const { host, settings, discovery } = this.proxy;
    const failure = this.follow(call, cause);
    if (failure.kind === 'lost') this.noteIfWrite(call);
    if (failure.kind !== 'ask') discovery.refreshSoon();
    const now = host.monotonicMs();
    // A blocking command may have waited on a healthy node for any length of time before this redirect.
    const hasWaited = options?.isBlocking === true && failure.kind !== 'unsent' && now > call.giveUpAt + 1000;
    if (call.failures === 0 || hasWaited) call.giveUpAt = now + settings['retry-timeout'];
    const verdict = decideRetry(failure, {
      isRepeatable: call.isRepeatable,
      failures: call.failures++,
      timeLeftMs: options?.node === undefined ? call.giveUpAt - now : 0,
      hasClientLeft: client.hasLeft,
      hasOtherNode: this.hasOtherNode(call),
    });
    call.failure = failure;
    if (!verdict.retry) {
      if (verdict.why === 'outcome-unknown') this.unknownOutcomes++;
      this.fail(call, error(describeFailure(verdict.why, failure)));
    } else {
      call.state = 'parked';
      call.delayMs = verdict.delayMs;
      if (call.onDone === null) client.pipeline.parked++;
      else this.repeat(call);
    }
    if (call.onDone === null) this.settle(client);
  }

  /** The client's login is no longer valid, and a new link needs it. The client must connect and log in again. */
  onLoginRefused(call: Call, reply: Buffer): void {
    const { client } = call;
    if (call.onDone !== null) return client.onLoginRefused(reply);
    if (!client.isClosing) client.logClosing(`${call.link?.node.address} refuses its login: ${lineOf(reply)}`);
    client.closeAfterReplies();
    client.pipeline.muteFrom(call);
    client.pipeline.complete(call, '');
    this.settle(client);
  }

  /**
   * Ends a call without a result. If the client has left, its remaining requests are dropped in two cases. They have
   * waited as long as this one, so they are abandoned too. Or they depend on a task, such as AUTH, WATCH or MULTI.
   */
  private fail(call: Call, reply: Frame): void {
    if (call.client.hasLeft && (this.isLate(call) || call.onDone !== null)) call.client.closeAfterReplies();
    this.finish(call, reply);
  }

  private isLate({ startedAt }: Call): boolean {
    return this.proxy.nowMs - startedAt > PROMPT_MS;
  }

  /** Applies a redirect to the map or to the call. A redirect to an unknown node must wait for the next refresh. */
  private follow(call: Call, failure: Failure): Failure {
    if (!('slot' in failure) || call.link === null) return failure;
    const { map, discovery } = this.proxy;
    const sender = call.link.node;
    const target = map.find(failure.address, sender);
    this.redirects++;
    if (target === null) {
      if (call.failures === 0) discovery.refresh(sender.description);
      return { kind: 'refused', reason: `${failure.address} is not a working node of the cluster` };
    }
    call.slot = failure.slot;
    if (failure.kind === 'ask') call.askNode = target;
    else map.assign(failure.slot, target);
    return failure;
  }

  private finish(call: Call, reply: Frame): void {
    if (call.onDone === null) return call.client.pipeline.complete(call, reply);
    call.state = 'done';
    call.reply = reply;
    call.onDone(call);
  }

  private repeat(call: Call): void {
    const { client } = call;
    const run = (): void => {
      if (client.isClosed) return;
      if (call.onDone === null) client.pipeline.parked--;
      if (client.hasLeft && (call.delayMs > 0 || this.isLate(call))) return this.abandon(call);
      this.retries++;
      this.send(call);
    };
    client.delay(call.delayMs, run);
  }

  private abandon(call: Call): void {
    const { client, onDone } = call;
    this.fail(call, error(describeFailure('abandoned', call.failure as Failure)));
    if (onDone === null) this.settle(client);
  }

  /** Called when an attempt of a pipeline's call has ended. */
  private settle(client: ProxyClient): void {
    const { pipeline } = client;
    if (--pipeline.inFlight > 0 || (pipeline.parked === 0 && !pipeline.isRecovering)) return;
    if (!pipeline.isRecovering) this.failOvertaken(client);
    const next = pipeline.firstParked();
    pipeline.isRecovering = next !== null;
    if (next === null) return client.wake();
    pipeline.inFlight++;
    this.repeat(next);
  }

  private failOvertaken({ pipeline }: ProxyClient): void {
    const calls = pipeline.calls();
    const slots = new Set(calls.filter(({ state }) => state === 'parked').map(({ slot }) => slot));
    const entries = calls.flatMap((call) => {
      const { spec, slot, state } = call;
      if (spec === null || !slots.has(slot)) return [];
      const request = requestOf(listOf(decode(call.bytes.subarray(0, call.length))).map(textOf));
      const keys = spec.isScript || spec.hasHiddenKeys || spec.keySpecs.length === 0 ? null : keysOf(spec, request);
      return [{ call, slot, keys, isWrite: !spec.isReadOnly, mayHaveRun: state === 'done' }];
    });
    for (const { call } of findOvertaken(entries)) {
      pipeline.parked--;
      pipeline.complete(call, error(describeFailure('overtaken', call.failure as Failure)));
    }
  }
}
