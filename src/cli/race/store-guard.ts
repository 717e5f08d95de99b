/** Stops the search when the application reaches a Redis or Postgres of the user, and notes its other peers. */
import { UserError } from '../../tools/user-error.js';
import { Observer } from './observer.js';
import type { RaceOptions } from './options.js';
import { addressOf, isLocal, programAt, type Store, storeAt } from './peers.js';
import type { PostgresCopy } from './postgres-copy.js';
import type { Scope } from './scope.js';
import { closedConnections, type Peer } from './sockets.js';

/** Frameworks log in to these to see whether their own database exists, which the copy answers as well. */
const MAINTENANCE_DATABASES = ['postgres', 'template1'];
const CANNOT_LOOK =
  "The application's connections could not be listed, so it may have used your own Redis or Postgres. " +
  'That needs /proc or lsof, and a server that the command itself runs, as the same user and outside a container.';
const NO_UNIX_SOCKETS = "The application's connections to Unix sockets were not checked. Install ss (iproute2).";

export class StoreGuard {
  /** The ports of the search's Redis server and relay. */
  readonly ourPorts = new Set<number>();
  /** The ports of the stores that the application's settings name. */
  readonly namedPorts = new Map<number, Store>();
  seesApplication = false;
  private observer: Observer | null = null;
  private closedBefore = new Set<string>();
  private hasSentRequest = false;
  private readonly otherPeers = new Set<string>();

  constructor(
    private readonly options: RaceOptions,
    private readonly scope: Scope,
  ) {}

  get notes(): string[] {
    const notes: string[] = [];
    const peers = [...this.otherPeers].join(', ');
    if (peers !== '') notes.push(`The application also connected to ${peers}. What it did there was real.`);
    if (!this.seesApplication) notes.push(CANNOT_LOOK);
    else if (!this.observer?.source.seesUnixSockets) notes.push(NO_UNIX_SOCKETS);
    return [...notes, ...this.shortConnectionNotes()];
  }

  /** A connection for one Redis command can fall between two looks. Its trace has no owner, so it stops nothing. */
  private shortConnectionNotes(): string[] {
    const addresses = [...closedConnections()]
      .flatMap(([id, ends]) => (this.closedBefore.has(id) ? [] : ends))
      .filter((end) => storeAt(end, '', this.namedPorts) === 'Redis')
      .filter((end) => !this.isOurs(end) && !this.isInReset(String(end.port)))
      .map(addressOf);
    return [...new Set(addresses)].map(
      (address) =>
        `A program briefly connected to your own Redis at ${address} during the search. ` +
        'If it was the application, data there may have changed.',
    );
  }

  /** Begins once the application listens on `port`, because a start script may probe a store without using it. */
  async watch(pid: number, port: number): Promise<void> {
    this.closedBefore = new Set(closedConnections().keys());
    this.observer = new Observer(pid, this.scope, (peer) => this.checkPeer(peer));
    await this.observer.look();
    this.seesApplication = this.observer.listeningPorts.has(port);
  }

  async beforeRequest(isNew: boolean): Promise<void> {
    await this.observer?.beforeRequest(isNew);
    this.hasSentRequest = true;
  }

  /** Returns the database that a login through the relay gets when it asks for `name`. */
  databaseFor(name: string, copy: PostgresCopy): string {
    if ([copy.name, copy.originalName, ...MAINTENANCE_DATABASES].includes(name)) return copy.name;
    if (this.isInReset(name)) {
      this.otherPeers.add(`the database ${name}`);
      return name;
    }
    const problem = `The application asked for the database ${name}, but the copy is of ${copy.originalName}.`;
    this.scope.stop(new UserError(`${problem} Neither was changed. Correct --database. ${resetAdvice(name)}`));
    return copy.name;
  }

  private checkPeer(peer: Peer): void {
    if (this.isOurs(peer)) return;
    const { database, reset } = this.options;
    const program = programAt(peer);
    const store = storeAt(peer, program, this.namedPorts);
    const description = addressOf(peer) + (program && ` (${program})`);
    const word = String(peer.port || peer.host);
    const mayChange = this.isInReset(word) || (store === 'Postgres' && database === '' && reset !== null);
    if (store !== null && !mayChange) {
      const damage = this.hasSentRequest ? 'The requests so far may have changed data there.' : 'It got no request.';
      throw new UserError(
        `The application connected to your own ${store} at ${description}, so it was stopped. ${damage}\n` +
          `${this.adviceFor(store)} ${resetAdvice(word)}`,
      );
    }
    if (!isLocal(peer) || !this.observer!.listeningPorts.has(peer.port)) this.otherPeers.add(description);
  }

  private isOurs(peer: Peer): boolean {
    return this.ourPorts.has(peer.port) && isLocal(peer);
  }

  private adviceFor(store: Store): string {
    if (store === 'Redis') return 'Make it connect to REDIS_URL, or put its own setting in the environment.';
    return `Make it connect to DATABASE_URL${this.options.database ? '' : ', and pass the URL with --database'}.`;
  }

  /** --reset alone is no consent, because its command may only remove files. */
  private isInReset(word: string): boolean {
    const escaped = word.replace(/\W/g, '\\$&');
    return new RegExp(String.raw`(^|\W|-[pd])${escaped}(?![\w.-])`).test(this.options.reset ?? '');
  }
}

function resetAdvice(word: string): string {
  return `If that store may change, pass a --reset command that contains "${word}".`;
}
