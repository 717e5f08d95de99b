/** JSON.DEL, its alias JSON.FORGET, and JSON.CLEAR. */
import type { Database } from '../../../keyspace/database.js';
import { NONE, WRONG } from '../../../keyspace/entry.js';
import { EVENT } from '../../../keyspace/events.js';
import { isRoot } from '../document/path.js';
import { clearMatches, removeMatches } from '../document/removal.js';
import type { Request } from '../../../resp/request.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { ALL, findMatches, hasArguments, pathAt } from './arguments.js';
import { documentsOf, findDocument, findExisting } from './key.js';

export function jsonDel(request: Request, reply: ReplyWriter, db: Database): void {
  if (!hasArguments(request, 2, reply)) return;
  const json = documentsOf(db);
  const root = findDocument(request, 1, reply, db);
  if (root === WRONG) return;
  if (root === NONE) return reply.integer(0);
  const path = pathAt(json, request, 2);
  let removed = 1;
  if (isRoot(path)) db.remove(db.peek(request, 1));
  else if (findMatches(json, root, path, ALL, reply)) removed = removeMatches(json, json.query.matches);
  else return;
  if (removed > 0) db.wrote(request, 1, EVENT['json.del'], 1);
  reply.integer(removed);
}

export function jsonClear(request: Request, reply: ReplyWriter, db: Database): void {
  if (!hasArguments(request, 2, reply)) return;
  const json = documentsOf(db);
  const root = findExisting(request, reply, db);
  if (root === NONE || !findMatches(json, root, pathAt(json, request, 2), ALL, reply)) return;
  const cleared = clearMatches(json, json.query.matches);
  if (cleared > 0) db.wrote(request, 1, EVENT['json.clear'], 1);
  reply.integer(cleared);
}
