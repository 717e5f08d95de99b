/** Recognizes the commands with which a student looks at the cluster. Any other action may change it. */
import type { Action } from '../types.js';

// biome-ignore format: a table
const READS = [
  'get', 'mget', 'exists', 'type', 'ttl', 'strlen', 'keys', 'scan', 'dbsize',
  'ping', 'echo', 'time', 'info', 'role', 'help', 'command', 'config get', 'client list',
  'cluster (info|nodes|slots|shards|links|replicas|myid|keyslot|explain|countkeysinslot|getkeysinslot|help)',
  'cluster migration status',
  'sentinel (masters?|replicas|sentinels|ckquorum|get-master-addr-by-name)',
];
const READ = new RegExp(`^(${READS.join('|')})( |$)`, 'i');

export function isRead(line: string): boolean {
  return READ.test(line.trim().replace(/\s+/g, ' '));
}

export function onlyReads(action: Action): boolean {
  return 'line' in action && isRead(action.line);
}
