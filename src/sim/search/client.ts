/** A client that queries and changes definitions through random nodes, one command at a time. */
import { TAGS } from '../clients/ledger.js';
import { isSuccess, type Outcome, Requester } from '../clients/requester.js';
import { Random } from '../random.js';
import type { Simulation } from '../simulation/simulation.js';
import type { AcknowledgedDrops } from './drops.js';
import { INDEX, INVARIANTS, isReadable } from './invariants.js';

export const USED_TAGS = TAGS.slice(0, 8);
/** These documents are never deleted, so a query must find each that no fault has lost. */
export const KEPT_KEYS = USED_TAGS.flatMap((tag) => [1, 2, 3, 4, 5, 6].map((i) => `${tag}kept${i}`));
export const CREATE = `FT.CREATE ${INDEX} SCHEMA t TEXT g TAG n NUMERIC SORTABLE`;

const QUERIES = [`FT.SEARCH ${INDEX} * NOCONTENT LIMIT 0 1000`, `FT.AGGREGATE ${INDEX} * LOAD 1 @__key`];
const SAMPLE_MS = 50;

export class SearchClient {
  readonly name: string;
  readonly counts = { answered: 0, failed: 0, changes: 0 };
  changesDefinitions = true;
  isStopped = false;
  private readonly random: Random;
  private readonly requester: Requester;
  private created: string | null = null;
  private steps = 0;

  constructor(
    private readonly sim: Simulation,
    index: number,
    /** The name of a dropped index is not used again. */
    private readonly drops: AcknowledgedDrops,
  ) {
    this.name = `search-client-${index + 1}`;
    this.requester = new Requester(sim, this.name, `10.0.9.${index + 31}`);
    this.random = new Random(sim.seed, 71 + index);
  }

  work(): void {
    if (this.isStopped) return;
    const isChange = this.changesDefinitions && this.random.chance(0.1);
    this.sim.clock.after(this.random.below(200), () => (isChange ? this.change() : this.query(() => this.work())));
  }

  send(line: string, done?: (outcome: Outcome) => void): void {
    this.requester.send(this.random.pick(this.sim.machines), [line.split(' ')], done);
  }

  query(done: () => void = () => {}): void {
    const { sim } = this;
    let expected = KEPT_KEYS;
    const sample = (): void => {
      expected = expected.filter((key) => isReadable(sim, key));
      if (expected.length > 0) sim.clock.after(SAMPLE_MS, sample);
    };
    sample();
    this.send(this.random.pick(QUERIES), (reply) => {
      this.counts[Array.isArray(reply) ? 'answered' : 'failed']++;
      if (Array.isArray(reply)) {
        const keys = reply.slice(1).map((row) => String(Array.isArray(row) ? row[1] : row));
        const repeated = keys.find((key, i) => keys.indexOf(key) < i);
        const missing = expected.find((key) => !keys.includes(key) && isReadable(sim, key));
        if (repeated !== undefined) sim.violate(INVARIANTS.once, `${this.name} got ${repeated} twice`);
        if (missing !== undefined) sim.violate(INVARIANTS.once, `${this.name} did not get ${missing}`);
      }
      expected = [];
      done();
    });
  }

  private change(): void {
    const { created } = this;
    const name = `${this.name}-${++this.steps}`;
    const own = created === null ? `FT.CREATE ${name} PREFIX 1 none SCHEMA t TEXT` : `FT.DROPINDEX ${created}`;
    const shared = [
      `FT.ALIASUPDATE alias ${created ?? INDEX}`,
      `FT.ALTER ${INDEX} SCHEMA ADD ${name} TAG`,
      `FT.DICTADD words ${name}`,
      CREATE,
    ];
    const line = this.random.chance(0.5) ? own : this.random.pick(shared);
    this.send(line, (reply) => {
      const isDone = isSuccess(reply);
      if (isDone) this.counts.changes++;
      if (isDone && line === own) {
        if (created !== null) this.drops.add(created);
        this.created = created === null ? name : null;
      }
      this.work();
    });
  }
}
