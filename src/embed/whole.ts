/** Starts a server or cluster and writes its initial data. If either step fails, it is closed again. */
import type { Data } from './public.js';

interface Startable {
  start(): Promise<void>;
  fill(data: Data): Promise<void>;
  close(): Promise<void>;
}

export async function whole<T extends Startable>(one: T, { data = {} }: { readonly data?: Data }): Promise<T> {
  try {
    await one.start();
    await one.fill(data);
    return one;
  } catch (error) {
    await one.close();
    throw error;
  }
}
