/**
 * The cache of MIGRATE connections, keyed by the address that the client gave.
 *
 * Resharding sends thousands of MIGRATE commands to one server. With the cache, only the first command has to open a
 * connection.
 */
import type { Node } from '../node.js';
import { Target } from './target.js';

/** The maximum number of cached connections. This limit and the idle timeout below match Redis 7.0. */
const MAX_CACHED = 64;
const IDLE_TIMEOUT_MS = 10_000;
const PORT_MAX = 65_535;

export class Targets {
  /** The open connections, oldest first. */
  private readonly open = new Map<string, Target>();

  constructor(private readonly node: Node) {}

  /** Returns the cached connection to a server, or opens one. Returns null if the port is out of range. */
  to(host: string, port: string): Target | null {
    const isSecure = this.node.config.tlsCluster;
    const name = `${isSecure ? 'tls ' : ''}${host}:${port}`;
    const cached = this.open.get(name);
    if (cached !== undefined) return cached;
    const number = leadingNumber(port);
    if (number > PORT_MAX) return null;
    if (this.open.size === MAX_CACHED) this.leastRecentlyUsed()?.connection.close();
    const target = new Target(this.node.host, { host, port: number, isSecure }, (closed) => {
      if (this.open.get(name) === closed) this.open.delete(name);
    });
    if (target.connection.state !== 'closed') this.open.set(name, target);
    return target;
  }

  closeUnused(nowMs: number): void {
    for (const target of [...this.open.values()])
      if (target.user === null && nowMs - target.usedAt > IDLE_TIMEOUT_MS) target.connection.close();
  }

  get count(): number {
    return this.open.size;
  }

  private leastRecentlyUsed(): Target | undefined {
    return [...this.open.values()].sort((a, b) => a.usedAt - b.usedAt)[0];
  }
}

/** Parses a number like C's atoi, ignoring everything after the digits. */
function leadingNumber(text: string): number {
  let n = 0;
  for (const char of text) {
    if (char < '0' || char > '9' || n > PORT_MAX) break;
    n = n * 10 + Number(char);
  }
  return n;
}
