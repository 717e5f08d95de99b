export const KEYS: readonly string[];

export class JsonGenerator {
  constructor(seed: number);
  /** The arguments of a random command, as byte strings. */
  command(): string[];
}
