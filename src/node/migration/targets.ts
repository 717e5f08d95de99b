/**
 * The connections to other servers that MIGRATE has opened, by the address that the client wrote.
 *
 * A reshard sends thousands of MIGRATE to one place: none of them waits for a connection but the first.
 */
import type { Node } from '../node.js';
import { Target } from './target.js';

/** Number of connections that are kept, and how long after their last use: as in redis 7.0. */
const KEPT = 64;
const KEPT_MS = 10_000;
const PORT_MAX = 65_535;

export class Targets {
  /** Open connections, the one that was opened first in front. */
  private readonly open = new Map<string, Target>();

  constructor(private readonly node: Node) {}

  /** The connection to a server, opened where there is none; null where the port is none. */
  to(host: string, port: string): Target | null {
    const isSecure = this.node.config.tlsCluster;
    const name = `${isSecure ? 'tls ' : ''}${host}:${port}`;
    const kept = this.open.get(name);
    if (kept !== undefined) return kept;
    const number = leadingNumber(port);
    if (number > PORT_MAX) return null;
    if (this.open.size === KEPT) this.longestUnused()?.connection.close();
    const target = new Target(this.node.host, { host, port: number, isSecure }, (left) => {
      if (this.open.get(name) === left) this.open.delete(name);
    });
    if (target.connection.state !== 'closed') this.open.set(name, target);
    return target;
  }

  closeUnused(nowMs: number): void {
    for (const target of [...this.open.values()])
      if (target.user === null && nowMs - target.usedAt > KEPT_MS) target.connection.close();
  }

  get count(): number {
    return this.open.size;
  }

  private longestUnused(): Target | undefined {
    return [...this.open.values()].sort((a, b) => a.usedAt - b.usedAt)[0];
  }
}

/** Reads a number as atoi does: all behind the digits is ignored. */
function leadingNumber(text: string): number {
  let n = 0;
  for (const char of text) {
    if (char < '0' || char > '9' || n > PORT_MAX) break;
    n = n * 10 + Number(char);
  }
  return n;
}
