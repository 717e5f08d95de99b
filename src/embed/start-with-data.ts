/** Starts a server or cluster and writes its initial data. If any step fails, the server or cluster is closed. */
import { saveCodeCache } from '../server/bundle/api.js';
import { keepAlive } from './calls.js';
import type { CommonOptions, Data } from './public.js';

interface Startable {
  start(): Promise<void>;
  fill(data: Data): Promise<void>;
  snapshot?(): Promise<unknown>;
  close(): Promise<void>;
}

export async function startWithData<T extends Startable>(
  target: T,
  { data = {}, seed, control }: CommonOptions & { readonly seed?: (target: T) => unknown },
): Promise<T> {
  try {
    await keepAlive(target.start());
    await target.fill(data);
    await seed?.(target);
    if (control === true) await target.snapshot?.(); // for SEXTET RESTORE
    saveCodeCache('started');
    return target;
  } catch (error) {
    await target.close();
    throw error;
  }
}
