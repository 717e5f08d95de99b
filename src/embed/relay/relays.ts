/** The loopback ports of `relay()`, which lead to an application's other services. None keeps the process alive. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { unintercepted } from '../../server/net/unintercepted.js';
import { connectUnpatched } from '../../server/net/unpatched-connect.js';
import { within } from '../../system/wait.js';
import { apiCall, checkNextTick } from '../calls.js';
import { SextetError } from '../error.js';
import { HOST } from '../ports.js';
import { Link } from './link.js';
import type { DatabaseRouter } from './postgres.js';
import { type Address, API_WORDING, parseTarget, type RelayWording } from './target.js';

export type Relayed<Target> = Target extends string ? string : Target;

const SOCKET_OPTIONS = { noDelay: true, allowHalfOpen: true };
const CONNECT_TIMEOUT_MS = 4000;

export class Relay {
  readonly links = new Set<Link>();
  /** From the targets of `relay()`, for the first login to MySQL. */
  readonly passwords = new Set<string>();
  readonly listener = createServer(SOCKET_OPTIONS, (socket) => this.accept(socket)).unref();
  readonly port: Promise<number>;
  hasHadClient = false;
  /** Set if the service is Postgres and logins must not choose their database. */
  router: DatabaseRouter | null = null;
  /** Set while `explore` orders the actors of `together`. */
  onLink: ((link: Link) => void) | null = null;

  constructor(
    readonly service: Address,
    readonly name: string,
  ) {
    this.listener.on('error', () => {}); // the client of a failed accept gets its own error
    this.listener.listen({ host: HOST, port: 0, exclusive: true });
    this.port = once(this.listener, 'listening').then(() => (this.listener.address() as AddressInfo).port);
  }

  private accept(socket: Socket): void {
    const toService = unintercepted(() => connect({ ...this.service, ...SOCKET_OPTIONS }));
    const link = new Link(socket, toService, this.passwords, this.router);
    this.hasHadClient = true;
    this.links.add(link);
    socket.on('close', () => this.links.delete(link));
    this.onLink?.(link);
  }
}

export class Relays {
  /** One for each service, so that tests which share a server do not pile up ports. */
  readonly all: Relay[] = [];

  constructor(private readonly checkNotClosed: () => void) {}

  open<T>(target: T, wording: RelayWording = API_WORDING): Promise<Relayed<T>> {
    return apiCall(async () => {
      const { host, port, password, through } = parseTarget(target, wording);
      const name = `${host}:${port}`;
      await checkNextTick();
      // A test that overwrites DATABASE_URL passes the relay's own address the next time.
      for (const relay of this.all) if (name === `${HOST}:${await relay.port}`) return target as Relayed<T>;
      const find = (): Relay | undefined => this.all.find((relay) => relay.name === name);
      if (find() === undefined) await checkReachable({ host, port }, wording);
      this.checkNotClosed();
      if (find() === undefined) this.all.push(new Relay({ host, port }, name));
      if (password !== '') find()!.passwords.add(password);
      return through(await find()!.port) as Relayed<T>;
    });
  }

  /** Connections stay until either side ends them, because an idle pool of `pg` throws when it loses one. */
  close(): void {
    for (const { listener } of this.all.splice(0)) listener.close();
  }
}

/** Through the relay, the application would only see a connection that closes. */
async function checkReachable({ host, port }: Address, { relay }: RelayWording): Promise<void> {
  const socket = connect({ host, port }).on('error', () => {});
  const attempt = once(socket, 'connect').then(
    () => '',
    (error) => String(error.code),
  );
  let problem = (await within(CONNECT_TIMEOUT_MS, attempt)) ?? 'ETIMEDOUT';
  if (problem === '' && socket.localPort !== undefined) return void socket.unref().resume().end();
  socket.destroy();
  // Only a patched `net` reports a connection without a local port.
  problem ||= (await connectUnpatched([{ host, port }], CONNECT_TIMEOUT_MS))?.[0] ?? '';
  if (problem === '') return;
  throw new SextetError(
    'NOT_RUNNING',
    `${relay} cannot connect to ${host}:${port}: ${problem}. Start that service first.`,
  );
}
