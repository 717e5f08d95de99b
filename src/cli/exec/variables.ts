/** The environment of the command that `sextet exec` runs. `sextet env` prints the part for applications. */
import { wantsProxy } from '../../deploy/spec.js';
import type { DevServer } from '../../embed/dev/client.js';
import {
  addressVariables,
  type Deployment,
  environmentOf,
  type Published,
  urlOf,
  VARIABLES,
} from '../../embed/environment.js';
import type { Plan } from './plans.js';

/** A variable without a value is undefined, because an inherited one would describe another server. */
export function applicationVariables(
  deployments: readonly Published[],
  prefersProxy: boolean,
  caFile: string | undefined,
): NodeJS.ProcessEnv {
  const [first] = deployments;
  const proxy = first !== undefined && 'proxy' in first && prefersProxy ? first.proxy : undefined;
  return {
    ...Object.fromEntries(VARIABLES.map((name) => [name, undefined])),
    // Every deployment sets REDIS_URL, and the first one wins.
    ...Object.assign({}, ...deployments.map(environmentOf).reverse()),
    ...(proxy && addressVariables(proxy)),
    REDIS_PASSWORD: first && environmentOf(first).REDIS_PASSWORD,
    REDIS_CA_FILE: caFile,
  };
}

export function execVariables(
  started: readonly (Deployment | DevServer)[],
  plans: readonly Plan[],
  caFile: string | undefined,
): NodeJS.ProcessEnv {
  const deployments = started.slice(0, plans.length);
  const plan = plans[0]!;
  return {
    // A command that asks only for the proxy has a client without cluster support.
    ...applicationVariables(deployments, !plan.cluster && wantsProxy(plan), caFile),
    // Other sextet commands read only these, because a REDIS_URL may come from anywhere.
    SEXTET_EXEC_URLS: deployments.map((one) => urlOf(one)).join(' '),
    SEXTET_EXEC_NAMES: plans.flatMap(({ name }) => name ?? []).join(' ') || undefined,
    SEXTET_EXEC_CA: caFile,
    SEXTET_EXEC_CONTROL: undefined, // that of an outer `exec`
  };
}
