/**
 * The backend for a simulated cluster, which runs in a Web Worker. Calls and results are messages:
 *
 *   page ──▶ { id, method, args } ──▶ worker        page ◀── { id, result } or { id, problem } ◀── worker
 */
import type { Action, Scenario, Question } from '../playback/types.js';
import type { Capabilities, Backend } from './backend.js';

type Methods = Omit<Backend, 'capabilities'>;
type CallOf<M extends keyof Methods> = { readonly method: M; readonly args: Parameters<Methods[M]> };

export type Call = { [M in keyof Methods]: CallOf<M> & { readonly id: number } }[keyof Methods];
export type CallResult =
  | { readonly id: number; readonly result: unknown }
  | { readonly id: number; readonly problem: string };

/** The part of `Worker` that the backend uses. */
export interface WorkerPort {
  postMessage(call: Call): void;
  addEventListener(kind: 'message', listener: (event: { readonly data: CallResult }) => void): void;
  addEventListener(kind: 'error', listener: (event: { readonly message?: string }) => void): void;
}

interface PendingCall {
  readonly resolve: (result: never) => void;
  readonly reject: (error: Error) => void;
}

const NOT_LOADED = 'Cannot load the simulator. Check that `sextet lab` is still running, and reload the page.';

export class WorkerBackend implements Backend {
  readonly capabilities: Capabilities = {
    time: true,
    packets: true,
    // biome-ignore format: a table
    actions: [
      'kill', 'start', 'pause', 'resume', 'cut', 'mend', 'delay', 'lose',
      'clock', 'disk', 'add', 'move', 'failover', 'type', 'clients', 'visit',
    ],
  };
  private readonly pending = new Map<number, PendingCall>();
  private calls = 0;
  /** False once the worker's script has failed to load. Such a worker drops every message. */
  private isLoadable = true;

  constructor(
    private readonly worker: WorkerPort = new Worker(new URL('./worker.js', import.meta.url), { type: 'module' }),
  ) {
    worker.addEventListener('message', ({ data }) => this.settle(data));
    worker.addEventListener('error', ({ message }) => {
      if (message === undefined) this.isLoadable = false; // only an exception in a running worker has a message
      this.fail(message ?? NOT_LOADED);
    });
  }

  open(scenario: Scenario): ReturnType<Backend['open']> {
    return this.call('open', scenario);
  }

  view(atMs: number): ReturnType<Backend['view']> {
    return this.call('view', atMs);
  }

  next(afterMs: number, what: 'event' | 'heartbeat'): ReturnType<Backend['next']> {
    return this.call('next', afterMs, what);
  }

  act(atMs: number, action: Action): ReturnType<Backend['act']> {
    return this.call('act', atMs, action);
  }

  packet(id: number): ReturnType<Backend['packet']> {
    return this.call('packet', id);
  }

  ask(atMs: number, question: Question): ReturnType<Backend['ask']> {
    return this.call('ask', atMs, question);
  }

  checksum(atMs: number): ReturnType<Backend['checksum']> {
    return this.call('checksum', atMs);
  }

  private call<M extends keyof Methods>(method: M, ...args: Parameters<Methods[M]>): ReturnType<Methods[M]> {
    const id = ++this.calls;
    const response = new Promise<never>((resolve, reject) => this.pending.set(id, { resolve, reject }));
    if (this.isLoadable) this.worker.postMessage({ id, method, args } as Call);
    else this.fail(NOT_LOADED);
    return response as ReturnType<Methods[M]>;
  }

  private settle(response: CallResult): void {
    const pending = this.pending.get(response.id);
    this.pending.delete(response.id);
    if ('problem' in response) pending?.reject(new Error(response.problem));
    else pending?.resolve(response.result as never);
  }

  /** Rejects all pending calls after the worker has failed. */
  private fail(reason: string): void {
    for (const { reject } of this.pending.values()) reject(new Error(reason));
    this.pending.clear();
  }
}
