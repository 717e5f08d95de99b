/** The stores that `--allow` permits. */
import { lookup } from 'node:dns/promises';
import { existsSync, realpathSync } from 'node:fs';
import { isAbsolute, resolve } from 'node:path';
import { unescape as decode } from 'node:querystring';
import { UsageError } from '../../terminal/subcommand.js';
import { POSTGRES_URL } from './settings.js';
import type { Peer } from './sockets.js';

/** `database` is empty for all databases of the server. */
export type Allowed = Peer & { readonly database: string };

/** It does not repeat the value, which may contain a password. */
const EXPECTED = '--allow expects the host:port, the URL or the socket path of a Redis or Postgres';

export async function parseAllowed(written: string): Promise<Allowed[]> {
  // A stop prints the listening program after the address.
  const text = written.replace(/ \([^/]*\)$/, '');
  const path = /^(?:unix|redis\+\w+):(?:\/\/(?:[^/]*@)?)?(\/[^?]+)/.exec(text)?.[1] ?? text;
  if (/^\.{0,2}\/.|^[^:]+\.sock$/.test(path)) return [{ host: realPathOf(path), port: 0, database: '' }];
  const isRedis = /^(redis|valkey)s?:\/\//i.test(text);
  const usualPort = isRedis ? 6379 : POSTGRES_URL.test(text) ? 5432 : 0;
  const url = usualPort ? text.replace(/^jdbc:/i, '') : `tcp://${text.replace(/^tcp:\/\//, '')}`;
  if (!URL.canParse(url)) throw new UsageError(EXPECTED);
  const { hostname, port, pathname } = new URL(url);
  const store = { port: Number(port || usualPort), database: isRedis ? '' : decode(pathname.slice(1)) };
  if (hostname === '' || store.port === 0) throw new UsageError(EXPECTED);
  const name = hostname.replace(/[[\]]/g, '');
  const found = await lookup(name, { all: true }).catch(({ code }) => {
    throw new UsageError(`cannot find a host of --allow: ${code}`);
  });
  return [name, ...found.map(({ address }) => address)].map((host) => ({ ...store, host }));
}

/** Only a login through the relay shows its `database`. */
export function isAllowed(list: readonly Allowed[], { host, port }: Peer, database?: string): boolean {
  return list.some((each) => {
    if (each.port !== port) return false;
    // A server may have bound a path relative to its own directory, which is unknown.
    if (port === 0) return isAbsolute(host) ? each.host === realPathOf(host) : each.host.endsWith(resolve('/', host));
    return unified(each.host) === unified(host) && ['', database ?? each.database].includes(each.database);
  });
}

/** A client that connects to localhost may use either address. */
function unified(host: string): string {
  return host.replace(/^(::1|0\.0\.0\.0)$/, '127.0.0.1');
}

function realPathOf(path: string): string {
  return existsSync(path) ? realpathSync(path) : resolve(path);
}
