/**
 * Repeats the survey of `sextet status` over connections that stay open. One survey starts from one node; this one
 * remembers the members, so that it outlasts any of them:
 *
 *   seeds ──▶ members ──▶ those that a member lists          a member is dropped once the others have forgotten it
 *     ▲          │
 *     └──────────┘ while no member is reachable
 */
import { formatAddress, resolveClusterPeer } from '../../parsers/address.js';
import { type Contact, contactAddress, isClustered, type SurveyedNode, surveyOf } from '../../admin/survey.js';
import type { Endpoint } from '../../client/access.js';
import { parseView, type View } from '../../parsers/topology.js';
import { judge } from '../../deploy/up/manager.js';
import { UserError } from '../../system/user-error.js';
import { type Listing, Member, type Reading } from './member.js';
import { type NameOf, namesFor } from './names.js';

/** Finds again the nodes that the user has named. Those of a data directory can change while it is down. */
export type Seeds = () => Promise<readonly Endpoint[]>;

export interface ObservedNode extends SurveyedNode, Omit<Reading, 'contact'> {
  readonly id: string;
  /** The short name on the page. */
  readonly name: string;
  readonly atMs: number;
}

export interface Observation {
  /** The Unix time at which the nodes were queried. */
  readonly atMs: number;
  /** False if there was a long pause before this observation, so that its changes have no known time or cause. */
  readonly isContinuous: boolean;
  readonly nodes: readonly ObservedNode[];
  readonly problems: readonly string[];
  readonly nameOf: NameOf;
}

const MAX_PAUSE_MS = 2_000;
const SEED_RETRY_MS = 2_000;
const MAX_REPEATS = 3;
/** The counters of CLUSTER INFO from which `events.ts` tells who has caused a change. */
const COUNTERS = /^cluster_stats_messages_(fail|auth)/;

export class Surveyor {
  readonly members = new Map<string, Member>();
  /** The IDs of former members. One that still runs must not be taken for the cluster. */
  private readonly left = new Set<string>();
  private fingerprint = '';
  private observedAt = 0;
  private nextSeedAt = 0;
  private isClosed = false;

  private constructor(private readonly seeds: Seeds) {}

  /** Rejects if none of the endpoints is an accessible cluster node. */
  static async begin(endpoints: readonly Endpoint[], seeds: Seeds): Promise<Surveyor> {
    const surveyor = new Surveyor(seeds);
    const visits = await Promise.all(endpoints.map(visit));
    for (const one of visits) if (typeof one !== 'string') surveyor.add(one.view.viewer, one.endpoint);
    if (surveyor.members.size === 0) throw new UserError(String(visits[0]));
    return surveyor;
  }

  /**
   * The nodes are not read at one instant, so a vote could show without its request. After a change they are therefore
   * read again, until two rounds agree.
   */
  async observe(): Promise<Observation> {
    const isContinuous = Date.now() - this.observedAt < MAX_PAUSE_MS;
    for (let round = 0; ; round++) {
      const atMs = Date.now();
      const readings = await this.readAll(!isContinuous && round === 0);
      const before = this.fingerprint;
      this.fingerprint = fingerprintOf(readings);
      if (this.fingerprint !== before && round < MAX_REPEATS) continue;
      if (readings.every(({ server }) => server.view === null)) void this.returnToSeeds();
      this.observedAt = Date.now();
      return { atMs, isContinuous, ...judged(readings, atMs) };
    }
  }

  close(): void {
    this.isClosed = true;
    for (const member of this.members.values()) member.close();
    this.members.clear();
  }

  private add(id: string, endpoint: Endpoint): Member {
    const member = this.members.get(id) ?? new Member(id, endpoint);
    if (!this.isClosed) this.members.set(id, member);
    return member;
  }

  private async readAll(mustWait: boolean): Promise<Reading[]> {
    const readings = new Map<Member, Reading>();
    for (;;) {
      const unread = [...this.members.values()].filter((member) => !readings.has(member));
      if (unread.length === 0) break;
      await Promise.all(unread.map(async (member) => readings.set(member, await member.read(mustWait))));
      for (const [id, listing] of listingsIn(readings)) {
        const address = resolveClusterPeer(listing.line, listing.by.address);
        this.add(id, { ...listing.by, address: { host: address.host, port: address.port } }).listing = listing;
      }
    }
    this.dropForgotten(readings);
    return [...this.members.values()].map((member) => readings.get(member)!);
  }

  /** A node that knows no other and has no slots has been reset, so its view says nothing about the cluster. */
  private dropForgotten(readings: ReadonlyMap<Member, Reading>): void {
    const views = [...readings.values()].flatMap(({ server: { view } }) => (view && isInCluster(view) ? view : []));
    for (const member of this.members.values()) {
      const others = views.filter(({ viewer }) => viewer !== member.id);
      if (member.listing === null || others.length === 0 || others.some(({ lines }) => lines.has(member.id))) continue;
      this.drop(member);
      this.left.add(member.id);
    }
  }

  private drop(member: Member): void {
    member.close();
    this.members.delete(member.id);
  }

  /** Finds a cluster that has come back on other ports, or has been created anew at a seed's address. */
  private async returnToSeeds(): Promise<void> {
    if (Date.now() < this.nextSeedAt) return;
    this.nextSeedAt = Number.POSITIVE_INFINITY;
    const endpoints = await this.seeds().catch((error: unknown) => {
      if (error instanceof UserError) return []; // the data directory is down, as the page already says
      throw error;
    });
    const found = (await Promise.all(endpoints.map(visit))).flatMap((one) =>
      typeof one !== 'string' && isInCluster(one.view) && !this.left.has(one.view.viewer) ? one : [],
    );
    for (const member of found.length > 0 ? this.members.values() : [])
      if (!found.some(({ view }) => view.lines.has(member.id))) this.drop(member);
    for (const { view, endpoint } of found) this.add(view.viewer, endpoint).endpoint = endpoint;
    this.nextSeedAt = Date.now() + SEED_RETRY_MS;
  }
}

/** Returns the view of a seed, or a sentence that says why it has none. */
async function visit(endpoint: Endpoint): Promise<{ endpoint: Endpoint; view: View } | string> {
  const contact = await contactAddress(endpoint, null);
  const { connection, failure } = contact;
  if (connection === null) return failure ?? '';
  try {
    if (!isClustered(contact)) return `${formatAddress(endpoint.address)} is not in cluster mode`;
    return { endpoint, view: parseView(await connection.text('CLUSTER', 'NODES')) };
  } catch (error) {
    if (error instanceof UserError) return error.message;
    throw error;
  } finally {
    connection.close();
  }
}

function isInCluster({ lines }: View): boolean {
  return [...lines.values()].some(({ flags, slots }) =>
    flags.includes('myself') ? slots.length > 0 : !flags.includes('handshake'),
  );
}

/** Returns a line about each node that another one lists. A node that is linked to it knows its present address. */
function listingsIn(readings: ReadonlyMap<Member, Reading>): Map<string, Listing> {
  const listings = new Map<string, Listing>();
  for (const [member, { server }] of readings)
    for (const line of server.view?.lines.values() ?? []) {
      if (line.id === member.id || line.flags.includes('handshake') || listings.get(line.id)?.line.linked) continue;
      listings.set(line.id, { line, by: member.endpoint });
    }
  return listings;
}

function fingerprintOf(readings: readonly Reading[]): string {
  return JSON.stringify(
    readings.map(({ server: { view, cluster } }) => [
      [...(view?.lines.values() ?? [])].map(({ flags }) => flags.join()),
      [...cluster].filter(([name]) => COUNTERS.test(name)),
    ]),
  );
}

/** Applies the judgment of `sextet status`. */
function judged(readings: readonly Reading[], atMs: number): Pick<Observation, 'nodes' | 'problems' | 'nameOf'> {
  const contacts: Contact[] = readings.map(({ contact }) => contact);
  const states = readings.flatMap(({ contact, server: { view, cluster, info } }) =>
    view === null ? [] : { name: contact.member.name, view, state: cluster.get('cluster_state') ?? null, info },
  );
  const { nodes, problems } = surveyOf(contacts, judge(states), false);
  const nameOf = namesFor(new Map(readings.map(({ contact, server }) => [contact.id!, server.address])));
  const observed = nodes.map((node, i) => {
    const { server, explained } = readings[i]!;
    return { ...node, id: node.id!, name: nameOf(node.id!), atMs, server, explained };
  });
  return { nodes: observed, problems, nameOf };
}
