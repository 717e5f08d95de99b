/**
 * Produces the commands that the source of an atomic slot migration sends: the keys of its slots, and the writes to
 * them since. It needs no fork and no point-in-time snapshot, because slots are independent of each other.
 *
 *   waiting ──────────────▶ being scanned ─────────────────────────▶ sent
 *   writes are not sent     written keys are noted, and sent         writes are forwarded
 *                           again when the scan ends
 *
 * A small slot is sent in one step. A large one is scanned over many steps, so a key may be sent twice, and each key is
 * sent in a form that replaces the previous one. One key is always serialized in one step, as by MIGRATE.
 *
 * HOT path (benchmark: slot-migration).
 */
import { viewOf } from '../../../base/bytes.js';
import { findKeys, KeyPositions } from '../../../commands/keys.js';
import type { ChangeSink } from '../../../commands/propagation-targets.js';
import type { CommandTable } from '../../../commands/table.js';
import type { Database } from '../../../keyspace/database.js';
import type { Engine } from '../../../keyspace/engine.js';
import { NONE, TYPE_HASH, TYPE_LIST, TYPE_SET, TYPE_STRING, TYPE_ZSET } from '../../../keyspace/entry.js';
import { EntryCommands } from '../../../persistence/aof/entry-commands.js';
import type { Dumps } from '../../../persistence/dump.js';
import { isHuge } from '../../../persistence/rdb-values.js';
import { Request } from '../../../resp/request.js';
import { ReplyWriter } from '../../../resp/writer.js';
import { keySlot } from '../../../slots/key-slot.js';
import { SLOT_COUNT } from '../../../slots/slot-set.js';

/** A slot with more keys or bytes than this is scanned over several steps. */
const KEYS_PER_STEP = 512;
const BYTES_PER_STEP = 1 << 20;
const KEYS_PER_THROTTLED_STEP = 16;
const [NOT_SENT, SCANNING, SENT] = [0, 1, 2];
/**
 * The types that are sent as ordinary commands, which the target applies about three times as fast as RESTORE. Other
 * types use RESTORE unless they are huge, because commands do not reproduce all of their state.
 */
const SENT_AS_COMMANDS: readonly number[] = [TYPE_STRING, TYPE_LIST, TYPE_SET, TYPE_ZSET, TYPE_HASH];
const CR = 13;
const ZERO = 48;

/** A buffer of commands that knows its selected database. */
export class CommandBuffer {
  readonly out = new ReplyWriter();
  private selected = -1;

  get length(): number {
    return this.out.mark();
  }

  select(database: number): void {
    if (this.selected !== database) this.command(['SELECT', String(database)]);
    this.selected = database;
  }

  command(args: readonly (string | Uint8Array)[]): void {
    this.out.arrayHeader(args.length);
    for (const arg of args) this.out.bulkBytes(typeof arg === 'string' ? Buffer.from(arg, 'latin1') : arg);
  }

  /** Removes and returns the buffered bytes. The caller owns the result. */
  take(): Buffer {
    const { out } = this;
    if (out.spilledBytes > 0) return Buffer.concat(out.takeSpilled());
    const bytes = Buffer.from(out.buf.subarray(0, out.pos));
    out.pos = 0;
    return bytes;
  }
}

export class SlotExporter {
  /** The number of keys sent by the scan. */
  keys = 0;
  private readonly states = new Uint8Array(SLOT_COUNT);
  private readonly commands: EntryCommands;
  /** The position of the scan: an index into `slots`, a database, and a cursor in that slot's table. */
  private next = 0;
  private database = 0;
  private cursor = 0;
  /** The keys of the slot being scanned that were written during its scan, as Latin-1 strings. */
  private written = new Set<string>();
  /** The keys being sent again. Once a round is small, or no smaller than the one before, it is done in one step. */
  private round: string[] = [];
  private lastRoundSize = Number.POSITIVE_INFINITY;

  /** `snapshot` and `stream` may be the same buffer. */
  constructor(
    private readonly engine: Engine,
    private readonly dumps: Dumps,
    private readonly slots: readonly number[],
    private readonly snapshot: CommandBuffer,
    private readonly stream: CommandBuffer,
  ) {
    this.commands = new EntryCommands(snapshot.out);
  }

  get hasBegun(): boolean {
    return this.states[this.slots[0]!] !== NOT_SENT;
  }

  get isDone(): boolean {
    return this.next === this.slots.length;
  }

  /** Sends some keys, and only a few if `isThrottled`. */
  step(isThrottled: boolean): void {
    const slot = this.slots[this.next];
    if (slot === undefined) return;
    const isResumed = this.states[slot] === SCANNING;
    this.states[slot] = SCANNING;
    if (!this.scan(slot, isThrottled ? KEYS_PER_THROTTLED_STEP : KEYS_PER_STEP, isResumed) || !this.resend()) return;
    this.states[slot] = SENT;
    this.database = 0;
    this.lastRoundSize = Number.POSITIVE_INFINITY;
    this.next++;
  }

  private scan(slot: number, maxKeys: number, isResumed: boolean): boolean {
    const { engine, snapshot } = this;
    const keyLimit = this.keys + maxKeys;
    const byteLimit = snapshot.length + BYTES_PER_STEP;
    for (; this.database < engine.databaseCount; this.database++, this.cursor = 0) {
      const db = engine.database(this.database);
      if (db.keysInSlot(slot) === 0) continue;
      const visit = (e: number): void => {
        this.keys++;
        this.writeKey(db, e, isResumed);
      };
      do {
        if (this.keys >= keyLimit || snapshot.length >= byteLimit) return false;
        this.cursor = engine.tables.scan(db.slotTable(slot), this.cursor, visit);
      } while (this.cursor !== 0);
    }
    return true;
  }

  /** Sends the current value of keys that were written during the scan. Returns true when none is left. */
  private resend(): boolean {
    let count = KEYS_PER_STEP;
    if (this.round.length === 0) {
      if (this.written.size === 0) return true;
      if (this.written.size >= this.lastRoundSize) count = this.written.size;
      this.lastRoundSize = this.written.size;
      this.round = [...this.written];
      this.written = new Set();
    }
    for (const name of this.round.splice(-count)) {
      const key = Buffer.from(`${name}\0\0\0\0`, 'latin1'); // keys are read one word at a time
      for (let i = 0; i < this.engine.databaseCount; i++) {
        const db = this.engine.database(i);
        const e = this.engine.withExpiredKeys(() => db.peekBytes(key, viewOf(key), 0, name.length));
        this.snapshot.select(i);
        if (e === NONE) this.snapshot.command(['DEL', name]);
        else this.writeKey(db, e, true);
      }
    }
    return this.round.length === 0 && this.written.size === 0;
  }

  private writeKey(db: Database, e: number, mayBeSentAlready: boolean): void {
    const { snapshot, commands } = this;
    snapshot.select(db.index);
    const type = db.type(e);
    if (SENT_AS_COMMANDS.includes(type) || isHuge(db, e)) {
      if (mayBeSentAlready && type !== TYPE_STRING) snapshot.command(['DEL', db.keyBytes(e)]);
      commands.start(db, e);
      while (!commands.step(Number.POSITIVE_INFINITY));
      return;
    }
    const { out } = snapshot;
    const expiresAt = db.expireAt(e);
    out.arrayHeader(6);
    out.bulkText('RESTORE');
    db.writeKey(e, out);
    out.bulkText(expiresAt === Number.POSITIVE_INFINITY ? '0' : BigInt(expiresAt).toString());
    out.bulkBytes(this.dumps.lendPayload(db, e));
    out.bulkText('REPLACE');
    out.bulkText('ABSTTL');
  }

  /** Handles a propagated command whose keys are in `slot`. It occupies the bytes from `request.start` to `end`. */
  onWrite(slot: number, database: number, request: Request, keys: KeyPositions, end: number): void {
    const state = this.states[slot];
    if (state === NOT_SENT) return;
    if (state === SCANNING) {
      for (let k = 0; k < keys.count; k++) {
        const at = request.off[keys.at[k]!]!;
        this.written.add(request.buf.toString('latin1', at, at + request.len[keys.at[k]!]!));
      }
      return;
    }
    this.stream.select(database);
    this.stream.out.rawBytes(request.buf.subarray(request.start, end));
  }
}

/** Receives everything that the node propagates, and passes each command with keys to the running exporters. */
export class WriteTap implements ChangeSink {
  readonly exporters = new Set<SlotExporter>();
  private readonly request = Request.of();
  private readonly keys = new KeyPositions();
  private database = 0;
  private at = 0;

  constructor(
    private readonly table: CommandTable,
    private readonly onAppended: () => void,
  ) {}

  append(bytes: Uint8Array, from: number, to: number, view: DataView): void {
    const { request, keys } = this;
    request.buf = Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    request.view = view;
    for (this.at = from; this.at < to; ) {
      this.parse();
      if (request.is(0, 'select')) this.database = Number(request.text(1));
      const command = this.table.commands[this.table.findAny(request)];
      // MULTI and EXEC are dropped with the other commands without keys. No client sees the slots on the target yet.
      if (command === undefined || findKeys(command, request, keys) === 0) continue;
      const slot = keySlot(request.buf, request.off[keys.at[0]!]!, request.len[keys.at[0]!]!);
      for (const exporter of this.exporters) exporter.onWrite(slot, this.database, request, keys, this.at);
    }
    this.onAppended();
  }

  /** Parses the command at `at`. Propagated commands are complete and canonical, so nothing is validated. */
  private parse(): void {
    const { request } = this;
    request.restart();
    request.start = this.at;
    for (let left = this.parseCount(); left > 0; left--) {
      const length = this.parseCount();
      request.push(this.at, length);
      this.at += length + 2;
    }
  }

  private parseCount(): number {
    const { buf } = this.request;
    let n = 0;
    for (this.at++; buf[this.at] !== CR; this.at++) n = n * 10 + buf[this.at]! - ZERO;
    this.at += 2;
    return n;
  }
}
