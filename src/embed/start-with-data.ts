/** Starts a server or cluster and writes its initial data. If any step fails, the server or cluster is closed. */
import { saveCodeCache } from '../server/bundle/api.js';
import { keepAlive } from './calls.js';
import { reportInexactLike } from './like.js';
import type { CommonOptions, Data } from './public.js';

interface Startable {
  readonly port?: number;
  readonly primary?: { readonly port: number };
  readonly addresses?: readonly { readonly port: number }[];
  start(): Promise<void>;
  fill(data: Data): Promise<void>;
  snapshot?(): Promise<unknown>;
  close(): Promise<void>;
}

export async function startWithData<T extends Startable>(
  target: T,
  options: CommonOptions & { readonly seed?: (target: T) => unknown },
): Promise<T> {
  const { data = {}, seed, control } = options;
  try {
    await keepAlive(target.start());
    reportInexactLike(options, target.port ?? target.primary?.port ?? target.addresses?.[0]?.port);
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
