// The types of `sextet/dev`.
import type { CommonOptions, RestOptions } from './public.js';

/**
 * Returns the URL of the [development server](DEVELOPMENT.md) of a directory, and starts that server unless it is
 * running. The server stops after the last process that made this call has exited. If `REDIS_URL` is set, returns it
 * and starts nothing.
 *
 * @example
 * const redis = new Redis(await redisUrl({ like: 'redis:8' }));
 */
export function redisUrl(options?: DevOptions): Promise<string>;

/**
 * Returns the URL and the token for `@upstash/redis`. If `UPSTASH_REDIS_REST_URL` or `KV_REST_API_URL` is set, returns
 * it with its token and starts nothing. Otherwise it first calls `redisUrl` with the option `rest`.
 *
 * @example
 * const { url, token } = await restCredentials();
 */
export function restCredentials(options?: DevOptions): Promise<{ url: string; token: string }>;

/**
 * The options of `redisUrl`, in addition to `like`, `compat`, `modules`, `password` and `config` of `CommonOptions`.
 * The call rejects if the server is in use and lacks one of the given options.
 */
export interface DevOptions extends Pick<CommonOptions, 'like' | 'compat' | 'modules' | 'password' | 'config'> {
  /**
   * The data directory, which is created if it does not exist. The default is in the
   * [project's root](DEVELOPMENT.md#the-directory). Any other path is relative to the working directory.
   *
   * @default '.sextet'
   */
  readonly dir?: string;
  /**
   * The TCP port. 0 keeps the directory's previous port if that is free, and otherwise picks another.
   *
   * @default 0
   */
  readonly port?: number;
  /**
   * Also serves [Upstash's REST protocol](REST.md), and adds its variables to `process.env` unless that already names
   * an endpoint. The directory keeps the port and the tokens.
   *
   * @default false
   */
  readonly rest?: boolean | RestOptions;
  /**
   * Uses a development server even if `NODE_ENV` is [`production`](DEVELOPMENT.md#production), where the call otherwise
   * rejects. Instances on different machines then share no data and no locks.
   *
   * @default false
   */
  readonly allowInProduction?: boolean;
}
