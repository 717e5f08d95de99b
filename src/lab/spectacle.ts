/**
 * A show as the page has it, wherever it runs: in a worker of this tab, or at the other end of a connection to real
 * servers. The page knows nothing else of either.
 */
import type { Answer, Deed, DeedKind, PacketPicture, Plot, Question, View } from '../sim/playback/terms.js';

export interface Abilities {
  /** Whether there is another moment than now. */
  readonly time: boolean;
  readonly packets: boolean;
  readonly deeds: readonly DeedKind[];
}

export interface Spectacle {
  readonly abilities: Abilities;
  open(plot: Plot): Promise<void>;
  /** The picture of a moment; runs on to it if nobody has been there yet. */
  look(atMs: number): Promise<View>;
  /** The next moment at which something happens: any event, or a heartbeat that is sent. */
  next(afterMs: number, what: 'event' | 'heartbeat'): Promise<number>;
  /** Does something at a moment. The future that was known is void; returns what the run follows from now. */
  act(atMs: number, deed: Deed): Promise<Plot>;
  packet(id: number): Promise<PacketPicture | null>;
  ask(atMs: number, question: Question): Promise<Answer | null>;
  /** Checksum of the run until a moment: the same for the same plot everywhere. */
  checksum(atMs: number): Promise<string>;
}
