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

interface Draft extends TrackingOptions {
  hearsAll: boolean;
  optsIn: boolean;
  optsOut: boolean;
  skipsOwn: boolean;
  redirect: number;
  readonly prefixes: string[];
}

/** CLIENT TRACKING ON | OFF [REDIRECT id] [PREFIX prefix …] [BCAST] [OPTIN] [OPTOUT] [NOLOOP]. */
export const clientTracking: Handler = (request, reply, _db, session) => {
  const order = readOrder(request, session);
  if (typeof order === 'string') return reply.error(order);
  if (request.is(2, 'off')) session.node.tracking.end(session);
  else if (request.is(2, 'on')) {
    const refusal = judgeTracking(order, session.tracking);
    if (refusal !== null) return reply.error(refusal);
    session.node.tracking.begin(session, order);
  } else return reply.error(ERRORS.SYNTAX);
  reply.ok();
};

/** Returns the parsed options, or an error message. */
function readOrder(request: Request, session: Session): TrackingOptions | string {
  const order: Draft = { hearsAll: false, optsIn: false, optsOut: false, skipsOwn: false, redirect: 0, prefixes: [] };
  for (let i = 3; i < request.argc; i++) {
    const hasNext = i + 1 < request.argc;
    if (request.is(i, 'redirect') && hasNext) {
      const wrong = readRedirect(request, ++i, order, session);
      if (wrong !== null) return wrong;
    } else if (request.is(i, 'prefix') && hasNext) order.prefixes.push(request.text(++i));
    else if (request.is(i, 'bcast')) order.hearsAll = true;
    else if (request.is(i, 'optin')) order.optsIn = true;
    else if (request.is(i, 'optout')) order.optsOut = true;
    else if (request.is(i, 'noloop')) order.skipsOwn = true;
    else return ERRORS.SYNTAX;
  }
  return order;
}

function readRedirect(request: Request, i: number, order: Draft, session: Session): string | null {
  if (order.redirect !== 0) return ERRORS.ONE_REDIRECT;
  order.redirect = integerAt(request, i);
  if (Number.isNaN(order.redirect)) return ERRORS.NOT_INTEGER;
  return session.node.tracking.isConnected(order.redirect) ? null : ERRORS.NO_REDIRECT;
}

/** Validates the options against the client's current tracking state. Returns an error message or null. */
export function judgeTracking(order: TrackingOptions, now: TrackingState | null): string | null {
  if (!order.hearsAll && order.prefixes.length > 0) return ERRORS.PREFIX_WITHOUT_BCAST;
  if (now !== null && now.hearsAll !== order.hearsAll) return ERRORS.SWITCHED_BCAST;
  if (order.hearsAll && (order.optsIn || order.optsOut)) return ERRORS.OPT_WITH_BCAST;
  if (order.optsIn && order.optsOut) return ERRORS.OPTIN_WITH_OPTOUT;
  if (now !== null && ((order.optsIn && now.optsOut) || (order.optsOut && now.optsIn))) return ERRORS.SWITCHED_OPT;
  return overlapOf(order.prefixes, now?.prefixes ?? []);
}

/** Returns an error message if two prefixes can match the same key, otherwise null. */
function overlapOf(asked: readonly string[], present: readonly string[]): string | null {
  const suspects = overlapping([...asked, ...present]);
  for (const [i, prefix] of asked.entries()) {
    if (!suspects.has(prefix)) continue;
    const before = present.find((each) => overlap(prefix, each));
    if (before !== undefined) return prefixesOverlap(prefix, 'an existing', before);
    const other = asked.slice(i + 1).find((each) => overlap(prefix, each));
    if (other !== undefined) return prefixesOverlap(prefix, 'another provided', other);
  }
  return null;
}

/** Finds the prefixes that overlap another. Sorting puts each prefix right before those that start with it. */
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
  if (isYes && !tracking.optsIn) return reply.error(ERRORS.CACHING_YES);
  if (!isYes && !tracking.optsOut) return reply.error(ERRORS.CACHING_NO);
  tracking.hasChosen = true;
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
    [tracking.hearsAll, 'bcast'],
    [tracking.optsIn, 'optin'],
    [tracking.optsIn && tracking.hasChosen, 'caching-yes'],
    [tracking.optsOut, 'optout'],
    [tracking.optsOut && tracking.hasChosen, 'caching-no'],
    [tracking.skipsOwn, 'noloop'],
    [tracking.isBroken, 'broken_redirect'],
  ];
  return flags.filter(([holds]) => holds).map(([, word]) => word);
}

function writeTexts(texts: readonly string[], reply: ReplyWriter): void {
  reply.arrayHeader(texts.length);
  for (const text of texts) reply.bulkText(text);
}
