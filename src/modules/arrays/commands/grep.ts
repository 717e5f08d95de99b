/** ARGREP. */
import { latin1Of } from '../../../base/bytes.js';
import { ERRORS } from '../../../base/errors.js';
import { Glob } from '../../../base/glob.js';
import type { Regex } from '../../../base/host.js';
import { Slice } from '../../../base/slice.js';
import type { Database } from '../../../keyspace/database.js';
import type { Request } from '../../../resp/request.js';
import type { ReplyWriter } from '../../../resp/writer.js';
import { MAX_PROGRAM_SIZE, type RegexCache } from '../../regex-cache.js';
import { ARRAY_TYPE } from '../array-type.js';
import { type Index, plus } from '../indexes.js';
import { Literal } from '../literal.js';
import type { Predicate } from '../sparse-array.js';
import { checkIndexes, INVALID, indexAt, lookupArray, readLimit, replyIndex, replyVisited } from './arguments.js';

const MAX_PREDICATES = 250;
const MAX_REGEX_BYTES = 2048;
const KINDS = ['exact', 'match', 'glob', 're'] as const;
const STAR = 0x2a;
const GLOB_BYTES = Buffer.from('*?[\\');

interface Options {
  readonly patterns: { readonly kind: (typeof KINDS)[number]; readonly bytes: Buffer }[];
  needsAll: boolean;
  ignoresCase: boolean;
  withValues: boolean;
  limit: number;
}

/** Returns null after replying with an error. */
function readOptions(request: Request, reply: ReplyWriter): Options | null {
  const options: Options = { patterns: [], needsAll: false, ignoresCase: false, withValues: false, limit: Infinity };
  const refuse = (error: string): null => {
    reply.error(error);
    return null;
  };
  for (let i = 4; i < request.argc; i++) {
    const kind = KINDS.find((word) => request.is(i, word));
    if (request.is(i, 'and') || request.is(i, 'or')) options.needsAll = request.is(i, 'and');
    else if (request.is(i, 'nocase')) options.ignoresCase = true;
    else if (request.is(i, 'withvalues')) options.withValues = true;
    else if (i + 1 === request.argc) return refuse(ERRORS.SYNTAX);
    else if (request.is(i, 'limit')) options.limit = readLimit(request, ++i, reply);
    else if (kind === undefined) return refuse(ERRORS.SYNTAX);
    else options.patterns.push({ kind, bytes: request.bytes(++i) });
    if (options.limit === INVALID) return null;
    if (options.patterns.length > MAX_PREDICATES)
      return refuse(`ERR too many predicates, maximum is ${MAX_PREDICATES}`);
  }
  return options.patterns.length === 0 ? refuse(ERRORS.SYNTAX) : options;
}

/** Returns the position after the bracket expression that opens at `start`. A leading `]` is one of its members. */
function bracketEnd(text: string, start: number): number {
  const first = text[start + 1] === '^' ? start + 2 : start + 1;
  for (let i = first; i < text.length; i++) {
    if (text[i] === ']' && i > first) return i + 1;
    if (text.startsWith('[:', i)) i = Math.max(i, text.indexOf(':]', i) + 1);
  }
  return text.length;
}

/** Translates the POSIX syntax, in which a backslash between brackets is literal. Returns null for a backreference. */
function toRe2(text: string): string | null {
  let source = '';
  for (let i = 0; i < text.length; ) {
    const token = text.slice(i, text[i] === '[' ? bracketEnd(text, i) : text[i] === '\\' ? i + 2 : i + 1);
    i += token.length;
    if (token >= '\\1' && token <= '\\9') return null;
    if (token[0] === '[') source += token.replaceAll('\\', '\\\\');
    else if (token === '{' && text[i] === ',') source += '{0';
    else source += token === '\\<' || token === '\\>' ? '\\b' : token;
  }
  return source;
}

/** True for a glob such as `*error*`, which is a search for a substring. */
function isSubstringGlob(bytes: Buffer): boolean {
  const isEnclosed = bytes.length > 2 && bytes[0] === STAR && bytes.at(-1) === STAR;
  return isEnclosed && !bytes.subarray(1, -1).some((byte) => GLOB_BYTES.includes(byte));
}

function compileRegex(bytes: Buffer, ignoresCase: boolean, regexes: RegexCache | null): Regex | string {
  if (bytes.length === 0) return 'ERR regular expression is empty';
  if (bytes.length > MAX_REGEX_BYTES) return `ERR regular expression is too long, maximum is ${MAX_REGEX_BYTES} bytes`;
  const translated = toRe2(bytes.toString('latin1'));
  if (translated === null) return 'ERR regular expression backreferences are not supported';
  const source = (ignoresCase ? '(?si)' : '(?s)') + translated;
  const regex = regexes?.get(Slice.of(Buffer.from(source)));
  regexes?.endQuery();
  return regex ?? 'ERR invalid regular expression: not in the syntax of RE2';
}

/** Returns the predicates, or an error. */
function compile({ patterns, ignoresCase }: Options, regexes: RegexCache | null): Predicate[] | string {
  const predicates: Predicate[] = [];
  let instructions = 0;
  for (const { kind, bytes } of patterns) {
    if (kind === 're') {
      const regex = compileRegex(bytes, ignoresCase, regexes);
      if (typeof regex === 'string') return regex;
      instructions += regex.programSize();
      if (instructions > MAX_PROGRAM_SIZE)
        return `ERR regular expressions are too complex, maximum is ${MAX_PROGRAM_SIZE} instructions`;
      // Redis matches bytes, so each byte becomes one character.
      predicates.push({ matches: ({ u8, off, len }) => regexes!.searchText(regex, latin1Of(u8, off, len)) });
    } else if (kind === 'glob' && !isSubstringGlob(bytes)) {
      const glob = new Glob(bytes, ignoresCase ? 'any-case' : 'exact');
      predicates.push({ matches: ({ u8, off, len }) => glob.matches(u8, off, len) });
    } else predicates.push(new Literal(kind === 'glob' ? bytes.subarray(1, -1) : bytes, kind === 'exact', ignoresCase));
  }
  return predicates;
}

export function argrep(request: Request, reply: ReplyWriter, db: Database): void {
  const isSign = (i: number, sign: string): boolean => request.len[i] === 1 && request.text(i) === sign;
  if (![2, 3].every((i) => isSign(i, '-') || isSign(i, '+') || checkIndexes(request, reply, i, i + 1))) return;
  const options = readOptions(request, reply);
  if (options === null) return;
  const predicates = compile(options, db.engine.values.modules.get(ARRAY_TYPE).regexes);
  if (typeof predicates === 'string') return reply.error(predicates);
  const array = lookupArray(request, reply, db);
  if (array === false) return;
  if (array === null) return reply.arrayHeader(0);
  const bound = (i: number): Index =>
    isSign(i, '-') ? 0 : isSign(i, '+') ? plus(array.length, -1) : indexAt(request, i);
  const combined = (value: Slice): boolean => {
    for (const predicate of predicates) if (predicate.matches(value) !== options.needsAll) return !options.needsAll;
    return options.needsAll;
  };
  const filter = predicates.length === 1 ? predicates[0] : { matches: combined };
  const mark = reply.mark();
  let count = 0;
  const visit = (cell: number): boolean => {
    if (options.withValues) replyVisited(reply, array, cell);
    else replyIndex(reply, array.visited);
    return ++count < options.limit;
  };
  array.scan(bound(2), bound(3), visit, filter);
  reply.arrayAt(mark, count);
}
