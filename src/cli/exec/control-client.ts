/**
 * Lets the commands inside `sextet exec` reach its servers, also when no server answers on its port. A request and its
 * response are one line of JSON each, on a local socket.
 */
import { createHash } from 'node:crypto';
import type { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import type { Address } from '../../parsers/address.js';
import type { FaultsInForce } from '../../faults/describe.js';
import type { Fault } from '../../faults/words.js';
import { connectToHolder } from '../../system/named-lock.js';
import type { NodeAction } from '../../deploy/running/node-control.js';
import { UserError } from '../../system/user-error.js';
import { selectionOf } from '../deployment/selection.js';
import { GIVEN } from '../../terminal/subcommand.js';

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

export interface Requests {
  /** The present form of SEXTET_EXEC_URLS, whose servers may have moved or become unreachable. */
  urls: { request: object; response: string[] };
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

export function socketNameOf(secret: string): string {
  return `exec ${createHash('sha256').update(secret).digest('hex')}`;
}

export function onFirstLine(socket: Socket, run: (line: string) => void): void {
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
