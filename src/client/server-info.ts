import { fieldOf } from '../parsers/info.js';
import { type Reply, ReplyError } from '../resp/reply-reader.js';

/**
 * Completes a reply to INFO with `cluster_enabled`. A cluster node may lack that field or the whole command, as in the
 * course project or after `rename-command`. Any other reply is returned unchanged.
 */
export async function withClusterField(info: Reply, ask: (...args: string[]) => Promise<Reply>): Promise<Reply> {
  const text = Buffer.isBuffer(info) ? info.toString() : '';
  const lacksField = info instanceof ReplyError ? info.code === 'ERR' : fieldOf(text, 'cluster_enabled') === '';
  if (info === null || !lacksField) return info;
  // After an error such as "max number of clients reached", the connection closes, and that error says more.
  const nodes = await ask('CLUSTER', 'NODES').catch(() => null);
  return Buffer.isBuffer(nodes) && nodes.includes('myself') ? Buffer.from(`cluster_enabled:1\r\n${text}`) : info;
}
