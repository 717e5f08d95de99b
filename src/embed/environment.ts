/** The environment variables that tell tests and child processes where a server or cluster listens. */
import type { Cluster, Server } from './public.js';

export function environmentOf(target: Server | Cluster): Record<string, string> {
  const { url, host, port, password } = 'nodes' in target ? target.nodes[0]! : target;
  const variables: Record<string, string> = { REDIS_URL: url, REDIS_HOST: host, REDIS_PORT: String(port) };
  if (password !== undefined) variables.REDIS_PASSWORD = password;
  if ('proxy' in target && target.proxy !== undefined) variables.REDIS_PROXY_URL = target.proxy.url;
  if ('nodes' in target) variables.REDIS_CLUSTER_NODES = target.nodes.map((node) => `${host}:${node.port}`).join(',');
  return variables;
}
