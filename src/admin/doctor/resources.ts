/**
 * Checks the resources of a single server: memory, disk, client limit and certificate. A server that is out of memory
 * or disk space rejects writes (OOM, MISCONF) but otherwise looks healthy.
 */
import { resolve } from 'node:path';
import { count, field } from '../../parsers/info.js';
import { counted } from '../../system/user-error.js';
import { forEach, hint, mib, type Rule, wrong } from './finding.js';

const DAY_MS = 86_400_000;
/** Warn this many days before a certificate expires, which leaves time to get a new one signed. */
const RENEWAL_DAYS = 30;

/** The fraction of system memory above which a server risks swapping or being killed by the OOM killer. */
const MEMORY_SHARE = 0.9;

/** Reports a failed save. With `stop-writes-on-bgsave-error`, writes are rejected until a save succeeds. */
export const failedSave: Rule = forEach(({ info, settings }) => {
  if (field(info, 'rdb_last_bgsave_status') !== 'err') return null;
  const isStrict = field(settings, 'stop-writes-on-bgsave-error') !== 'no' && field(settings, 'save') !== '';
  const dir = field(settings, 'dir');
  return wrong(
    `the last save failed${isStrict ? ', so writes are rejected (MISCONF)' : ''}`,
    `check its log, the free space and permissions of ${dir || 'its dir'}, and vm.overcommit_memory; then run BGSAVE`,
  );
});

export const failedAppend: Rule = forEach(({ info, settings }) => {
  if (field(info, 'aof_enabled') !== '1') return null;
  const dir = field(settings, 'dir') || 'its dir';
  if (field(info, 'aof_last_write_status') === 'err') {
    return wrong(
      'the last AOF write failed, so writes are rejected (MISCONF)',
      `free disk space in ${dir}; the server recovers automatically`,
    );
  }
  if (field(info, 'aof_last_bgrewrite_status') !== 'err') return null;
  return wrong(
    'the last AOF rewrite failed, so the file keeps growing',
    `check its log and the free space in ${dir}, then run BGREWRITEAOF`,
  );
});

/** Reports a certificate that has expired or expires soon. */
export const certificate: Rule = forEach(({ certificateLeftMs, settings }) => {
  if (certificateLeftMs === null || certificateLeftMs > RENEWAL_DAYS * DAY_MS) return null;
  const file = field(settings, 'tls-cert-file');
  const location = file === '' ? 'its tls-cert-file' : resolve(field(settings, 'dir'), file);
  const remedy = `install a new certificate at ${location}, then CONFIG SET tls-cert-file and tls-key-file; clients stay connected`;
  const days = Math.ceil(certificateLeftMs / DAY_MS);
  return days > 0
    ? hint(`has a certificate that expires in ${counted(days, 'day', 'days')}`, remedy)
    : wrong('has an expired certificate, which new connections will reject', remedy);
});

export const loading: Rule = forEach(({ info }) => {
  if (field(info, 'loading') !== '1') return null;
  const percent = field(info, 'loading_loaded_perc');
  return hint(
    `is loading its dataset${percent ? ` (${percent} %)` : ''} and replies with LOADING`,
    'wait for loading to finish',
  );
});

export const memory: Rule = forEach(({ info }) => {
  const [limit, used] = [count(info, 'maxmemory'), count(info, 'used_memory')];
  const policy = field(info, 'maxmemory_policy');
  const totalMemory = count(info, 'total_system_memory');
  if (limit > 0 && used >= limit && policy === 'noeviction') {
    return wrong(
      `has reached maxmemory (${mib(used)} of ${mib(limit)}): writes fail with OOM`,
      'raise maxmemory, set maxmemory-policy allkeys-lru if keys may be evicted, or move slots to other nodes',
    );
  }
  if (limit > 0 && policy === 'noeviction') {
    return hint(
      `has maxmemory ${mib(limit)} and no eviction policy: at the limit, writes fail with OOM`,
      'for a cache, run CONFIG SET maxmemory-policy allkeys-lru; otherwise monitor used_memory',
    );
  }
  const resident = count(info, 'used_memory_rss');
  if (totalMemory === 0 || resident < totalMemory * MEMORY_SHARE) return null;
  return wrong(
    `uses ${mib(resident)} of the ${mib(totalMemory)} of memory on its host`,
    'set maxmemory below the memory of the host, or move slots to other nodes',
  );
});

export const rejectedConnections: Rule = forEach(({ info }) => {
  const [connected, maxClients] = [count(info, 'connected_clients'), count(info, 'maxclients')];
  const rejected = count(info, 'rejected_connections');
  if (rejected === 0 || maxClients === 0) return null;
  const what = `has rejected ${rejected} connections (maxclients ${maxClients}, ${connected} connected)`;
  return hint(what, 'raise maxclients (and ulimit -n), or look for leaked connections with CLIENT LIST');
});
