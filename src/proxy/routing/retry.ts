/**
 * Decides whether a request may be sent again. Three rules apply:
 *
 * 1. A request is repeated only if it is known not to have run, or if it changes nothing.
 * 2. A request is never repeated after a later request of the same client has used one of its keys.
 * 3. A request does not wait for the cluster after its client has left. The client may have given up and written a
 *    newer value over another connection, which the old request would overwrite.
 */
import { ERRORS } from '../../base/errors.js';
import { formatAddress } from '../../parsers/address.js';
import { parseRedirect } from '../../parsers/redirect.js';

/** Why a request has no result. */
export type Failure =
  | { readonly kind: 'moved' | 'ask'; readonly slot: number; readonly address: string }
  /** The node replied with a temporary error and did not run the request. */
  | { readonly kind: 'refused'; readonly reason: string }
  /** No byte of the request was written. */
  | { readonly kind: 'unsent'; readonly reason: string }
  /** The link closed after the request was written, or the reply does not show whether the request ran. */
  | { readonly kind: 'lost'; readonly reason: string };

export type RetryVerdict =
  | { readonly retry: true; readonly delayMs: number }
  | { readonly retry: false; readonly why: 'outcome-unknown' | 'timeout' | 'overtaken' | 'abandoned' };

export interface Attempt {
  readonly isRepeatable: boolean;
  /** The number of earlier failures. */
  readonly failures: number;
  readonly timeLeftMs: number;
  /** True if the client has closed its side of the connection. */
  readonly hasClientLeft: boolean;
  /** True if the next attempt goes to another node, which is reachable. There is then nothing to wait for. */
  readonly hasOtherNode: boolean;
}

const MAX_DELAY_MS = 100;
/** A slot migration can cause MOVED and then ASK. More redirects in a row mean that the nodes disagree. */
const IMMEDIATE_REDIRECTS = 3;

/** Whole messages are matched, because a command that has run can return an error with the same code. */
const TEMPORARY_ERRORS = [
  /^TRYAGAIN Multiple keys request during rehashing of slot$/,
  /^CLUSTERDOWN (The cluster is down( and only accepts read commands)?|Hash slot not served)$/,
  /^CLUSTERDOWN This node is not the leader of its shard\. See CLUSTER EXPLAIN$/,
  /^TRYAGAIN The shard waits for the outcome of a slot migration$/,
  /^LOADING \w+ is loading the dataset in memory$/,
  /^MASTERDOWN Link with MASTER is down and [\w-]+ is set to 'no'\.$/,
  /^UNBLOCKED force unblock from blocking operation, instance state changed/,
];

/** Returns the failure that an error reply stands for, or null if the error is the request's result. */
export function failureOf(text: string, isScript: boolean): Failure | null {
  const redirect = parseRedirect(text);
  if (redirect !== null)
    return {
      kind: redirect.kind === 'ASK' ? 'ask' : 'moved',
      slot: redirect.slot,
      address: formatAddress(redirect.to),
    };
  const isTemporary = TEMPORARY_ERRORS.some((pattern) => pattern.test(text));
  return isTemporary || (text === ERRORS.READ_ONLY_REPLICA && !isScript) ? { kind: 'refused', reason: text } : null;
}

export function decideRetry(failure: Failure, attempt: Attempt): RetryVerdict {
  const { isRepeatable, failures, timeLeftMs, hasClientLeft, hasOtherNode } = attempt;
  if (failure.kind === 'lost' && !isRepeatable) return { retry: false, why: 'outcome-unknown' };
  if (timeLeftMs <= 0) return { retry: false, why: 'timeout' };
  if (('slot' in failure || hasOtherNode) && failures < IMMEDIATE_REDIRECTS) return { retry: true, delayMs: 0 };
  if (hasClientLeft) return { retry: false, why: 'abandoned' };
  return { retry: true, delayMs: Math.min(2 ** failures, MAX_DELAY_MS, timeLeftMs) };
}

/** Returns the error for a request that is not repeated. Only UNKNOWNOUTCOME means that it may have run. */
export function describeFailure(why: (RetryVerdict & { retry: false })['why'], failure: Failure): string {
  const cause = 'slot' in failure ? `slot ${failure.slot} was redirected to ${failure.address}` : failure.reason;
  switch (why) {
    case 'outcome-unknown':
      return `UNKNOWNOUTCOME The command may or may not have been executed, and was not repeated: ${cause}`;
    case 'timeout':
      return `CLUSTERDOWN The command was not executed, because no node could serve it in time: ${cause}`;
    case 'abandoned':
      return `CLUSTERDOWN The command was not executed, because the client closed its side of the connection: ${cause}`;
    case 'overtaken':
      return `TRYAGAIN The command was not executed, because a later command has already used its key: ${cause}`;
  }
}

/** A request in a client's pipeline. */
export interface PipelineEntry {
  readonly slot: number;
  /** Null if the request may use any key of its slot. */
  readonly keys: readonly string[] | null;
  readonly isWrite: boolean;
  /** False if the request is waiting to be repeated. */
  readonly mayHaveRun: boolean;
}

/** Returns the waiting requests that conflict with a later request that may have run. */
export function findOvertaken<Entry extends PipelineEntry>(pipeline: readonly Entry[]): Entry[] {
  const [used, written] = [new Set<string>(), new Set<string>()];
  const overtaken: Entry[] = [];
  for (const entry of [...pipeline].reverse()) {
    const { slot, keys, isWrite } = entry;
    const names = keys?.map((key) => `key ${key}`);
    if (entry.mayHaveRun) {
      for (const name of [`some of ${slot}`, ...(names ?? [`all of ${slot}`])]) {
        used.add(name);
        if (isWrite) written.add(name);
      }
    } else {
      const conflicts = names === undefined ? [`some of ${slot}`] : [`all of ${slot}`, ...names];
      if (conflicts.some((name) => (isWrite ? used : written).has(name))) overtaken.push(entry);
    }
  }
  return overtaken;
}
