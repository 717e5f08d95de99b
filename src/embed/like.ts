/** Resolves the options `like`, `compat` and `modules` of the APIs and the CLI. They must have been validated. */
import { type Expansion, expandLike, findLike } from '../node/config/like.js';
import { expandModules, parseModules } from '../base/modules.js';
import type { CommonOptions } from './public.js';

export { findLike, type Like, LIKE_NAMES } from '../node/config/like.js';

export function resolveLike({ like, compat, modules: given, config = {} }: CommonOptions): Expansion {
  const modules = typeof given === 'string' ? parseModules(given) : given ? expandModules(given) : null;
  if (like === undefined) return { compat: compat ?? null, modules: modules ?? [], note: null };
  const hasCompat = (compat ?? config.compat) !== undefined;
  const loadmodule = [config.loadmodule ?? []].flat().map(String);
  const chosen = expandLike(findLike(like)!, { hasCompat, modules, loadmodule });
  return { ...chosen, compat: compat ?? chosen.compat };
}

const emitted = new Set<string>();

/** Reports an inexact match to `onLog`. Without a listener it emits a warning, once however many servers start. */
export function reportInexactLike(options: CommonOptions, port = 0): void {
  const { note } = resolveLike(options);
  if (note === null) return;
  if (options.onLog) options.onLog({ level: 'warning', message: note, port, role: 'primary' });
  else if (!emitted.has(note)) {
    emitted.add(note);
    process.emitWarning(note, 'SextetWarning');
  }
}
