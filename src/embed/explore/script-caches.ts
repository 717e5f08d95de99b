/**
 * Decides which scripts each node has when a run begins.
 *
 * The caches cannot simply be emptied, because a client that outlives a run remembers which scripts it has sent. Nor
 * can they be kept, because a replica that got a script in one failover would hide NOSCRIPT in the next. So each
 * script of the runs without faults returns to exactly the nodes that had it then. Other scripts stay where they are.
 */
import type { Client } from '../../node/client.js';
import type { Request } from '../../resp/request.js';
import { executeAll } from '../connection.js';
import type { DisturbedNode } from '../in-process/disturbed-node.js';
import type { EmbeddedServer } from '../in-process/server.js';

type Caches = Map<EmbeddedServer, readonly Buffer[]>;

export class ScriptCaches {
  private pinned: Caches = new Map();
  /** ioredis sends a script once per connection, so a connection must close when its node forgets the script. */
  private readonly senders = new Map<Client, DisturbedNode>();

  pin(servers: readonly EmbeddedServer[]): void {
    this.pinned = this.toKeep(servers);
  }

  /** Only a script with keys counts, because a client may send the others to a random node in every run. */
  observe(server: EmbeddedServer, node: DisturbedNode, request: Request, client: Client): void {
    const name = node.table.commands[request.command]?.name;
    if ((name !== 'eval' && name !== 'eval_ro') || node.keysOf(request).length === 0) return;
    const code = request.bytes(1);
    if (this.isPinned(code) && !includes(this.pinned.get(server) ?? [], code)) this.senders.set(client, node);
  }

  toKeep(servers: readonly EmbeddedServer[]): Caches {
    const scriptsOf = (server: EmbeddedServer): Buffer[] => [
      ...(this.pinned.get(server) ?? []),
      ...(server.instance?.scripts ?? []).filter((code) => !this.isPinned(code)),
    ];
    return new Map(servers.map((server) => [server, scriptsOf(server)]));
  }

  async load(caches: Caches): Promise<void> {
    for (const [client, node] of this.senders) if (!client.gone) node.host.whenActive(() => node.drop(client));
    this.senders.clear();
    for (const [server, scripts] of caches) {
      const loads = scripts.map((code) => ['SCRIPT', 'LOAD', code]);
      if (loads.length > 0 && server.isRunning) await server.withAdminConnection((runner) => executeAll(runner, loads));
    }
  }

  private isPinned(code: Uint8Array): boolean {
    return [...this.pinned.values()].some((scripts) => includes(scripts, code));
  }
}

function includes(scripts: readonly Buffer[], code: Uint8Array): boolean {
  return scripts.some((each) => each.equals(code));
}
