/**
 * A server, a cluster or a Sentinel group, as a client sees it. It finds the primaries and routes batches to them,
 * following MOVED and ASK. It never reconnects: a lost link fails the call, and the caller opens a new Deployment.
 */
import type { Timer } from '../base/host.js';
import { type Address, formatAddress, resolveUnknownHost } from '../parsers/address.js';
import { type NodeLine, parseClusterNodes } from '../parsers/cluster-nodes.js';
import { parseRedirect } from '../parsers/redirect.js';
import { type Reply, ReplyError } from '../resp/reply-parser.js';
import { SLOT_COUNT } from '../slots/slot-set.js';
import { successorOf } from '../parsers/topology.js';
import { UserError } from '../system/user-error.js';
import { type Batch, encodeCommand } from './batch.js';
import { type ClientHost, REAL_HOST, sleep } from './client-host.js';
import { Connection, type Credentials, needsMark } from './connection.js';
import { errorOf, Interrupted, isTransient } from './errors.js';
import { arrayOf, releaseAll, type SpooledReply } from './reply-decoder.js';
import { type ServerFormat, serverFormatOf } from './server-format.js';

export interface Location {
  /** Addresses to try in order. For a Sentinel group, they are those of sentinels. */
  readonly addresses: readonly Address[];
  readonly credentials: Credentials;
  /** The name of a Sentinel group, and the credentials for its sentinels. */
  readonly sentinel: { readonly group: string; readonly credentials: Credentials } | null;
  /** Default: this process. */
  readonly host?: ClientHost;
}

const ASKING = encodeCommand(['ASKING']);
/** The time for which a server may be silent while it owes a reply. It equals the default of repl-timeout. */
const SILENCE_MS = 60_000;
/** A server with a `timeout` closes idle connections, and one side is idle for as long as the other takes. */
const PING_EVERY_MS = 2000;
/** A unit is retried for about half a minute while the cluster is down or its slot is being migrated. */
const MAX_ATTEMPTS = 600;
const RETRY_DELAY_MS = 50;

/** Describes a location without its passwords. */
export function describeLocation({ addresses, sentinel }: Location): string {
  return addresses.map(formatAddress).join(',') + (sentinel === null ? '' : `/${sentinel.group}`);
}

/** Runs `use` with a connected deployment. */
export async function withDeployment<T>(location: Location, use: (deployment: Deployment) => Promise<T>): Promise<T> {
  const deployment = await Deployment.open(location);
  return use(deployment).finally(() => deployment.close());
}

export class Deployment {
  /** The addresses of the primaries that own or import slots, in the order of their names. */
  primaries: readonly Address[] = [];
  /** The addresses of all known nodes, from which a later Deployment can start. */
  nodes: readonly Address[] = [];
  format!: ServerFormat;
  isCluster = false;
  /** The error with which a link was lost, or null. Unconfirmed writes on that link may be lost as well. */
  failure: Error | null = null;
  /** True if a redirect has named a node that is not among `primaries`. */
  hasNewOwner = false;
  /** True if a slot is in the state MIGRATING or IMPORTING. */
  isMigrating = false;
  /** True if a primary refuses CLUSTER NODES, so that `isMigrating` is unknown. */
  hidesMigrations = false;
  private epochs = '';
  private readonly owners = new Array<Address | undefined>(SLOT_COUNT);
  private readonly addresses = new Map<string, Address>();
  private readonly links = new Map<string, Promise<Connection>>();
  private readonly opened: Connection[] = [];
  private readonly views: Deployment[] = [];
  private seed!: Address;
  private pingTimer: Timer | null = null;
  private prepare: ((link: Connection) => Promise<void>) | null = null;

  private constructor(
    readonly location: Location,
    private readonly isReadOnly = false,
  ) {}

  get host(): ClientHost {
    return this.location.host ?? REAL_HOST;
  }

  /** Opens a connection of the caller's own, with the credentials of this deployment unless others are given. */
  connect(address: Address, credentials = this.location.credentials): Promise<Connection> {
    return Connection.open(address, credentials, { host: this.host, silenceMs: SILENCE_MS });
  }

  /** `knownNodes` are further addresses to try, from an earlier connection to the same cluster. */
  static async open(location: Location, knownNodes: readonly Address[] = []): Promise<Deployment> {
    let firstError: unknown = null;
    for (const address of [...location.addresses, ...knownNodes]) {
      const deployment = new Deployment(location);
      try {
        if (await deployment.discover(address)) return deployment;
        deployment.close();
        const credentials = { ...location.credentials, hasService: true };
        return await Deployment.open({ ...location, credentials }, knownNodes);
      } catch (error) {
        deployment.close();
        if (!(error instanceof Interrupted)) throw error;
        firstError ??= error;
      }
    }
    throw firstError;
  }

  /** Returns false if the connections need the mark of `Connection.markAsOwn`. */
  private async discover(address: Address): Promise<boolean> {
    this.seed = address;
    const seed = this.location.sentinel === null ? address : await this.askSentinel();
    const info = await (await this.link(seed)).info('default');
    if (needsMark(this.location.credentials, info)) return false;
    if ((info.get('redis_mode') ?? info.get('server_mode')) === 'sentinel')
      throw new UserError(`${formatAddress(seed)} is a sentinel. Use redis+sentinel://${formatAddress(seed)}/GROUP.`);
    // A node that is taken for a single server would hide the keys of all other shards.
    this.isCluster = info.has('cluster_enabled')
      ? info.get('cluster_enabled') === '1'
      : Array.isArray(await (await this.link(seed)).ask('CLUSTER', 'SLOTS'));
    await this.refresh();
    const infos = await this.onPrimaries((link) => link.info('server'));
    this.format = infos.map(serverFormatOf).reduce((a, b) => (a.rdbVersion <= b.rdbVersion ? a : b));
    return true;
  }

  private async askSentinel(): Promise<Address> {
    const { group, credentials } = this.location.sentinel as NonNullable<Location['sentinel']>;
    const link = await this.connect(this.seed, credentials);
    try {
      const [host, port] = arrayOf(await link.call('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', group));
      if (host === undefined) throw new UserError(`The sentinel ${link.name} does not monitor a group "${group}".`);
      return this.addressOf(String(host), Number(String(port)));
    } finally {
      link.close();
    }
  }

  /** Asks again which nodes are primaries. */
  async refresh(mayChangeSeed = true): Promise<void> {
    if (!this.isCluster) {
      const primary = this.location.sentinel === null ? this.seed : await this.askSentinel();
      this.primaries = [primary];
      this.owners.fill(primary);
      return;
    }
    const ranges = arrayOf(await (await this.link(this.seed)).call('CLUSTER', 'SLOTS')).map(arrayOf);
    const nodes = new Set<Address>();
    this.owners.fill(undefined);
    for (const [first, last, ...members] of ranges) {
      const shard = members.map(arrayOf).map(([host, port]) => this.addressOf(String(host ?? ''), Number(port)));
      this.owners.fill(shard[0], Number(first), Number(last) + 1);
      for (const node of shard) nodes.add(node);
    }
    if (this.owners.includes(undefined))
      throw new Interrupted(`The cluster of ${formatAddress(this.seed)} has hash slots that no node serves.`);
    this.nodes = [...nodes];
    const owners = [...new Set(this.owners as Address[])];
    const replies = await Promise.all(owners.map(async (owner) => (await this.link(owner)).ask('CLUSTER', 'NODES')));
    this.hidesMigrations = replies.some((reply) => reply instanceof ReplyError);
    const views = replies.map((reply) => parseClusterNodes(String(reply)));
    const selves = views.flatMap((lines) => lines.filter(({ flags }) => flags.includes('myself')));
    // On the minority's side of a partition, the seed still names a primary whose data is outdated.
    const informed = owners[views.findIndex((lines) => selves.some((self) => successorOf(self, lines)))];
    if (informed !== undefined) {
      if (!mayChangeSeed) throw new Interrupted(`The nodes of ${formatAddress(informed)} disagree on their primaries.`);
      this.seed = informed;
      return this.refresh(false);
    }
    this.primaries = [...new Set([...owners, ...this.findImporters(selves, views.flat())])].sort((a, b) =>
      formatAddress(a).localeCompare(formatAddress(b)),
    );
  }

  /** Returns the nodes that have keys but no slot, because their first slot is still being migrated. */
  private findImporters(selves: readonly NodeLine[], lines: readonly NodeLine[]): Address[] {
    const importers = new Set(selves.flatMap(({ moves }) => moves.map(({ peerId }) => peerId)));
    this.isMigrating = importers.size > 0;
    this.epochs = selves.map(({ configEpoch }) => configEpoch).join();
    for (const { id } of selves) importers.delete(id);
    return lines
      .filter(({ id, role, flags }) => importers.has(id) && role === 'primary' && !flags.includes('fail'))
      .map(({ host, port }) => this.addressOf(host, port));
  }

  /** Returns one object per address, so that addresses can be compared by identity. An unknown host is the seed's. */
  private addressOf(host: string, port: number): Address {
    const address = resolveUnknownHost({ host, port }, this.seed.host);
    const name = formatAddress(address);
    if (!this.addresses.has(name)) this.addresses.set(name, address);
    return this.addresses.get(name) as Address;
  }

  /** Returns a view for reading, in which each of `nodes` replaces a primary. It closes with this deployment. */
  through(nodes: readonly Address[]): Deployment {
    const view = new Deployment(this.location, true);
    Object.assign(view, { seed: this.seed, format: this.format, isCluster: this.isCluster, failure: this.failure });
    view.primaries = nodes.map(({ host, port }) => view.addressOf(host, port));
    for (const [slot, owner] of this.owners.entries())
      view.owners[slot] = view.primaries[this.primaries.indexOf(owner as Address)] ?? owner;
    this.views.push(view);
    return view;
  }

  ownerOf(slot: number): Address {
    return this.owners[slot] as Address;
  }

  /** The commands that await their replies from a node, which is given as host:port. */
  unanswered(name: string): Connection['unanswered'] {
    const links = this.opened.filter((link) => link.name === name).map((link) => link.unanswered);
    return {
      bytes: links.reduce((sum, { bytes }) => sum + bytes, 0),
      commands: links.reduce((sum, { commands }) => sum + commands, 0),
    };
  }

  /** A text that changes whenever a slot changes its owner. The epochs reveal a slot that has moved away and back. */
  get slotMap(): string {
    return this.owners
      .flatMap((owner, slot) => (owner === this.owners[slot - 1] ? [] : [slot, owner?.port, owner?.host]))
      .concat(this.epochs)
      .join();
  }

  /** The last slot of each range of a cluster's slots, and the index of its owner in `primaries`. */
  get slotOwners(): [lastSlot: number, owner: number][] {
    const { owners, primaries } = this;
    const ranges: [number, number][] = [];
    for (let slot = 0; this.isCluster && slot < SLOT_COUNT; slot++)
      if (owners[slot] !== owners[slot + 1]) ranges.push([slot, primaries.indexOf(this.ownerOf(slot))]);
    return ranges;
  }

  /** Returns the shared link to a node, with a database selected. */
  link(address: Address, database = 0): Promise<Connection> {
    const name = `${formatAddress(address)}/${database}`;
    if (!this.links.has(name)) this.links.set(name, this.openLink(address, database));
    return this.links.get(name) as Promise<Connection>;
  }

  private async openLink(address: Address, database: number): Promise<Connection> {
    if (this.failure !== null) throw this.failure;
    const link = await this.connect(address);
    link.onLost = (error) => (this.failure ??= error);
    this.opened.push(link);
    if (this.pingTimer === null) this.pingLater();
    await this.prepare?.(link);
    if (this.isReadOnly && this.isCluster) await link.ask('READONLY'); // if it fails, reads are redirected
    const selected = database === 0 ? null : await link.ask('SELECT', database);
    if (!(selected instanceof ReplyError)) return link;
    link.close();
    throw errorOf(`${link.name} refused SELECT ${database}`, selected);
  }

  /** Runs `prepare` on the open links, with one to each primary, and on every later link before its first use. */
  async prepareLinks(prepare: (link: Connection) => Promise<void>): Promise<void> {
    await Promise.all(this.primaries.map((primary) => this.link(primary)));
    this.prepare = prepare;
    await Promise.all(this.opened.filter(({ isLost }) => !isLost).map(prepare));
  }

  private pingLater(): void {
    if (this.failure !== null) return;
    this.pingTimer = this.host.after(PING_EVERY_MS, () => {
      // A lost link is reported through `failure`.
      for (const link of this.opened) if (link.unanswered.commands === 0) link.ask('PING').catch(() => {});
      this.pingLater();
    });
  }

  async hasDatabase(database: number): Promise<boolean> {
    try {
      await Promise.all(this.primaries.map((primary) => this.link(primary, database)));
      return true;
    } catch (error) {
      if (error instanceof Interrupted || !(error instanceof UserError)) throw error;
      return false;
    }
  }

  onPrimaries<T>(action: (link: Connection) => Promise<T>): Promise<T[]> {
    return Promise.all(this.primaries.map(async (primary) => action(await this.link(primary))));
  }

  /** Returns the open links to the primaries, for all databases. */
  async primaryLinks(): Promise<Connection[]> {
    const names = new Set(this.primaries.map(formatAddress));
    const links = await Promise.all([...this.links.values()].map((link) => link.catch(() => null)));
    return links.filter((link): link is Connection => link !== null && names.has(link.name));
  }

  /**
   * Runs a batch and returns one result per unit: its first error, or else its last reply.
   * Units may run in any order. Only a unit that the server has refused is sent again.
   */
  run(batch: Batch): Promise<Reply[]> {
    return this.execute(batch, false) as Promise<Reply[]>;
  }

  /** Like `run`, but large strings go to temporary files, which the caller must close. */
  runSpooling(batch: Batch): Promise<SpooledReply[]> {
    return this.execute(batch, true);
  }

  private async execute(batch: Batch, spools: boolean): Promise<SpooledReply[]> {
    const results = new Array<SpooledReply>(batch.slots.length);
    const asked = new Map<number, Address>();
    let units = batch.slots.map((_, unit) => unit);
    try {
      for (let attempt = 1; units.length > 0; attempt++) {
        if (attempt > 3) await sleep(this.host, RETRY_DELAY_MS);
        const sent = await Promise.allSettled(
          this.route(batch, units, asked).map((route) => this.send(batch, route, spools, results)),
        );
        for (const outcome of sent) if (outcome.status === 'rejected') throw outcome.reason;
        asked.clear();
        units = units.filter((unit) => this.mustRetry(results[unit], unit, asked, attempt));
      }
      return results;
    } catch (error) {
      releaseAll(results);
      throw error;
    }
  }

  private route(batch: Batch, units: number[], asked: ReadonlyMap<number, Address>): Route[] {
    if (!this.isCluster) return [{ address: this.primaries[0] as Address, units, isAsking: false }];
    const routes: Route[] = [];
    const byOwner = new Map<Address, Route>();
    for (const unit of units) {
      const importer = asked.get(unit);
      const address = importer ?? this.ownerOf(batch.slots[unit] as number);
      let route = importer === undefined ? byOwner.get(address) : undefined;
      if (route === undefined) routes.push((route = { address, units: [], isAsking: importer !== undefined }));
      if (importer === undefined) byOwner.set(address, route);
      route.units.push(unit);
    }
    return routes;
  }

  /** ASKING covers one command or one transaction, so a unit must not have several commands outside a transaction. */
  private async send(
    batch: Batch,
    { address, units, isAsking }: Route,
    spools: boolean,
    results: SpooledReply[],
  ): Promise<void> {
    const link = await this.link(address, batch.database);
    const bytes = isAsking ? Buffer.concat([ASKING, batch.bytesOf(units)]) : batch.bytesOf(units);
    let at = isAsking ? 1 : 0;
    const replies = await link.exchange(
      bytes,
      units.reduce((sum, unit) => sum + (batch.counts[unit] as number), at),
      spools,
    );
    for (const unit of units) {
      const count = batch.counts[unit] as number;
      const own = count === 1 ? null : replies.slice(at, at + count);
      results[unit] =
        own === null
          ? (replies[at] as SpooledReply)
          : (own.find((reply) => reply instanceof ReplyError) ?? (own.at(-1) as SpooledReply));
      at += count;
    }
  }

  private mustRetry(
    result: SpooledReply | undefined,
    unit: number,
    asked: Map<number, Address>,
    attempt: number,
  ): boolean {
    if (!(result instanceof ReplyError)) return false;
    const redirect = parseRedirect(result.text);
    if (redirect === null && !isTransient(result)) return false;
    if (attempt === MAX_ATTEMPTS || result.code === 'READONLY' || result.code === 'REDIRECT')
      throw new Interrupted(`${describeLocation(this.location)} replied: ${result.text}`);
    if (redirect === null) return true;
    const node = this.addressOf(redirect.to.host, redirect.to.port);
    this.hasNewOwner ||= !this.primaries.includes(node);
    if (redirect.kind === 'ASK') asked.set(unit, node);
    else this.owners[redirect.slot] = node;
    return true;
  }

  close(): void {
    this.failure ??= new Interrupted('The connections were closed.');
    this.pingTimer?.cancel();
    for (const view of this.views) view.close();
    for (const link of this.links.values()) link.then((open) => open.close()).catch(() => {});
  }
}

interface Route {
  readonly address: Address;
  readonly units: number[];
  readonly isAsking: boolean;
}
