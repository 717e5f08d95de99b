/**
 * Tracks the faults of each directed network link. The network counts nested cuts, whereas in the lab a link is simply
 * cut or not.
 */
import type { Network } from '../../simulation/network.js';
import type { WayPicture } from '../terms.js';

type Trouble = Omit<WayPicture, 'from' | 'to'>;

const WELL: Trouble = { isCut: false, delayMs: 0, lossShare: 0 };

export class Cables {
  private readonly ways = new Map<string, WayPicture>();

  constructor(private readonly network: Network) {}

  /** The links that have a fault. */
  get ailing(): WayPicture[] {
    return [...this.ways.values()];
  }

  change(from: string, to: string, change: Partial<Trouble>): void {
    const way = `${from}>${to}`;
    const before = this.ways.get(way) ?? { from, to, ...WELL };
    const after = { ...before, ...change };
    if (after.isCut && !before.isCut) this.network.cut(from, to);
    if (!after.isCut && before.isCut) this.network.heal(from, to);
    this.network.delay(from, to, after.delayMs);
    this.network.lose(from, to, after.lossShare);
    const isWell = !after.isCut && after.delayMs === 0 && after.lossShare === 0;
    if (isWell) this.ways.delete(way);
    else this.ways.set(way, after);
  }
}
