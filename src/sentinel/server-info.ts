/** Parses the fields of a server's INFO reply that a sentinel uses. */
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

export function parseInfo(text: string): ServerInfo {
  const fields = new Map<string, string>();
  const replicas: { host: string; port: number }[] = [];
  for (const line of text.split('\r\n')) {
    const colon = line.indexOf(':');
    if (colon < 0) continue;
    const [name, value] = [line.slice(0, colon), line.slice(colon + 1)];
    if (/^slave\d+$/.test(name)) replicas.push(parseReplica(value));
    else fields.set(name, value);
  }
  const number = (name: string, absent: number): number => {
    const value = Number.parseInt(fields.get(name) ?? '', 10);
    return Number.isFinite(value) ? value : absent;
  };
  const role = fields.get('role');
  return {
    runId: (fields.get('run_id') ?? '').slice(0, 40),
    role: role === 'master' || role === 'slave' ? role : null,
    replicas: replicas.filter(({ host, port }) => host !== '' && isPort(port)),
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

/** Parses `ip=…,port=…,state=…`, or `ip,port,state` from servers before Redis 2.8. */
function parseReplica(value: string): { host: string; port: number } {
  const parts = value.split(',');
  const named = (name: string): string | undefined => parts.find((part) => part.startsWith(name))?.slice(name.length);
  return { host: named('ip=') ?? parts[0] ?? '', port: Number.parseInt(named('port=') ?? parts[1] ?? '', 10) };
}
