/** Checks that a target still has what it has acknowledged. An OK does not say that the key is there a moment later. */
import { describeTargetLoss, type Lineage, targetLossOf } from './core/lineage.js';
import { ReplyError } from '../resp/reply-parser.js';
import type { Deployment } from '../client/deployment.js';
import { Interrupted } from '../client/errors.js';
import { UserError } from '../system/user-error.js';
import type { Job, Report } from './job.js';
import { readStatuses } from './statuses.js';

const CHECK_EVERY_MS = 1000;
const WAIT_MS = 5000;

export class TargetGuard {
  private checkedAt: number;
  private latest: readonly Lineage[];

  private constructor(
    private readonly target: Deployment,
    private readonly job: Job,
    private readonly first: readonly Lineage[],
  ) {
    this.latest = first;
    this.checkedAt = target.host.monotonicMs();
  }

  /** Must be called before the first write. */
  static async start(target: Deployment, job: Job): Promise<TargetGuard> {
    return new TargetGuard(target, job, await readStatuses(target));
  }

  /** Stops a long copy early, because each eviction may also take one of the target's own keys. */
  async checkIfDue(): Promise<void> {
    if (this.target.host.monotonicMs() - this.checkedAt >= CHECK_EVERY_MS) await this.check();
  }

  /** Must be called after the last write. The nodes that took the writes are asked first, and then their successors. */
  async finish(): Promise<void> {
    const { report } = this.job;
    await this.check();
    if (!(await waitForReplicas(this.target, [...this.first, ...this.latest], report)))
      report.note('Some replica of the target has not confirmed the keys. A failover now could lose the last of them.');
    await this.target.refresh();
    await this.check();
  }

  private async check(): Promise<void> {
    this.checkedAt = this.target.host.monotonicMs();
    const now = await readStatuses(this.target);
    const loss = targetLossOf(this.latest, now);
    this.latest = now;
    if (loss === null) return;
    await this.job.onTargetLoss?.(loss);
    throw new (loss.why === 'evicted' ? UserError : Interrupted)(describeTargetLoss(loss));
  }
}

/** Returns true once as many replicas as `primaries` report have every write. WAIT covers one connection's writes. */
export async function waitForReplicas(
  target: Deployment,
  primaries: readonly Lineage[],
  report: Report,
): Promise<boolean> {
  const confirmed = (await target.primaryLinks()).map(async (link) => {
    const wanted = Math.max(0, ...primaries.filter(({ address }) => address === link.name).map((one) => one.replicas));
    const reply = wanted === 0 ? 0 : await link.ask('WAIT', wanted, WAIT_MS);
    if (!(reply instanceof ReplyError)) return Number(reply) >= wanted;
    if (!/^NOPERM|unknown command/.test(reply.text)) return false;
    report.noteOnce('The target refuses WAIT, so it cannot be checked that its replicas have the keys.');
    return true;
  });
  const isConfirmed = !(await Promise.all(confirmed)).includes(false);
  if (target.failure !== null) throw target.failure;
  return isConfirmed;
}
