/** FT.SUGADD, FT.SUGGET, FT.SUGDEL and FT.SUGLEN. Suggestions are keys, and need no index. */
import { ERRORS, wrongArity } from '../../../base/errors.js';
import { parseDouble } from '../../../base/numbers.js';
import type { Session } from '../../../commands/handler.js';
import type { Database } from '../../../keyspace/database.js';
import { NONE, WRONG } from '../../../keyspace/entry.js';
import { EVENT } from '../../../keyspace/events.js';
import { moduleTypeNumber } from '../../../keyspace/types/modules/module-type.js';
import type { Request } from '../../../resp/request.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { instanceOf } from '../../module.js';
import { createModuleValue, moduleRecord, replyItemError, replyLimitError } from '../../module-keys.js';
import { writeDouble } from '../reply-value.js';
import type { Search } from '../search.js';
import { Completer } from './completion.js';
import { COUNT, foldedCharacters, isTooLong, MAX_CHARACTERS, SCORE, type SuggestionTrees } from './suggestion-trees.js';

const SUGGESTIONS_TYPE = moduleTypeNumber<SuggestionTrees>('trietype0');
const MAX_PREFIX = { bytes: 199, characters: 99 };
/** TRIM drops the suggestions whose rank is below this part of the best one. */
const TRIM_RATIO = 0.1;
const MISSING = 'Expected an argument, but none provided';
const INVALID_SCORE = 'ERR invalid score';
const GET_FLAGS = ['fuzzy', 'trim', 'withscores', 'withpayloads'] as const;

type GetOptions = { max: number } & { [flag in (typeof GET_FLAGS)[number]]?: true };

const treesOf = (db: Database): SuggestionTrees => db.engine.values.modules.get(SUGGESTIONS_TYPE);

/** FT.SUGADD key string score [INCR] [PAYLOAD payload] */
export function ftSugadd(request: Request, reply: ReplyWriter, db: Database, session: Session): void {
  if (request.argc < 4 || request.argc > 7) return reply.error(wrongArity('FT.SUGADD'));
  let increments = false;
  let payload: Uint8Array = new Uint8Array(0);
  for (let i = 4; i < request.argc; i++) {
    if (request.is(i, 'incr')) increments = true;
    else if (!request.is(i, 'payload')) return reply.error(`Unknown argument \`${request.text(i)}\``);
    else if (++i === request.argc) return reply.error(`Invalid payload: ${MISSING}`);
    else payload = request.bytes(i);
  }
  let r = moduleRecord(db, db.find(request, 1), SUGGESTIONS_TYPE);
  if (r === WRONG) return reply.error(ERRORS.WRONGTYPE);
  const trees = treesOf(db);
  const text = request.text(2);
  if (isTooLong(text))
    return replyItemError(reply, session, `ERR a suggestion has at most ${MAX_CHARACTERS} characters`);
  const given = Math.fround(parseDouble(request.buf, request.off[3], request.len[3]));
  const old = increments && r !== NONE ? trees.find(r, text) : 0;
  const score = old === 0 ? given : given + trees.float(old, SCORE);
  if (Number.isNaN(score)) return replyLimitError(request, reply, session, INVALID_SCORE);
  db.arena.claim(payload.length);
  if (r === NONE) r = createModuleValue(db, request, 1, SUGGESTIONS_TYPE);
  if (given !== 0 && text !== '') trees.put(r, text, score, payload);
  db.wrote(request, 1, EVENT.none, 1);
  reply.integer(trees.word(r, COUNT));
}

/** FT.SUGGET key prefix [FUZZY] [TRIM] [WITHSCORES] [WITHPAYLOADS] [MAX count] */
export function ftSugget(request: Request, reply: ReplyWriter, db: Database): void {
  if (request.argc < 3 || request.argc > 10) return reply.error(wrongArity('FT.SUGGET'));
  if (request.len[2] > MAX_PREFIX.bytes) return reply.error('Invalid query length');
  const options = parseGetOptions(request);
  if (typeof options === 'string') return reply.error(options);
  const r = moduleRecord(db, db.lookup(request, 1), SUGGESTIONS_TYPE);
  if (r === WRONG) return reply.error(ERRORS.WRONGTYPE);
  if (r === NONE) return db.engine.profile.searchDropsEmptySuggestions ? reply.arrayHeader(0) : reply.nil();
  const prefix = request.text(2);
  if (foldedCharacters(prefix).length > MAX_PREFIX.characters) return reply.error('Invalid query');
  const trees = treesOf(db);
  const { hasHeap } = instanceOf<Search>(db, 'search').context;
  const all = new Completer(trees, r, prefix, options.max, hasHeap).run(options.fuzzy === true);
  const found = options.trim ? all.filter(({ rank }) => all[0].rank <= 0 || rank >= all[0].rank * TRIM_RATIO) : all;
  reply.arrayHeader(found.length * (1 + (options.withscores ? 1 : 0) + (options.withpayloads ? 1 : 0)));
  for (const { node, rank } of found) {
    reply.bulkText(trees.text(node));
    if (options.withscores) writeDouble(reply, rank);
    if (!options.withpayloads) continue;
    const payload = trees.payload(node);
    if (payload === null) reply.nil();
    else reply.bulkBytes(payload);
  }
}

function parseGetOptions(request: Request): GetOptions | string {
  const options: GetOptions = { max: 5 };
  for (let i = 3; i < request.argc; i++) {
    const flag = GET_FLAGS.find((word) => request.is(i, word));
    if (flag !== undefined) options[flag] = true;
    else if (!request.is(i, 'max')) return `Unrecognized argument: ${request.text(i)}`;
    else if (++i === request.argc) return `MAX: ${MISSING}`;
    else {
      options.max = Math.trunc(parseDouble(request.buf, request.off[i], request.len[i]));
      if (Number.isNaN(options.max)) return 'MAX: Could not convert argument to expected type';
      if (options.max < 1 || options.max >= 2 ** 32) return 'MAX: Value is outside acceptable bounds';
    }
  }
  return options;
}

/** FT.SUGDEL key string */
export function ftSugdel(request: Request, reply: ReplyWriter, db: Database): void {
  if (request.argc !== 3) return reply.error(wrongArity('FT.SUGDEL'));
  const e = db.find(request, 1);
  const r = moduleRecord(db, e, SUGGESTIONS_TYPE);
  if (r === WRONG) return reply.error(ERRORS.WRONGTYPE);
  const text = request.text(2);
  const node = r === NONE || isTooLong(text) ? 0 : treesOf(db).find(r, text);
  if (node === 0) return reply.integer(0);
  treesOf(db).remove(r, node);
  db.wrote(request, 1, EVENT.none, 1);
  if (db.engine.profile.searchDropsEmptySuggestions && treesOf(db).word(r, COUNT) === 0) {
    db.remove(e);
    db.wrote(request, 1, EVENT.del, 0);
    // A replica or an AOF may be read under another profile.
    db.engine.changes?.instead(db.index, 2).text('DEL').argument(request, 1);
  }
  reply.integer(1);
}

/** FT.SUGLEN key */
export function ftSuglen(request: Request, reply: ReplyWriter, db: Database): void {
  if (request.argc !== 2) return reply.error(wrongArity('FT.SUGLEN'));
  const r = moduleRecord(db, db.lookup(request, 1), SUGGESTIONS_TYPE);
  if (r === WRONG) return reply.error(ERRORS.WRONGTYPE);
  reply.integer(r === NONE ? 0 : treesOf(db).word(r, COUNT));
}
