/**
 * Parses an RDB file as the loader does, but frees each value at once. A replica uses it to find out whether a snapshot
 * can be loaded before it flushes its data, without holding two datasets.
 *
 * It does not detect duplicate keys, or a dataset that does not fit into memory.
 */
import { Engine } from '../../keyspace/engine.js';
import type { LoadOptions } from '../load-terms.js';
import { RdbLoader } from '../rdb-reader.js';
import { ENGINE } from './inspector.js';

export class RdbDryRun extends RdbLoader {
  constructor(databaseCount: number, options: LoadOptions) {
    const scratch = new Engine(ENGINE);
    super({ databaseCount, database: () => scratch.database(0) }, options);
  }

  protected override store(): boolean {
    this.builder.abandon();
    return true;
  }
}
