/**
 * Parses the options of SET and GETEX.
 *
 *   SET k v  NX | XX   GET   KEEPTTL | EX s | PX ms | EXAT s | PXAT ms         any order, any case
 *   GETEX k  PERSIST | EX s | PX ms | EXAT s | PXAT ms
 *
 * The result is one number: the OPTION bits plus the index of the time argument multiplied by OPTIONS_END. This avoids
 * allocating an object for each `SET k v EX 60`.
 *
 * HOT path (benchmark: SET).
 */
import { invalidExpire } from '../../base/errors.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { readInteger } from '../arguments.js';
import { hugeExpireTime } from '../expire-time.js';

export const OPTION = {
  NX: 1,
  XX: 2,
  GET: 4,
  KEEPTTL: 8,
  PERSIST: 16,
  EX: 32,
  PX: 64,
  EXAT: 128,
  PXAT: 256,
} as const;
export const OPTIONS_END = 512;
/**
 * The maximum number of arguments, because a larger index would not fit in the packed result. Only a request that
 * repeats options can reach this limit.
 */
export const ARGUMENTS_MAX = 1 << 20;
/** Returned when an option is unknown or conflicts with an earlier option. */
export const NO_OPTIONS = -1;

/** The expiry options. They are mutually exclusive. */
export const TIMES = OPTION.EX | OPTION.PX | OPTION.EXAT | OPTION.PXAT;

/** Parses the options of SET or MSETEX, which start at argument `from`. */
export function readSetOptions(request: Request, from: number): number {
  if (request.argc > ARGUMENTS_MAX) return NO_OPTIONS;
  let options = 0;
  for (let i = from; i < request.argc; i++) {
    if (request.is(i, 'nx') && (options & OPTION.XX) === 0) options |= OPTION.NX;
    else if (request.is(i, 'xx') && (options & OPTION.NX) === 0) options |= OPTION.XX;
    else if (request.is(i, 'get')) options |= OPTION.GET;
    else if (request.is(i, 'keepttl') && (options & TIMES) === 0) options |= OPTION.KEEPTTL;
    else {
      const time = timeOption(request, i, options);
      if (time === 0) return NO_OPTIONS;
      options = ((options % OPTIONS_END) | time) + ++i * OPTIONS_END;
    }
  }
  return options;
}

/** Parses the options of GETEX, which start at argument 2. */
export function readGetexOptions(request: Request): number {
  if (request.argc > ARGUMENTS_MAX) return NO_OPTIONS;
  let options = 0;
  for (let i = 2; i < request.argc; i++) {
    if (request.is(i, 'persist') && (options & TIMES) === 0) options |= OPTION.PERSIST;
    else {
      const time = timeOption(request, i, options);
      if (time === 0) return NO_OPTIONS;
      options = ((options % OPTIONS_END) | time) + ++i * OPTIONS_END;
    }
  }
  return options;
}

/**
 * Returns the OPTION bit of the expiry option at argument i, or 0 if the option is invalid or conflicts with an earlier
 * one. The same option may be repeated.
 */
export function timeOption(request: Request, i: number, options: number): number {
  if (i + 1 >= request.argc) return 0;
  const time = timeBit(request, i);
  const others = (TIMES & ~time) | OPTION.KEEPTTL | OPTION.PERSIST;
  return (options & others) === 0 ? time : 0;
}

function timeBit(request: Request, i: number): number {
  if (request.is(i, 'ex')) return OPTION.EX;
  if (request.is(i, 'px')) return OPTION.PX;
  if (request.is(i, 'exat')) return OPTION.EXAT;
  return request.is(i, 'pxat') ? OPTION.PXAT : 0;
}

/** Returns the index of the time argument, or 0 if there is none. */
export function timeArgument(options: number): number {
  return Math.floor(options / OPTIONS_END);
}

/** Returns the number of milliseconds per unit of the time argument: 1000 or 1. */
export function timeUnit(options: number): number {
  return (options & (OPTION.EX | OPTION.EXAT)) !== 0 ? 1000 : 1;
}

/** Returns the time that the argument is relative to: `now` for a TTL, or 0 for a Unix timestamp. */
export function timeBase(options: number, now: number): number {
  return (options & (OPTION.EX | OPTION.PX)) !== 0 ? now : 0;
}

/**
 * Returns the expire time given by the options as a Unix time in ms, or NaN after an error reply. The time argument
 * must be a positive integer. The current time is passed in `clock`, because V8 would box a number.
 */
export function readExpireTime(
  request: Request,
  options: number,
  clock: { readonly now: number },
  command: string,
  reply: ReplyWriter,
): number {
  const i = timeArgument(options);
  const n = readInteger(request, i, reply);
  if (Number.isNaN(n)) return n;
  const unitMs = timeUnit(options);
  const baseMs = timeBase(options, clock.now);
  const at = Number.isFinite(n) ? n * unitMs + baseMs : hugeExpireTime(request, i, unitMs, baseMs);
  if (n > 0 && !Number.isNaN(at)) return at;
  reply.error(invalidExpire(command));
  return Number.NaN;
}
