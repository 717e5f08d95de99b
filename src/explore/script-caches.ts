/**
 * Decides which scripts each node has when a run begins.
 *
 * The caches cannot simply be emptied, because a client that outlives a run remembers which scripts it has sent. Nor
 * can they be kept, because a replica that got a script in one failover would hide NOSCRIPT in the next. So each
 * script of the runs without faults returns to exactly the nodes that had it then. Other scripts stay where they are.
 *
 * The exception is a client such as ioredis, which sends a script once per connection, even if the reply is MOVED. The
 * node keeps that script while the connection is open. Closing it instead would remove the node from the client's pool.
 */
import type { Client } from '../node/client.js';
import type { Request } from '../resp/request.js';
import { executeAll } from '../embed/connection.js';
import type { InProcessNode } from '../embed/in-process/node.js';
import type { EmbeddedServer } from '../embed/in-process/server.js';
import { lacksScript } from './commands.js';

type Caches = Map<EmbeddedServer, readonly Buffer[]>;

export class ScriptCaches {
  private pinned: Caches = new Map();
  private remembered: { readonly server: EmbeddedServer; readonly client: Client; readonly code: Buffer }[] = [];
  /** The sources in the last run before `pin`. A function that sends a source in every run does not remember it. */
  private alwaysSent: Buffer[] = [];
  private readonly sentInRun: Buffer[] = [];
  /** The clients that got NOSCRIPT in this run. Their next script answers that error, and is not remembered either. */
  private readonly refused = new Set<Client>();

  pin(servers: readonly EmbeddedServer[]): void {
    this.pinned = this.toKeep(servers);
  }

  observe(server: EmbeddedServer, node: InProcessNode, request: Request, client: Client): void {
    if (lacksScript(node, request, client)) this.refused.add(client);
    const name = node.table.commands[request.command]?.name;
    if ((name !== 'eval' && name !== 'eval_ro') || !node.isWellFormed(request) || this.refused.delete(client)) return;
    const code = Buffer.from(request.bytes(1));
    if (this.pinned.size === 0) this.sentInRun.push(code);
    else if (this.isPinned(code) && !includes(this.alwaysSent, code)) this.remembered.push({ server, client, code });
  }

  toKeep(servers: readonly EmbeddedServer[]): Caches {
    this.remembered = this.remembered.filter(({ client }) => !client.gone);
    const scriptsOf = (server: EmbeddedServer): Buffer[] => [
      ...(this.pinned.get(server) ?? []),
      ...this.remembered.filter((each) => each.server === server).map(({ code }) => code),
      ...(server.instance?.scripts ?? []).filter((code) => !this.isPinned(code)),
    ];
    return new Map(servers.map((server) => [server, scriptsOf(server)]));
  }

  async load(caches: Caches): Promise<void> {
    if (this.pinned.size === 0) this.alwaysSent = this.sentInRun.splice(0);
    this.refused.clear();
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
