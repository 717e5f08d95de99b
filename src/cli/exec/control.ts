/** Answers the requests of control-client.ts inside `sextet exec`. */
import { randomBytes } from 'node:crypto';
import type { Socket } from 'node:net';
import type { Address } from '../../parsers/address.js';
import { faultsOf, injectFault, type Member, memberNamed, membersOf } from '../../embed/control/faults.js';
import { type Deployment, urlOf } from '../../embed/environment.js';
import type { EmbeddedServer } from '../../embed/in-process/server.js';
import { canConnect } from '../../faults/network.js';
import { acquireLock } from '../../system/named-lock.js';
import type { NodeAction } from '../../deploy/running/node-control.js';
import { UserError } from '../../system/user-error.js';
import { type ListedNode, onFirstLine, type Requests, socketNameOf } from './control-client.js';

type Handlers = {
  [Kind in keyof Requests]: (request: Requests[Kind]['request']) => Promise<Requests[Kind]['response']>;
};

const MAX_REQUEST_BYTES = 1024 * 1024;

/** `secret` is the value of `CONTROL_VARIABLE`. */
export async function serveControl(
  deployments: readonly Deployment[],
  names: readonly (string | null)[],
): Promise<{ readonly secret: string; close(): void }> {
  const secret = randomBytes(16).toString('hex');
  const serverAt = (index: number): EmbeddedServer => {
    const deployment = deployments[index]!;
    const server =
      'nodes' in deployment ? deployment.nodes[0] : 'servers' in deployment ? deployment.servers[0] : deployment;
    return server as EmbeddedServer;
  };
  const handlers: Handlers = {
    list: async () =>
      names.map((name, i) => {
        const { network } = serverAt(i);
        return { index: i, name, nodes: membersOf(network).map(listed), faults: faultsOf(network) };
      }),
    urls: async () => names.map((_, i) => entryUrlOf(deployments[i]!, serverAt(i))),
    inject: async ({ index, fault }) => (await injectFault(fault, serverAt(index))) ?? 0,
    restore: ({ index }) => deployments[index]!.restore().then(() => null),
    control: ({ index, action, node }) => control(action, memberNamed(serverAt(index).network, node)),
  };
  // A sandbox may deny local sockets. That must not stop a command that injects no fault.
  const onCaller = (caller: Socket): void => respond(caller, secret, handlers);
  const lock = await acquireLock(socketNameOf(secret), onCaller, { isUnique: true }).catch(() => null);
  return { secret, close: () => lock?.drop() };
}

/** A cluster is entered through the node that answers and reaches the most others, because it knows the most. */
function entryUrlOf(deployment: Deployment, { network }: EmbeddedServer): string {
  const answering = membersOf(network).filter((one) => one.isRunning && !one.isPaused && !one.faults.isUnreachable);
  const reachOf = ({ name }: Member): number =>
    answering.filter((other) => canConnect(network.faults, name, other.name)).length;
  const ranked = answering.sort((a, b) => reachOf(b) - reachOf(a));
  const rankOf = ({ port }: Address): number => ranked.findIndex((one) => one.port === port) + 1 || ranked.length + 1;
  const inOrder = <T extends Address>(all: readonly T[]): T[] => [...all].sort((a, b) => rankOf(a) - rankOf(b));
  if ('nodes' in deployment) return inOrder(deployment.nodes)[0]!.url;
  return urlOf(deployment, 'sentinels' in deployment ? inOrder(deployment.addresses) : []);
}

function listed(member: Member): ListedNode {
  const { name, host, port } = member;
  return { name, host, port, id: 'id' in member ? String(member.id) : null };
}

async function control(action: NodeAction, member: Member): Promise<boolean> {
  const { isRunning, isPaused, name } = member;
  if (action === 'pause' || action === 'resume') {
    if (!isRunning) throw new UserError(`Cannot ${action} ${name}: it is not running`);
    member[action]();
    return isPaused !== member.isPaused;
  }
  if (action === 'start' && isPaused) throw new UserError(`${name} is paused. Run "sextet node resume ${name}"`);
  if (action === 'start') await member.start();
  else if (action === 'stop' && 'stop' in member) await member.stop();
  else member.kill();
  return isRunning !== member.isRunning;
}

function respond(caller: Socket, secret: string, handlers: Handlers): void {
  caller.on('data', () => caller.bytesRead > MAX_REQUEST_BYTES && caller.destroy());
  onFirstLine(caller, async (line) => {
    try {
      const { secret: given, kind, request } = JSON.parse(line);
      if (given !== secret) return void caller.destroy();
      caller.end(`${JSON.stringify({ response: await handlers[kind as keyof Requests](request) })}\n`);
    } catch (error) {
      caller.end(`${JSON.stringify({ error: (error as Error).message })}\n`);
    }
  });
}
