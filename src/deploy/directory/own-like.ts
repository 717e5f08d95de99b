/** A node to which `sextet node restart --like` has given a profile and modules of its own. */
import { moduleOfPath } from '../../base/modules.js';
import { PROFILE_NAMES } from '../../base/profiles.js';
import { profileSettings } from '../conf.js';
import { argsOf, NO_MODULES, NO_RELEASE, type Setting, settingsIn, valueIn } from '../redis-conf.js';
import { expandLike, findLike } from '../../node/config/like.js';
import type { Member } from './cluster-directory.js';

export const LIKE_DIRECTIVES = ['compat', 'warn-newer-than', 'loadmodule'];

export interface NodeProfile {
  readonly compat: string;
  readonly modules: readonly string[];
}

const moduleIn = (value: string) => moduleOfPath(argsOf(value)[0] ?? '');
const moduleLinesIn = (config: string): Setting[] => settingsIn(config).filter(([name]) => name === 'loadmodule');

export function profileOf(config: string): NodeProfile {
  const modules = moduleLinesIn(config).flatMap(([, value]) => moduleIn(value) ?? []);
  return { compat: valueIn(config, 'compat') ?? PROFILE_NAMES[0], modules: modules.sort() };
}

/** Returns the directives that make a redis.conf that of an image. A module that stays keeps its arguments. */
export function likeSettings(name: string | undefined, config: string): Setting[] {
  const like = findLike(name ?? '');
  if (like === null) return [];
  const kept = moduleLinesIn(config).filter(([, value]) => like.modules.some((module) => module === moduleIn(value)));
  const explicit = { hasCompat: false, modules: null, loadmodule: kept.map(([, value]) => value) };
  return [NO_RELEASE, NO_MODULES, ...kept, ...profileSettings(expandLike(like, explicit))];
}

/** Returns those of the deployment's settings that apply to a member. */
export function settingsFor({ like }: Member, settings: readonly Setting[]): readonly Setting[] {
  return like === undefined ? settings : settings.filter(([name]) => !LIKE_DIRECTIVES.includes(name));
}

export function withoutOwnLike({ like: _, ...member }: Member): Member {
  return member;
}
