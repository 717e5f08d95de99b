/** Starts a server or cluster and writes its initial data. If either step fails, the server or cluster is closed. */
import type { Data } from './public.js';

interface Startable {
  start(): Promise<void>;
  fill(data: Data): Promise<void>;
  close(): Promise<void>;
}

export async function startWithData<T extends Startable>(
  target: T,
  { data = {} }: { readonly data?: Data },
): Promise<T> {
  try {
    await target.start();
    await target.fill(data);
    return target;
  } catch (error) {
    await target.close();
    throw error;
  }
}
