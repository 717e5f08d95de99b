/**
 * Finds the secret arguments that the slow log and MONITOR replace with `(redacted)`.
 *
 *   AUTH ▪▪▪ ▪▪▪     HELLO 3 AUTH ▪▪▪ ▪▪▪ SETNAME x     CONFIG SET requirepass ▪▪▪ port 6379
 *
 * Redis redacts arguments while it parses a command, so a HELLO that fails before its AUTH option exposes the password.
 * sextet redacts the password even if the command fails.
 */
import type { Request } from '../../resp/request.js';

/** Whether a directive's value is a secret. */
export type IsSecret = (directive: string) => boolean;

type Hide = (request: Request, isSecret: IsSecret) => number[];

export const REDACTED = '(redacted)';

const NOTHING: readonly number[] = [];

const HIDERS: ReadonlyMap<string, Hide> = new Map([
  ['auth', (request) => (request.argc > 3 ? [] : from(1, request.argc))],
  ['hello', inHello],
  ['config|set', inConfigSet],
  ['acl|setuser', (request) => from(2, request.argc)],
  ['migrate', inMigrate],
]);

/** Returns the indexes of the arguments to redact. `name` is the full command name, such as `config|set`. */
export function hiddenArguments(
  name: string,
  request: Request,
  isSecret: IsSecret,
  hidesUsers = false,
): readonly number[] {
  if (hidesUsers && (name === 'acl|getuser' || name === 'acl|deluser')) return from(2, request.argc);
  return HIDERS.get(name)?.(request, isSecret) ?? NOTHING;
}

function from(first: number, end: number): number[] {
  const indexes: number[] = [];
  for (let i = first; i < end; i++) indexes.push(i);
  return indexes;
}

/** HELLO version [AUTH user password] [SETNAME name]. */
function inHello(request: Request): number[] {
  const indexes: number[] = [];
  for (let i = 2; i < request.argc; i++) {
    if (request.is(i, 'auth') && i + 2 < request.argc) {
      indexes.push(i + 1, i + 2);
      i += 2;
    } else if (request.is(i, 'setname')) i++;
    else break;
  }
  return indexes;
}

function inConfigSet(request: Request, isSecret: IsSecret): number[] {
  const indexes: number[] = [];
  for (let i = 2; i + 1 < request.argc; i += 2) if (isSecret(request.text(i))) indexes.push(i + 1);
  return indexes;
}

/** MIGRATE host port key db timeout [COPY] [REPLACE] [AUTH password | AUTH2 user password] [KEYS key …]. */
function inMigrate(request: Request): number[] {
  const indexes: number[] = [];
  for (let i = 6; i < request.argc && !request.is(i, 'keys'); i++) {
    const count = request.is(i, 'auth') ? 1 : request.is(i, 'auth2') ? 2 : 0;
    if (i + count >= request.argc) break;
    indexes.push(...from(i + 1, i + 1 + count));
    i += count;
  }
  return indexes;
}
