/**
 * `sextet status --watch`: polls the cluster status and prints changes.
 *
 *    terminal   redraws the full view on the alternate screen, and prints the last view on exit
 *    pipe       prints a timestamped line for each change
 *    --json     prints a JSON object for each change
 */
import { formatRanges } from '../../slots/role-plan.js';
import { pause } from '../../system/wait.js';
import { nameOf, type NodeRow } from './cluster-table.js';
import { headlineOf, type Status } from './status-report.js';
import type { Terminal } from '../../terminal/terminal.js';
import { catchStopSignals } from '../../terminal/stop-request.js';

export interface StatusFormatters {
  full(statuses: readonly Status[]): string;
  /** Formats the statuses as JSON. Null unless --json was given. */
  readonly json: ((statuses: readonly Status[]) => string) | null;
}

const POLL_MS = 500;

/** Shows the status of each deployment until Ctrl-C, and returns the last ones. */
export async function watch(
  read: () => Promise<Status[]>,
  terminal: Terminal,
  formatters: StatusFormatters,
): Promise<Status[]> {
  const { signal } = catchStopSignals();
  const aborted = new Promise((resolve) => signal.addEventListener('abort', resolve, { once: true }));
  const redraws = terminal.isTTY && formatters.json === null;
  let before: Status[] = [];
  let lastOutput = '';
  let last = await read(); // call before switching screens, because this throws if there is no cluster
  if (redraws) terminal.openScreen();
  try {
    while (!signal.aborted && !terminal.isStdoutClosed) {
      const text = formatters.json?.(last) ?? formatters.full(last);
      // Usage figures change all the time, so only the redrawn view follows them.
      if (redraws ? text !== lastOutput : last.map(linesOf).join() !== before.map(linesOf).join()) {
        const changes = last.flatMap((status, i) => changedLines(status, before[i] ?? null));
        if (redraws) terminal.redraw(`${text}\n\n  Press Ctrl-C to stop watching. The nodes keep running.`);
        else terminal.print(formatters.json ? text : changes.join('\n'));
        lastOutput = text;
        before = last;
      }
      await Promise.race([pause(POLL_MS), aborted]);
      if (!signal.aborted) last = await read();
    }
  } finally {
    if (redraws) terminal.closeScreen();
  }
  if (redraws) terminal.print(formatters.full(last));
  return last;
}

/** Returns the status lines that differ from `before`, each with a timestamp. Returns all lines if `before` is null. */
export function changedLines(status: Status, before: Status | null): string[] {
  const nodes = linesOf(status);
  const earlier = before === null ? [] : linesOf(before);
  const time = new Date().toTimeString().slice(0, 8);
  return nodes.filter((line) => !earlier.includes(line)).map((line) => `${time} ${line}`);
}

function linesOf(status: Status): string[] {
  const unreachable = status.nodes.filter(({ line }) => line === null).map(({ member }) => `${member.name} `);
  const others = status.problems.filter((problem) => !unreachable.some((name) => problem.startsWith(name)));
  return [headlineOf(status), ...status.nodes.map((node) => describe(node, status)), ...others];
}

function describe({ member, line, isPaused }: NodeRow, { nodes, isStandalone }: Status): string {
  const label = `${member.name} on port ${member.port}:`;
  if (line === null) return `${label} ${isPaused ? 'paused' : 'unreachable'}`;
  if (line.role === 'replica') return `${label} replica of ${nameOf(line.primaryId, nodes)}`;
  if (isStandalone) return `${label} primary`;
  return `${label} primary of ${line.slots.length === 0 ? 'no slots' : formatRanges(line.slots)}`;
}
