/** Reads the status of each primary of a deployment, in the order of `deployment.primaries`. */
import { type Fields, hasKeyspaceSection, parseInfo } from '../parsers/info.js';
import { type NodeStatus, statusOf } from './core/lineage.js';
import { totalKeys } from '../client/databases.js';
import type { Deployment } from '../client/deployment.js';

/** The fields of a status that may be a second old. */
const STEADY_FIELDS = /^(run_id|maxmemory|maxmemory_policy|shutdown_in_milliseconds|db\d+)$/;

export function readStatuses(deployment: Deployment): Promise<NodeStatus[]> {
  return new StatusReader(deployment, []).read(true);
}

/** A follower asks in every round, and a whole INFO would cost a server more than the round itself. */
export class StatusReader {
  private readonly latest = new Map<string, Fields>();

  /** `volatile` are the sections of INFO that must be current in every status. */
  constructor(
    private readonly deployment: Deployment,
    private readonly volatile: readonly string[],
  ) {}

  /** Unless `isFull`, the other sections come from an earlier call. */
  read(isFull: boolean): Promise<NodeStatus[]> {
    let total: Promise<number> | null = null;
    return this.deployment.onPrimaries(async (link) => {
      const earlier = isFull ? undefined : this.latest.get(link.name);
      if (earlier === undefined) {
        const text = await link.text('INFO', 'default');
        // A status only says whether there are keys, and only for all primaries together does that matter.
        const keyspace = hasKeyspaceSection(text) ? '' : `\ndb0:keys=${await (total ??= totalKeys(this.deployment))}`;
        const info = parseInfo(text + keyspace);
        this.latest.set(link.name, new Map([...info].filter(([name]) => STEADY_FIELDS.test(name))));
        return statusOf(link.name, info);
      }
      const sections = await Promise.all(this.volatile.map((section) => link.info(section)));
      return statusOf(link.name, new Map([earlier, ...sections].flatMap((fields) => [...fields])));
    });
  }
}
