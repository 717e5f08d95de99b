/**
 * The options `--like` and `--modules` of `sextet-server`. They are not directives: they expand to the directives that
 * the rest of the configuration has left open, and CONFIG REWRITE saves those.
 */
import { expandLike, expectedLike, findLike, type Like, withoutLoaded } from './like.js';
import { type LoadableModuleName, MODULE_NAMES, moduleFile, parseModules } from '../../base/modules.js';
import type { Config } from './config.js';
import { quote, splitArguments } from './setting.js';

/** The port of `sextet up --rest`. */
const REST_PORT = 8079;

export interface Shorthands {
  like: Like | null;
  modules: LoadableModuleName[] | null;
  /** The other options, as configuration lines. */
  readonly lines: string[];
}

/** Takes the options as configuration lines. Returns a message if a value is invalid. */
export function readShorthands(options: string): Shorthands | string {
  const result: Shorthands = { like: null, modules: null, lines: [] };
  for (const line of options.split('\n')) {
    const [name, ...values] = splitArguments(line) ?? [];
    if (name === 'like') {
      const like = values.join(' ');
      result.like = findLike(like);
      if (result.like === null) return `--like must be ${expectedLike(like)}, got ${quote(like)}`;
    } else if (name === 'modules') {
      result.modules = parseModules([...(result.modules ?? []), values.join(',')].join(','));
      if (result.modules === null)
        return `--modules expects ${MODULE_NAMES.join(', ')} or all, got ${quote(values.join(' '))}`;
    } else result.lines.push(line);
  }
  return result;
}

/** Returns the lines to load after the user's own, and the message for an inexact match. */
export function expandShorthands(
  { like, modules }: Shorthands,
  config: Config,
  isGiven: (directive: string) => boolean,
  isSentinel: boolean,
): { lines: string[]; note: string | null } {
  const loadmodule = config.modules.map(([path = '']) => path);
  const explicit = { hasCompat: isGiven('compat'), modules: modules ?? (isSentinel ? [] : null), loadmodule };
  const chosen = like && expandLike(like, explicit);
  const missing = chosen?.modules ?? withoutLoaded(modules ?? [], loadmodule);
  const lines = missing.map((module) => `loadmodule ${moduleFile(module)}`);
  if (chosen?.compat) lines.push(`compat ${chosen.compat}`);
  if (chosen?.olderRelease && !isSentinel && !isGiven('warn-newer-than'))
    lines.push(`warn-newer-than ${chosen.olderRelease}`);
  if (chosen?.service && !isGiven('managed-service')) lines.push(`managed-service ${chosen.service}`);
  // The endpoint of a cluster is on its proxy.
  const [name, value] = config.clusterEnabled ? ['lua-key-locking', 'yes'] : ['rest-port', REST_PORT];
  if (like?.rest && !isSentinel && !isGiven(name)) lines.push(`${name} ${value}`);
  return { lines, note: chosen?.note ?? null };
}
