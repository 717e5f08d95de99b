/** FUNCTION and FCALL. Changes to the libraries are propagated verbatim. */
import { parseInteger } from '../../base/numbers.js';
import { ERRORS, quotedLast, wrongSubcommand } from '../../base/errors.js';
import type { Glob } from '../../base/glob.js';
import { Slice } from '../../base/slice.js';
import type { Library } from '../../persistence/functions/library.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { globOf } from '../cursor.js';
import type { Handler } from '../handler.js';
import type { FunctionInfo, RunningProgram } from './api.js';
import { SCRIPT_FLAG } from '../../scripting/shebang.js';

const FIRST_KEY = 3;
/** The only supported engine. */
const ENGINE = 'LUA';

export const functionDump: Handler = (_request, reply, _db, { node }) =>
  reply.bulkBytes(node.dumps.payloadOfLibraries(node.server.libraries));

export const functionList: Handler = (request, reply, _db, { node }) => {
  let withCode = false;
  let pattern: Glob | 'all' | null = null;
  for (let i = 2; i < request.argc; i++) {
    if (!withCode && request.is(i, 'withcode')) withCode = true;
    else if (pattern === null && request.is(i, 'libraryname')) {
      if (++i === request.argc) return reply.error(ERRORS.NO_LIBRARY_NAME);
      pattern = globOf(request, i) ?? 'all';
    } else return reply.error(`ERR Unknown argument ${quotedLast(request.text(i))}`);
  }
  const failure = node.scripting.functions.loadPending();
  if (failure !== null) return refuse(failure, reply);
  const found = [...node.server.libraries.all].filter(({ name }) => matchesPattern(name, pattern));
  reply.arrayHeader(found.length);
  for (const library of found) writeLibrary(library, node.scripting.functions.of(library), withCode, reply);
};

function matchesPattern(name: string, pattern: Glob | 'all' | null): boolean {
  return pattern === null || pattern === 'all' || pattern.matches(Buffer.from(name, 'latin1'));
}

function writeLibrary(
  { name, code }: Library,
  functions: readonly FunctionInfo[],
  withCode: boolean,
  reply: ReplyWriter,
): void {
  reply.mapHeader(withCode ? 4 : 3);
  reply.bulkText('library_name');
  reply.bulkText(name);
  reply.bulkText('engine');
  reply.bulkText(ENGINE);
  reply.bulkText('functions');
  reply.arrayHeader(functions.length);
  for (const each of functions) writeFunction(each, reply);
  if (!withCode) return;
  reply.bulkText('library_code');
  reply.bulkBytes(code);
}

function writeFunction({ name, description, flags }: FunctionInfo, reply: ReplyWriter): void {
  const flagEntries = Object.entries(SCRIPT_FLAG).filter(([, bit]) => (flags & bit) !== 0);
  reply.mapHeader(3);
  reply.bulkText('name');
  reply.bulkText(name);
  reply.bulkText('description');
  if (description === null) reply.nil();
  else reply.bulkText(description);
  reply.bulkText('flags');
  reply.setHeader(flagEntries.length);
  for (const [flag] of flagEntries) reply.simple(flag);
}

export const functionLoad: Handler = (request, reply, db, { node, fromPrimary }) => {
  const last = request.argc - 1;
  let policy: 'append' | 'replace' = 'append';
  for (let i = 2; i < last; i++) {
    if (!request.is(i, 'replace')) return reply.error(`ERR Unknown option given: ${quotedLast(request.text(i))}`);
    policy = 'replace';
  }
  const loaded = node.server.libraries.load(request.bytes(last), policy, fromPrimary ? 'trusted' : 'function-load');
  if (!loaded.ok) return refuse(loaded.why, reply);
  db.engine.dirty++;
  reply.bulkText(loaded.name);
};

export const functionDelete: Handler = (request, reply, db, { node }) => {
  if (!node.server.libraries.delete(request.text(2))) return reply.error(ERRORS.NO_LIBRARY);
  db.engine.dirty++;
  reply.ok();
};

/** FUNCTION FLUSH is always propagated, because a replica may have libraries even if this node has none. */
export const functionFlush: Handler = (request, reply, db, { node }) => {
  if (request.argc > 3) return reply.error(wrongSubcommand('FUNCTION', request.text(1)));
  if (request.argc === 3 && !request.is(2, 'sync') && !request.is(2, 'async'))
    return reply.error(ERRORS.FUNCTION_FLUSH);
  node.server.libraries.clear();
  node.scripting.functions.releaseIfUnused();
  db.engine.dirty++;
  reply.ok();
};

export const functionRestore: Handler = (request, reply, db, { node, fromPrimary }) => {
  if (request.argc > 4) return reply.error(wrongSubcommand('FUNCTION', request.text(1)));
  const policy = policyOf(request);
  if (policy === null) return reply.error(ERRORS.FUNCTION_POLICY);
  const payload = new Slice().argument(request, 2);
  if (!node.dumps.verify(payload, fromPrimary)) return reply.error(ERRORS.DUMP_CHECKSUM);
  const restored = node.dumps.librariesOf(payload);
  if (typeof restored === 'string') return refuse(restored, reply);
  const { libraries } = node.server;
  const source = fromPrimary ? 'trusted' : 'function-restore';
  const error = policy === 'flush' ? libraries.adopt(restored, source) : libraries.join(restored, policy, source);
  if (error !== null) return refuse(error, reply);
  db.engine.dirty++;
  reply.ok();
};

function policyOf(request: Request): 'append' | 'replace' | 'flush' | null {
  if (request.argc === 3 || request.is(3, 'append')) return 'append';
  if (request.is(3, 'replace')) return 'replace';
  return request.is(3, 'flush') ? 'flush' : null;
}

/** Replies with an error, sanitizing any newlines in the message. */
function refuse(why: string, reply: ReplyWriter): void {
  reply.error(`ERR ${quotedLast(why)}`);
}

// ── running functions ───────────────────────────────────────────────────────

export const functionKill: Handler = (_request, reply, _db, { node }) => {
  const why = node.scripting.kill('FUNCTION KILL');
  if (why === null) reply.ok();
  else reply.error(why);
};

export const functionStats: Handler = (_request, reply, _db, { node }) => {
  const { runningProgram: running, functions } = node.scripting;
  reply.mapHeader(2);
  reply.bulkText('running_script');
  if (running === null) reply.nil();
  else writeRunning(running, reply);
  reply.bulkText('engines');
  reply.mapHeader(1);
  reply.bulkText(ENGINE);
  reply.mapHeader(2);
  reply.bulkText('libraries_count');
  reply.integer(node.server.libraries.size);
  reply.bulkText('functions_count');
  reply.integer(functions.count);
};

function writeRunning({ name, request, ranMs }: RunningProgram, reply: ReplyWriter): void {
  reply.mapHeader(3);
  reply.bulkText('name');
  reply.bulkText(name);
  reply.bulkText('command');
  reply.arrayHeader(request.argc);
  for (let i = 0; i < request.argc; i++) reply.bulkBytes(request.bytes(i));
  reply.bulkText('duration_ms');
  reply.integer(Math.round(ranMs));
}

/** FCALL function numkeys key … argument … */
function call(isReadOnly: boolean): Handler {
  return (request, reply, _db, session) => {
    const { scripting } = session.node;
    scripting.feedMonitors(request, session);
    const failure = scripting.functions.loadPending();
    if (failure !== null) return refuse(failure, reply);
    const program = scripting.functions.find(request.text(1));
    if (program === null) return reply.error('ERR Function not found');
    const keys = parseInteger(request.buf, request.off[2], request.len[2]);
    if (Number.isNaN(keys)) reply.error('ERR Bad number of keys provided');
    else if (keys > request.argc - FIRST_KEY) reply.error("ERR Number of keys can't be greater than number of args");
    else if (keys < 0) reply.error("ERR Number of keys can't be negative");
    else scripting.run({ program, request, keys, isReadOnly }, reply, session);
  };
}

export const callFunction = call(false);
export const callFunctionReadOnly = call(true);
