/**
 * Notices the streams that the application trims. Their length does not show it: libraries keep event logs in streams
 * whose limit is thousands of entries, and set that limit inside a script.
 */
import type { Node } from '../../../node/node.js';
import type { Request } from '../../../resp/request.js';

const STRATEGY = /^(maxlen|minid)$/i;
/** The options of XADD end at the ID. A field after it may have any name. */
const ENTRY_ID = /^(\*|\d+(-(\d+|\*))?)$/;

export class TrimWatch {
  private readonly keys = new Set<string>();
  private readonly stops = new Map<Node, () => void>();

  watch(node: Node): void {
    if (this.stops.has(node)) return;
    const stop = node.checks.inspectWith({
      afterCommand: (request, client) => {
        if (trims(node, request))
          this.keys.add(`${client.database} ${Buffer.from(request.bytes(1)).toString('latin1')}`);
      },
    });
    this.stops.set(node, stop);
  }

  has(database: number, name: string): boolean {
    return this.keys.has(`${database} ${name}`);
  }

  close(): void {
    for (const stop of this.stops.values()) stop();
  }
}

function trims(node: Node, request: Request): boolean {
  const name = node.table.commands[request.command]?.name;
  if (name !== 'xadd' && name !== 'xtrim') return false;
  for (let i = 2; i < request.argc && !ENTRY_ID.test(request.text(i)); i++)
    if (STRATEGY.test(request.text(i))) return true;
  return false;
}
