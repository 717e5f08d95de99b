/**
 * `--cluster call` and `set-timeout`. A node that fails is reported. As in redis-cli, the exit code stays 0, unless the
 * user has named a deployment.
 */
import type { NodeLine } from '../../parsers/cluster-nodes.js';
import { send } from '../../admin/operations.js';
import { ClientSession } from '../session/client-session.js';
import { formatReply } from '../session/format-reply.js';
import { UserError } from '../../system/user-error.js';
import { type Cluster, type Context, Refusal } from './context.js';

const MIN_NODE_TIMEOUT_MS = 100;

export async function call(context: Context, cluster: Cluster, command: readonly Buffer[]): Promise<boolean> {
  const { options, terminal, credentials } = context;
  context.print(`>>> Calling ${command.join(' ')}`);
  const isSkipped = ({ role }: NodeLine): boolean =>
    role === 'primary' ? options.clusterOnlyReplicas : options.clusterOnlyPrimaries;
  let isComplete = cluster.unreachable.every(isSkipped);
  for (const { member, line, connection } of cluster.reachable) {
    if (isSkipped(line)) continue;
    const session = new ClientSession(
      { address: connection.address, credentials, database: 0, resp3: 'no', followsRedirects: false },
      { onPush: () => {}, onRedirect: () => {}, onWarning: (text) => terminal.printError(text) },
    );
    try {
      const reply = await session.call(command);
      isComplete &&= reply.type !== 'error';
      terminal.writeBytes(Buffer.concat([Buffer.from(`${member.name}: `), formatReply(reply, 'raw')]));
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      context.print(`${member.name}: Failed!`);
      isComplete = false;
    } finally {
      session.disconnect();
    }
  }
  return isComplete || !context.isNamed;
}

export async function setNodeTimeout(
  context: Context,
  { reachable, unreachable }: Cluster,
  [ms]: readonly Buffer[],
): Promise<boolean> {
  const timeoutMs = Number.parseInt(String(ms), 10);
  if (!(timeoutMs >= MIN_NODE_TIMEOUT_MS))
    throw new Refusal(`The node timeout must be at least ${MIN_NODE_TIMEOUT_MS} milliseconds.`, 'stderr');
  context.print('>>> Setting and saving cluster-node-timeout');
  let failures = 0;
  for (const node of reachable) {
    try {
      await send(node, 'CONFIG', 'SET', 'cluster-node-timeout', timeoutMs);
      await send(node, 'CONFIG', 'REWRITE');
      context.print(`*** Saved on ${node.member.name}`);
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      context.print(
        `ERR setting node-timeout for ${node.member.name}: ${error.message.replace(/^\S+ refused CONFIG: /, '')}`,
      );
      failures++;
    }
  }
  // With an address the exit code is always 0, so scripts match the two counts.
  context.print(`>>> Nodes with the new timeout: ${reachable.length - failures} OK, ${failures} ERR.`);
  return (failures === 0 && unreachable.length === 0) || !context.isNamed;
}
