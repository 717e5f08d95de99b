/**
 * The backend for a simulated cluster, which runs in a Web Worker. Calls and results are messages:
 *
 *   page ──▶ { id, method, args } ──▶ worker        page ◀── { id, result } or { id, problem } ◀── worker
 */
import type { Deed, Plot, Question } from '../sim/playback/terms.js';
import type { Abilities, Spectacle } from './spectacle.js';

type Methods = Omit<Spectacle, 'abilities'>;
type CallOf<M extends keyof Methods> = { readonly method: M; readonly args: Parameters<Methods[M]> };

export type Call = { [M in keyof Methods]: CallOf<M> & { readonly id: number } }[keyof Methods];
export type Outcome =
  | { readonly id: number; readonly result: unknown }
  | { readonly id: number; readonly problem: string };

/** The part of `Worker` that the backend uses. */
export interface Line {
  postMessage(call: Call): void;
  addEventListener(kind: 'message', listener: (event: { readonly data: Outcome }) => void): void;
  addEventListener(kind: 'error', listener: (event: { readonly message: string }) => void): void;
}

interface Waiting {
  readonly resolve: (result: never) => void;
  readonly reject: (error: Error) => void;
}

export class WorkerSpectacle implements Spectacle {
  readonly abilities: Abilities = {
    time: true,
    packets: true,
    // biome-ignore format: a table
    deeds: [
      'kill', 'start', 'pause', 'resume', 'cut', 'mend', 'delay', 'lose',
      'clock', 'disk', 'add', 'move', 'failover', 'type', 'clients', 'visit',
    ],
  };
  private readonly waiting = new Map<number, Waiting>();
  private calls = 0;

  constructor(private readonly line: Line = new Worker(new URL('./worker.js', import.meta.url), { type: 'module' })) {
    line.addEventListener('message', ({ data }) => this.settle(data));
    line.addEventListener('error', ({ message }) => this.fail(message));
  }

  open(plot: Plot): ReturnType<Spectacle['open']> {
    return this.call('open', plot);
  }

  look(atMs: number): ReturnType<Spectacle['look']> {
    return this.call('look', atMs);
  }

  next(afterMs: number, what: 'event' | 'heartbeat'): ReturnType<Spectacle['next']> {
    return this.call('next', afterMs, what);
  }

  act(atMs: number, deed: Deed): ReturnType<Spectacle['act']> {
    return this.call('act', atMs, deed);
  }

  packet(id: number): ReturnType<Spectacle['packet']> {
    return this.call('packet', id);
  }

  ask(atMs: number, question: Question): ReturnType<Spectacle['ask']> {
    return this.call('ask', atMs, question);
  }

  checksum(atMs: number): ReturnType<Spectacle['checksum']> {
    return this.call('checksum', atMs);
  }

  private call<M extends keyof Methods>(method: M, ...args: Parameters<Methods[M]>): ReturnType<Methods[M]> {
    const id = ++this.calls;
    const outcome = new Promise<never>((resolve, reject) => this.waiting.set(id, { resolve, reject }));
    this.line.postMessage({ id, method, args } as Call);
    return outcome as ReturnType<Methods[M]>;
  }

  private settle(outcome: Outcome): void {
    const waiting = this.waiting.get(outcome.id);
    this.waiting.delete(outcome.id);
    if ('problem' in outcome) waiting?.reject(new Error(outcome.problem));
    else waiting?.resolve(outcome.result as never);
  }

  /** Rejects all pending calls after the worker has failed. */
  private fail(reason: string): void {
    for (const { reject } of this.waiting.values()) reject(new Error(reason));
    this.waiting.clear();
  }
}
