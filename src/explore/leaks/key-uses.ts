/**
 * Notices what a value does not show: that a string is a bitmap, or that the application trims a stream. Libraries keep
 * event logs in streams whose limit is thousands of entries, and set that limit inside a script.
 */
import type { Node } from '../../node/node.js';
import type { Request } from '../../resp/request.js';

const STRATEGY = /^(maxlen|minid)$/i;
/** The options of XADD end at the ID. A field after it may have any name. */
const ENTRY_ID = /^(\*|\d+(-(\d+|\*))?)$/;

type Use = 'trimmed' | 'bitmap';

export class KeyUses {
  /** The number of the current run. */
  run = 0;
  /** The runs in which each use occurred. */
  private readonly uses = new Map<string, Set<number>>();
  private readonly stops = new Map<Node, () => void>();

  watch(node: Node): void {
    if (this.stops.has(node)) return;
    const stop = node.checks.inspectWith({
      afterCommand: (request, client) => {
        const use = useOf(node, request);
        if (use === null) return;
        const id = `${use} ${client.database} ${Buffer.from(request.bytes(1)).toString('latin1')}`;
        this.uses.set(id, (this.uses.get(id) ?? new Set<number>()).add(this.run));
      },
    });
    this.stops.set(node, stop);
  }

  isBitmap(database: number, name: string): boolean {
    return this.uses.has(`bitmap ${database} ${name}`);
  }

  /** True if several runs have trimmed the stream, and the next trim is not long overdue. */
  keepsTrimming(database: number, name: string): boolean {
    const runs = [...(this.uses.get(`trimmed ${database} ${name}`) ?? [])];
    const longestGap = runs.reduce((longest, run, i) => Math.max(longest, run - (runs[i - 1] ?? 0)), 0);
    return runs.length > 1 && this.run - runs.at(-1)! <= 2 * longestGap;
  }

  close(): void {
    for (const stop of this.stops.values()) stop();
  }
}

function useOf(node: Node, request: Request): Use | null {
  const name = node.table.commands[request.command]?.name;
  if (name === 'setbit' || name === 'bitfield') return 'bitmap';
  if (name !== 'xadd' && name !== 'xtrim') return null;
  for (let i = 2; i < request.argc && !ENTRY_ID.test(request.text(i)); i++)
    if (STRATEGY.test(request.text(i))) return 'trimmed';
  return null;
}
