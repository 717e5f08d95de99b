/** Drops an index, with or without its documents. Replicas get a DEL for each key, and never delete on their own. */
import type { Session } from '../../../commands/handler.js';
import { NONE } from '../../../keyspace/entry.js';
import { EVENT } from '../../../keyspace/events.js';
import { Request } from '../../../resp/request.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { checkArity, fail } from '../arguments.js';
import { sliceOf } from '../index/key-reader.js';
import type { SearchIndex } from '../index/search-index.js';
import type { IndexDefinition } from '../schema/definition.js';
import type { Search } from '../search.js';
import { isConditional, propagate } from './handler.js';

const REPLICATED = 'FT._DROPINDEXIFX';
export const KEEP = '_FORCEKEEPDOCS';
/** About ten milliseconds of work. */
const DELETIONS_PER_TICK = 2000;

/** FT.DROPINDEX keeps the documents unless told otherwise, and the older FT.DROP deletes them. */
export function ftDrop(search: Search, args: readonly string[], reply: ReplyWriter, session: Session): void {
  checkArity(args, 2, 3);
  if (isConditional(args) && search.catalog.resolve(args[1]) === undefined) return reply.ok();
  const index = search.open(args[1], 'Unknown Index name');
  const { name } = index.definition;
  const { documents } = index;
  if (deletesDocuments(args, index.definition)) {
    search.settle(index, search.scopeOf(session, { timeoutMs: 0 }).budget);
    // The keys are read one at a time, because all of them might not fit in the JavaScript heap.
    if (!session.isUnrestricted) documents.each((doc) => checkPermission(session, [documents.key(doc)]));
    index.isBroken = true;
    documents.each((doc) => deleteAndPropagate(search, index, documents.key(doc)));
  }
  search.catalog.apply({ kind: 'drop', index: name });
  propagate(search, REPLICATED, ['', name, KEEP]);
  reply.ok();
}

export function deletesDocuments(args: readonly string[], { temporaryMs }: IndexDefinition): boolean {
  const option = args[2]?.toUpperCase() ?? '';
  if (!['', 'DD', 'KEEPDOCS', KEEP].includes(option)) fail(`Unknown argument \`${args[2]}\``);
  return option === 'DD' || (option === '' && (temporaryMs !== null || !args[0].toUpperCase().includes('INDEX')));
}

const deletion = (key: string): Request => Request.of('del', Buffer.from(key, 'latin1'));

export function checkPermission(session: Session, keys: readonly string[]): void {
  const { acl } = session.node;
  if (!session.isUnrestricted && keys.some((key) => acl.selectorsAllowing(deletion(key), session, 0).length === 0)) {
    fail('NOPERM The index has documents that this user may not delete with DEL');
  }
}

export function deleteAndPropagate(search: Search, index: SearchIndex, key: string): boolean {
  const existed = deleteKey(index, key);
  if (existed) propagate(search, 'DEL', ['', key]);
  return existed;
}

function deleteKey({ db }: SearchIndex, key: string): boolean {
  const request = deletion(key);
  const e = db.peek(request, 1);
  if (e === NONE) return false;
  db.removeForUser(e);
  db.wrote(request, 1, EVENT.del, 1);
  return true;
}

/** Deletes some documents of a TEMPORARY index that has been idle for too long, and after the last one the index. */
export function expireTemporary(search: Search, index: SearchIndex): void {
  const { engine } = search.context;
  const { name, temporaryMs } = index.definition;
  if (temporaryMs === null || search.idleMs(index) < temporaryMs) return;
  if (search.scans.has(index) || index.isBroken) return;
  const keys: string[] = [];
  index.documents.each((doc) => keys.length < DELETIONS_PER_TICK && keys.push(index.documents.key(doc)));
  for (const key of keys) if (deleteKey(index, key)) engine.changes?.expired(0, 2).text('DEL').slice(sliceOf(key));
  if (index.documents.size === 0) {
    search.catalog.apply({ kind: 'drop', index: name });
    engine.dirty++;
    engine.changes?.expired(0, 3).text(REPLICATED).slice(sliceOf(name)).text(KEEP);
  }
  engine.changes?.endDeletions();
}
