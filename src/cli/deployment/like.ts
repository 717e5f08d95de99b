/** The option `--like` of `up` and `exec`. */
import { expectedLike, findLike, type Like, resolveLike } from '../../embed/like.js';
import type { LoadableModuleName } from '../../base/modules.js';
import type { ProfileName } from '../../base/profiles.js';
import type { Service } from '../../base/services/rule.js';
import type { ClusterDirectory } from '../../tools/up/cluster-directory.js';
import { type Setting, valueIn } from '../../deploy/redis-conf.js';
import { configOf, given } from '../exec/deployments.js';
import { type OptionSpec, UsageError } from '../subcommand.js';
import type { Terminal } from '../terminal.js';

export const LIKE_OPTION: OptionSpec<Like | null> = {
  flags: '--like <name>',
  description: 'what you run in production, such as redis:8, valkey/valkey:9, upstash or elasticache-serverless',
  env: 'SEXTET_LIKE',
  parse(values) {
    const name = values.at(-1);
    if (name === undefined) return null;
    const like = findLike(name);
    if (like === null) throw new UsageError(`--like must be ${expectedLike(name)}, got ${JSON.stringify(name)}`);
    return like;
  },
};

/** Returns the managed service that the nodes of a directory imitate. */
export function serviceIn(dir: ClusterDirectory): Service | null {
  return findLike(valueIn(dir.firstConfig, 'managed-service') ?? '')?.service ?? null;
}

interface Options {
  readonly like: Like | null;
  readonly compat: ProfileName | null;
  readonly modules: LoadableModuleName[];
  readonly rest: boolean;
  readonly settings: Setting[];
}

export interface LikeSettings {
  /** The directives that `--like` stands for and that have no option. */
  readonly likeSettings?: readonly Setting[];
}

/** Fills in the options that `--like` stands for, and reports an inexact match. */
export function applyLike<O extends Options>(options: O, allowsRest: boolean, terminal: Terminal): O & LikeSettings {
  const { like, settings } = options;
  if (like === null) return options;
  const { compat, modules, note, olderRelease, service } = resolveLike({
    like: like.name,
    ...given({ compat: options.compat, modules: options.modules.length > 0 ? options.modules : null }),
    config: Object.fromEntries(configOf(settings)),
  });
  if (note !== null) terminal.printError(`sextet: ${note}`);
  const likeSettings: Setting[] = olderRelease === null ? [] : [['warn-newer-than', olderRelease]];
  if (service !== null) likeSettings.push(['managed-service', service]);
  return { ...options, compat, modules, likeSettings, rest: options.rest || (like.rest && allowsRest) };
}
