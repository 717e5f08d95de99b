/**
 * Finds and creates the documents of keys. A document is identified by the slot of its root value.
 *
 * HOT path (benchmark: modules).
 */
import type { Database } from '../../../keyspace/database.js';
import { NONE, WRONG } from '../../../keyspace/entry.js';
import type { JsonDocuments } from '../document/documents.js';
import { rootSlot } from '../document/json-type.js';
import type { Request } from '../../../resp/request.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { createModuleValue, moduleRecord } from '../../module-keys.js';
import { JSON_TYPE } from '../type-numbers.js';
import { JSON_ERRORS } from './errors.js';

export function documentsOf(db: Database): JsonDocuments {
  return db.engine.values.modules.get(JSON_TYPE);
}

/** The root of the document in an entry, or NONE for no entry, or WRONG for another type. */
export function rootOf(db: Database, e: number): number {
  const r = moduleRecord(db, e, JSON_TYPE);
  return r === NONE || r === WRONG ? r : rootSlot(r);
}

/** Looks up the key in argument `k` for a read. Replies with an error if it returns WRONG. */
export function lookupDocument(request: Request, k: number, reply: ReplyWriter, db: Database): number {
  return checkType(rootOf(db, db.lookup(request, k)), reply);
}

/** Looks up the key in argument `k` for a write. Replies with an error if it returns WRONG. */
export function findDocument(request: Request, k: number, reply: ReplyWriter, db: Database): number {
  return checkType(rootOf(db, db.find(request, k)), reply);
}

/** Looks up the first key for a write that needs a document. Replies with an error if it returns NONE. */
export function findExisting(request: Request, reply: ReplyWriter, db: Database): number {
  const root = findDocument(request, 1, reply, db);
  if (root === NONE) reply.error(JSON_ERRORS.noKey);
  return root === WRONG ? NONE : root;
}

/** Creates the key in argument `k`, which must not exist, and returns its zeroed root. */
export function createDocument(request: Request, k: number, db: Database): number {
  return rootSlot(createModuleValue(db, request, k, JSON_TYPE));
}

function checkType(root: number, reply: ReplyWriter): number {
  if (root === WRONG) reply.error(JSON_ERRORS.wrongType);
  return root;
}
