/**
 * Lets `sextet fault`, `sextet node` and `sextet status` reach the servers of the surrounding `sextet exec`, also when
 * no server answers on its port. A request and its response are one line of JSON each, on a local socket.
 */
import { createHash, randomBytes } from 'node:crypto';
import type { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import type { Address } from '../../client/address.js';
import { faultsOf, injectFault, type Member, memberNamed, membersOf } from '../../embed/control/faults.js';
import type { Deployment } from '../../embed/environment.js';
import type { EmbeddedServer } from '../../embed/in-process/server.js';
import type { FaultsInForce } from '../../faults/describe.js';
import type { Fault } from '../../faults/words.js';
import { acquireLock, connectToHolder } from '../../tools/running/named-lock.js';
import type { NodeAction } from '../../tools/running/node-control.js';
import { UserError } from '../../tools/user-error.js';
import { selectionOf } from '../deployment/selection.js';
import { GIVEN } from '../subcommand.js';

/** Its value is a secret. Other users can see the socket's name, so that has only a hash of it. */
export const CONTROL_VARIABLE = 'SEXTET_EXEC_CONTROL';

export interface ListedNode extends Address {
  readonly name: string;
  readonly id: string | null;
}

export interface ListedDeployment {
  /** Its position among those of the `exec`. */
  readonly index: number;
  /** The name in sextet.toml. */
  readonly name: string | null;
  readonly nodes: readonly ListedNode[];
  readonly faults: FaultsInForce;
}

interface Requests {
  list: { request: object; response: ListedDeployment[] };
  /** The response is the number of dropped connections. */
  inject: { request: { readonly index: number; readonly fault: Fault }; response: number };
  restore: { request: { readonly index: number }; response: null };
  /** The response is false if the node already was in that state. */
  control: {
    request: { readonly index: number; readonly action: NodeAction; readonly node: string };
    response: boolean;
  };
}

type Handlers = {
  [Kind in keyof Requests]: (request: Requests[Kind]['request']) => Promise<Requests[Kind]['response']>;
};

const MAX_REQUEST_BYTES = 1024 * 1024;

function socketNameOf(secret: string): string {
  return `exec ${createHash('sha256').update(secret).digest('hex')}`;
}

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
    inject: async ({ index, fault }) => (await injectFault(fault, serverAt(index))) ?? 0,
    restore: ({ index }) => deployments[index]!.restore().then(() => null),
    control: ({ index, action, node }) => control(action, memberNamed(serverAt(index).network, node)),
  };
  // A sandbox may deny local sockets. That must not stop a command that injects no fault.
  const onCaller = (caller: Socket): void => respond(caller, secret, handlers);
  const lock = await acquireLock(socketNameOf(secret), onCaller, { isUnique: true }).catch(() => null);
  return { secret, close: () => lock?.drop() };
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

function onFirstLine(socket: Socket, run: (line: string) => void): void {
  createInterface({ input: socket })
    .once('line', run)
    .on('error', () => {}); // the socket's `close` follows
}

/** Returns the deployments of the surrounding `exec`, unless the options ask for others. */
export async function execDeploymentsOf(options?: {
  readonly [GIVEN]: ReadonlySet<string>;
}): Promise<ListedDeployment[]> {
  if (!process.env.SEXTET_EXEC_URLS || options?.[GIVEN].has('dir')) return [];
  const wanted = (options && selectionOf(options)?.names) ?? [];
  if (!process.env[CONTROL_VARIABLE]) {
    if (wanted.length > 0) return [];
    throw new UserError('This command does not work on a development server. Give the --dir of "sextet up"');
  }
  return (await askExec('list', {})).filter(({ name }) => wanted.length === 0 || wanted.includes(name ?? ''));
}

export async function askExec<Kind extends keyof Requests>(
  kind: Kind,
  request: Requests[Kind]['request'],
): Promise<Requests[Kind]['response']> {
  const secret = process.env[CONTROL_VARIABLE] ?? '';
  const socket = await connectToHolder(socketNameOf(secret));
  socket?.write(`${JSON.stringify({ secret, kind, request })}\n`);
  const line = await new Promise<string | null>((resolve) => {
    if (socket === null) return resolve(null);
    onFirstLine(
      socket.once('close', () => resolve(null)),
      resolve,
    );
  });
  if (line === null) throw new UserError('Cannot reach the "sextet exec" that started this command. Has it ended?');
  const { response, error } = JSON.parse(line);
  if (error !== undefined) throw new UserError(error);
  return response;
}
