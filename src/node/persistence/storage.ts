/**
 * All that a node keeps: its keys and libraries of functions, in saves and in the append-only file.
 *
 *   saving       SAVE, BGSAVE, `save` points          libraries   functions, kept beside the keys
 *   aof          the log of changes, and its rewrites
 *
 * Commands reach it by the doors of the administration; all other parts of `src/node` by `node.storage`.
 */
import { Libraries } from '../../persistence/functions/libraries.js';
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

  /** Removes keys and libraries of functions. FLUSHALL keeps the latter. */
  emptyAll(): void {
    this.node.migration.finishExec();
    this.node.engine.flushAll();
    this.libraries.clear();
  }

  /** Ten times a second. */
  tick(): void {
    this.aof.tick(this.ticks++);
    this.saving.tick();
    this.aof.rewriting.tickWhenGrown();
  }
}
