/**
 * MIGRATE copies keys to another server and deletes them locally once the target has confirmed the transfer.
 *
 *   MIGRATE host port key|"" db timeout [COPY] [REPLACE] [AUTH password | AUTH2 user password] [KEYS key …]
 *
 * This file parses the command and node/migration/ runs it. In EXEC the handler is called twice: once to start the
 * migration and once to report the result.
 */
import { ERRORS } from '../../base/errors.js';
import { NONE } from '../../keyspace/entry.js';
import type { Database } from '../../keyspace/database.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import { readInteger } from '../arguments.js';
import type { Handler } from '../handler.js';
import type { MigrateOptions, MigrateResult } from './api.js';

const KEY = 3;
const DATABASE = 4;
const TIMEOUT = 5;
const OPTIONS = 6;
/** Used if the given timeout is zero or negative. */
const DEFAULT_TIMEOUT_MS = 1000;
/** The maximum delay of a Node.js timer. */
const LONGEST_TIMEOUT_MS = 0x7fffffff;

export const migrate: Handler = (request, reply, db, session) => {
  const { inExec, fromPrimary } = session;
  const { migration } = session.node;
  if (inExec && reportResult(migration.takeResult(), request, reply, db)) return;
  const migrateOptions = readMigrate(request, reply);
  if (migrateOptions === null) return;
  if (!anyKeyExists(migrateOptions, request, db)) return reply.simple('NOKEY');
  if (inExec && fromPrimary) return reply.error(ERRORS.NOT_IN_MULTI); // a replayed EXEC cannot be suspended
  migration.begin(migrateOptions, request, session);
  if (inExec) reportResult(migration.takeResult(), request, reply, db);
};

/** Writes the reply and propagates the moved keys as one DEL within the transaction. */
function reportResult(result: MigrateResult | null, request: Request, reply: ReplyWriter, db: Database): boolean {
  if (result === null) return false;
  const { error, moved } = result;
  const args = moved.length === 0 ? null : db.engine.changes?.instead(db.index, moved.length + 1).text('DEL');
  for (const i of moved) args?.argument(request, i);
  if (error === null) reply.ok();
  else reply.error(error);
  return true;
}

/** Whether any of the keys exists. Looks up all of them, so that each counts as a keyspace hit or miss. */
function anyKeyExists({ firstKey, keyCount }: MigrateOptions, request: Request, db: Database): boolean {
  let exists = false;
  for (let i = firstKey; i < firstKey + keyCount; i++) if (db.lookup(request, i) !== NONE) exists = true;
  return exists;
}

interface Options {
  copies: boolean;
  replaces: boolean;
  auth: Buffer[];
  firstKey: number;
  keyCount: number;
}

function readMigrate(request: Request, reply: ReplyWriter): MigrateOptions | null {
  const options = readOptions(request, reply);
  if (options === null) return null;
  const timeoutMs = readInteger(request, TIMEOUT, reply);
  if (Number.isNaN(timeoutMs) || Number.isNaN(readInteger(request, DATABASE, reply))) return null;
  const { copies, replaces, auth, firstKey, keyCount } = options;
  return {
    copies,
    replaces,
    auth,
    firstKey,
    keyCount,
    host: request.text(1),
    port: request.text(2),
    database: request.text(DATABASE),
    timeoutMs: timeoutMs <= 0 ? DEFAULT_TIMEOUT_MS : Math.min(timeoutMs, LONGEST_TIMEOUT_MS),
  };
}

function readOptions(request: Request, reply: ReplyWriter): Options | null {
  const options: Options = { copies: false, replaces: false, auth: [], firstKey: KEY, keyCount: 1 };
  for (let i = OPTIONS; i < request.argc; i++) {
    const authArgs = request.is(i, 'auth') ? 1 : request.is(i, 'auth2') ? 2 : 0;
    if (request.is(i, 'copy')) options.copies = true;
    else if (request.is(i, 'replace')) options.replaces = true;
    else if (authArgs > 0 && i + authArgs < request.argc) {
      options.auth = [];
      for (const last = i + authArgs; i < last; ) options.auth.push(request.bytes(++i));
    } else if (request.is(i, 'keys')) {
      if (request.len[KEY] !== 0) return refuse(reply, ERRORS.MIGRATE_KEYS);
      options.firstKey = i + 1;
      options.keyCount = request.argc - i - 1;
      break;
    } else return refuse(reply, ERRORS.SYNTAX);
  }
  return options;
}

function refuse(reply: ReplyWriter, text: string): null {
  reply.error(text);
  return null;
}
