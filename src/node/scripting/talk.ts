/**
 * Does what scripts ask for by `redis.…`: commands, lines of the log, where changes are sent.
 *
 * The library itself, `src/scripting/redis-library.ts`, knows nothing of a node.
 */
import type { LogLevel } from '../../base/host.js';
import type { Request } from '../../resp/request.js';
import type { Answer, ScriptApi } from '../../scripting/redis-library.js';
import type { Node } from '../node.js';
import type { Calls, Permit } from './calls.js';

/** Levels of the log, by the numbers of redis.LOG_…. */
const LEVELS: readonly LogLevel[] = ['debug', 'verbose', 'notice', 'warning'];

export class Talk implements ScriptApi {
  constructor(
    private readonly node: Node,
    private readonly calls: Calls,
    private readonly permit: () => Permit,
  ) {}

  run(request: Request): Answer | string {
    return this.calls.run(request, this.permit());
  }

  done(): void {
    this.calls.done();
  }

  log(level: number, text: string): void {
    this.node.log(LEVELS[level] ?? 'notice', text);
  }

  speak(resp: 2 | 3): void {
    this.calls.client.resp = resp;
  }

  tell(whom: number): void {
    this.node.dispatcher.propagation.setTargets(whom);
  }

  mayRun(request: Request): boolean | null {
    const id = this.node.table.find(request);
    return id < 0 ? null : this.node.access.mayRun(request, id, this.permit().caller);
  }
}
