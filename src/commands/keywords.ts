/** Tells the keywords of a request from keys and values with the same text, by the syntax of COMMAND DOCS. */
import type { Request } from '../resp/request.js';
import type { Argument } from './docs-syntax.js';

/** Returns the keywords that the request uses from argument `at` on. It does not validate the request. */
export function keywordsOf(request: Request, at: number, syntax: readonly Argument[]): string[] {
  const found: string[] = [];
  const isNext = ({ token, type, parts }: Argument): boolean => {
    if (token !== '') return request.is(at, token.toLowerCase());
    return (type === 'oneof' ? parts : parts.slice(0, 1)).some(isNext);
  };
  const readOne = (argument: Argument, following: readonly Argument[]): void => {
    const { token, type, parts } = argument;
    if (token !== '' && isNext(argument)) {
      found.push(token);
      at++;
    }
    if (type === 'block' || type === 'oneof') {
      const choice = at < request.argc ? (parts.find(isNext) ?? parts.find(isPositional)) : undefined;
      readAll(type === 'block' ? parts : choice ? [choice] : [], following);
    } else if (type !== 'pure-token') at++;
  };
  const readAll = (list: readonly Argument[], following: readonly Argument[]): void => {
    for (let left = list; at < request.argc; ) {
      // Keywords come in any order, but not across a required argument without one, such as a key.
      const required = left.findIndex((each) => isPositional(each) && !each.flags.includes('optional'));
      const open = required < 0 ? left : left.slice(0, required + 1);
      const next = open.find(isNext) ?? (required < 0 && following.some(isNext) ? null : open.find(isPositional));
      if (!next) return;
      left = next === left[required] ? left.slice(required + 1) : left.filter((each) => each !== next);
      // Nothing follows a list of values at the end, such as the keys after STREAMS.
      const later = next === list.at(-1) ? following : [...left, ...following];
      let before: number;
      do {
        before = at;
        readOne(next, later);
      } while (next.flags.includes('multiple') && at > before && at < request.argc && !later.some(isNext));
    }
  };
  readAll(syntax, []);
  return found;
}

function isPositional({ token, type, parts }: Argument): boolean {
  if (token !== '' || type === 'pure-token') return false;
  return parts.length === 0 || (type === 'oneof' ? parts : parts.slice(0, 1)).some(isPositional);
}
