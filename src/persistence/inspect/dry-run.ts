/**
 * Parses an RDB file as the loader does, but frees each value immediately. A replica uses it to check that an RDB is
 * loadable before flushing its data, without holding two datasets.
 *
 * It does not detect duplicate keys, or a dataset that does not fit into memory.
 */
import { Engine } from '../../keyspace/engine.js';
import type { LoadOptions } from '../load-types.js';
import { RdbLoader } from '../rdb-reader.js';
import { ENGINE } from './inspector.js';

export class RdbDryRun extends RdbLoader {
  constructor({ databaseCount, values }: Engine, options: LoadOptions) {
    const scratch = new Engine({ ...ENGINE, modules: values.modules.providers });
    super({ databaseCount, database: () => scratch.database(0) }, options);
  }

  protected override insertKey(): boolean {
    this.builder.abandon();
    return true;
  }
}
