/** Reduces a location, which may list several addresses or name a Sentinel group, to one server to connect to. */
import { type Address, formatAddress, resolveLoopback } from '../parsers/address.js';
import { ReplyError } from '../resp/reply-reader.js';
import { openServer } from './survey.js';
import { UserError } from '../system/user-error.js';
import { within } from '../system/wait.js';
import { acceptsConnections, type Endpoint, REPLY_TIMEOUT_MS } from '../client/access.js';
import type { Location } from '../client/deployment.js';
import { withoutArguments } from '../client/errors.js';

/** Returns the first listed server or sentinel that is reachable. The last is left for the caller to try. */
async function firstReachable({ addresses, credentials, sentinel }: Location): Promise<Endpoint> {
  const key = sentinel?.credentials ?? credentials;
  for (const address of addresses.slice(0, -1)) if (await acceptsConnections(address, key.tls)) return { address, key };
  return { address: addresses.at(-1) as Address, key };
}

/** Returns the first reachable server, or the primary of a Sentinel group. */
export async function entryOf(location: Location): Promise<Endpoint> {
  const first = await firstReachable(location);
  if (location.sentinel === null) return first;
  return { address: await askForPrimary(first, location.sentinel.group), key: location.credentials };
}

/**
 * Like `entryOf`, but for a Sentinel group returns a sentinel, which also leads to the other sentinels. The servers are
 * then tried with the sentinel's login, so this needs both logins to be the same.
 */
export async function inspectionEntryOf(location: Location): Promise<Endpoint> {
  const entry = await entryOf(location);
  const login = location.sentinel?.credentials;
  const isSame = login?.password === entry.key.password && (login.user ?? 'default') === (entry.key.user ?? 'default');
  return isSame ? firstReachable(location) : entry;
}

async function askForPrimary(sentinel: Endpoint, group: string): Promise<Address> {
  const opened = await openServer(sentinel);
  if (typeof opened === 'string') throw new UserError(`The sentinel ${opened}`);
  const request = opened.connection.ask('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', group);
  const reply = await within(REPLY_TIMEOUT_MS, request).finally(() => opened.connection.close());
  if (Array.isArray(reply))
    return resolveLoopback({ host: String(reply[0]), port: Number(String(reply[1])) }, sentinel.address);
  const reason = reply instanceof ReplyError ? `: ${withoutArguments(reply)}` : '';
  throw new UserError(`${formatAddress(sentinel.address)} did not name a primary for the group "${group}"${reason}`);
}
