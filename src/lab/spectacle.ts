/** The interface between the page and a cluster, which is either simulated in a worker or live. */
import type { Answer, Deed, DeedKind, PacketPicture, Plot, Question, View } from '../sim/playback/terms.js';

export interface Abilities {
  /** Whether time can be paused, stepped and rewound. */
  readonly time: boolean;
  readonly packets: boolean;
  readonly deeds: readonly DeedKind[];
}

export interface Spectacle {
  readonly abilities: Abilities;
  open(plot: Plot): Promise<void>;
  /** Returns the view at a time, simulating up to it if necessary. */
  look(atMs: number): Promise<View>;
  /** Returns the time of the next event or heartbeat. */
  next(afterMs: number, what: 'event' | 'heartbeat'): Promise<number>;
  /** Applies an action and discards everything after it. Returns the updated scenario. */
  act(atMs: number, deed: Deed): Promise<Plot>;
  packet(id: number): Promise<PacketPicture | null>;
  ask(atMs: number, question: Question): Promise<Answer | null>;
  /** Returns the checksum of the run up to a time. It is the same on every platform. */
  checksum(atMs: number): Promise<string>;
}
