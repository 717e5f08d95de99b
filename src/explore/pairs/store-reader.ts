/** Reads Redis and the caller's tables in each run, without what the user ignores, and remembers what it left out. */
import { Glob } from '../../base/glob.js';
import { escapeControls } from '../../base/text.js';
import { listNames } from '../report.js';
import { Target } from '../target.js';
import type { PairCaller } from './caller.js';
import { type Item, itemsOf, MAX_PARTS } from './contents.js';
import { StoredKeys } from './stored-keys.js';
import type { Stored } from './stores.js';

export class StoreReader {
  private readonly leftOut = { gaps: new Set<string>(), harmless: new Set<string>() };
  private readonly globs: readonly Glob[];
  private readonly keys: readonly StoredKeys[];

  constructor(
    target: unknown,
    private readonly rows: PairCaller['rows'],
    private readonly ignored: readonly string[],
    isStrict: boolean,
  ) {
    this.globs = ignored.map((each) => new Glob(Buffer.from(each)));
    // The first run refuses a paused server, which would not answer here.
    const primaries = new Target(target).servers.filter(({ instance: it }) => it && !it.node.isReplica && !it.isPaused);
    this.keys = primaries.map((server) => new StoredKeys(server, (name) => this.isIgnored(name), isStrict));
  }

  /** Says which written values were not compared. `gaps` could have hidden a bug. */
  describeLeftOut(which: 'gaps' | 'harmless'): string[] {
    const names = [...this.leftOut[which]].map(escapeControls);
    return names.length > 0 ? [`Did not compare the values of: ${listNames(names)}.`] : [];
  }

  async load(): Promise<void> {
    for (const each of this.keys) await each.load();
  }

  /** `counts` and `contents` work during `run`. */
  async watch<T>(run: () => Promise<T>): Promise<T> {
    for (const each of this.keys) each.start();
    return run().finally(() => this.keys.map((each) => each.stop()));
  }

  async counts(): Promise<Stored[]> {
    const [rows = [], ...keys] = await Promise.all([this.rows?.counts(), ...this.keys.map((each) => each.counts())]);
    return rows.filter(({ name }) => !this.isIgnored(name)).concat(...keys);
  }

  async contents(): Promise<Item[]> {
    const changes = await Promise.all([this.rows?.changes() ?? [], ...this.keys.map((each) => each.changes())]);
    const items = changes.flat().flatMap((change) => {
      const { kind, name, leftOut, isHarmless } = change;
      if (this.isIgnored(name)) return [];
      if (leftOut !== undefined) this.leftOut[isHarmless ? 'harmless' : 'gaps'].add(`${kind} ${name} (${leftOut})`);
      return itemsOf(change, this.ignored);
    });
    if (items.length <= MAX_PARTS) return items;
    this.leftOut.gaps.add(`runs that write more than ${MAX_PARTS} values`);
    return [];
  }

  private isIgnored(name: string): boolean {
    return this.globs.some((glob) => glob.matches(Buffer.from(name)));
  }
}
