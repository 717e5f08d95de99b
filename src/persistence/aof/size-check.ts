import { MAX_COMMAND_BYTES } from './aof-reader.js';

/** An upper bound for a command's name, its short arguments such as IDs and times, and their RESP framing. */
const OVERHEAD_BYTES = 1024;

/** Reports a command of an AOF rewrite that `AofReader` could not read back. */
export class SizeCheck {
  onUnloadable: ((reason: string) => void) | null = null;

  /** `bytes` is the total length of the command's arguments that can be long. */
  command(bytes: number): void {
    if (bytes + OVERHEAD_BYTES <= MAX_COMMAND_BYTES) return;
    const advice = 'Try aof-use-rdb-preamble yes';
    this.onUnloadable?.(`a command of at least ${bytes} bytes is too large to be loaded again. ${advice}`);
  }
}
