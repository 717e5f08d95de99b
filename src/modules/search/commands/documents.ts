/** FT.ADD, FT.DEL, FT.GET and FT.MGET, which RediSearch 1 had in place of hash commands. Replicas get HSET and DEL. */
import type { Session } from '../../../commands/handler.js';
import { hmset } from '../../../commands/hashes/fields.js';
import { NONE, TYPE_HASH } from '../../../keyspace/entry.js';
import { Request } from '../../../resp/request.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { Meter } from '../aggregate/meter.js';
import { Arguments, checkArity, fail } from '../arguments.js';
import { contentOfHash } from '../execution/loader.js';
import type { Budget } from '../execution/scope.js';
import { compileExpression } from '../expression/compile.js';
import { parseExpression } from '../expression/parser.js';
import { isTrue, type Row, sizeOf } from '../expression/value.js';
import { ValuePath } from '../index/key-reader.js';
import type { SearchIndex } from '../index/search-index.js';
import { parseNumber } from '../number-text.js';
import { writeValue } from '../reply-value.js';
import type { IndexDefinition } from '../schema/definition.js';
import type { Search } from '../search.js';
import { languageNamed } from '../text/languages.js';
import { deleteAndPropagate } from './drop.js';
import { propagate } from './handler.js';

/** `Request.of` takes its arguments on the stack. */
const MAX_FIELDS = 8192;

interface Addition {
  readonly flags: ReadonlySet<string>;
  readonly condition: string | null;
  /** Names and values in turn. */
  readonly fields: readonly string[];
}

export function ftAdd(search: Search, args: readonly string[], reply: ReplyWriter, session: Session): void {
  const index = open(search, args[1], session, 'Unknown index name');
  if (index.reader.isJson) fail('FT.ADD needs an index on hashes. Use JSON.SET.');
  const { flags, condition, fields } = parseAddition(args, index.definition);
  const command = ['HSET', args[2], ...fields];
  const request = Request.of(...command.map((arg) => Buffer.from(arg, 'latin1')));
  const entry = index.db.peek(request, 1);
  if (entry !== NONE && index.db.type(entry) !== TYPE_HASH) fail('Invalid Redis key');
  if (index.reader.open(entry)) {
    if (!flags.has('REPLACE')) fail('Document already exists');
    if (condition !== null && !holds(condition, index, search.scopeOf(session).budget)) return reply.simple('NOADD');
    if (!flags.has('PARTIAL')) deleteAndPropagate(search, index, args[2]);
  } else if (flags.has('NOCREATE')) fail('Document does not exist');
  if (fields.length === 0) return reply.ok();
  hmset(request, reply, index.db);
  propagate(search, 'HSET', command);
}

/** As in RediSearch 2, the key is deleted with or without DD. */
export function ftDel(search: Search, args: readonly string[], reply: ReplyWriter, session: Session): void {
  checkArity(args, 3, 4);
  if (args.length === 4 && args[3].toUpperCase() !== 'DD') fail(`Unknown argument \`${args[3]}\``);
  reply.integer(Number(deleteAndPropagate(search, open(search, args[1], session), args[2])));
}

export function ftMget(search: Search, args: readonly string[], reply: ReplyWriter, session: Session): void {
  reply.arrayHeader(args.length - 2);
  ftGet(search, args, reply, session);
}

export function ftGet(search: Search, args: readonly string[], reply: ReplyWriter, session: Session): void {
  const index = open(search, args[1], session);
  const { budget } = search.scopeOf(session);
  search.settle(index, budget);
  for (const key of args.slice(2)) writeValue(reply, fieldsOf(index, index.documents.find(key), budget));
}

/** The permissions for the keys were checked for the selected database. */
function open(search: Search, name: string, session: Session, error = 'Unknown Index name'): SearchIndex {
  return session.database === 0 ? search.open(name, error) : fail('The documents of an index are in database 0');
}

function fieldsOf(index: SearchIndex, doc: number, budget: Budget): string[] | null {
  if (doc === 0) return null;
  return index.reader.isJson ? [] : contentOfHash(index.read(doc), index.definition, budget);
}

function parseAddition(args: readonly string[], definition: IndexDefinition): Addition {
  const score = parseNumber(args[3]);
  if (Number.isNaN(score)) fail('Could not parse document score');
  if (score < 0 || score > 1) fail('Score must be between 0 and 1');
  const special = new Map<string, string>();
  const store = (field: string | null, option: string, value: string): unknown =>
    special.set(field ?? fail(`FT.ADD needs an index with ${option}_FIELD to store this ${option}`), value);
  if (definition.scoreField !== null || score !== 1) store(definition.scoreField, 'SCORE', args[3]);
  const flags = new Set<string>();
  let condition: string | null = null;
  const reader = new Arguments(args, 4);
  while (!reader.accept('FIELDS')) {
    const word = reader.next('No field list found');
    const option = word.toUpperCase();
    if (['REPLACE', 'PARTIAL', 'NOCREATE'].includes(option)) flags.add(option);
    else if (option === 'IF') condition = reader.text(option);
    else if (option === 'PAYLOAD') store(definition.payloadField, option, reader.text(option));
    else if (option === 'LANGUAGE')
      store(definition.languageField, option, languageNamed(reader.text(option)) ?? fail('Unsupported language'));
    else fail(`Unknown keyword \`${word}\` provided`);
  }
  if (reader.left % 2 !== 0) fail('Fields must be specified in FIELD VALUE pairs');
  if (reader.left > 2 * MAX_FIELDS) fail(`FT.ADD is limited to ${MAX_FIELDS} fields. Use HSET.`);
  return { flags, condition, fields: args.slice(reader.at).concat(...special) };
}

/** Evaluates IF on the key that the index's reader has open. */
function holds(condition: string, index: SearchIndex, budget: Budget): boolean {
  const meter = new Meter(budget);
  const row: Row = [];
  const evaluate = compileExpression(parseExpression(condition), {
    environment: meter,
    matchedTermsColumn: () => undefined,
    columnOf(name) {
      const target = index.field(name);
      const value = index.reader.first(target?.path ?? new ValuePath(name));
      meter.reserve(sizeOf(value));
      return row.push(typeof value === 'string' && target?.field.type === 'NUMERIC' ? parseNumber(value) : value) - 1;
    },
  });
  return isTrue(evaluate(row));
}
