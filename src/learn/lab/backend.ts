/** The interface between the page and a cluster, which is either simulated in a worker or live. */
import type { Answer, Action, ActionKind, PacketDetails, Scenario, Question, View } from '../playback/types.js';

export interface Capabilities {
  /** True if playback can be paused, stepped and rewound. */
  readonly time: boolean;
  readonly packets: boolean;
  readonly actions: readonly ActionKind[];
}

export interface Backend {
  readonly capabilities: Capabilities;
  open(scenario: Scenario): Promise<void>;
  /** Returns the snapshot and new marks at `atMs`, simulating up to that time if necessary. */
  view(atMs: number): Promise<View>;
  /** Returns the time of the next event or heartbeat. */
  next(afterMs: number, what: 'event' | 'heartbeat'): Promise<number>;
  /** Applies an action at `atMs` and discards the part of the run after that time. Returns the updated scenario. */
  act(atMs: number, action: Action): Promise<Scenario>;
  packet(id: number): Promise<PacketDetails | null>;
  ask(atMs: number, question: Question): Promise<Answer | null>;
  /** Returns the run's checksum at `atMs`. The checksum is the same on every platform. */
  checksum(atMs: number): Promise<string>;
}
