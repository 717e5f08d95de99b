/** What `explorePairs` and `sextet race` each give to the search of pairs. */
import type { Driver, Wording } from '../driver.js';
import type { Tables } from './conflicts.js';
import type { Change } from './contents.js';
import type { Stored } from './stores.js';

export interface Seen {
  hasUsedRedis: boolean;
  /** True once an action has overtaken another, or has sent a command behind one of the other. */
  hasOverlapped: boolean;
}

export interface PairCaller {
  readonly wording: Wording & Record<'scope' | 'onlyOption' | 'ifUnchanged' | 'ifWrongValue', string>;
  /** If false, the parts of the state that vary are left out, and the counts of rows and keys belong to the state. */
  readonly hasExactState: boolean;
  readonly resetsDatabase?: boolean;
  /** Reads the sizes of the tables, and the rows that differ from those before the run. */
  readonly rows?: { counts(): Promise<Stored[]>; changes(): Promise<Change[]> } | null;
  /** Set if the search sees every store, so that it can skip the pairs that share no data. */
  readonly tables?: Tables | undefined;
  /** Shows a result in one line. */
  show?(result: unknown): string;
  /** More words for what an action does, such as its method and path. */
  describe?(name: string): string;
  /** A sentence for each action that has never succeeded, by its name. */
  neverSucceeded?(): Map<string, string>;
  notes?(): string[];
  /** Advances the sequences of the database, which shows the fields that come from them. */
  readonly skipIds?: ((count: number) => Promise<void>) | undefined;
  blindSpots?(seen: Readonly<Seen>): string[];
  onPair?(name: string, progress: { done: number; total: number; failed: number }): void;
  onRun?(position: string): void;
  readonly watch?: Driver['watch'];
}
