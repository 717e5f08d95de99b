/**
 * The faults that take real time, so that the application uses up its retries. Each begins before its command runs.
 *
 *   restart        save ▸ stop ┄ refused ┄ start ┄ CLUSTERDOWN, in a cluster ┄
 *   dead-primary   replicate ▸ stop ┄ refused, and MOVED to the dead node ┄ FAIL ┄ CLUSTERDOWN ┄ promote a replica
 *   open-slot      open the slot ▸ move one of several keys ┄ ASK and TRYAGAIN ┄ complete the migration
 *
 * The application runs during each ┄, and waits during the steps. Once the function has ended, a ┄ takes no time.
 */
import { CRON_MS } from '../node/connections/resp-server.js';
import { slotOf } from '../embed/cluster.js';
import type { EmbeddedCluster, EmbeddedNode } from '../embed/in-process/cluster.js';
import type { InProcessNode } from '../embed/in-process/node.js';
import type { EmbeddedServer } from '../embed/in-process/server.js';
import { FIXED_LAYOUT, failBack, NO_REPLICAS, ONE_PRIMARY, shardOf, targetFor } from './cluster-faults.js';
import type { Injector, Run, Site } from './run.js';
import type { Target } from './target.js';

/** Outlasts the first reconnection attempts of common clients. */
const RESTART_MS = 300;
/** A primary refuses keys for this long after its start (Redis: CLUSTER_WRITABLE_DELAY). */
const WRITABLE_DELAY_MS = 2000;
/** Replaces the default node timeout of 15 s. The default retries of ioredis end sooner than either. */
const DETECTION_MS = 3000;
/** The least time between FAIL and a replica's request for votes (Redis: clusterHandleSlaveFailover). */
const ELECTION_MS = 500;
/** Also outlasts the default retries, as the migration of a slot with many or large keys does. */
const OPEN_SLOT_MS = 3000;

/** Work on the servers, or a number of milliseconds for which the application runs. */
type Step = (() => Promise<void>) | number;

export function restart(target: Target): Injector {
  const { cluster } = target;
  const serverOf = (node: InProcessNode): EmbeddedServer =>
    target.servers.find(({ context }) => context === node.host.context)!;
  const restartFor = (downMs: number, run: Run, server: EmbeddedServer): Promise<void> => {
    const stop = async (): Promise<void> => {
      await server.withAdminConnection((runner) => runner.execute(['SAVE']));
      server.kill();
    };
    const steps: Step[] = [stop, downMs, () => server.start()];
    if (cluster !== null) steps.push(WRITABLE_DELAY_MS, () => cluster.settle());
    run.undo = async () => {}; // the clients still have to recover
    return perform(target, run, steps, { stopsNode: true });
  };
  return {
    lastsMs: RESTART_MS + (cluster === null ? 0 : WRITABLE_DELAY_MS),
    appliesTo: () => true,
    inject: (site) => begin(site, restartFor(RESTART_MS, site.run, serverOf(site.node))),
    injectAtStart(run, { node, afterMs }) {
      target.checkOwned();
      const server = serverOf(node);
      // The node stops only at the end. A function that begins with `command()` would otherwise wait out the fault.
      server.instance?.refuseClients();
      // A server cannot see a refused connection, so the time must cover a slow start of the application.
      run.refusesMs = 2 * afterMs + RESTART_MS;
      run.faultMs += 2 * afterMs;
      run.beginLasting(run.elapse(run.refusesMs).then(() => restartFor(0, run, server)));
    },
  };
}

export function deadPrimary(target: Target): Injector | string {
  const { cluster } = target;
  if (!cluster?.nodes.some(({ role }) => role === 'replica')) return NO_REPLICAS;
  if (cluster.hasFixedLayout) return FIXED_LAYOUT;
  if (cluster.primaries.length < 3) return 'needs a cluster with three primaries or more, to elect a replica';
  const detectionMs = cluster.configuredNodeTimeoutMs ?? DETECTION_MS;
  return {
    lastsMs: detectionMs + ELECTION_MS,
    appliesTo: (command) => shardOf(cluster, command).replicas.length > 0,
    inject(site) {
      const { primary, replicas } = shardOf(cluster, site.command);
      const stop = async (): Promise<void> => {
        await cluster.untilReplicated(primary);
        primary.kill();
      };
      const detect = (): Promise<void> => cluster.waitFor(() => replicas[0]!.hasMarkedFailed(primary.id));
      site.run.undo = async () => {
        await primary.start();
        await cluster.settle();
        await failBack(cluster, primary);
      };
      const steps = [stop, detectionMs, detect, ELECTION_MS, () => promoteOne(cluster, replicas)];
      return begin(site, perform(target, site.run, steps, { stopsNode: true }));
    },
  };
}

/** An election may have ended already. If not, it can take minutes, because of the votes of the previous case. */
async function promoteOne(cluster: EmbeddedCluster, replicas: readonly EmbeddedNode[]): Promise<void> {
  const isElected = (): boolean => replicas.some(({ role }) => role === 'primary');
  if (cluster.isDurable) await cluster.waitFor(isElected);
  else if (!isElected())
    await replicas[0]!.write([['CLUSTER', 'FAILOVER', 'TAKEOVER']]).catch((error) => {
      if (!isElected()) throw error;
    });
  await cluster.settle();
}

export function openSlot(target: Target): Injector | string {
  const { cluster } = target;
  if (cluster === null || cluster.primaries.length < 2) return ONE_PRIMARY;
  if (cluster.isDurable) return "needs a cluster without durability: 'quorum', under which a slot moves in one step";
  return {
    lastsMs: OPEN_SLOT_MS,
    appliesTo: ({ key }) => key !== null,
    inject(site) {
      const { run, node, client, request } = site;
      const key = site.command.key!;
      const from = cluster.primaryOf(key);
      let to = from;
      const keys = [request, ...(client.transaction?.queued ?? [])].flatMap((each) => node.keysOf(each));
      // A single key stays, because only the source refuses a script's access to a key that it lacks.
      const hasSeveralKeys = keys.some((each) => !key.equals(each));
      const open = async (): Promise<void> => {
        to = await targetFor(cluster, key);
        await cluster.halfMoveSlot(key, to);
        if (hasSeveralKeys) await cluster.administration.moveKeys(slotOf(key), cluster.primaryOf(key), to, [key]);
        run.resume(site);
      };
      const complete = async (): Promise<void> => {
        await cluster.moveSlot(key, to);
        await cluster.advance(CRON_MS); // redirects the blocked clients, even on a manual clock
      };
      run.undo = () => cluster.moveSlot(key, from);
      return begin(site, perform(target, run, [open, OPEN_SLOT_MS, complete], { stopsNode: false }));
    },
  };
}

function begin(site: Site, fault: Promise<void>): false {
  site.run.beginLasting(fault);
  return site.run.postpone(site);
}

function perform(target: Target, run: Run, steps: Step[], { stopsNode }: { stopsNode: boolean }): Promise<void> {
  const { clock } = target.servers[0]!.context;
  const change = async (work: () => Promise<void>): Promise<void> => {
    target.checkOwned();
    clock.keepsWallTime = true;
    await work().finally(() => (clock.keepsWallTime = false));
  };
  const performAll = async (): Promise<void> => {
    for (const step of steps) {
      if (typeof step === 'number') await run.elapse(step);
      else await run.changeAndWait(() => change(step));
    }
  };
  const done = performAll().finally(() => target.setLastingFault(null));
  target.setLastingFault({ stopsNode, ended: done.catch(() => {}) });
  return done;
}
