/** Rebuilds the content of an empty cluster.json, which a power failure can leave, from the files of the nodes. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { serversOf } from '../sentinel/local.js';
import type { ClusterDescription, Member } from './cluster-directory.js';
import { configText, isSecure, valueIn } from './redis-conf.js';

/** Returns null if there is no node. A node without a port in its redis.conf gets NaN, which the caller rejects. */
export function rebuildDescription(path: string): ClusterDescription | null {
  const read = (name: string, file: string): string =>
    existsSync(join(path, name, file)) ? configText(readFileSync(join(path, name, file))) : '';
  const members = readdirSync(path)
    .filter((name) => /^(node|sentinel)-\d+$/.test(name))
    .sort((a, b) => a.localeCompare(b, 'en', { numeric: true }))
    .map((name): Member => {
      const config = read(name, 'redis.conf');
      const port = Number.parseInt(valueIn(config, isSecure(config) ? 'tls-port' : 'port') ?? '', 10);
      const id = /^sentinel myid (\w+)/m.exec(config)?.[1];
      return { name, port, ...(id && { isSentinel: true, id }) };
    });
  const servers = serversOf({ members });
  if (servers.length === 0) return null;
  if (!servers.some(({ name }) => valueIn(read(name, 'redis.conf'), 'cluster-enabled') === 'yes'))
    return { replicas: servers.length - 1, members, standalone: true };
  const replicas = servers.filter(({ name }) => read(name, 'nodes.conf').includes('myself,slave')).length;
  return { replicas: Math.floor(replicas / (servers.length - replicas || Infinity)), members };
}
