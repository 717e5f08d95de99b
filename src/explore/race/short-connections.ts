/**
 * Finds a peer to which the application connects too briefly for the observer, such as for one Redis command.
 *
 * Linux lists a closed connection for a minute, but without its owner. So the timing has to tell the application from
 * another program, whose connections may come at an interval or in bursts:
 *
 *    a request    the same request    a pause    the same request    a pause
 *    connection   connection          none       connection          none
 *
 * Keys expire in the pauses, which would hide races, so this check ends before the search begins.
 */
import { until } from '../../system/wait.js';
import { addressOf } from './peers.js';
import { type Peer, recordConnections } from './sockets.js';

const SENDS = 3;
const PAUSE = { everyMs: 100, atMostMs: 1500 };

/** Follows the first sends of one request. */
export class ShortConnections {
  private sends = 0;
  private suspects: Peer[] | null = null;

  constructor(
    private readonly isOfInterest: (peer: Peer) => boolean,
    private readonly onPeer: (peer: Peer) => void,
  ) {}

  async follow<T>(send: () => Promise<T>): Promise<T> {
    const isLast = ++this.sends === SENDS;
    if (isLast) await this.excludeOtherPrograms();
    if (this.sends > SENDS || this.suspects?.length === 0) return send();
    const newEnds = recordConnections();
    const response = await send();
    const ends = newEnds();
    this.suspects = this.suspects?.filter((peer) => includes(ends, peer)) ?? ends;
    if (!isLast) return response;
    await this.excludeOtherPrograms();
    this.suspects.forEach(this.onPeer);
    return response;
  }

  private async excludeOtherPrograms(): Promise<void> {
    this.suspects = this.suspects?.filter(this.isOfInterest) ?? [];
    if (this.suspects.length === 0) return;
    const newEnds = recordConnections();
    await until(async () => {
      const ends = newEnds();
      this.suspects = this.suspects!.filter((peer) => !includes(ends, peer));
      return this.suspects.length === 0 || null;
    }, PAUSE);
  }
}

function includes(peers: readonly Peer[], peer: Peer): boolean {
  return peers.some((each) => addressOf(each) === addressOf(peer));
}
