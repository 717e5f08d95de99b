/** The environment of the command that `sextet exec` runs. */
import type { DevServer } from '../../embed/dev/client.js';
import { addressVariables, type Deployment, environmentOf, urlOf, VARIABLES } from '../../embed/environment.js';
import type { ExecOptions } from './options.js';

/** A variable without a value is undefined, because an inherited one would describe another server. */
export function execVariables(
  deployments: readonly (Deployment | DevServer)[],
  options: ExecOptions,
  caFile: string | undefined,
): NodeJS.ProcessEnv {
  const [first] = deployments;
  // A command that asks only for the proxy has a client without cluster support.
  const proxy = first !== undefined && 'proxy' in first && !options.cluster ? first.proxy : undefined;
  return {
    ...Object.fromEntries(VARIABLES.map((name) => [name, undefined])),
    // Every deployment sets REDIS_URL, and the first one wins.
    ...Object.assign({}, ...deployments.map(environmentOf).reverse()),
    ...(proxy && addressVariables(proxy)),
    REDIS_CA_FILE: caFile,
    // Other sextet commands read only these two, because a REDIS_URL may come from anywhere.
    SEXTET_EXEC_URLS: deployments.map(urlOf).join(' '),
    SEXTET_EXEC_CA: caFile,
  };
}
