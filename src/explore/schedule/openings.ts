/** Finds the commands to which the faults of alone.ts apply. */
import type { Client } from '../../node/client.js';
import type { InProcessNode } from '../../embed/in-process/node.js';
import type { Openings, SeenCommand } from '../commands.js';
import { idOf, isLongLived, type KeyRef, volatileOf } from './keys.js';

/** Bounds the work for each command. */
const MAX_TRACKED_KEYS = 16;

export class OpeningFinder {
  private tracked: KeyRef[] = [];
  /** The expiry time that each key had before the run first named it. */
  private readonly initial = new Map<string, number | undefined>();

  before(command: SeenCommand, node: InProcessNode, client: Client): Openings | undefined {
    if (client.transaction !== null && command.name !== 'exec') return undefined;
    const keys = command.keys.map((name) => ({ node, database: client.database, name }));
    for (const key of keys)
      if (!this.initial.has(idOf(key))) this.initial.set(idOf(key), volatileOf([key])[0]?.expireAt);
    const used = volatileOf(new Map([...this.tracked, ...keys].map((key) => [idOf(key), key])).values());
    this.tracked = [...used.slice(0, MAX_TRACKED_KEYS), ...keys];
    const longLived = used.find((key) => isLongLived(key) && key.expireAt !== this.initial.get(idOf(key)));
    // A pipeline leaves the process as a whole.
    return { expiry: volatileOf(keys)[0], pause: used[0], longLived, crash: !node.requestHandler.hasRunCommands };
  }
}
