/** Its message is an error reply. */
export class SeriesError extends Error {}

export function fail(reason: string): never {
  throw new SeriesError(`ERR TSDB: ${reason}`);
}
