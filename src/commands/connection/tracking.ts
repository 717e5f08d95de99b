/**
 * CLIENT TRACKING, CACHING, GETREDIR and TRACKINGINFO: server-assisted client-side caching.
 *
 *   CLIENT TRACKING ON ─▶ GET a ─▶ another client: SET a ─▶ invalidate a
 *
 * This file validates the options. The node keeps the tracking table and sends the invalidations.
 */
import { ERRORS, prefixesOverlap } from '../../base/errors.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { integerAt } from '../arguments.js';
import type { Handler, Session } from '../handler.js';
import type { TrackingOptions, TrackingState } from './tracking-api.js';

interface MutableOptions extends TrackingOptions {
  broadcast: boolean;
  optIn: boolean;
  optOut: boolean;
  noLoop: boolean;
  redirect: number;
  readonly prefixes: string[];
}

/** CLIENT TRACKING ON | OFF [REDIRECT id] [PREFIX prefix …] [BCAST] [OPTIN] [OPTOUT] [NOLOOP]. */
export const clientTracking: Handler = (request, reply, _db, session) => {
  const options = readOptions(request, session);
  if (typeof options === 'string') return reply.error(options);
  if (request.is(2, 'off')) session.node.tracking.end(session);
  else if (request.is(2, 'on')) {
    const error = checkTracking(options, session.tracking);
    if (error !== null) return reply.error(error);
    session.node.tracking.begin(session, options);
  } else return reply.error(ERRORS.SYNTAX);
  reply.ok();
};

/** Returns the parsed options, or an error message. */
function readOptions(request: Request, session: Session): TrackingOptions | string {
  const options: MutableOptions = {
    broadcast: false,
    optIn: false,
    optOut: false,
    noLoop: false,
    redirect: 0,
    prefixes: [],
  };
  for (let i = 3; i < request.argc; i++) {
    const hasNext = i + 1 < request.argc;
    if (request.is(i, 'redirect') && hasNext) {
      const error = readRedirect(request, ++i, options, session);
      if (error !== null) return error;
    } else if (request.is(i, 'prefix') && hasNext) options.prefixes.push(request.text(++i));
    else if (request.is(i, 'bcast')) options.broadcast = true;
    else if (request.is(i, 'optin')) options.optIn = true;
    else if (request.is(i, 'optout')) options.optOut = true;
    else if (request.is(i, 'noloop')) options.noLoop = true;
    else return ERRORS.SYNTAX;
  }
  return options;
}

function readRedirect(request: Request, i: number, options: MutableOptions, session: Session): string | null {
  if (options.redirect !== 0) return ERRORS.ONE_REDIRECT;
  options.redirect = integerAt(request, i);
  if (Number.isNaN(options.redirect)) return ERRORS.NOT_INTEGER;
  return session.node.tracking.isConnected(options.redirect) ? null : ERRORS.NO_REDIRECT;
}

/** Validates the options against the client's current tracking state. Returns an error message or null. */
export function checkTracking(options: TrackingOptions, current: TrackingState | null): string | null {
  if (!options.broadcast && options.prefixes.length > 0) return ERRORS.PREFIX_WITHOUT_BCAST;
  if (current !== null && current.broadcast !== options.broadcast) return ERRORS.SWITCHED_BCAST;
  if (options.broadcast && (options.optIn || options.optOut)) return ERRORS.OPT_WITH_BCAST;
  if (options.optIn && options.optOut) return ERRORS.OPTIN_WITH_OPTOUT;
  if (current !== null && ((options.optIn && current.optOut) || (options.optOut && current.optIn)))
    return ERRORS.SWITCHED_OPT;
  return overlapOf(options.prefixes, current?.prefixes ?? []);
}

/** Returns an error message if two prefixes can match the same key, otherwise null. */
function overlapOf(requested: readonly string[], existing: readonly string[]): string | null {
  const candidates = overlapping([...requested, ...existing]);
  for (const [i, prefix] of requested.entries()) {
    if (!candidates.has(prefix)) continue;
    const before = existing.find((each) => overlap(prefix, each));
    if (before !== undefined) return prefixesOverlap(prefix, 'an existing', before);
    const other = requested.slice(i + 1).find((each) => overlap(prefix, each));
    if (other !== undefined) return prefixesOverlap(prefix, 'another provided', other);
  }
  return null;
}

/**
 * Returns the prefixes that overlap with another prefix. One pass is enough, because sorting puts each prefix directly
 * before the prefixes that start with it.
 */
function overlapping(prefixes: string[]): Set<string> {
  const found = new Set<string>();
  let shortest: string | null = null;
  for (const prefix of prefixes.sort()) {
    if (shortest !== null && prefix.startsWith(shortest)) found.add(shortest).add(prefix);
    else shortest = prefix;
  }
  return found;
}

function overlap(a: string, b: string): boolean {
  return a.startsWith(b) || b.startsWith(a);
}

/** CLIENT CACHING YES | NO. Applies to the keys of the next command. */
export const clientCaching: Handler = (request, reply, _db, { tracking }) => {
  if (tracking === null) return reply.error(ERRORS.CACHING_UNTRACKED);
  const isYes = request.is(2, 'yes');
  if (!isYes && !request.is(2, 'no')) return reply.error(ERRORS.SYNTAX);
  if (isYes && !tracking.optIn) return reply.error(ERRORS.CACHING_YES);
  if (!isYes && !tracking.optOut) return reply.error(ERRORS.CACHING_NO);
  tracking.cachingSet = true;
  reply.ok();
};

export const clientGetRedirect: Handler = (_request, reply, _db, { tracking }) => {
  reply.integer(tracking === null ? -1 : tracking.redirect);
};

export const clientTrackingInfo: Handler = (_request, reply, _db, { tracking }) => {
  const flags = tracking === null ? ['off'] : flagsOf(tracking);
  reply.mapHeader(3);
  reply.bulkText('flags');
  reply.setHeader(flags.length);
  for (const flag of flags) reply.bulkText(flag);
  reply.bulkText('redirect');
  reply.integer(tracking === null ? -1 : tracking.redirect);
  reply.bulkText('prefixes');
  writeTexts(tracking?.prefixes ?? [], reply);
};

function flagsOf(tracking: TrackingState): string[] {
  const flags: readonly (readonly [boolean, string])[] = [
    [true, 'on'],
    [tracking.broadcast, 'bcast'],
    [tracking.optIn, 'optin'],
    [tracking.optIn && tracking.cachingSet, 'caching-yes'],
    [tracking.optOut, 'optout'],
    [tracking.optOut && tracking.cachingSet, 'caching-no'],
    [tracking.noLoop, 'noloop'],
    [tracking.isRedirectBroken, 'broken_redirect'],
  ];
  return flags.filter(([holds]) => holds).map(([, word]) => word);
}

function writeTexts(texts: readonly string[], reply: ReplyWriter): void {
  reply.arrayHeader(texts.length);
  for (const text of texts) reply.bulkText(text);
}
