/**
 * The DEBUG subcommands that change the server's state for testing: SLEEP, SET-ACTIVE-EXPIRE, PAUSE-CRON,
 * QUICKLIST-PACKED-THRESHOLD, LOG, REPLICATE, CONFIG-REWRITE-FORCE-ALL, POPULATE, STRINGMATCH-TEST, and the subcommands
 * that crash the server.
 */
import { ERRORS, wrongSubcommand } from '../../../base/errors.js';
import { Glob } from '../../../base/glob.js';
import { EVENT } from '../../../keyspace/events.js';
import { NONE, STRING } from '../../../keyspace/entry.js';
import { Request } from '../../../resp/request.js';
import { readAtLeast, readInteger } from '../../arguments.js';
import type { Handler } from '../../handler.js';

/** The node interface for the DEBUG commands. */
export interface DebugApi {
  /** For each switch that has been set, the arguments that set its present value and its initial one. */
  readonly switches: Map<string, readonly [present: readonly string[], initial: readonly string[]]>;
  /** Blocks the whole process for `ms` milliseconds. */
  block(ms: number): void;
  /** Whether expired keys are deleted in the background, without being accessed. */
  activeExpire: boolean;
  /** Whether the node's periodic tasks are paused. */
  cronPaused: boolean;
  /** Whether scripts may call commands flagged noscript. */
  ignoresNoScript: boolean;
  /** Whether commands see keys and fields that have expired but are still stored. */
  showsExpired: boolean;
  /** Terminates the process with a crash report. */
  crash(what: string): void;
}

/** Parses the number at the start of a string. Like C's strtod, returns 0 if there is none. */
export function leadingNumber(text: string): number {
  const n = Number.parseFloat(text);
  return Number.isNaN(n) ? 0 : n;
}

/** The arguments that give each switch its initial value. */
const INITIAL_SWITCHES: readonly (readonly string[])[] = [
  'aof-flush-sleep 0',
  'asm-failpoint  ',
  'asm-trim-method default',
  'close-cluster-link-on-packet-drop 0',
  'dict-resizing 1',
  'disable-cluster-random-ping 0',
  'disable-cluster-reconnection 0',
  'drop-cluster-packet-filter -1',
  'pause-cron 0',
  'quicklist-packed-threshold 0',
  'repl-pause clear',
  'set-active-expire 1',
  'set-allow-access-expired 0',
  'set-disable-deny-scripts 0',
  'set-skip-checksum-validation 0',
  'slotmigration prevent-failover 0',
  'slotmigration prevent-pause 0',
].map((line) => line.split(' '));

/** Remembers a successful DEBUG command if it has set a switch. */
export function recordSwitch(request: Request, { switches }: DebugApi): void {
  const initial = INITIAL_SWITCHES.find(
    ([name = '', part = '']) => request.is(1, name) && (name !== 'slotmigration' || request.is(2, part)),
  );
  if (initial === undefined) return;
  switches.set(initial.join(' '), [Array.from({ length: request.argc - 1 }, (_, i) => request.text(i + 1)), initial]);
}

/** DEBUG SWITCHES, which Redis does not have. A snapshot of the test API reads and restores the switches with it. */
export const debugSwitches: Handler = (_request, reply, _db, session) => {
  const { switches } = session.node.server.debug;
  reply.arrayHeader(switches.size);
  for (const settings of switches.values()) {
    reply.arrayHeader(settings.length);
    for (const args of settings) {
      reply.arrayHeader(args.length);
      for (const arg of args) reply.bulkText(arg);
    }
  }
};

export const debugSleep: Handler = (request, reply, _db, session) => {
  session.node.server.debug.block(Math.max(0, leadingNumber(request.text(2)) * 1000));
  reply.ok();
};

export const debugSkipChecksum: Handler = (request, reply, _db, session) => {
  session.node.dumps.skipsChecksum = Math.trunc(leadingNumber(request.text(2))) !== 0;
  reply.ok();
};

export const debugSetActiveExpire: Handler = (request, reply, _db, session) => {
  session.node.server.debug.activeExpire = Math.trunc(leadingNumber(request.text(2))) !== 0;
  reply.ok();
};

/** Sends a command to the replicas without executing it locally. */
export const debugReplicate: Handler = (request, reply, db) => {
  db.engine.changes?.verbatim(request, 2);
  reply.ok();
};

export const debugChangeReplId: Handler = (_request, reply, _db, session) => {
  session.node.replicationApi.changeReplicationId();
  reply.ok();
};

export const debugPauseCron: Handler = (request, reply, _db, session) => {
  session.node.server.debug.cronPaused = Math.trunc(leadingNumber(request.text(2))) !== 0;
  reply.ok();
};

export const debugDenyScripts: Handler = (request, reply, _db, session) => {
  session.node.server.debug.ignoresNoScript = Math.trunc(leadingNumber(request.text(2))) !== 0;
  reply.ok();
};

export const debugAccessExpired: Handler = (request, reply, db, session) => {
  const isOn = Math.trunc(leadingNumber(request.text(2))) !== 0;
  session.node.server.debug.showsExpired = isOn;
  db.engine.showExpiredKeys(isOn);
  reply.ok();
};

/** DEBUG DICT-RESIZING 0 keeps hash tables from shrinking. They still grow, one bucket at a time. */
export const debugDictResizing: Handler = (request, reply, db) => {
  db.engine.tables.mayShrink = Math.trunc(leadingNumber(request.text(2))) !== 0;
  reply.ok();
};

/** DEBUG RESTART [milliseconds]. On success the connection closes without a reply. */
export const debugRestart: Handler = (request, reply, _db, session) => {
  const delayMs = request.argc > 2 ? readInteger(request, 2, reply) : 0;
  if (Number.isNaN(delayMs)) return;
  if (!session.node.server.shutdown.restart(Math.max(0, delayMs)))
    reply.error('ERR failed to restart the server. Check server logs.');
};

/** A switch that the official suites turn around unrelated tests, for a mechanism that sextet does not have. */
export const debugWithoutEffect: Handler = (_request, reply) => reply.ok();

export const debugLog: Handler = (request, reply, _db, session) => {
  session.node.log('warning', `DEBUG LOG: ${request.text(2)}`);
  reply.ok();
};

const REWRITE_FAILED = 'ERR Rewriting config file: ';

export const debugConfigRewrite: Handler = (_request, reply, _db, session) => {
  const error = session.node.configApi.rewrite('all');
  if (error === null) return reply.ok();
  const why = error.startsWith(REWRITE_FAILED) ? error.slice(REWRITE_FAILED.length) : error;
  reply.error(`ERR CONFIG-REWRITE-FORCE-ALL failed: ${why}`);
};

// ── lists ───────────────────────────────────────────────────────────────────

const UNITS: ReadonlyMap<string, number> = new Map([
  ['', 1],
  ['b', 1],
  ['k', 1000],
  ['kb', 1024],
  ['m', 1000 ** 2],
  ['mb', 1024 ** 2],
  ['g', 1000 ** 3],
  ['gb', 1024 ** 3],
]);
const DEFAULT_THRESHOLD = 2 ** 30;
/** The largest threshold that DEBUG QUICKLIST-PACKED-THRESHOLD accepts, just under 4 GiB. */
const MAX_THRESHOLD = 2 ** 32 - 2 ** 20;

/** Parses a memory size such as 10, 1b or 64mb. Returns NaN if it is invalid. */
function bytesIn(text: string): number {
  let digits = 0;
  while (digits < text.length && text[digits] >= '0' && text[digits] <= '9') digits++;
  const unit = UNITS.get(text.slice(digits).toLowerCase());
  return digits === 0 || unit === undefined ? Number.NaN : Number(text.slice(0, digits)) * unit;
}

export const debugPackedThreshold: Handler = (request, reply, db) => {
  const bytes = bytesIn(request.text(2));
  if (!(bytes <= MAX_THRESHOLD)) return reply.error(ERRORS.PACKED_THRESHOLD);
  db.engine.values.limits.listPackedThreshold = bytes === 0 ? DEFAULT_THRESHOLD : bytes;
  reply.ok();
};

// ── keys ────────────────────────────────────────────────────────────────────

/** DEBUG POPULATE count [prefix [size]]. Existing keys are not changed. */
export const debugPopulate: Handler = (request, reply, db) => {
  const count = readAtLeast(request, 2, 0, ERRORS.MUST_BE_POSITIVE, reply);
  if (Number.isNaN(count)) return;
  const size = request.argc === 5 ? readAtLeast(request, 4, 0, ERRORS.MUST_BE_POSITIVE, reply) : 0;
  if (Number.isNaN(size)) return;
  const prefix = request.argc === 3 ? 'key' : request.text(3);
  for (let n = 0; n < count; n++) {
    const key = Request.of('', Buffer.from(`${prefix}:${n}`, 'latin1'));
    const e = db.find(key, 1);
    if (e !== NONE) continue;
    db.setBytes(e, key, 1, STRING, populatedValue(n, size));
    db.wrote(key, 1, EVENT.none, 0);
  }
  reply.ok();
};

/** Returns `value:<n>`. If `size` is not 0, the value is truncated or zero-padded to that size. */
function populatedValue(n: number, size: number): Buffer {
  const text = Buffer.from(`value:${n}`);
  if (size === 0) return text;
  const value = Buffer.alloc(size);
  text.copy(value);
  return value;
}

// ── fuzzing and crashes ─────────────────────────────────────────────────────

const FUZZ_ROUNDS = 10_000;
const FUZZ_BYTES = 32;

/** Matches random strings against random patterns. The test passes if the matcher terminates. */
export const debugStringMatch: Handler = (_request, reply, _db, session) => {
  const { server } = session.node;
  const random = (): Buffer => {
    const bytes = Buffer.alloc(Math.floor(server.random() * FUZZ_BYTES));
    for (let i = 0; i < bytes.length; i++) bytes[i] = Math.floor(server.random() * 128);
    return bytes;
  };
  for (let round = 0; round < FUZZ_ROUNDS; round++) new Glob(random()).matches(random());
  reply.simple('Apparently Redis did not crash: test passed');
};

export const debugPanic: Handler = (_request, _reply, _db, session) => {
  const { clock, debug } = session.node.server;
  debug.crash(`DEBUG PANIC called at Unix time ${Math.floor(clock.wallMs() / 1000)}`);
};

export const debugSegfault: Handler = (_request, _reply, _db, session) => {
  session.node.server.debug.crash('crashed by signal: 11');
};

export const debugAssert: Handler = (_request, _reply, _db, session) => {
  session.node.server.debug.crash('=== ASSERTION FAILED CLIENT CONTEXT === 1 == 2');
};

/**
 * DEBUG REPLYBUFFER RESIZING. Redis' tests use it to keep client memory constant. It does nothing in sextet, because
 * all clients share one reply buffer.
 */
export const debugReplyBuffer: Handler = (request, reply) => {
  if (request.is(2, 'resizing')) reply.ok();
  else reply.error(wrongSubcommand('DEBUG', request.text(1)));
};
