/** Finds the two sides of a copy. The connection options apply to both, unless a URL or a side's variable differs. */
import { describeLocation, type Location } from '../../client/deployment.js';
import { selecting } from '../deployment/selection.js';
import { locationOf, namedServer, type ServerOptions } from '../../terminal/endpoints.js';
import { resolveServer } from '../servers.js';
import { UsageError } from '../../terminal/subcommand.js';
import type { Terminal } from '../../terminal/terminal.js';

/** The environment variables that hold the password of a side whose URL has none. */
const PASSWORD_VARIABLES = { source: 'SEXTET_SOURCE_PASSWORD', target: 'SEXTET_TARGET_PASSWORD' } as const;

export async function resolveLocation(
  arg: string | null,
  side: keyof typeof PASSWORD_VARIABLES,
  options: ServerOptions,
  terminal: Terminal,
  root: string,
): Promise<Location> {
  const password = options.password ?? (process.env[PASSWORD_VARIABLES[side]] || null);
  const selected = (options.url ?? options.host ?? options.port) === null ? selecting(arg, options) : null;
  const named = selected ? null : namedServer(arg, { ...options, password });
  if (named?.database) throw new UsageError(`the ${side} URL names a database; use --db to select one`);
  const location = locationOf(await resolveServer(named, selected ?? options, root));
  if (named === null) terminal.printError(`Using ${describeLocation(location)} as the ${side}.`);
  return location;
}

/** Finds the first of two deployments. --url, --host and --port name the second. */
export function resolveFirstLocation(
  arg: string,
  options: ServerOptions,
  terminal: Terminal,
  root: string,
): Promise<Location> {
  return resolveLocation(arg, 'source', { ...options, url: null, host: null, port: null }, terminal, root);
}

/** A `checkArgs` that never repeats an argument, which may hold a password. */
export function oneOrTwo(names: string): (args: readonly string[]) => void {
  return (args) => {
    if (args.length < 1 || args.length > 2) throw new UsageError(`expected one or two arguments: ${names}`);
  };
}
