/**
 * Follows the client/server protocol of MySQL and MariaDB. A packet is a length of three bytes, a sequence number and
 * a payload. A command has the sequence number 0. Packets have no type, so a generator follows each reply's grammar.
 */
import { counted } from '../../system/user-error.js';
import { digestOf, Framer, type Protocol, type Request } from './protocol.js';

export const HEADER_BYTES = 4;
/** A payload of this length continues in the next packet. */
const MAX_PAYLOAD = 0xff_ffff;
const PROTOCOL_VERSION = 10;
export const [OK, ERR] = [0x00, 0xff];
const [LOCAL_INFILE, EOF] = [0xfb, 0xfe];
/** MariaDB reports progress as an error with this code. */
const PROGRESS = 0xffff;
/** MariaDB lets a client execute the statement that it has just prepared, before it knows the ID. */
const LAST_STATEMENT = 0xffff_ffff;
const COM = {
  QUIT: 0x01,
  QUERY: 0x03,
  FIELD_LIST: 0x04,
  CHANGE_USER: 0x11,
  STMT_PREPARE: 0x16,
  STMT_EXECUTE: 0x17,
  STMT_SEND_LONG_DATA: 0x18,
  STMT_CLOSE: 0x19,
  STMT_FETCH: 0x1c,
  STMT_BULK_EXECUTE: 0xfa,
};
const CLIENT = {
  COMPRESS: 1 << 5,
  SSL: 1 << 11,
  DEPRECATE_EOF: 1 << 24,
  OPTIONAL_RESULTSET_METADATA: 1 << 25,
  ZSTD_COMPRESSION: 1 << 26,
  QUERY_ATTRIBUTES: 1 << 27,
};
const UNREADABLE = CLIENT.SSL | CLIENT.COMPRESS | CLIENT.ZSTD_COMPRESSION;
const MARIADB_CACHE_METADATA = 1 << 4;
const STATUS = { IN_TRANS: 1, MORE_RESULTS: 8, CURSOR_EXISTS: 64 };
/** The offsets of the capabilities in the greeting, from the end of the server's version. */
const GREETING = { LOW: 14, HIGH: 19, MARIADB: 28 };

/** Receives the payloads of one reply, and returns at its end. An error ends any reply. */
type Reader<T = void> = Generator<void, T, Buffer>;

export const MYSQL_ROLLBACK = Buffer.from('\x09\0\0\0\x03ROLLBACK');

export function isMysqlGreeting(bytes: Buffer): boolean {
  if (bytes[HEADER_BYTES] !== PROTOCOL_VERSION || bytes.readUInt32LE(0) !== bytes.length - HEADER_BYTES) return false;
  return bytes.indexOf(0, HEADER_BYTES) + GREETING.MARIADB < bytes.length;
}

export function packetSize(bytes: Buffer): number {
  for (let start = 0; ; start += HEADER_BYTES + MAX_PAYLOAD) {
    const length = bytes.length < start + HEADER_BYTES ? 0 : bytes.readUIntLE(start, 3);
    if (length < MAX_PAYLOAD) return start + HEADER_BYTES + length;
  }
}

/** Reads a length-encoded integer. */
function integerAt(payload: Buffer, start: number): { value: number; end: number } {
  const first = payload.readUInt8(start);
  const size = [2, 3, 8][first - 0xfc] ?? 0;
  return { value: size === 0 ? first : payload.readUIntLE(start + 1, Math.min(size, 6)), end: start + 1 + size };
}

export class Mysql implements Protocol {
  name: 'MySQL' | 'unreadable' = 'MySQL';
  result = 'OK';
  private phase: 'greeting' | 'handshake' | 'commands' | 'upload' = 'greeting';
  private capabilities = 0;
  private status = 0;
  private readonly requests = new Framer(packetSize);
  private readonly replies = new Framer(packetSize);
  private readonly prepared = new Map<number, string>();
  private readonly owed: Reader[] = [];
  private readonly rows: Buffer[] = [];

  get isAnswering(): boolean {
    return this.owed.length > 0 && this.name === 'MySQL';
  }

  get isInTransaction(): boolean {
    return (this.status & STATUS.IN_TRANS) !== 0;
  }

  private get sendsEof(): boolean {
    return (this.capabilities & CLIENT.DEPRECATE_EOF) === 0;
  }

  requestsIn(bytes: Buffer): Request[] {
    if (this.name === 'unreadable') return [{ bytes, statements: [] }];
    return Array.from(this.requests.split(bytes), (packet) => this.requestOf(packet));
  }

  private requestOf(bytes: Buffer): Request {
    const payload = bytes.subarray(HEADER_BYTES);
    const request = (reader: Reader | null, ...statements: string[]): Request => ({
      bytes,
      statements,
      onSent: () => void (reader && this.expect(reader)),
    });
    if (this.phase === 'handshake') {
      this.phase = 'commands';
      this.capabilities &= payload.readUInt32LE(0);
      if (payload.readUInt32LE(0) & UNREADABLE) this.name = 'unreadable';
    } else if (this.phase === 'upload') {
      if (payload.length === 0) this.phase = 'commands';
      return request(payload.length === 0 ? this.readResults() : null);
    }
    if (bytes[3] !== 0) return request(null);
    switch (payload[0]) {
      case COM.QUERY:
        return request(this.readResults(), this.textOf(payload));
      case COM.STMT_PREPARE:
        this.prepared.set(LAST_STATEMENT, payload.toString('utf8', 1));
        return request(this.readPrepared(payload.toString('utf8', 1)));
      case COM.STMT_EXECUTE:
      case COM.STMT_BULK_EXECUTE: {
        const statement = this.prepared.get(payload.readUInt32LE(1)) ?? 'EXECUTE';
        return { ...request(this.readResults(), statement), parameters: digestOf(payload.subarray(5)) };
      }
      case COM.STMT_CLOSE:
        this.prepared.delete(payload.readUInt32LE(1));
        return request(null);
      case COM.QUIT:
      case COM.STMT_SEND_LONG_DATA:
        return request(null);
      case COM.STMT_FETCH:
      case COM.FIELD_LIST:
        return request(this.readRows());
      default:
        return request(payload[0] === COM.CHANGE_USER ? this.readLogin() : this.skip(1));
    }
  }

  /** The text follows the attributes. Without any, those are their count and a constant. */
  private textOf(query: Buffer): string {
    if ((this.capabilities & CLIENT.QUERY_ATTRIBUTES) === 0) return query.toString('utf8', 1);
    return query[1] === 0 ? query.toString('utf8', 3) : 'QUERY with attributes';
  }

  private expect(reader: Reader): void {
    reader.next();
    this.owed.push(reader);
  }

  rowsIn(bytes: Buffer): Buffer[] {
    if (this.name === 'unreadable') return [];
    if (this.phase === 'greeting') this.limitCapabilities(bytes);
    for (const packet of this.replies.split(bytes)) {
      const payload = packet.subarray(HEADER_BYTES);
      const isError = payload[0] === ERR;
      if (isError && payload.readUInt16LE(1) === PROGRESS) continue;
      if (isError) this.result = `(error) ${payload.toString('utf8', 3).replace(/^#\w{5}/, '')}`;
      if (isError || this.owed[0]?.next(payload).done) this.owed.shift();
    }
    return this.rows.splice(0);
  }

  /** Withdraws the offers of TLS, compression and omitted metadata, which clients take only if they can. */
  private limitCapabilities(greeting: Buffer): void {
    const fields = greeting.subarray(greeting.indexOf(0, HEADER_BYTES));
    const offered = fields.readUInt16LE(GREETING.LOW) | (fields.readUInt16LE(GREETING.HIGH) << 16);
    this.capabilities = offered & ~(UNREADABLE | CLIENT.OPTIONAL_RESULTSET_METADATA);
    fields.writeUInt16LE(this.capabilities & 0xffff, GREETING.LOW);
    fields.writeUInt16LE(this.capabilities >>> 16, GREETING.HIGH);
    fields[GREETING.MARIADB]! &= ~MARIADB_CACHE_METADATA;
    this.phase = 'handshake';
    this.expect(this.readLogin());
  }

  private *readLogin(): Reader {
    let payload = yield;
    while (payload[0] !== OK) payload = yield;
    this.readOk(payload);
  }

  private *skip(count: number): Reader {
    for (let i = 0; i < count; i++) yield;
  }

  private *readPrepared(statement: string): Reader {
    const payload = yield;
    this.prepared.set(payload.readUInt32LE(1), statement);
    for (const definitions of [payload.readUInt16LE(7), payload.readUInt16LE(5)])
      if (definitions > 0) yield* this.skip(definitions + Number(this.sendsEof));
  }

  private *readResults(): Reader {
    do {
      const payload = yield;
      this.result = 'OK';
      if (payload[0] === LOCAL_INFILE) return void (this.phase = 'upload');
      if (payload[0] === OK) this.readOk(payload);
      else {
        yield* this.skip(integerAt(payload, 0).value);
        if (this.sendsEof && (yield).readUInt16LE(3) & STATUS.CURSOR_EXISTS) return;
        yield* this.readRows();
      }
    } while (this.status & STATUS.MORE_RESULTS);
  }

  private *readRows(): Reader {
    let count = 0;
    let payload = yield;
    // A row starts with the byte of EOF only if its first value needs more than one packet.
    for (; payload[0] !== EOF || payload.length >= MAX_PAYLOAD; count++) {
      this.rows.push(payload);
      payload = yield;
    }
    if (this.sendsEof) this.status = payload.readUInt16LE(3);
    else this.readOk(payload);
    this.result = counted(count, 'row', 'rows');
  }

  private readOk(payload: Buffer): void {
    const affected = integerAt(payload, 1);
    this.status = payload.readUInt16LE(integerAt(payload, affected.end).end);
    if (affected.value > 0) this.result = counted(affected.value, 'row', 'rows');
  }
}
