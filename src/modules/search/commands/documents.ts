/** FT.ADD, FT.DEL, FT.GET and FT.MGET, which RediSearch 1 had in place of hash commands. Replicas get HSET and DEL. */
import type { Session } from '../../../commands/handler.js';
import { hmset } from '../../../commands/hashes/fields.js';
import { NONE, TYPE_HASH } from '../../../keyspace/entry.js';
import { Request } from '../../../resp/request.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { Meter } from '../aggregate/meter.js';
import { Arguments, checkArity, fail } from '../arguments.js';
import { IndexView } from '../execution/index-view.js';
import { contentOfHash } from '../execution/loader.js';
import type { Budget } from '../execution/scope.js';
import { compileExpression } from '../expression/compile.js';
import { parseExpression } from '../expression/parser.js';
import { isTrue, type Row, sizeOf } from '../expression/value.js';
import { ValuePath } from '../index/key-reader.js';
import type { SearchIndex } from '../index/search-index.js';
import { parseNumber } from '../number-text.js';
import { writeValue } from '../reply-value.js';
import type { IndexDefinition, SpecialFields } from '../schema/definition.js';
import type { Search } from '../search.js';
import { SearchError } from '../search-error.js';
import { indexCommands } from '../storage/records.js';
import { languageNamed } from '../text/languages.js';
import { deleteAndPropagate } from './drop.js';
import { propagate } from './handler.js';
import { coversPrefixes } from './permissions.js';

/** `Request.of` takes its arguments on the stack. */
const MAX_FIELDS = 8192;

/** FT.ADD makes these the special fields of an index that has none. */
const SPECIAL_FIELDS = { scoreField: '__score', languageField: '__language', payloadField: '__payload' };

interface Addition {
  readonly flags: ReadonlySet<string>;
  readonly condition: string | null;
  /** Names and values in turn. */
  readonly fields: readonly string[];
  readonly special: ReadonlyMap<keyof SpecialFields, string>;
}

export function ftAdd(search: Search, args: readonly string[], reply: ReplyWriter, session: Session): void {
  const index = open(search, args[1], session, 'Unknown index name');
  if (index.reader.isJson) fail('FT.ADD needs an index on hashes. Use JSON.SET.');
  const obstacle = obstacleToRedefining(search, index, session);
  const { flags, condition, fields, special } = parseAddition(args, index.definition, obstacle === null);
  const added = [...special.keys()].filter((option) => index.definition[option] === null);
  if (added.length > 0 && obstacle !== null) {
    const option = added[0].slice(0, -'Field'.length).toUpperCase();
    fail(`FT.ADD needs an index with ${option}_FIELD to store this ${option} ${obstacle}`);
  }
  const stored = [...special].flatMap(([option, value]) => [index.definition[option] ?? SPECIAL_FIELDS[option], value]);
  const command = ['HSET', args[2], ...fields, ...stored];
  const request = Request.of(...command.map((arg) => Buffer.from(arg, 'latin1')));
  const entry = index.db.peek(request, 1);
  if (entry !== NONE && index.db.type(entry) !== TYPE_HASH) fail('Invalid Redis key');
  if (index.reader.open(entry)) {
    if (!flags.has('REPLACE')) fail('Document already exists');
    if (condition !== null && !holds(condition, index, search.scopeOf(session).budget)) return reply.simple('NOADD');
    if (!flags.has('PARTIAL')) deleteAndPropagate(search, index, args[2]);
  } else if (flags.has('NOCREATE')) fail('Document does not exist');
  if (command.length === 2) return reply.ok();
  if (added.length > 0) addSpecialFields(search, index, added);
  hmset(request, reply, index.db);
  propagate(search, 'HSET', command);
}

/** Why this FT.ADD may not change the definition, or null. A change on one shard could undo a later one on others. */
function obstacleToRedefining(search: Search, index: SearchIndex, session: Session): string | null {
  if (search.shards.isNeeded(session)) return 'in a cluster';
  if (session.isUnrestricted) return null;
  const alter = Request.of('ft.alter');
  const mayAlter =
    session.node.acl.selectorsAllowing(alter, session, 0).length > 0 &&
    coversPrefixes(index.definition, search.shards.readableBy(alter, session));
  return mayAlter ? null : 'for a user who may not run FT.ALTER on it';
}

/** No command sets these options later, so replicas and the AOF get the whole definition again. */
function addSpecialFields(search: Search, index: SearchIndex, options: readonly (keyof SpecialFields)[]): void {
  const { catalog } = search;
  const { name } = index.definition;
  const names = Object.fromEntries(options.map((option) => [option, SPECIAL_FIELDS[option]]));
  catalog.apply({ kind: 'special-fields', index: name, names });
  const { drop, create } = indexCommands({ ...catalog.indexes.get(name)!, aliases: catalog.aliasesOf(name) });
  for (const command of [...drop, ...create]) propagate(search, command[0], command);
}

/** As in RediSearch 2, the key is deleted with or without DD. */
export function ftDel(search: Search, args: readonly string[], reply: ReplyWriter, session: Session): void {
  checkArity(args, 3, 4);
  if (args.length === 4 && !['', 'DD'].includes(args[3].toUpperCase())) fail(`Unknown argument \`${args[3]}\``);
  reply.integer(Number(deleteAndPropagate(search, open(search, args[1], session), args[2])));
}

export function ftMget(search: Search, args: readonly string[], reply: ReplyWriter, session: Session): void {
  reply.arrayHeader(args.length - 2);
  ftGet(search, args, reply, session);
}

export function ftGet(search: Search, args: readonly string[], reply: ReplyWriter, session: Session): void {
  const index = open(search, args[1], session);
  // The keys of the command have been checked.
  const view = new IndexView(search, index, { ...search.scopeOf(session), mayRead: null });
  for (const key of args.slice(2)) writeValue(reply, fieldsOf(view, index.documents.find(key)));
}

/** The permissions for the keys were checked for the selected database. */
function open(search: Search, name: string, session: Session, error = 'Unknown Index name'): SearchIndex {
  return session.database === 0 ? search.open(name, error) : fail('The documents of an index are in database 0');
}

function fieldsOf(view: IndexView, doc: number): string[] | null {
  const { index, budget } = view;
  if (doc === 0 || !view.shows(doc)) return null;
  return index.reader.isJson ? [] : contentOfHash(index.read(doc), index.definition, budget);
}

function parseAddition(args: readonly string[], definition: IndexDefinition, mayRedefine: boolean): Addition {
  const score = parseNumber(args[3]);
  if (Number.isNaN(score)) fail('Could not parse document score');
  if (score < 0 || score > 1) fail('Score must be between 0 and 1');
  const special = new Map<keyof SpecialFields, string>();
  const flags = new Set<string>();
  let condition: string | null = null;
  const reader = new Arguments(args, 4);
  while (!reader.accept('FIELDS')) {
    const word = reader.next('No field list found');
    const option = word.toUpperCase();
    if (['REPLACE', 'PARTIAL', 'NOCREATE'].includes(option)) flags.add(option);
    else if (option === 'IF') condition = reader.text(option);
    else if (option === 'PAYLOAD') special.set('payloadField', reader.text(option));
    else if (option === 'LANGUAGE')
      special.set('languageField', languageNamed(reader.text(option)) ?? fail('Unsupported language'));
    else fail(`Unknown keyword \`${word}\` provided`);
  }
  if (reader.left % 2 !== 0) fail('Fields must be specified in FIELD VALUE pairs');
  if (reader.left > 2 * MAX_FIELDS) fail(`FT.ADD is limited to ${MAX_FIELDS} fields. Use HSET.`);
  const replacesScore = flags.has('PARTIAL') && (definition.scoreField !== null || mayRedefine);
  if (score !== 1 || (definition.scoreField !== null && definition.score !== 1) || replacesScore)
    special.set('scoreField', args[3]);
  return { flags, condition, fields: args.slice(reader.at), special };
}

/** Evaluates IF on the key that the index's reader has open. It is false if it needs a missing value. */
function holds(condition: string, index: SearchIndex, budget: Budget): boolean {
  const { profile } = index.context.engine;
  const meter = new Meter(budget, profile);
  const row: Row = [];
  const evaluate = compileExpression(parseExpression(condition, profile), {
    environment: meter,
    checksCalls: false,
    matchedTermsColumn: () => undefined,
    columnOf(name) {
      const target = index.field(name);
      if (target === undefined && profile.searchStrictDefinitions)
        fail(`Property \`${name}\` not loaded nor in pipeline`);
      const value = index.reader.first(target?.path ?? new ValuePath(name));
      meter.reserve(sizeOf(value));
      return row.push(typeof value === 'string' && target?.field.type === 'NUMERIC' ? parseNumber(value) : value) - 1;
    },
  });
  try {
    return isTrue(evaluate(row));
  } catch (error) {
    if (error instanceof SearchError && error.message.includes('consider using EXISTS')) return false;
    throw error;
  }
}
