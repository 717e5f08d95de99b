/** A client that caches replies until CLIENT TRACKING invalidates one of their keys. */
import type { PeerNode } from '../../support/test-network.js';
import type { TestConnection } from '../../support/test-node.js';
import { canonical, read } from './readable.js';

const INVALIDATION = />2\r\n\$10\r\ninvalidate\r\n(?:_|\*1\r\n\$\d+\r\n(.*))\r\n/g;
/** These show the other series of a compaction rule. */
const DEPENDS_ON_OTHER_KEYS = /^TS\.INFO | LATEST$/;

interface Cached {
  readonly db: number;
  readonly args: readonly string[];
  readonly reply: string;
}

export class ClientCache {
  private readonly entries = new Map<string, Cached>();
  private readonly tracked: TestConnection;
  private readonly plain: TestConnection;

  constructor(server: PeerNode) {
    this.tracked = server.connect();
    this.plain = server.connect();
    for (const line of ['HELLO 3', 'READONLY']) for (const client of [this.tracked, this.plain]) client.cmd(line);
    this.tracked.cmd('CLIENT TRACKING ON');
  }

  read(db: number, args: readonly string[]): void {
    if (DEPENDS_ON_OTHER_KEYS.test(args.join(' '))) return;
    this.invalidate(this.tracked.cmd(`SELECT ${db}`));
    const output = this.tracked.run(...args);
    const reply = canonical(args, output.replace(INVALIDATION, ''));
    if (!reply.startsWith('-')) this.entries.set(`${db} ${args.join(' ')}`, { db, args, reply });
    this.invalidate(output);
  }

  private invalidate(output: string): void {
    for (const [, key] of output.matchAll(INVALIDATION))
      for (const [name, { args }] of this.entries)
        if (key === undefined || args.includes(key)) this.entries.delete(name);
  }

  /** Returns the cached reads to which the server now gives another reply. `keys` limits the search. */
  stale(keys: readonly string[] | null): string[] {
    const differing = [...this.entries].filter(([, { db, args, reply }]) => {
      if (keys !== null && !keys.some((key) => args.includes(key))) return false;
      this.plain.cmd(`SELECT ${db}`);
      return read(this.plain, args) !== reply;
    });
    this.invalidate(this.tracked.take());
    return differing.map(([name]) => name).filter((name) => this.entries.has(name));
  }
}
