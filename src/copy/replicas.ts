/** Chooses replicas from which to read a source, so that its primaries need not save a snapshot or serve a scan. */
import { type Address, formatAddress } from '../parsers/address.js';
import { type Fields, replicasOf } from '../parsers/info.js';
import { runningMsOf, sleep } from '../client/client-host.js';
import type { Connection } from '../client/connection.js';
import { UserError } from '../system/user-error.js';
import type { Deployment } from '../client/deployment.js';
import type { Job } from './job.js';
import { isResponsive } from './core/lineage.js';

const CATCH_UP = { everyMs: 20, atMostMs: 5000 };

/** Returns the nodes to read from. They have every write that the primaries had at the time of the call. */
export async function nodesToRead(source: Deployment, { prefersReplica, report }: Job): Promise<Deployment> {
  if (!prefersReplica) return source;
  const nodes = source.primaries.map(async (primary) => {
    const replica = await currentReplicaOf(source, primary);
    if (replica === null)
      report.noteOnce(`${formatAddress(primary)} has no replica that is in step. Reading from the primary instead.`);
    return replica ?? primary;
  });
  return source.through(await Promise.all(nodes));
}

async function currentReplicaOf(source: Deployment, primary: Address): Promise<Address | null> {
  const info = await (await source.link(primary)).info('replication');
  const hasCaughtUp = (replica: ReadonlyMap<string, string>): boolean =>
    replica.get('master_link_status') === 'up' &&
    replica.get('master_replid') === info.get('master_replid') &&
    Number(replica.get('master_repl_offset')) >= Number(info.get('master_repl_offset'));
  for (const { host, port } of replicasOf(info).filter(isResponsive)) {
    const address = { host, port };
    try {
      const link = await source.connect(address);
      if (await waitFor(link, hasCaughtUp).finally(() => link.close())) return address;
    } catch (error) {
      if (!(error instanceof UserError)) throw error; // otherwise, try the next replica
    }
  }
  return null;
}

async function waitFor(link: Connection, isReady: (replication: Fields) => boolean): Promise<boolean> {
  const deadline = runningMsOf(link.host) + CATCH_UP.atMostMs;
  while (!isReady(await link.info('replication'))) {
    if (runningMsOf(link.host) >= deadline) return false;
    await sleep(link.host, CATCH_UP.everyMs);
  }
  return true;
}
