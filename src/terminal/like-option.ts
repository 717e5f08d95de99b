/** The option `--like` of `up` and `exec`. */
import { expectedLike, findLike, type Like } from '../node/config/like.js';
import type { Service } from '../base/services/rule.js';
import type { ClusterDirectory } from '../deploy/directory/cluster-directory.js';
import { valueIn } from '../deploy/redis-conf.js';
import { type OptionSpec, UsageError } from './subcommand.js';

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
