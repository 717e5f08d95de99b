/** Decides what a peer of the application is. Nothing is sent to a peer, because it may be any service. */
import { networkInterfaces } from 'node:os';
import { hasProc, listenerOn } from '../../system/processes.js';
import { processListeningOn } from '../../deploy/up/port-owner.js';
import type { Peer } from './sockets.js';

export type Store = 'Redis' | 'Postgres';

const STORES = [
  { store: 'Redis', ports: [6379, 6380, 26379], name: /^(redis|valkey|keydb|dragonfly|sextet-server)/ },
  { store: 'Postgres', ports: [5432, 5433, 6432], name: /^(postgres\b|postmaster|pgbouncer|\.s\.PGSQL\.)/ },
] as const;

/** `program` listens at the peer. `named` has the ports of the stores in the application's settings. */
export function storeAt({ host, port }: Peer, program: string, named: ReadonlyMap<number, Store>): Store | null {
  const names = port === 0 ? host.split('/').slice(-2) : [program];
  const row =
    STORES.find(({ name }) => names.some((each) => name.test(each))) ??
    STORES.find(({ ports }) => ports.some((each) => each === port));
  return row?.store ?? named.get(port) ?? null;
}

export function isLocal({ host }: Peer): boolean {
  const isOwn = ({ address }: { address: string }): boolean => address === host;
  return /^(127\.|::1$)/.test(host) || Object.values(networkInterfaces()).some((each) => each?.some(isOwn));
}

/** Empty for a program on another machine or of another user. */
export function programAt(peer: Peer): string {
  if (!isLocal(peer)) return '';
  return (hasProc() ? processListeningOn(peer.port)?.replace(/ \(pid.*/, '') : listenerOn(peer.port)?.name) ?? '';
}

export function addressOf({ host, port }: Peer): string {
  if (port === 0) return /^\.{0,2}\//.test(host) ? host : `./${host}`;
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}
