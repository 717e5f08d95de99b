/**
 * Stops the search when the application reaches a Redis or Postgres of the user, and notes its other peers.
 * With --reset, such a store is only noted, because the command may be a script that resets it.
 */
import { UserError } from '../../tools/user-error.js';
import { Observer } from './observer.js';
import type { RaceOptions } from './options.js';
import { addressOf, isLocal, programAt, type Store, storeAt } from './peers.js';
import type { PostgresCopy } from './postgres-copy.js';
import type { Scope } from './scope.js';
import { ShortConnections } from './short-connections.js';
import { type Peer, recordConnections } from './sockets.js';

/** Frameworks log in to these to see whether their own database exists, which the copy answers as well. */
const MAINTENANCE_DATABASES = ['postgres', 'template1'];
const CANNOT_LOOK =
  "The application's connections could not be listed, so it may have used your own Redis or Postgres. " +
  'That needs /proc or lsof, and a server that the command itself runs, as the same user and outside a container.';
const NO_UNIX_SOCKETS = "The application's connections to Unix sockets were not checked. Install ss (iproute2).";
const RESET_ADVICE = 'If that store may change, pass a command that resets it with --reset.';

export class StoreGuard {
  /** The ports of the search's Redis server and relay. */
  readonly ourPorts = new Set<number>();
  /** The ports of the stores that the application's settings name. */
  readonly namedPorts = new Map<number, Store>();
  seesApplication = false;
  /** True if the application has connected to a Postgres without the relay, which --reset allows. */
  bypassesRelay = false;
  private observer: Observer | null = null;
  private newEnds = (): Peer[] => [];
  private readonly requests = new Map<string, ShortConnections>();
  private hasSentRequest = false;
  /** The description for each address or database. */
  private readonly otherPeers = new Map<string, string>();

  constructor(
    private readonly options: RaceOptions,
    private readonly scope: Scope,
  ) {}

  get notes(): string[] {
    const notes: string[] = [];
    const peers = [...this.otherPeers.values()].join(', ');
    if (peers !== '') notes.push(`The application also connected to ${peers}. What it did there was real.`);
    if (!this.seesApplication) notes.push(CANNOT_LOOK);
    else if (!this.observer?.source.seesUnixSockets) notes.push(NO_UNIX_SOCKETS);
    return [...notes, ...this.unknownConnectionNotes()];
  }

  /** These connections have no known owner, so they stop nothing. */
  private unknownConnectionNotes(): string[] {
    const addresses = this.newEnds()
      .filter((end) => storeAt(end, '', this.namedPorts) === 'Redis' && !this.isKnown(end))
      .map(addressOf);
    return [...new Set(addresses)].map(
      (address) =>
        `A program connected to your own Redis at ${address} during the search. ` +
        'If it was the application, data there may have changed.',
    );
  }

  /** Begins once the application listens on `port`, because a start script may probe a store without using it. */
  async watch(pid: number, port: number): Promise<void> {
    this.newEnds = recordConnections();
    this.observer = new Observer(pid, this.scope, (peer) => this.checkPeer(peer));
    await this.observer.look();
    this.seesApplication = this.observer.listeningPorts.has(port);
  }

  /** Returns the function to call after the response. Both throw at a store of the user. */
  async beforeRequest(name: string): Promise<() => Promise<void>> {
    const { requests, namedPorts } = this;
    const isNew = !requests.has(name);
    // The connections to Postgres would include those of the relay.
    const isRedis = (peer: Peer): boolean =>
      !this.isKnown(peer) && storeAt(peer, programAt(peer), namedPorts) === 'Redis';
    if (isNew) requests.set(name, new ShortConnections(isRedis, (peer) => this.checkPeer(peer)));
    await this.observer?.beforeRequest(isNew);
    this.hasSentRequest = true;
    // Keys can expire in the pauses of this check, which hides races. With --reset, it would stop nothing anyway.
    return this.options.reset === null ? requests.get(name)!.beforeSend() : async () => {};
  }

  /** Returns the database that a login through the relay gets when it asks for `name`. */
  databaseFor(name: string, copy: PostgresCopy): string {
    if ([copy.name, copy.originalName, ...MAINTENANCE_DATABASES].includes(name)) return copy.name;
    if (this.options.reset !== null) {
      this.otherPeers.set(name, `the database ${name}`);
      return name;
    }
    const problem = `The application asked for the database ${name}, but the copy is of ${copy.originalName}.`;
    this.scope.stop(new UserError(`${problem} Neither was changed. Correct --database. ${RESET_ADVICE}`));
    return copy.name;
  }

  private checkPeer(peer: Peer): void {
    if (this.isOurs(peer)) return;
    const program = programAt(peer);
    const store = storeAt(peer, program, this.namedPorts);
    const description = addressOf(peer) + (program && ` (${program})`);
    if (store !== null && this.options.reset === null) {
      const damage = this.hasSentRequest ? 'The requests so far may have changed data there.' : 'It got no request.';
      throw new UserError(
        `The application connected to your own ${store} at ${description}, so it was stopped. ${damage}\n` +
          `${this.adviceFor(store)}\n${RESET_ADVICE}`,
      );
    }
    if (store === 'Postgres') this.bypassesRelay = true;
    if (!this.isKnown(peer))
      this.otherPeers.set(addressOf(peer), store ? `your own ${store} at ${description}` : description);
  }

  private isKnown(peer: Peer): boolean {
    const isApplication = this.observer!.listeningPorts.has(peer.port) && isLocal(peer);
    return isApplication || this.isOurs(peer) || this.otherPeers.has(addressOf(peer));
  }

  private isOurs(peer: Peer): boolean {
    return this.ourPorts.has(peer.port) && isLocal(peer);
  }

  private adviceFor(store: Store): string {
    if (store === 'Postgres' && !this.options.database)
      return 'Make it connect to DATABASE_URL, and pass the URL with --database.';
    const variable = store === 'Redis' ? 'REDIS_URL' : 'DATABASE_URL';
    return `Make it connect to ${variable}, and do not let a .env file override the environment.`;
  }
}
