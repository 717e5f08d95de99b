/**
 * One request on its way to a node and back. The call keeps the request's bytes, because it may have to be sent again.
 *
 *   sent ──▶ done
 *    ▲ └───▶ parked ──▶ done      parked: refused or not sent, and waiting to be repeated
 *    └─────────┘
 *
 * HOT path (benchmark: proxy). The calls of a pipeline are reused.
 */
import { copyBytes, viewOf } from '../../base/bytes.js';
import type { BackendNode } from '../backend/cluster-map.js';
import type { Link, Receiver } from '../backend/link.js';
import type { LinkSet } from '../backend/links.js';
import type { Frame } from '../frames.js';
import type { CommandSpec } from '../routing/catalog.js';
import { NO_SLOT } from '../routing/keys.js';
import type { Failure } from '../routing/retry.js';
import type { ProxyClient } from './client.js';
import type { ScriptEnvelope } from './script-envelope.js';
import type { ScriptProbes } from './script-probes.js';

const INITIAL_BYTES = 128;
/** A call with a larger buffer is not reused. */
export const REUSED_BYTES = 4096;

/** The details of a call that a task makes. A call of the client's pipeline has none. */
export interface CallOptions {
  /** The slot whose owner runs the request. Default: any primary. */
  readonly slot?: number;
  /** A node to use instead. The request then fails at once if the node is unavailable. */
  readonly node?: BackendNode;
  /** Default: the links that the client's pipeline uses. */
  readonly links?: LinkSet;
  /** True if the request may be repeated after its reply was lost. */
  readonly isRepeatable?: boolean;
  /** True if WAIT must cover the request. */
  readonly isWrite?: boolean;
  readonly isBlocking?: boolean;
  readonly isScript?: boolean;
  /** The number of replies before the one that counts. A transaction has one for MULTI and one for each command. */
  readonly leadingReplies?: number;
  /** The digests of the scripts that must be loaded first. */
  readonly scripts?: readonly string[];
  /** True to send ASKING before a request to `node`. */
  readonly isAsking?: boolean;
  /** Called before each attempt, to send commands ahead of the request. */
  beforeSend?(link: Link): void;
}

export class Call implements Receiver {
  state: 'sent' | 'parked' | 'done' = 'done';
  bytes: Buffer = Buffer.allocUnsafeSlow(INITIAL_BYTES);
  view = viewOf(this.bytes);
  length = 0;
  spec: CommandSpec | null = null;
  slot = NO_SLOT;
  /** The digest of the script that an EVALSHA runs, or ''. */
  script = '';
  /** True if CLIENT REPLY suppresses the reply. */
  isMuted = false;
  /** True if client-side caching must not track the keys. */
  isUntracked = false;
  options: CallOptions | null = null;
  /** Receives the reply of a task's call. */
  onDone: ((call: Call) => void) | null = null;

  /** The link of the latest attempt. */
  link: Link | null = null;
  /** The target of an ASK redirect, for the next attempt only. */
  askNode: BackendNode | null = null;
  wasAsking = false;
  /** True if the latest attempt was sent in `envelope`. */
  wasEnveloped = false;
  envelope: ScriptEnvelope | null = null;
  /** The probes around the latest attempt, if it had any. */
  probes: ScriptProbes | null = null;
  failure: Failure | null = null;
  failures = 0;
  /** The time of the first attempt, to the latest tick. */
  startedAt = 0;
  giveUpAt = 0;
  delayMs = 0;
  /** The first error among the leading replies, and its position. */
  leadingError: { readonly index: number; readonly reply: Buffer } | null = null;
  /** The reply, if it could not be written to the client at once. */
  reply: Frame | null = null;

  constructor(public client: ProxyClient) {}

  get isScript(): boolean {
    return (this.options ?? this.spec)?.isScript === true;
  }

  get isRepeatable(): boolean {
    return (this.options === null ? this.spec?.isReadOnly : this.options.isRepeatable) === true;
  }

  setRequest(source: Uint8Array, view: DataView, start: number, length: number): void {
    if (length > this.bytes.length) {
      this.bytes = Buffer.allocUnsafeSlow(length > REUSED_BYTES ? length : 1 << (32 - Math.clz32(length - 1)));
      this.view = viewOf(this.bytes);
    }
    copyBytes(this.bytes, this.view, 0, source, view, start, length);
    this.length = length;
  }

  /** Uses `bytes` without copying them. */
  adoptRequest(bytes: Buffer): void {
    this.bytes = bytes;
    this.view = viewOf(bytes);
    this.length = bytes.length;
  }

  onReply(bytes: Uint8Array, view: DataView, start: number, end: number): void {
    this.client.proxy.forwarder.onReply(this, bytes, view, start, end);
  }

  onFailure(failure: Failure): void {
    this.client.proxy.forwarder.onFailure(this, failure);
  }

  onLoginRefused(reply: Buffer): void {
    this.client.proxy.forwarder.onLoginRefused(this, reply);
  }

  onOversizedReply(): void {
    this.client.disconnect('a reply exceeds client-output-buffer-limit or the available memory');
  }
}
