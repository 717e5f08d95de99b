/**
 * Checks that the clients' history of one key is linearizable, from requests and replies alone.
 *
 * Each write appends a unique token, and APPEND returns the new length. Every reply thus names its own place in the
 * order of the writes, and no search is needed: the replies must agree on that order, and no command may take a place
 * before a reply that had arrived when it was sent. A write without a reply may take effect later, or never.
 */
import { slotOfKey } from '../../proxy/routing/keys.js';

export const TOKEN_BYTES = 5;

export interface Append {
  readonly token: string;
  /** The value of `confirmed` when the write was sent. */
  readonly sentAfter: number;
  offset: number | null;
  isRefused: boolean;
}

export class KeyHistory {
  readonly slot: number;
  /** The greatest length that a reply has shown. */
  confirmed = 0;
  private readonly byToken = new Map<string, Append>();
  private readonly byOffset = new Map<number, Append>();

  constructor(
    readonly key: string,
    private readonly violate: (message: string) => void,
  ) {
    this.slot = slotOfKey(key);
  }

  beginAppend(): Append {
    const token = this.byToken.size.toString(36).padStart(TOKEN_BYTES, '.');
    const append = { token, sentAfter: this.confirmed, offset: null, isRefused: false };
    this.byToken.set(token, append);
    return append;
  }

  acknowledge(append: Append, length: number): void {
    this.place(append.token, length - TOKEN_BYTES);
    this.confirmed = Math.max(this.confirmed, length);
  }

  refuse(append: Append): void {
    append.isRefused = true;
    if (append.offset !== null) this.place(append.token, append.offset);
  }

  /** Returns the function to call with the value that was read. */
  beginRead(): (value: string) => void {
    const sentAfter = this.confirmed;
    return (value) => {
      if (value.length < sentAfter)
        this.violate(`a read of ${this.key} returns ${value.length} bytes after a reply had shown ${sentAfter}`);
      for (let at = 0; at < value.length; at += TOKEN_BYTES) this.place(value.slice(at, at + TOKEN_BYTES), at);
      this.confirmed = Math.max(this.confirmed, value.length);
    };
  }

  private place(token: string, offset: number): void {
    const append = this.byToken.get(token);
    const fail = (reason: string): void => this.violate(`${this.key} has ${token} at offset ${offset}, but ${reason}`);
    if (append === undefined) return fail('no client has sent it');
    const rival = this.byOffset.get(offset) ?? append;
    if (append.isRefused) fail('it got an error reply');
    else if (rival !== append) fail(`a reply has shown ${rival.token} there`);
    else if ((append.offset ?? offset) !== offset) fail(`a reply has shown it at ${append.offset}`);
    else if (offset < append.sentAfter) fail(`it was sent after a reply had shown ${append.sentAfter} bytes`);
    append.offset = offset;
    this.byOffset.set(offset, append);
  }
}
