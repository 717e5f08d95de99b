/** The actions on processes, which `sextet node` and `sextet fault` share. */
import { LOCALHOST } from '../../deploy/ports.js';
import type { RestartOptions } from '../../faults/words.js';
import type { NodeAction } from '../../deploy/running/node-control.js';
import { UsageError } from '../../terminal/subcommand.js';
import type { FaultTarget } from './targets.js';

const RESULTS: Record<NodeAction, readonly [changed: string, unchanged: string]> = {
  stop: ['Stopped', 'is not running'],
  kill: ['Killed', 'is not running'],
  start: ['Started', 'is already running'],
  pause: ['Paused', 'is already paused'],
  resume: ['Resumed', 'is not paused'],
};

/** Returns one line of output for each node. */
export async function actOnNodes(
  target: FaultTarget,
  action: NodeAction | 'restart',
  names: readonly string[],
  { forMs = null, ...change }: RestartOptions & { readonly forMs?: number | null } = {},
): Promise<string[]> {
  if (action === 'restart') {
    if ((change.port ?? change.host) !== undefined && names.length > 1)
      throw new UsageError('--port and --host apply to exactly one node');
    const like = change.like === undefined ? '' : `, like ${change.like}`;
    const where = (host: string): string => ([LOCALHOST, 'localhost'].includes(host) ? 'port ' : `${host}:`);
    const restarted = await target.restart(names, change);
    return restarted.map(({ name, host, port }) => `Restarted ${name} on ${where(host)}${port}${like}.`);
  }
  const changed = await target.control(action, names, forMs);
  const [verb, state] = RESULTS[action];
  return names.map((name) => {
    const label = `${name} on port ${target.nodes.find((node) => node.name === name)?.port}`;
    return changed.includes(name) ? `${verb} ${label}.` : `${label} ${state}.`;
  });
}
