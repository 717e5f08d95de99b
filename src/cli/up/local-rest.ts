/**
 * The REST endpoint of `sextet up --rest`. The first server has it, or the proxy of a cluster. The file rest.env holds
 * its port and tokens, for applications and for the next `up`.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseEnv } from 'node:util';
import { isMissing, writeFilesSync } from '../../system/durable-files.js';
import { isPortFree } from '../../server/net/port-probe.js';
import type { ClusterDirectory } from '../../deploy/directory/cluster-directory.js';
import { isOwn, PROXY_FILES, removeOwn, requireFree } from '../../deploy/directory/own-files.js';
import { describeTakenPort } from '../../deploy/up/port-owner.js';
import { candidatesFor, findPort, upwardsFrom } from '../../deploy/ports.js';
import { configText, type Setting } from '../../deploy/redis-conf.js';
import { createRestEndpoint, type RestEndpoint, restSettings } from '../../deploy/rest-endpoint.js';
import { sentinelsOf } from '../../deploy/up/sentinels.js';
import { UserError, withFile } from '../../system/user-error.js';
import { PORT_RANGE } from '../../terminal/common-options.js';
import { flagOption, integerOption, type ParsedOptions, UsageError } from '../../terminal/subcommand.js';
import { DEFAULT_PORTS } from '../../deploy/defaults.js';
import { wantsRest } from '../../deploy/spec.js';

const ENV_FILE = 'rest.env';

export const REST_OPTIONS = {
  rest: flagOption('--rest', "also serve Upstash's REST protocol; a cluster gets a proxy for it"),
  restPort: integerOption('--rest-port <port>', 'HTTP port of --rest, which it implies; 0 picks a free one', {
    ...PORT_RANGE,
    defaultText: `for up, ${DEFAULT_PORTS.rest}`,
  }),
  noRest: flagOption('--no-rest', 'run no REST endpoint, despite --like or an earlier --rest'),
};

type Options = ParsedOptions<typeof REST_OPTIONS> & Readonly<Record<'standalone' | 'sentinel' | 'noProxy', boolean>>;

/** `status --json` prints this object unchanged, so it has no tokens. */
export interface RestStatus {
  readonly url: string;
  readonly envFile: string;
  readonly running: boolean;
}

export interface RestPlan {
  readonly endpoint: RestEndpoint | null;
  /** Set if the endpoint's own port is in use. */
  readonly homePort?: number | undefined;
  /** The directives for all nodes, and for the first one only. */
  readonly settings: readonly Setting[];
  readonly firstSettings: readonly Setting[];
}

export function hasRest(dir: ClusterDirectory): boolean {
  return isOwn(dir.path, ENV_FILE) && !isMissing(join(dir.path, ENV_FILE));
}

/** Returns the endpoint of a data directory, or null if it has none. */
export function localRestOf(dir: ClusterDirectory): RestEndpoint | null {
  if (!hasRest(dir)) return null;
  const path = join(dir.path, ENV_FILE);
  const env = parseEnv(withFile(path, () => configText(readFileSync(path)))) as NodeJS.Dict<string>;
  const { UPSTASH_REDIS_REST_URL: url = '', UPSTASH_REDIS_REST_TOKEN: token, KV_REST_API_READ_ONLY_TOKEN: other } = env;
  const port = Number(/:(\d+)\/?$/.exec(url)?.[1]);
  if (port > 0 && port <= PORT_RANGE.max && token && other)
    return createRestEndpoint(port, { token, readOnlyToken: other });
  throw new UserError(`${path} lacks the URL or a token. Remove the file, and start the nodes with --rest again.`);
}

function getsRest(options: Options, dir: ClusterDirectory): boolean {
  return wantsRest(options) || (!options.noRest && hasRest(dir));
}

export function checkRestOptions(options: Options, dir: ClusterDirectory): void {
  if (!getsRest(options, dir)) return;
  const previous = dir.describe();
  if (previous !== null && sentinelsOf(previous).length > 0)
    throw new UsageError('--rest does not apply to --sentinel');
  const needsProxy = !options.standalone && !previous?.standalone;
  if (options.noProxy && needsProxy)
    throw new UsageError('the REST endpoint of a cluster needs the proxy; use --no-proxy with --no-rest');
  requireFree(dir.path, [ENV_FILE, ...(needsProxy ? PROXY_FILES : [])]);
}

/** Chooses the port and the tokens for nodes that are about to start. */
export async function planRest(options: Options, dir: ClusterDirectory): Promise<RestPlan> {
  const description = dir.describe();
  const isStandalone = options.standalone || description?.standalone === true;
  if (!getsRest(options, dir)) {
    // The directives decide, because the user may have removed rest.env.
    const config = description?.members[0] && dir.configOf(description.members[0]);
    const firstSettings: Setting[] = /^rest-port /m.test(config ?? '') ? [['rest-port', '0']] : [];
    return { endpoint: null, settings: hasRest(dir) ? [['lua-key-locking', 'no']] : [], firstSettings };
  }
  const previous = localRestOf(dir);
  const own = previous === null ? undefined : (description?.homePorts?.rest ?? previous.port);
  const candidates = candidatesFor(options.restPort, upwardsFrom(own ?? DEFAULT_PORTS.rest));
  const port = await findPort(candidates);
  if (port === null)
    throw new UserError(
      `Cannot open the REST endpoint. ${await describeTakenPort(candidates[0]!)} Use another --rest-port.`,
    );
  const endpoint = createRestEndpoint(port, previous ?? {});
  const homePort = options.restPort === null && endpoint.port !== own ? own : undefined;
  if (isStandalone) return { endpoint, homePort, settings: [], firstSettings: restSettings(endpoint) };
  return { endpoint, homePort, settings: [['lua-key-locking', 'yes']], firstSettings: [] };
}

export function saveRest(dir: ClusterDirectory, endpoint: RestEndpoint | null): void {
  const path = join(dir.path, ENV_FILE);
  if (endpoint === null) return withFile(path, () => removeOwn(dir.path, ENV_FILE));
  const lineOf = ([name, value]: [string, string]) => `${name}=${/^[\w:/.=+-]+$/.test(value) ? value : `'${value}'`}\n`;
  writeFilesSync([{ path, content: Object.entries(endpoint.env).map(lineOf).join('') }]);
}

export async function restStatusOf(dir: ClusterDirectory): Promise<RestStatus | null> {
  const endpoint = localRestOf(dir);
  if (endpoint === null) return null;
  const running = dir.running() !== null && !(await isPortFree(endpoint.port));
  return { url: endpoint.url, envFile: join(dir.displayPath, ENV_FILE), running };
}

export function describeRest({ url, envFile, running }: RestStatus): string {
  return `\n  The REST endpoint is ${running ? '' : 'not '}running at ${url}. Its variables and tokens are in ${envFile}.`;
}
