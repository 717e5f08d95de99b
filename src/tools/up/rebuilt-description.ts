/** Rebuilds the content of an empty cluster.json, which a power failure can leave, from the files of the nodes. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isMissing } from '../durable-files.js';
import { serversOf } from '../sentinel/local.js';
import type { ClusterDescription, Member } from './cluster-directory.js';
import { BUS_OFFSET, DEFAULT_STANDALONE_PORT } from './ports.js';
import { configText, isSecure, valueIn } from './redis-conf.js';

/** Returns null if no node has run or has a configuration. */
export function rebuildDescription(path: string): ClusterDescription | null {
  const read = (name: string, file: string): string =>
    isMissing(join(path, name, file)) ? '' : configText(readFileSync(join(path, name, file)));
  const members = readdirSync(path)
    .filter((name) => /^(node|sentinel)-\d+$/.test(name))
    .sort((a, b) => a.localeCompare(b, 'en', { numeric: true }))
    .map((name, i): Member => {
      const config = read(name, 'redis.conf');
      const busPort = /@(\d+)\S* myself/.exec(read(name, 'nodes.conf'))?.[1];
      const lostPort = Number(busPort) > BUS_OFFSET ? Number(busPort) - BUS_OFFSET : DEFAULT_STANDALONE_PORT + i;
      // A redis.conf without a port gives NaN, which the caller rejects.
      const port =
        config === '' ? lostPort : Number.parseInt(valueIn(config, isSecure(config) ? 'tls-port' : 'port') ?? '', 10);
      const id = /^sentinel myid (\w+)/m.exec(config)?.[1];
      return { name, port, ...(name.startsWith('sentinel') && { isSentinel: true }), ...(id && { id }) };
    });
  const servers = serversOf({ members });
  const isUsed = ({ name }: Member) =>
    read(name, 'redis.conf') !== '' ||
    ['nodes.conf', 'appendonlydir', 'dump.rdb'].some((file) => existsSync(join(path, name, file)));
  if (!servers.some(isUsed)) return null;
  const isClustered = ({ name }: Member) =>
    valueIn(read(name, 'redis.conf'), 'cluster-enabled') === 'yes' || existsSync(join(path, name, 'nodes.conf'));
  if (!servers.some(isClustered)) return { replicas: servers.length - 1, members, standalone: true };
  const replicas = servers.filter(({ name }) => read(name, 'nodes.conf').includes('myself,slave')).length;
  return { replicas: Math.floor(replicas / (servers.length - replicas || Infinity)), members };
}
