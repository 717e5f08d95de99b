/**
 * The faults that change a cluster. The application waits during each change (run.ts), and no key expires.
 *
 *   failover     run ▸ replicate ▸ promote a replica ▸ close the old primary's connections
 *   lost-write   cut replication ▸ run ▸ promote a replica ▸ reply ▸ close the old primary's connections
 *   migration    move the keys ▸ run, which gives ASK ▸ assign the slot ▸ reply
 *
 * The old primary becomes a replica at once, like one that restarts after a crash. Each change is reversed afterwards,
 * because `restore` would otherwise restart all nodes.
 */
import { CRON_MS } from '../node/connections/resp-server.js';
import { slotOf } from '../embed/cluster.js';
import { viewOf } from '../embed/cluster-report.js';
import type { EmbeddedCluster, EmbeddedNode } from '../embed/in-process/cluster.js';
import { linkOf } from '../faults/disturbed-node.js';
import type { SeenCommand } from './commands.js';
import type { Injector, Site } from './run.js';
import type { Target } from './target.js';

export const NO_REPLICAS = 'needs a cluster with replicas';
export const FIXED_LAYOUT = 'needs a cluster whose primary can change';
export const ONE_PRIMARY = 'needs a cluster with two primaries or more';

export function failover({ cluster }: Target): Injector | string {
  if (!cluster?.nodes.some(({ role }) => role === 'replica')) return NO_REPLICAS;
  if (cluster.hasFixedLayout) return FIXED_LAYOUT;
  return {
    appliesTo: (command) => shardOf(cluster, command).replicas.length > 0,
    inject(site) {
      const { primary, replicas } = shardOf(cluster, site.command);
      const replace = (): Promise<void> => promote(cluster, replicas[0]!, primary);
      if (!site.command.mayBlock) site.node.loseEarlierReplies();
      site.node.endAtReply(site.client, 'discard', () => failPrimary(cluster, site, replace));
      return true;
    },
  };
}

export function lostWrite({ cluster }: Target): Injector | string {
  if (!cluster?.nodes.some(({ role }) => role === 'replica')) return NO_REPLICAS;
  if (cluster.hasFixedLayout) return FIXED_LAYOUT;
  return {
    // A durable primary would be replaced while a blocking command is still waiting, before it has written anything.
    appliesTo: (command) =>
      command.mayWrite && !(command.mayBlock && cluster.isDurable) && shardOf(cluster, command).replicas.length > 0,
    inject(site) {
      const { run, node, client } = site;
      const { primary, replicas } = shardOf(cluster, site.command);
      const fail = (): void =>
        failPrimary(cluster, site, async () => {
          if (cluster.isDurable) await cluster.waitFor(() => replicas.some(({ role }) => role === 'primary'));
          else await replicas[0]!.write([['CLUSTER', 'FAILOVER', 'TAKEOVER']]);
          cluster.heal();
          await cluster.settle();
        });
      run.change(async () => {
        await cluster.untilReplicated(primary);
        if (cluster.isDurable) {
          // The primary withholds its reply, and only an election can replace it.
          cluster.partition([primary]);
          run.resume(site, () => node.endAtReply(client, 'send'));
          return fail();
        }
        for (const replica of replicas) cluster.cut(replica, primary);
        run.resume(site, () => node.endAtReply(client, 'send', fail));
      });
      return run.postpone(site);
    },
  };
}

export function migration({ cluster }: Target): Injector | string {
  if (cluster === null || cluster.primaries.length < 2) return ONE_PRIMARY;
  if (cluster.isDurable && cluster.primaries[0]?.instance?.node.profile.slotMigration === null)
    return "needs compat: 'redis-8' or 'valkey-9' under durability: 'quorum'";
  return {
    appliesTo: ({ key }) => key !== null,
    inject(site) {
      const key = site.command.key!;
      change(cluster, site, [linkOf(site.client).hold()], async () => {
        const source = cluster.primaryOf(key);
        const target = await targetFor(cluster, key);
        site.run.undo = () => cluster.moveSlot(key, source);
        if (!cluster.isDurable) {
          await cluster.halfMoveSlot(key, target);
          await cluster.administration.moveKeys(slotOf(key), cluster.primaryOf(key), target);
          site.run.resume(site);
        }
        await cluster.moveSlot(key, target);
        await cluster.advance(CRON_MS); // redirects the blocked clients, even on a manual clock
      });
      return site.run.postpone(site);
    },
  };
}

export function shardOf(
  cluster: EmbeddedCluster,
  { port }: SeenCommand,
): { primary: EmbeddedNode; replicas: EmbeddedNode[] } {
  const primary = cluster.nodes.find((node) => node.port === port)!;
  return { primary, replicas: cluster.replicasOf(primary).filter(({ isActive }) => isActive) };
}

/** `releases` end the holds on the connections that must not notice the change before it is complete. */
function change(cluster: EmbeddedCluster, { run }: Site, releases: (() => void)[], work: () => Promise<void>): void {
  run.change(
    async () => {
      run.isInjected = cluster.clock.keepsWallTime = true;
      await work().finally(() => (cluster.clock.keepsWallTime = false));
    },
    () => {
      for (const release of releases) release();
    },
  );
}

/** The clients are closed first, because a primary that has crashed sends no redirection to its blocked clients. */
function failPrimary(cluster: EmbeddedCluster, site: Site, replace: () => Promise<void>): void {
  const { primary } = shardOf(cluster, site.command);
  const clients = site.node.applications;
  const releases = clients.map((client) => linkOf(client).hold());
  change(cluster, site, releases, async () => {
    for (const client of clients) if (!client.gone) site.node.close(client);
    await replace();
    site.run.undo = () => failBack(cluster, primary);
  });
}

/** Promotes a former primary, which is now a replica. */
export async function failBack(cluster: EmbeddedCluster, former: EmbeddedNode): Promise<void> {
  const promoted = cluster.nodes.find(({ id }) => id === former.primaryId)!;
  await promote(cluster, former, promoted);
  // A connection that has sent READONLY gets no MOVED for a script, so its client would never notice the change.
  await promoted.dropConnections();
}

/** TAKEOVER needs no votes, which a primary grants to a shard only once in two node timeouts. */
async function promote(cluster: EmbeddedCluster, replica: EmbeddedNode, primary: EmbeddedNode): Promise<void> {
  if (cluster.isDurable) return cluster.failover(replica);
  await cluster.untilReplicated(primary);
  await replica.write([['CLUSTER', 'FAILOVER', 'TAKEOVER']]);
  await cluster.settle();
}

/** A slot that the test has half moved goes to the node that is already importing it. */
export async function targetFor(cluster: EmbeddedCluster, key: Buffer): Promise<EmbeddedNode> {
  const source = cluster.primaryOf(key);
  const open = (await viewOf(source)).get(source.id)?.moves.find(({ slot }) => slot === slotOf(key));
  const others = cluster.primaries.filter((each) => each !== source);
  return others.find(({ id }) => id === open?.peerId) ?? others[0]!;
}
