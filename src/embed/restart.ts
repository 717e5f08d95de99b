import { findPorts, HOST_DIRECTIVES } from '../deploy/ports.js';
import { loopbackProblem } from '../deploy/running/loopback-address.js';
import { SextetError } from './error.js';
import { serviceOf } from './like.js';
import { freePorts, HOST } from './ports.js';
import type { CommonOptions, RestartOptions, ServerOptions } from './public.js';
import type { TestServer } from './server.js';

export interface Setup {
  readonly options: ServerOptions;
  readonly ip: string | null;
  readonly port: number;
  readonly busPort: number;
}

export function isSameSetup(a: Setup, b: Setup): boolean {
  return a.options === b.options && a.ip === b.ip && a.port === b.port && a.busPort === b.busPort;
}

/** `compat` would otherwise take precedence. */
export function withLike<Options extends CommonOptions>(options: Options, like: string): Options {
  return { ...options, compat: undefined, like };
}

export function addressLines(ip: string | null): string[] {
  return ip === null ? [] : HOST_DIRECTIVES.map((name) => `${name} ${ip}`);
}

export async function setupFor(
  server: TestServer,
  { port, host, like }: RestartOptions,
  random: () => number,
): Promise<Setup> {
  const setup = { ...server.setup };
  const service = serviceOf(server.options) ?? (like === undefined ? null : serviceOf({ like }));
  if (service !== null) throw unsupported(`A server of ${service.title} keeps its address and its version`);
  if (server.kind !== 'cluster' && server.network.members().length > 1 && (port ?? host) !== undefined)
    throw unsupported('Without cluster mode, replicas and sentinels cannot follow a server to another address');
  if (like !== undefined) setup.options = server.optionsLike(like);
  if (host !== undefined && host !== server.host) {
    if (server.options.tls) throw unsupported(`The certificate does not name ${host}. Use another port instead.`);
    const problem = await loopbackProblem(host);
    if (problem !== null) throw unsupported(`Cannot move the server: ${problem}. Use another port instead.`);
    setup.ip = host;
  }
  if (port !== undefined && port !== server.port) {
    const taken = server.network.members().flatMap(({ clientPorts, busPorts }) => [...clientPorts, ...busPorts]);
    if (port !== 0 && (await findPorts([port], 1, taken)).length === 0)
      throw new SextetError('START_FAILED', `Cannot listen on ${HOST}:${port}: Address already in use`);
    const [free = 0, freeBus = 0] = await freePorts(2, random, [port, ...taken]);
    setup.port = port || free;
    setup.busPort &&= freeBus;
  }
  return setup;
}

function unsupported(text: string): SextetError {
  return new SextetError('UNSUPPORTED', text);
}
