/** Picks the fields of a server's INFO reply that a sentinel uses. */
import { parseInfo, replicasOf } from '../parsers/info.js';
import { isPort } from './settings.js';

export const DEFAULT_PRIORITY = 100;

export interface ServerInfo {
  readonly runId: string;
  readonly role: 'master' | 'slave' | null;
  readonly replicas: readonly { readonly host: string; readonly port: number }[];
  readonly primaryHost: string;
  readonly primaryPort: number;
  readonly isLinkUp: boolean;
  /** 0 while the link is up, and negative if it has never been up. */
  readonly linkDownMs: number;
  readonly priority: number;
  readonly offset: number;
  readonly isAnnounced: boolean;
  /** True while the server runs its FAILOVER command. */
  readonly isFailingOver: boolean;
}

export function parseServerInfo(text: string): ServerInfo {
  const fields = parseInfo(text);
  const number = (name: string, absent: number): number => {
    const value = Number.parseInt(fields.get(name) ?? '', 10);
    return Number.isFinite(value) ? value : absent;
  };
  const role = fields.get('role');
  return {
    runId: (fields.get('run_id') ?? '').slice(0, 40),
    role: role === 'master' || role === 'slave' ? role : null,
    replicas: replicasOf(fields).filter(({ host, port }) => host !== '' && isPort(port)),
    primaryHost: fields.get('master_host') ?? '',
    primaryPort: number('master_port', 0),
    isLinkUp: fields.get('master_link_status') === 'up',
    linkDownMs: number('master_link_down_since_seconds', 0) * 1000,
    priority: number('slave_priority', DEFAULT_PRIORITY),
    offset: number('slave_repl_offset', 0),
    isAnnounced: number('replica_announced', 1) !== 0,
    isFailingOver: (fields.get('master_failover_state') ?? 'no-failover') !== 'no-failover',
  };
}
