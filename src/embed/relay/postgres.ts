/**
 * Follows version 3 of the Postgres protocol. A message is a type byte, a length that counts itself, and a body. The
 * first messages of a client have no type byte.
 *
 * A request is a Query, or the messages of the extended protocol up to a Sync or Flush.
 */
import { counted } from '../../system/user-error.js';
import { digestOf, Framer, type Protocol, type Request } from './protocol.js';

const HEADER_BYTES = 5;
const STARTUP_HEADER_BYTES = 8;
const MAJOR_VERSION = 3;
/** Replaces the major version in CancelRequest, SSLRequest and GSSENCRequest. */
const SPECIAL_VERSION = 1234;
/** Parse, Bind, Describe, Execute and Close. The server ends its answer to each with one of `COMPLETIONS`. */
const EXTENDED = 'PBDEC';
const COMPLETIONS = '123TnCIs';
/** Query, Sync and FunctionCall, which the server answers up to a ReadyForQuery. */
const SYNCHRONIZING = 'QSF';

export function isPostgresStartup(bytes: Buffer): boolean {
  if (bytes.length < STARTUP_HEADER_BYTES || bytes.readUInt16BE(0) !== 0) return false;
  if (bytes.readUInt32BE(0) !== bytes.length) return false;
  const version = bytes.readUInt16BE(4);
  return version === SPECIAL_VERSION || (version === MAJOR_VERSION && bytes.includes('user\0'));
}

function messageSize(bytes: Buffer): number {
  return bytes.length < HEADER_BYTES ? HEADER_BYTES : Math.max(HEADER_BYTES, 1 + bytes.readUInt32BE(1));
}

function startupSize(bytes: Buffer): number {
  return Math.max(STARTUP_HEADER_BYTES, bytes.length < 4 ? 0 : bytes.readUInt32BE(0));
}

function typeOf(message: Buffer): string {
  return String.fromCharCode(message[0]!);
}

function stringsOf(message: Buffer, count?: number): string[] {
  return message.toString('utf8', HEADER_BYTES).split('\0', count);
}

/** Takes the database that a login asks for, and returns the one that it gets. */
export type DatabaseRouter = (name: string) => string;

function routed(startup: Buffer, router: DatabaseRouter): Buffer {
  const fields = startup.toString('latin1', STARTUP_HEADER_BYTES).split('\0');
  const parameters = new Map<string, string>();
  for (let i = 0; fields[i]; i += 2) parameters.set(fields[i]!, fields[i + 1] ?? '');
  // The default database has the name of the user.
  const asked = Buffer.from(parameters.get('database') || (parameters.get('user') ?? ''), 'latin1');
  parameters.set('database', Buffer.from(router(asked.toString())).toString('latin1'));
  const body = Buffer.from(`${[...parameters].flat().join('\0')}\0\0`, 'latin1');
  const result = Buffer.concat([startup.subarray(0, STARTUP_HEADER_BYTES), body]);
  result.writeUInt32BE(result.length);
  return result;
}

export const POSTGRES_ROLLBACK = Buffer.from('Q\0\0\0\x0dROLLBACK\0');

export class Postgres implements Protocol {
  readonly name = 'Postgres';
  isInTransaction = false;
  result = 'OK';
  private hasStarted = false;
  private readonly requests = new Framer((bytes) => (this.hasStarted ? messageSize(bytes) : startupSize(bytes)));
  private readonly replies = new Framer(messageSize);
  private readonly prepared = new Map<string, string>();
  private readonly portals = new Map<string, string>();
  private unfinished: Buffer[] = [];
  private readonly owed: ('completion' | 'ready')[] = [];
  /** What the server owes once the client has ended its COPY data. */
  private owedAfterCopy: typeof this.owed = [];
  /** After an error, the server ignores the extended protocol until a Sync. */
  private isSkipping = false;
  /** The rows of the current result. One that reaches its row limit ends with PortalSuspended, which has no count. */
  private rowCount = 0;

  constructor(private readonly router: DatabaseRouter | null = null) {}

  get isAnswering(): boolean {
    return this.owed.length > 0;
  }

  requestsIn(bytes: Buffer): Request[] {
    const requests: Request[] = [];
    for (const message of this.requests.split(bytes)) {
      if (this.hasStarted) {
        this.unfinished.push(message);
        if (!EXTENDED.includes(typeOf(message))) requests.push(this.requestOf(this.unfinished.splice(0)));
      } else requests.push(this.startup(message));
    }
    return requests;
  }

  /** Declines encryption, so that a client with the usual `sslmode=prefer` goes on in plain text. */
  private startup(bytes: Buffer): Request {
    if (bytes.length === STARTUP_HEADER_BYTES) return { bytes, statements: [], answer: Buffer.from('N') };
    this.hasStarted = true;
    const isCancel = bytes.readUInt16BE(4) === SPECIAL_VERSION;
    const sent = this.router === null || isCancel ? bytes : routed(bytes, this.router);
    return { bytes: sent, statements: [], onSent: () => void this.owed.push('ready') };
  }

  private requestOf(messages: Buffer[]): Request {
    const statements: string[] = [];
    const values: Buffer[] = [];
    for (const message of messages) {
      const type = typeOf(message);
      if (!'QPBEC'.includes(type)) continue;
      const [first = '', second = ''] = stringsOf(message, 2);
      if (type === 'Q') statements.push(first);
      else if (type === 'P') this.prepared.set(first, second);
      else if (type === 'E') statements.push(this.portals.get(first) ?? `FETCH ${first}`);
      else if (type === 'C') (first.startsWith('S') ? this.prepared : this.portals).delete(first.slice(1));
      else {
        this.portals.set(first, this.prepared.get(second) ?? `EXECUTE ${second}`);
        values.push(message.subarray(HEADER_BYTES + Buffer.byteLength(`${first}\0${second}\0`)));
      }
    }
    const onSent = (): void => {
      for (const message of messages) this.expectAnswerTo(typeOf(message));
    };
    return { bytes: Buffer.concat(messages), statements, parameters: digestOf(Buffer.concat(values)), onSent };
  }

  private expectAnswerTo(type: string): void {
    this.result = 'OK';
    this.isSkipping &&= type !== 'S';
    if (this.isSkipping) return;
    if (SYNCHRONIZING.includes(type)) this.owed.push('ready');
    else if (EXTENDED.includes(type)) this.owed.push('completion');
    else if (type === 'c' || type === 'f') this.owed.push(...this.owedAfterCopy.splice(0));
  }

  rowsIn(bytes: Buffer): Buffer[] {
    const rows: Buffer[] = [];
    for (const message of this.replies.split(bytes)) {
      const type = typeOf(message);
      if (COMPLETIONS.includes(type) && this.owed[0] === 'completion') this.owed.shift();
      if (type === 's') this.result = counted(this.rowCount, 'row', 'rows');
      if ('CsE'.includes(type)) this.rowCount = 0;
      else if (type === 'D') this.rowCount++;
      if (type === 'D') rows.push(message);
      else if (type === 'C') this.onCommandComplete(message);
      else if (type === 'E') this.onError(message);
      else if (type === 'G' || type === 'W') this.owedAfterCopy = this.owed.splice(0).slice(0, 1);
      else if (type === 'Z') {
        this.owed.splice(0, this.owed.indexOf('ready') + 1);
        this.isInTransaction = stringsOf(message)[0] !== 'I';
      }
    }
    return rows;
  }

  private onCommandComplete(message: Buffer): void {
    const count = / (\d+)$/.exec(stringsOf(message)[0]!)?.[1];
    this.result = count === undefined ? 'OK' : counted(Number(count), 'row', 'rows');
  }

  private onError(message: Buffer): void {
    const { owed } = this;
    const text = stringsOf(message).find((field) => field.startsWith('M'));
    this.result = `(error) ${text?.slice(1)}`;
    this.owedAfterCopy = [];
    this.isSkipping = owed.length > 0 && !owed.includes('ready');
    if (this.isSkipping) owed.length = 0;
  }
}
