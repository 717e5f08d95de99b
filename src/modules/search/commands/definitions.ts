/** The commands that create indexes, add fields and manage aliases. */
import type { Profile } from '../../../base/profiles.js';
import type { Session } from '../../../commands/handler.js';
import { Request } from '../../../resp/request.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { Arguments, checkArity, fail } from '../arguments.js';
import { simple, writeValue } from '../reply-value.js';
import { parseCreate } from '../schema/create.js';
import { parseFields } from '../schema/fields.js';
import { type Field, type IndexDefinition, isWide } from '../schema/definition.js';
import { pathErrorOf } from '../schema/paths.js';
import { missingFeatureOf } from '../schema/runtime.js';
import type { Search } from '../search.js';
import { isConditional, propagate } from './handler.js';

/** Each tick visits every index. */
const MAX_INDEXES = 10_000;
const MAX_PREFIXES = 1_000_000;

export function ftCreate(search: Search, args: readonly string[], reply: ReplyWriter, session: Session): void {
  checkArity(args, 5);
  if (session.database !== 0) fail('Cannot create index on db != 0');
  if (search.indexes.has(args[1])) return isConditional(args) ? reply.ok() : fail('Index already exists');
  if (search.indexes.size >= MAX_INDEXES && !session.fromPrimary) fail(`A server is limited to ${MAX_INDEXES} indexes`);
  const definition = parseCreate(args, search.context.engine.profile);
  if (isNew(args, session)) checkDefinition(definition, search.context.engine.profile);
  // Its expiry deletes keys, and no user is known by then.
  if (definition.temporaryMs !== null) checkMayDeleteAll(session);
  checkRuntime(search, definition);
  search.catalog.apply({ kind: 'create', definition, skipScan: definition.skipInitialScan });
  propagate(search, 'FT._CREATEIFNX', args);
  reply.ok();
}

/** False for a command that repeats what some server has already accepted. */
const isNew = (args: readonly string[], session: Session): boolean => !session.fromPrimary && !isConditional(args);

function checkDefinition(definition: IndexDefinition, profile: Profile): void {
  const { length } = definition.prefixes;
  if (length > MAX_PREFIXES) fail(`Number of prefixes (${length}) exceeds maximum allowed (${MAX_PREFIXES})`);
  if (profile.searchStrictDefinitions && definition.noFields && definition.maxTextFields)
    fail('MAXTEXTFIELDS cannot be used with NOFIELDS');
  checkPaths(definition);
}

function checkAddition(definition: IndexDefinition, fields: readonly Field[], profile: Profile): void {
  const altered = { ...definition, fields: [...definition.fields, ...fields] };
  if (profile.searchStrictDefinitions && isWide(altered) && !isWide(definition))
    fail('Cannot add more fields. Declare index with wide fields to allow adding unlimited fields');
  checkPaths({ ...definition, fields, scoreField: null, languageField: null });
}

function checkPaths(definition: IndexDefinition): void {
  const error = pathErrorOf(definition);
  if (error !== null) fail(error);
}

function checkRuntime({ context }: Search, definition: IndexDefinition): void {
  const missing = missingFeatureOf(definition, context.library);
  if (missing !== null) fail(`ERR ${missing}`);
}

export function checkMayDeleteAll(session: Session): void {
  if (session.isUnrestricted) return;
  const selectors = session.node.acl.selectorsAllowing(Request.of('del', ''), session);
  if (selectors.some(({ keyRules }) => keyRules === '~*')) return;
  fail('NOPERM A TEMPORARY index deletes its documents, so it needs the permission to DEL all keys');
}

export function ftAlter(search: Search, args: readonly string[], reply: ReplyWriter, session: Session): void {
  checkArity(args, 5);
  const index = search.open(args[1], 'Unknown index name');
  const reader = new Arguments(args, 2);
  const skipScan = reader.accept('SKIPINITIALSCAN');
  if (!reader.accept('SCHEMA')) fail('ALTER must be followed by SCHEMA');
  if (!reader.accept('ADD')) fail('Unknown action passed to ALTER SCHEMA');
  if (reader.done) fail('No fields provided');
  const [path, as, alias] = args.slice(reader.at);
  if (isConditional(args) && index.field(as?.toUpperCase() === 'AS' ? alias : path) !== undefined) return reply.ok();
  const fields = parseFields(reader, index.definition, search.context.engine.profile);
  if (isNew(args, session)) checkAddition(index.definition, fields, search.context.engine.profile);
  checkRuntime(search, { ...index.definition, fields });
  search.catalog.apply({ kind: 'alter', index: index.definition.name, fields, skipScan });
  propagate(search, 'FT._ALTERIFNX', args);
  reply.ok();
}

export function ftList(search: Search, args: readonly string[], reply: ReplyWriter): void {
  checkArity(args, 1, 2);
  writeValue(reply, { set: [...search.indexes.keys()].sort().map(simple) });
}

export function ftAliasAdd(search: Search, args: readonly string[], reply: ReplyWriter, session: Session): void {
  checkTarget(search, args);
  const [, alias, index] = args;
  if (search.context.engine.profile.searchStrictDefinitions && isNew(args, session) && search.indexes.has(alias))
    fail('Alias conflicts with an existing index name');
  const target = search.catalog.aliases.get(alias);
  if (target !== undefined && !(target === index && isConditional(args))) fail('Alias already exists');
  search.catalog.apply({ kind: 'set-alias', alias, index });
  propagate(search, 'FT._ALIASADDIFNX', args);
  reply.ok();
}

export function ftAliasUpdate(search: Search, args: readonly string[], reply: ReplyWriter): void {
  checkTarget(search, args);
  search.catalog.apply({ kind: 'set-alias', alias: args[1], index: args[2] });
  propagate(search, 'FT.ALIASUPDATE', args);
  reply.ok();
}

function checkTarget(search: Search, args: readonly string[]): void {
  checkArity(args, 3, 3);
  if (!search.indexes.has(args[2])) fail('Unknown index name (or name is an alias itself)');
}

export function ftAliasDel(search: Search, args: readonly string[], reply: ReplyWriter): void {
  checkArity(args, 2, 2);
  if (!search.catalog.aliases.has(args[1])) return isConditional(args) ? reply.ok() : fail('Alias does not exist');
  search.catalog.apply({ kind: 'delete-alias', alias: args[1] });
  propagate(search, 'FT._ALIASDELIFX', args);
  reply.ok();
}
