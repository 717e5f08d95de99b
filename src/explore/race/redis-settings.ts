/** Leads each setting that has the URL or address of a Redis server to the server of the search. */
import { VARIABLES } from '../../embed/environment.js';

const REDIS_NAME = /redis|valkey/i;
const DEFAULT_PORT = '6379';
/** A value may be a list or JSON. The groups are the address, the path and the query. */
const TCP_URL = /\b(?:redis|valkey)s?:\/\/(?:[^\s"/]*@)?((?:\[[\da-f:]+\])?[\w.:-]*)(\/[\w/-]*)?(\?[^\s"',;]*)?/gi;
const SOCKET_URL = /^(?:(?:redis|valkey)(?:[+-]\w+)?|unix):\/\/(?:[^/]*@)?\/[^?]*\.sock\w*(?:\/(\d+))?(\?.*)?$/i;
/** As in `cache:6379/1`, PHP's `tcp://cache:6379?database=1` and .NET's `cache:6379,defaultDatabase=1`. */
const ADDRESS = /(?<=^|^tcp:\/\/|,)(\[[\da-f:]+\]|[a-z][\w.-]*|\d+(?:\.\d+){3}|):(\d{4,5})(?=$|[,/?])/gi;
/** The server of the search has another login, and no TLS. */
const LOGIN_OPTION = /^\s*(ssl|tls|user|password|auth)[^=]*=/i;

export class RedisSettings {
  /** The settings that change. */
  readonly variables: NodeJS.ProcessEnv = {};
  /** The ports of the servers that the settings named. */
  readonly ports = new Set<string>();

  /** `ours` has the variables of `sextet exec`. */
  constructor(
    private readonly settings: NodeJS.ProcessEnv,
    private readonly ours: NodeJS.ProcessEnv,
  ) {
    // The first pass learns the ports, by which the second recognizes an address under any name.
    for (const [name, value = ''] of [...Object.entries(settings), ...Object.entries(settings)]) {
      // `exec` removes these, because they describe a cluster or sentinels.
      if (name in process.env && ours[name] === undefined && VARIABLES.some((each) => each === name)) continue;
      const redirected = this.redirectUrls(name, value) ?? this.redirectAddresses(name, value);
      if (redirected === null) this.redirectHost(name, value);
      else this.variables[name] = redirected;
    }
    this.replaceLogin('REDIS_');
  }

  private redirectUrls(name: string, value: string): string | null {
    const { REDIS_URL } = this.ours;
    const socket = SOCKET_URL.exec(value);
    if (socket !== null && REDIS_NAME.test(name + value))
      return `${REDIS_URL}/${socket[1] ?? /[?&](?:db|database|virtual_host)=(\d+)/.exec(value)?.[1] ?? 0}`;
    if (value.search(TCP_URL) < 0) return null;
    return value.replace(TCP_URL, (_, address: string, path = '', query = '') => {
      this.ports.add(/:(\d+)$/.exec(address)?.[1] ?? DEFAULT_PORT);
      const options = withoutLogin(query.slice(1), '&');
      return `${REDIS_URL}${path}${options && `?${options}`}`;
    });
  }

  private redirectAddresses(name: string, value: string): string | null {
    const { REDIS_HOST, REDIS_PORT, REDIS_PASSWORD } = this.ours;
    const ports = [...value.matchAll(ADDRESS)].map((match) => match[2]!);
    if (ports.length === 0 || /KEY|PREFIX|PASS/i.test(name) || !ports.every((port) => this.isRedis(name, port)))
      return null;
    for (const port of ports) this.ports.add(port);
    this.replaceLogin(name.replace(/[^_]*$/, ''));
    const login = REDIS_PASSWORD && /,\s*password=/i.test(value) ? `,password=${REDIS_PASSWORD}` : '';
    return withoutLogin(value.replace(ADDRESS, `${REDIS_HOST}:${REDIS_PORT}`), ',') + login;
  }

  /** Sets both of `X_HOST` and `X_PORT`, because the application may have a default for either. */
  private redirectHost(name: string, value: string): void {
    const [, prefix, part = '', suffix = ''] = /^(.+)(HOST|HOSTNAME|SERVER|PORT)(_.+)?$/i.exec(name) ?? [];
    if (prefix === undefined || !/(_|redis)$/i.test(prefix) || !/^[\w.:-]+$/.test(value)) return;
    const sibling = (word: string): string => prefix + (/[A-Z]/.test(part) ? word : word.toLowerCase()) + suffix;
    const isPort = /port/i.test(part);
    const port = isPort ? value : this.settings[sibling('PORT')];
    const isNamedRedis = /^(redis|valkey)$/.test(value);
    if (/^(true|false|0|1)$/i.test(value) || !(isNamedRedis || this.isRedis(name, port))) return;
    this.ports.add(port || DEFAULT_PORT);
    this.variables[isPort ? sibling('HOST') : name] ??= this.ours.REDIS_HOST;
    this.variables[isPort ? name : sibling('PORT')] = this.ours.REDIS_PORT;
    this.replaceLogin(prefix);
  }

  private isRedis(name: string, port = ''): boolean {
    return REDIS_NAME.test(name) || port === DEFAULT_PORT || this.ports.has(port);
  }

  private replaceLogin(prefix: string): void {
    const password = this.ours.REDIS_PASSWORD ?? '';
    const user = password && 'default';
    for (const [suffix, value] of Object.entries({ PASSWORD: password, PASS: password, USERNAME: user, USER: user }))
      if (prefix !== '' && this.settings[prefix + suffix]) this.variables[prefix + suffix] = value;
  }
}

function withoutLogin(options: string, separator: string): string {
  return options
    .split(separator)
    .filter((each) => !LOGIN_OPTION.test(each))
    .join(separator);
}
