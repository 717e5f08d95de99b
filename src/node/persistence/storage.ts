/**
 * Groups the persistence components of a node.
 *
 *   saving       SAVE, BGSAVE and save points
 *   aof          the AOF and its rewrites
 *   libraries    the function libraries, which are persisted with the keys
 *
 * Commands use `SavingApi` and `AofApi`. The rest of `src/node` uses `node.storage`.
 */
import { viewOf } from '../../base/bytes.js';
import { Libraries } from '../../persistence/functions/libraries.js';
import { encodeRequest } from '../../resp/reply-reader.js';
import type { Node } from '../node.js';
import { Aof } from './aof/aof.js';
import { Saving } from './saving.js';

export class Storage {
  readonly saving: Saving;
  readonly aof: Aof;
  readonly libraries: Libraries;
  private ticks = 0;

  constructor(private readonly node: Node) {
    this.libraries = new Libraries(node.scripting.functions);
    this.saving = new Saving(node);
    this.aof = new Aof(node);
    node.memory.usageOf.libraries = () => this.libraries.bytes;
    node.memory.usageOf.appendLog = () => this.aof.log.capacity;
  }

  /** Deletes all keys and function libraries. FLUSHALL, by contrast, keeps the libraries. */
  emptyAll(): void {
    this.node.migration.finishExec();
    this.node.replication.hasHeldKeys = false;
    this.node.engine.flushAll();
    this.libraries.clear();
  }

  /** A replica that leaves its shard drops its data. The AOF must too, or a restart would claim the old keys' slots. */
  emptyAllAndLog(): void {
    this.emptyAll();
    const bytes = Buffer.concat([['FLUSHALL'], ['FUNCTION', 'FLUSH']].map(encodeRequest));
    this.node.dispatcher.propagation.sinkOf('log')?.append(bytes, 0, bytes.length, viewOf(bytes));
  }

  /** Called ten times a second. */
  tick(): void {
    this.aof.tick(this.ticks++);
    this.saving.tick();
    this.aof.rewriting.rewriteIfGrown();
  }
}
