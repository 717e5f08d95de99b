/**
 * Parses the filters of CLIENT KILL, which Valkey also accepts for CLIENT LIST. A client must pass every filter. If a
 * filter is repeated, the last one counts.
 */
import { ERRORS, noSuchUser, quotedLast, unknownClientType } from '../../base/errors.js';
import type { Request } from '../../resp/request.js';
import { integerAt } from '../arguments.js';
import type { ConnectionSession } from '../handler.js';
import type { ClientFacts, ClientFilter, ClientKind } from './client-api.js';

type Test = (client: ClientFacts) => boolean;

/** The value of one filter. `name` is the filter's name in lower case, including any `not-`. */
interface Value {
  readonly name: string;
  readonly text: string;
  readonly integer: number;
  readonly session: ConnectionSession;
}

const FLAG_LETTERS = 'OSMPxbtRBdcuAUreTIiEN';
const KINDS = new Map<string, ClientKind>([
  ['normal', 'normal'],
  ['slave', 'replica'],
  ['replica', 'replica'],
  ['pubsub', 'pubsub'],
  ['master', 'master'],
]);

/** Each filter returns its test, or an error message. */
const FILTERS = new Map<string, (value: Value) => Test | string>([
  ['id', ({ integer }) => (integer >= 1 ? ({ id }) => id === integer : ERRORS.CLIENT_ID_POSITIVE)],
  ['type', byType],
  ['addr', equalTo('address')],
  ['laddr', equalTo('localAddress')],
  [
    'user',
    (value) => (value.session.node.clientsApi.hasUser(value.text) ? equalTo('user')(value) : noSuchUser(value.text)),
  ],
  ['maxage', (value) => atLeast(value, 'ageSeconds')],
  ['idle', (value) => atLeast(value, 'idleSeconds')],
  ['name', equalTo('name')],
  ['lib-name', equalTo('libraryName')],
  ['lib-ver', equalTo('libraryVersion')],
  ['flags', (value) => byLetters(value, 'flags', FLAG_LETTERS)],
  ['capa', (value) => byLetters(value, 'capa', 'r')],
  ['db', byDatabase],
  ['ip', equalTo('ip')],
]);
const BASIC = ['id', 'type', 'addr', 'laddr', 'user'];

export function kindOf(name: string, { node }: ConnectionSession): ClientKind | null {
  const lower = name.toLowerCase();
  return KINDS.get(lower === 'primary' && node.profile.clientFilters === 'all' ? 'master' : lower) ?? null;
}

/** An empty field is unset, and no filter matches it. Only a user can have an empty name. */
function equalTo(field: keyof ClientFacts): (value: Value) => Test {
  return (value) => (client) => (value.text !== '' || field === 'user') && client[field] === value.text;
}

function byType({ text, session }: Value): Test | string {
  const wanted = kindOf(text, session);
  return wanted === null ? unknownClientType(text) : ({ kind }) => kind === wanted;
}

function atLeast({ name, integer }: Value, field: 'ageSeconds' | 'idleSeconds'): Test | string {
  if (Number.isNaN(integer)) return `ERR ${name} is not an integer or out of range`;
  return integer > 0 ? (client) => client[field] >= integer : `ERR ${name} should be greater than 0`;
}

function byLetters({ name, text }: Value, field: 'flags' | 'capa', known: string): Test | string {
  const letters = [...new Set(text)];
  if (letters.every((letter) => known.includes(letter)))
    return (client) => letters.every((letter) => client[field].includes(letter));
  return `ERR Unknown ${field} found in the ${name === field ? 'provided' : name.toUpperCase()} filter: ${quotedLast(text)}`;
}

function byDatabase({ name, integer, session }: Value): Test | string {
  const count = session.node.databaseCount;
  if (integer !== (integer | 0)) return `ERR ${name.toUpperCase()} is not an integer or out of range`;
  if (integer < 0 || integer >= count) return `ERR ${name.toUpperCase()} number should be between 0 and ${count - 1}`;
  return ({ database }) => database === integer;
}

/** Parses the filters from argument 2 on. `skipsMe` is the default of SKIPME. Returns an error message on failure. */
export function readFilters(request: Request, session: ConnectionSession, skipsMe: boolean): ClientFilter | string {
  const { clientFilters } = session.node.profile;
  const hasAll = clientFilters === 'all';
  const tests = new Map<string, Test>();
  const ids = { id: new Set<number>(), 'not-id': new Set<number>() };
  for (let i = 2; i < request.argc; ) {
    const name = request.text(i++).toLowerCase();
    if (hasAll && (name === 'id' || name === 'not-id')) {
      for (; i < request.argc && !Number.isNaN(integerAt(request, i)); i++) {
        if (integerAt(request, i) < 1) return ERRORS.CLIENT_ID_POSITIVE;
        ids[name].add(integerAt(request, i));
      }
      tests.set(name, ({ id }) => ids[name].has(id) === (name === 'id'));
      continue;
    }
    if (i === request.argc) return ERRORS.SYNTAX;
    if (name === 'skipme') {
      skipsMe = request.is(i, 'yes');
      if (!skipsMe && !request.is(i, 'no')) return ERRORS.SYNTAX;
    } else {
      const isKnown = hasAll || BASIC.includes(name) || name === clientFilters;
      const value = { name, text: request.text(i), integer: integerAt(request, i), session };
      const test = isKnown ? testOf(value) : ERRORS.SYNTAX;
      if (typeof test === 'string') return test;
      tests.set(name, test);
    }
    i++;
  }
  if (skipsMe) tests.set('skipme', ({ id }) => id !== session.id);
  const all = [...tests.values()];
  return (client) => all.every((test) => test(client));
}

function testOf(value: Value): Test | string {
  const isNegated = value.name.startsWith('not-') && value.name !== 'not-maxage' && value.name !== 'not-idle';
  const test = FILTERS.get(isNegated ? value.name.slice('not-'.length) : value.name)?.(value) ?? ERRORS.SYNTAX;
  return isNegated && typeof test !== 'string' ? (client) => !test(client) : test;
}
