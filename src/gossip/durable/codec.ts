/**
 * The text of shard records, in bus messages and in nodes.conf. Words are separated by spaces, and a list begins with
 * its length.
 *
 *   record     shard term version primary slot-epoch [node copy] [voter] [from to] [transfer]
 *   transfer   id job state cause-shard cause-term cause-version [from to]
 *   nodes.conf quorum [own shard] [promised-term record [committed record]]
 */
import { SLOT_COUNT, type SlotRange } from '../../slots/slot-set.js';
import { isNodeId } from '../bus/malformed.js';
import type { Position, ShardId, ShardRecord, Transfer } from './record.js';
import type { Progress, SavedShards, Status } from './state.js';

export type Message =
  | ({ readonly kind: 'status' } & Status)
  | { readonly kind: 'record'; readonly record: ShardRecord; readonly isCommitted: boolean }
  | VoteRequest
  | Vote;

export interface VoteRequest {
  readonly kind: 'ask';
  readonly record: ShardRecord;
  readonly term: number;
  /** A pre-vote changes nothing on the voter. */
  readonly isPreVote: boolean;
  /** True if the voter need not see the primary as unreachable. */
  readonly isForced: boolean;
}

export interface Vote {
  readonly kind: 'vote';
  readonly shard: ShardId;
  readonly term: number;
  readonly isPreVote: boolean;
}

const list = <T>(items: readonly T[], format: (item: T) => string): string =>
  [items.length, ...items.map(format)].join(' ');
const optional = <T>(item: T | null, format: (item: T) => string): string => list(item === null ? [] : [item], format);
const position = ({ term, version }: Position): string => `${term} ${version}`;
const ranges = (slots: readonly SlotRange[]): string => list(slots, ({ from, to }) => `${from} ${to}`);
const transfer = ({ id, job, state, cause, slots }: Transfer): string =>
  `${id} ${job} ${state} ${cause.shard} ${position(cause)} ${ranges(slots)}`;
const progress = ({ shard, promised, stored, committed }: Progress): string =>
  `${shard} ${promised} ${position(stored)} ${position(committed)}`;

function formatRecord(record: ShardRecord): string {
  return [
    `${record.shard} ${position(record)} ${record.primary} ${record.slotEpoch}`,
    list(record.inSync, ({ node, copy }) => `${node} ${copy}`),
    list(record.voters, String),
    ranges(record.slots),
    list(record.transfers, transfer),
  ].join(' ');
}

export function formatMessage(message: Message): string {
  switch (message.kind) {
    case 'status':
      return `status ${optional(message.shard, String)} ${+message.isLeader} ${list(message.progress, progress)}`;
    case 'record':
      return `record ${formatRecord(message.record)} ${+message.isCommitted}`;
    case 'ask':
      return `ask ${formatRecord(message.record)} ${message.term} ${+message.isPreVote} ${+message.isForced}`;
    case 'vote':
      return `vote ${message.shard} ${message.term} ${+message.isPreVote}`;
  }
}

export function formatSavedShards({ shardId, shards }: SavedShards): string {
  const all = list(
    shards,
    ({ promised, record, committed }) => `${promised} ${formatRecord(record)} ${optional(committed, formatRecord)}`,
  );
  return `${optional(shardId, String)} ${all}`;
}

/** Returns null for a malformed message. */
export function parseMessage(text: string): Message | null {
  const words = new Words(text.split(' '));
  return words.finish(words.message());
}

export function parseSavedShards(fields: readonly string[]): SavedShards | null {
  const words = new Words(fields);
  return words.finish({
    shardId: words.optional(words.id),
    shards: words.list(() => ({
      promised: words.number(),
      record: words.record(),
      committed: words.optional(words.record),
    })),
  });
}

/** After an invalid word, reading goes on with meaningless values, and `finish` returns null. */
class Words {
  private at = 0;
  private isValid = true;

  constructor(private readonly words: readonly string[]) {}

  finish<T>(value: T): T | null {
    return this.isValid && this.at === this.words.length ? value : null;
  }

  private next(isValid: (word: string) => boolean): string {
    const word = this.words[this.at++] ?? '';
    this.isValid &&= isValid(word);
    return word;
  }

  readonly id = (): string => this.next(isNodeId);

  /** The default limit leaves room for counting on. */
  number(max = 2 ** 52, min = 0): number {
    return Number(this.next((word) => String(Math.floor(+word)) === word && +word >= min && +word <= max));
  }

  private flag(): boolean {
    return this.number(1) === 1;
  }

  private oneOf<T extends string>(...choices: T[]): T {
    const word = this.next((each) => choices.includes(each as T));
    return this.isValid ? (word as T) : choices[0]!;
  }

  list<T>(read: () => T, max = this.words.length): T[] {
    const items: T[] = [];
    for (let left = this.number(max); left > 0 && this.isValid; left--) items.push(read());
    return items;
  }

  optional<T>(read: () => T): T | null {
    return this.list(read, 1)[0] ?? null;
  }

  private position(): Position {
    return { term: this.number(), version: this.number() };
  }

  private ranges(): SlotRange[] {
    let to = -1;
    return this.list(() => {
      const from = this.number(SLOT_COUNT - 1, to + 1);
      to = this.number(SLOT_COUNT - 1, from);
      return { from, to };
    });
  }

  readonly record = (): ShardRecord => ({
    shard: this.id(),
    ...this.position(),
    primary: this.id(),
    slotEpoch: this.number(),
    inSync: this.list(() => ({ node: this.id(), copy: this.id() })),
    voters: this.list(this.id),
    slots: this.ranges(),
    transfers: this.list(() => ({
      id: this.id(),
      job: this.id(),
      state: this.oneOf('offered', 'given', 'received'),
      cause: { shard: this.id(), ...this.position() },
      slots: this.ranges(),
    })),
  });

  private readonly progress = (): Progress => ({
    shard: this.id(),
    promised: this.number(),
    stored: this.position(),
    committed: this.position(),
  });

  message(): Message {
    const kind = this.oneOf('status', 'record', 'ask', 'vote');
    switch (kind) {
      case 'status':
        return { kind, shard: this.optional(this.id), isLeader: this.flag(), progress: this.list(this.progress) };
      case 'record':
        return { kind, record: this.record(), isCommitted: this.flag() };
      case 'ask':
        return { kind, record: this.record(), term: this.number(), isPreVote: this.flag(), isForced: this.flag() };
      case 'vote':
        return { kind, shard: this.id(), term: this.number(), isPreVote: this.flag() };
    }
  }
}
