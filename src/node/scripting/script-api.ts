/**
 * Implements the node side of the Lua `redis` library: commands, logging, `setresp`, `set_repl` and ACL checks.
 *
 * The library itself, `src/scripting/redis-library.ts`, does not depend on the node.
 */
import { TARGET } from '../../commands/propagation-targets.js';
import type { LogLevel } from '../../base/host.js';
import type { Profile } from '../../base/profiles.js';
import type { Request } from '../../resp/request.js';
import type { CommandReply, ScriptApi } from '../../scripting/redis-library.js';
import type { Node } from '../node.js';
import type { Calls, RunContext } from './calls.js';

/** Log levels, indexed by the redis.LOG_* constants. */
const LEVELS: readonly LogLevel[] = ['debug', 'verbose', 'notice', 'warning'];

export class NodeScriptApi implements ScriptApi {
  constructor(
    private readonly node: Node,
    private readonly calls: Calls,
    private readonly context: () => RunContext,
  ) {}

  get profile(): Profile {
    return this.node.profile;
  }

  reword(text: string): string {
    return this.node.out.reword(text);
  }

  run(request: Request): CommandReply | string {
    return this.calls.run(request, this.context());
  }

  done(): void {
    this.calls.done();
  }

  isLogged(level: number): boolean {
    const { loglevel } = this.node.config;
    return loglevel !== 'nothing' && level >= LEVELS.indexOf(loglevel);
  }

  log(level: number, text: string): void {
    this.node.log(LEVELS[level] ?? 'notice', text);
  }

  setProtocol(resp: 2 | 3): void {
    this.calls.client.resp = resp;
  }

  setPropagation(whom: number): string | null {
    if (this.node.durable !== null && whom !== TARGET.ALL)
      return "Refused under 'durability quorum': a write that skips the replicas or the AOF can be lost.";
    this.node.dispatcher.propagation.setTargets(whom);
    return null;
  }

  mayRun(request: Request): boolean | 'wrong-arity' | null {
    const id = this.node.table.find(request);
    const arity = this.node.table.arity[id] ?? 0;
    if (this.profile.luaAclChecksArity && (arity > 0 ? request.argc !== arity : request.argc < -arity))
      return 'wrong-arity';
    return id < 0 ? null : this.node.access.mayRun(request, id, this.context().caller, this.calls.client.database);
  }
}
