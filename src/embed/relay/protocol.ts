/** What a relay needs to know about the protocol of one connection. The implementations do no I/O. */
import { createHash } from 'node:crypto';

export interface Request {
  readonly bytes: Buffer;
  /** The SQL that the request executes. Empty for a login, or for the mere preparation of a statement. */
  readonly statements: readonly string[];
  /** A digest of the parameters, which tells a loop over rows from polling. */
  readonly parameters?: string;
  /** Called when the request leaves for the service, which may be long after it has arrived. */
  onSent?(): void;
  /** The relay's own answer to a request that the service must not see. */
  readonly answer?: Buffer;
}

export interface Protocol {
  /** The bytes of an `unreadable` connection are encrypted or compressed, and are never held. */
  readonly name: 'Postgres' | 'MySQL' | 'unknown' | 'unreadable';
  /** True while the service owes a reply, or a part of one. */
  readonly isAnswering: boolean;
  readonly isInTransaction: boolean;
  /** The latest reply in a few words, without data. */
  readonly result: string;
  /** Takes bytes from the application, and returns the requests that they complete. */
  requestsIn(bytes: Buffer): Request[];
  /** Takes bytes from the service, and may change them in place. Returns the rows that they complete. */
  rowsIn(bytes: Buffer): Buffer[];
}

/** Any request-and-reply protocol: a change of direction ends a message. */
export class UnknownProtocol implements Protocol {
  isAnswering = false;
  readonly isInTransaction = false;
  readonly result = 'a reply';

  constructor(readonly name: 'unknown' | 'unreadable') {}

  requestsIn(bytes: Buffer): Request[] {
    const onSent = (): void => void (this.isAnswering = this.name === 'unknown');
    return [{ bytes, statements: [], parameters: digestOf(bytes), onSent }];
  }

  rowsIn(): Buffer[] {
    this.isAnswering = false;
    return [];
  }
}

export function digestOf(data: Buffer | string): string {
  return createHash('sha256').update(data).digest('base64');
}

/** Splits a stream into messages. A long message is copied once, not once for each chunk. */
export class Framer {
  private chunks: Buffer[] = [];
  private length = 0;
  private needed = 1;

  /** `sizeOf` returns the size of the first message, or a lower bound above `bytes.length` if that is not yet known. */
  constructor(private readonly sizeOf: (bytes: Buffer) => number) {}

  *split(chunk: Buffer): Generator<Buffer> {
    this.chunks.push(chunk);
    this.length += chunk.length;
    if (this.length < this.needed) return;
    let rest = Buffer.concat(this.chunks);
    for (this.needed = this.sizeOf(rest); this.needed <= rest.length; this.needed = this.sizeOf(rest)) {
      yield rest.subarray(0, this.needed);
      rest = rest.subarray(this.needed);
    }
    this.chunks = [rest];
    this.length = rest.length;
  }
}
