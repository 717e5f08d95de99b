/** Moves slots for `rebalance` and `remove-node`: prints the plan, shows a progress bar and stops cleanly on Ctrl-C. */
import { waitForAgreement } from '../../tools/admin/operations.js';
import type { Transfer } from '../../tools/admin/rebalance-plan.js';
import { openTransfersOf, ownersOf, type Primary, runTransfers } from '../../tools/admin/reshard.js';
import { isReachable, type Survey, type Target, withSurvey } from '../../tools/admin/survey.js';
import { formatRanges, rangesOf } from '../../tools/plan.js';
import { counted } from '../../tools/user-error.js';
import { catchStopSignals } from '../cluster/stop-request.js';
import type { Terminal } from '../terminal.js';

export class SlotMover {
  private signal: AbortSignal | null = null;

  constructor(
    private readonly target: Target,
    private readonly terminal: Terminal,
    private readonly isDryRun = false,
  ) {}

  /** Completes the migrations that an interrupted command left open. */
  async finishOpenSlots(): Promise<number> {
    return this.move((survey) => {
      const open = openTransfersOf(ownersOf(survey));
      if (open.length > 0) this.terminal.print('An earlier migration was interrupted. Its open slots move first:');
      return open;
    });
  }

  /** Performs the transfers that `plan` returns. Returns the number of slots in them. */
  move(plan: (survey: Survey) => readonly Transfer<Primary>[]): Promise<number> {
    const { terminal } = this;
    return withSurvey(this.target, async (survey) => {
      const transfers = plan(survey);
      for (const { from, to, slots } of transfers) {
        const count = counted(slots.length, 'slot', 'slots');
        terminal.print(`  ${from.member.name} → ${to.member.name}: ${count} (${formatRanges(rangesOf(slots))})`);
      }
      if (transfers.length > 0 && !this.isDryRun) {
        await waitForAgreement(survey.nodes.filter(isReachable), { mustBeUp: true });
        this.signal ??= catchStopSignals().signal;
        const { signal } = this;
        await terminal.withProgress((progress) =>
          runTransfers(survey, transfers, {
            signal,
            onProgress: (count, total) => progress.bar('moving slots', count, total),
          }),
        );
      }
      return transfers.reduce((sum, { slots }) => sum + slots.length, 0);
    });
  }
}
