/** Rebuilds the content of an empty cluster.json, which a power failure can leave, from the files of the nodes. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DEFAULT_PORTS } from '../defaults.js';
import { isMissing } from '../../system/durable-files.js';
import { serversOf } from '../up/sentinels.js';
import type { ClusterDescription, Member } from './cluster-directory.js';
import { BUS_OFFSET } from '../ports.js';
import { configText, isSecure, valueIn } from '../redis-conf.js';

/** Returns null if no node has run or has a configuration. */
export function rebuildDescription(path: string): ClusterDescription | null {
  const read = (name: string, file: string): string =>
    isMissing(join(path, name, file)) ? '' : configText(readFileSync(join(path, name, file)));
  const names = readdirSync(path)
    .filter((name) => /^(node|sentinel)-\d+$/.test(name))
    .sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));
  const ports = names.map((name) => portIn(read(name, 'redis.conf'), read(name, 'nodes.conf')));
  // The ports are consecutive, and the other nodes' files may name a port whose own file is lost.
  const known = ports.findIndex((port) => port !== null);
  const firstPort = known < 0 ? DEFAULT_PORTS.standalone : ports[known]! - known;
  const members = names.map((name, i): Member => {
    const [config, port] = [read(name, 'redis.conf'), ports[i] ?? firstPort + i];
    const id = /^sentinel myid (\w+)/m.exec(config)?.[1];
    // The port from which a node has moved is lost, but its host must still return to 127.0.0.1.
    const host = valueIn(config, 'bind') ?? '';
    if (/^127\.(?!0\.0\.1$)[\d.]+$/.test(host) && host === valueIn(config, 'replica-announce-ip'))
      return { name, port, host, movedFrom: { port } };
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

/** Returns null if both files are lost. A redis.conf without a port gives NaN, which the caller rejects. */
function portIn(config: string, nodesConf: string): number | null {
  if (config !== '') return Number.parseInt(valueIn(config, isSecure(config) ? 'tls-port' : 'port') ?? '', 10);
  const busPort = Number(/@(\d+)\S* myself/.exec(nodesConf)?.[1]);
  return busPort > BUS_OFFSET ? busPort - BUS_OFFSET : null;
}
