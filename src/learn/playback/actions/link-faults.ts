/**
 * Tracks the faults on each directed network link. `Network` needs one `heal` call for every `cut` call, but a link in
 * the lab is simply cut or intact, so this class forwards only changes of that state.
 */
import type { Network } from '../../../sim/simulation/network.js';
import type { LinkFault } from '../types.js';

type Fault = Omit<LinkFault, 'from' | 'to'>;

const NO_FAULT: Fault = { isCut: false, delayMs: 0, lossShare: 0 };

export class LinkFaults {
  private readonly links = new Map<string, LinkFault>();

  constructor(private readonly network: Network) {}

  /** The links that have a fault. */
  get active(): LinkFault[] {
    return [...this.links.values()];
  }

  change(from: string, to: string, change: Partial<Fault>): void {
    const key = `${from}>${to}`;
    const before = this.links.get(key) ?? { from, to, ...NO_FAULT };
    const after = { ...before, ...change };
    if (after.isCut && !before.isCut) this.network.cut(from, to);
    if (!after.isCut && before.isCut) this.network.heal(from, to);
    this.network.delay(from, to, after.delayMs);
    this.network.lose(from, to, after.lossShare);
    const isHealthy = !after.isCut && after.delayMs === 0 && after.lossShare === 0;
    if (isHealthy) this.links.delete(key);
    else this.links.set(key, after);
  }
}
