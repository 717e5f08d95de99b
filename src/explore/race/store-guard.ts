/**
 * Stops the search when the application reaches a Redis or Postgres of the user, and notes its other peers.
 * --allow permits one such store. --reset permits all with a warning, because its command may be what resets them.
 */
import { escapeControls } from '../../base/text.js';
import { shellQuote } from '../../system/shell-quote.js';
import { UserError } from '../../system/user-error.js';
import { type Allowed, isAllowed } from './allowed.js';
import { Observer } from './observer.js';
import { addressOf, isLocal, programAt, type Store, storeAt } from './peers.js';
import type { PostgresCopy } from './postgres-copy.js';
import type { Scope } from './scope.js';
import { ShortConnections } from './short-connections.js';
import { type Peer, recordConnections } from './sockets.js';

/** The values of `--database`, `--reset` and `--allow`. */
export interface StoreOptions {
  readonly database: string | null;
  readonly reset: string | null;
  readonly allow: readonly string[] | null;
}

/** Frameworks log in to these to see whether their own database exists, which the copy answers as well. */
const MAINTENANCE_DATABASES = ['postgres', 'template1'];
const CANNOT_LOOK =
  "The application's connections could not be listed, so it may have used your own Redis or Postgres. " +
  'That needs /proc or lsof, and a server that the command itself runs, as the same user and outside a container.';
const NO_UNIX_SOCKETS = "The application's connections to Unix sockets were not checked. Install ss (iproute2).";
const INFERRED =
  'That the connections were its own is inferred from their timing: they came with one request three times, and not ' +
  'in between. If another program made them, try again.';

/** Ends the search at a store of the user. `permit` is the advice for a store that may change. */
export class StoreStop extends UserError {
  constructor(
    problem: string,
    advice: string,
    readonly permit = '',
    readonly mayBeOriginal = false,
  ) {
    super(`${problem} Data there may have changed.\n${advice}`);
  }
}

export class StoreGuard {
  /** The ports of the search's Redis server and relay. */
  readonly ourPorts = new Set<number>();
  /** The ports of the stores that the application's settings name. */
  readonly namedPorts = new Map<number, Store>();
  readonly allowed: Allowed[] = [];
  readonly warnings: Set<string>;
  seesApplication = false;
  /** True if the application has connected to a Postgres without the relay, which --allow or --reset permits. */
  bypassesRelay: boolean;
  private observer: Observer | null = null;
  private newEnds = (): Peer[] => [];
  private readonly sent: Set<string>;
  /** The description for each address or database. */
  private readonly otherPeers: Map<string, string>;

  /** Close looks delay a request while keys expire, so those of the guard of an `earlier` start are not repeated. */
  constructor(
    private readonly options: StoreOptions,
    private readonly scope: Scope,
    earlier?: StoreGuard,
  ) {
    this.sent = new Set(earlier?.sent);
    this.otherPeers = new Map(earlier?.otherPeers);
    this.warnings = new Set(earlier?.warnings);
    this.bypassesRelay = earlier?.bypassesRelay ?? false;
  }

  get notes(): string[] {
    const notes: string[] = [];
    const peers = [...this.otherPeers.values()].join(', ');
    if (peers !== '') notes.push(`The application also connected to ${peers}. What it did there was real.`);
    if (!this.seesApplication) notes.push(CANNOT_LOOK);
    else if (!this.observer?.source.seesUnixSockets) notes.push(NO_UNIX_SOCKETS);
    return [...this.warnings, ...notes, ...this.unknownConnectionNotes()];
  }

  /** These connections have no known owner, so they stop nothing. */
  private unknownConnectionNotes(): string[] {
    const addresses = this.newEnds()
      .filter((end) => storeAt(end, '', this.namedPorts) === 'Redis' && this.isUnexpected(end))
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

  /** Throws at a store of the user. */
  async beforeRequest(name: string): Promise<void> {
    const isNew = !this.sent.has(name);
    this.sent.add(name);
    await this.observer?.beforeRequest(isNew);
  }

  shortConnections(): ShortConnections {
    return new ShortConnections(
      // The connections to Postgres would include those of the relay.
      (peer) => this.isUnexpected(peer) && storeAt(peer, programAt(peer), this.namedPorts) === 'Redis',
      (peer) => this.checkPeer(peer, true),
    );
  }

  /** Returns the database that a login through the relay to `server` gets when it asks for `name`. */
  databaseFor(name: string, copy: PostgresCopy, server: Peer): string {
    if ([copy.name, copy.originalName, ...MAINTENANCE_DATABASES].includes(name)) return copy.name;
    const description = `the database ${escapeControls(name)}`;
    const address = `${addressOf(server)}/${encodeURIComponent(name)}`;
    if (isAllowed(this.allowed, server, name) || this.permitsByReset(description, address)) {
      this.otherPeers.set(address, description);
      return name;
    }
    const problem = `The application asked for ${description}, but the copy is of ${copy.originalName}.`;
    this.scope.stop(new StoreStop(problem, 'Correct --database.', permitAdvice(address)));
    return copy.name;
  }

  private checkPeer(peer: Peer, isInferred = false): void {
    if (this.isOurs(peer) || this.otherPeers.has(addressOf(peer))) return;
    const [address, program] = [addressOf(peer), programAt(peer)];
    const store = storeAt(peer, program, this.namedPorts);
    const description = (store ? `your own ${store} at ` : '') + address + (program && ` (${program})`);
    if (store !== null && !isAllowed(this.allowed, peer) && !this.permitsByReset(description, address))
      throw new StoreStop(
        `The application ${isInferred ? 'seems to have ' : ''}connected to ${description}, so it was stopped.`,
        (isInferred ? `${INFERRED}\n` : '') + this.adviceFor(store),
        permitAdvice(address),
        store === 'Postgres',
      );
    if (store === 'Postgres') this.bypassesRelay = true;
    if (!this.isKnown(peer)) this.otherPeers.set(address, description);
  }

  private permitsByReset(description: string, address: string): boolean {
    if (this.options.reset === null) return false;
    this.warnings.add(
      `Only --reset permitted the connection to ${description}. Data there may have changed. ` +
        `If that is intended, pass --allow ${shellQuote(address)}`,
    );
    return true;
  }

  private isUnexpected(peer: Peer): boolean {
    return !this.isKnown(peer) && !isAllowed(this.allowed, peer);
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

function permitAdvice(address: string): string {
  return `If that store may change, pass --allow ${shellQuote(address)} and reset its data with --reset.`;
}
