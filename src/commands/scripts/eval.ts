/**
 * EVAL, EVALSHA, their read-only variants, and SCRIPT.
 *
 * EVALSHA is a HOT path (benchmark: scripts).
 */
import { parseInteger } from '../../base/numbers.js';
import { ERRORS } from '../../base/errors.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import type { Handler } from '../handler.js';

const FIRST_KEY = 3;

/** EVAL script numkeys key … argument … */
function evalSource(isReadOnly: boolean): Handler {
  return (request, reply, _db, session) => {
    session.node.scripting.feedMonitors(request, session);
    const keys = readKeyCount(request, reply);
    if (keys < 0) return;
    const script = session.node.scripting.scriptOf(request, 1);
    if (typeof script === 'string') reply.error(`ERR ${script}`);
    else session.node.scripting.run({ program: script, request, keys, isReadOnly }, reply, session);
  };
}

function debuggable(handler: Handler): Handler {
  // A function of its own, so that an ordinary EVAL allocates no closure context.
  const debug: Handler = (request, reply, db, session) =>
    session.node.scripting.debug(request, reply, session, () => handler(request, reply, db, session));
  return (request, reply, db, session) => (session.scriptDebug === 'no' ? handler : debug)(request, reply, db, session);
}

/** EVALSHA sha1 numkeys key … argument … */
function evalDigest(isReadOnly: boolean): Handler {
  return (request, reply, _db, session) => {
    const { scripting } = session.node;
    scripting.feedMonitors(request, session);
    const script = scripting.knownScript(request, 1);
    if (request.len[1] !== 40) return reply.error(ERRORS.NO_SCRIPT);
    if (session.scriptDebug !== 'no') return reply.error('ERR Please use EVAL instead of EVALSHA for debugging');
    const keys = readKeyCount(request, reply);
    if (keys < 0) return;
    if (script === null) reply.error(ERRORS.NO_SCRIPT);
    else scripting.run({ program: script, request, keys, isReadOnly }, reply, session);
  };
}

export const evaluate = debuggable(evalSource(false));
export const evaluateReadOnly = debuggable(evalSource(true));
export const evaluateDigest = evalDigest(false);
export const evaluateDigestReadOnly = evalDigest(true);

/** Parses numkeys. Replies with an error and returns -1 if it is invalid. */
function readKeyCount(request: Request, reply: ReplyWriter): number {
  const keys = parseInteger(request.buf, request.off[2], request.len[2]);
  if (Number.isNaN(keys)) reply.error(ERRORS.NOT_INTEGER);
  else if (keys > request.argc - FIRST_KEY) reply.error("ERR Number of keys can't be greater than number of args");
  else if (keys < 0) reply.error("ERR Number of keys can't be negative");
  else return keys;
  return -1;
}

// ── SCRIPT ──────────────────────────────────────────────────────────────────

export const scriptLoad: Handler = (request, reply, _db, { node }) => {
  const script = node.scripting.scriptOf(request, 2);
  if (typeof script === 'string') reply.error(`ERR ${script}`);
  else reply.bulkText(script.name);
};

export const scriptExists: Handler = (request, reply, _db, { node }) => {
  reply.arrayHeader(request.argc - 2);
  for (let i = 2; i < request.argc; i++) reply.integer(node.scripting.knownScript(request, i) === null ? 0 : 1);
};

export const scriptShow: Handler = (request, reply, _db, { node }) => {
  const script = node.scripting.knownScript(request, 2);
  if (script === null) reply.error(ERRORS.NO_SCRIPT);
  else reply.bulkBytes(script.code);
};

export const scriptFlush: Handler = (request, reply, _db, { node }) => {
  if (request.argc > 3 || (request.argc === 3 && !request.is(2, 'sync') && !request.is(2, 'async')))
    return reply.error('ERR SCRIPT FLUSH only support SYNC|ASYNC option');
  node.scripting.flushScripts();
  reply.ok();
};

export const scriptKill: Handler = (_request, reply, _db, { node }) => {
  const why = node.scripting.kill('SCRIPT KILL');
  if (why === null) reply.ok();
  else reply.error(why);
};

export const scriptDebug: Handler = (request, reply, _db, session) => {
  const mode = (['no', 'yes', 'sync'] as const).find((each) => request.is(2, each));
  if (mode === undefined) return reply.error('ERR Use SCRIPT DEBUG YES/SYNC/NO');
  if (session.inExec) return reply.error('ERR SCRIPT DEBUG must be called outside a pipeline');
  session.scriptDebug = mode;
  reply.ok();
};
