/**
 * `--threads N`: N worker processes behind one port, with Node's cluster module. Threads cannot share a listening
 * socket. The supervisor accepts connections, hands them out in turn, and relays messages between the workers.
 *
 *   worker ──ask──▶ supervisor ──question──▶ each other worker
 *          ◀─answers──         ◀──answer────
 */
import type { Worker } from 'node:cluster';
import type { WorkerMessage, Workers } from '../../proxy/workers.js';
import { loadBuiltin } from '../builtin.js';

type Envelope =
  | { readonly type: 'ask' | 'question'; readonly id: number; readonly message: WorkerMessage }
  | { readonly type: 'answer'; readonly id: number; readonly answers: string[] }
  | { readonly type: 'started'; readonly problem: string | null };

/** The questions that are waiting for an answer. */
class Questions {
  private nextId = 0;
  private readonly waiting = new Map<number, (answers: string[]) => void>();

  add(done: (answers: string[]) => void): number {
    this.waiting.set(this.nextId, done);
    return this.nextId++;
  }

  answer(id: number, answers: string[]): void {
    this.waiting.get(id)?.(answers);
    this.waiting.delete(id);
  }
}

/** A failed send means that the other process has exited, which ends the whole proxy anyway. */
const ignoreError = (): void => {};

export function sendToParent(envelope: Envelope): void {
  process.send?.(envelope, undefined, undefined, ignoreError);
}

/** Connects this worker process to the others. */
export function joinWorkers(index: number, count: number, answer: (message: WorkerMessage) => string): Workers {
  const questions = new Questions();
  process.on('message', (envelope: Envelope) => {
    if (envelope.type === 'answer') questions.answer(envelope.id, envelope.answers);
    if (envelope.type === 'question')
      sendToParent({ type: 'answer', id: envelope.id, answers: [answer(envelope.message)] });
  });
  return {
    index,
    count,
    askOthers: (message, done) => sendToParent({ type: 'ask', id: questions.add(done), message }),
  };
}

export interface Supervised {
  /** Resolves to null once all workers are listening, or to the reason why one could not start. */
  readonly started: Promise<string | null>;
  /** Resolves to the exit code of the first worker that exits, once all have exited. */
  readonly ended: Promise<number>;
  stop(): void;
}

/** Starts one worker for each environment. They all stop when one of them does. */
export function superviseWorkers(environments: readonly NodeJS.ProcessEnv[]): Supervised {
  const cluster = loadBuiltin('node:cluster') as unknown as typeof import('node:cluster').default;
  const workers = environments.map((env) => cluster.fork(env));
  const questions = new Questions();
  const listening = new Set<Worker>();
  const ask = (worker: Worker, message: WorkerMessage): Promise<string[]> =>
    new Promise((done) => worker.send({ type: 'question', id: questions.add(done), message }, ignoreError));
  const start = (worker: Worker): Promise<string | null> =>
    new Promise((done) => {
      worker.on('error', (error) => done(`Cannot start a worker: ${error.message}`));
      worker.on('exit', () => done('A worker exited during startup'));
      worker.on('message', async (envelope: Envelope) => {
        if (envelope.type === 'answer') return questions.answer(envelope.id, envelope.answers);
        if (envelope.type === 'started') {
          listening.add(worker);
          return done(envelope.problem);
        }
        const others = [...listening].filter((other) => other !== worker);
        const answers = await Promise.all(others.map((other) => ask(other, envelope.message)));
        worker.send({ type: 'answer', id: envelope.id, answers: answers.flat() }, ignoreError);
      });
    });
  const started = Promise.all(workers.map(start)).then((problems) => problems.find((it) => it !== null) ?? null);
  const exits = workers.map((worker) => new Promise<number>((done) => worker.on('exit', (code) => done(code ?? 1))));
  let isStopping = false;
  const stop = (): void => {
    isStopping = true;
    for (const worker of workers) worker.process.kill();
  };
  const ended = Promise.race(exits).then(async (first) => {
    const code = isStopping ? 0 : first;
    stop();
    await Promise.all(exits);
    return code;
  });
  return { started, ended, stop };
}
