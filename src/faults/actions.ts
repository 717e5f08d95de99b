/** The faults that belong to one run of a server, and end with it. They are data, so that a file can carry them. */

/** As `Disturbance` of the test API, which documents the fields. */
export interface Disturbance {
  readonly error?: string;
  readonly delayMs?: number;
  readonly times?: number;
  readonly skip?: number;
  readonly drop?: 'request' | 'reply' | 'mid-reply';
  readonly reset?: boolean;
  readonly silence?: boolean;
  readonly key?: string;
}

export interface DisturbedCommand {
  /** `*` stands for every command that has keys. */
  readonly command: string;
  readonly disturbance: Disturbance;
}

export type NodeAction =
  | ({ readonly kind: 'disturb' } & DisturbedCommand)
  | { readonly kind: 'outage' | 'unreachable'; readonly isOn: boolean }
  /** Closes the connections of applications. */
  | { readonly kind: 'drop' }
  /** Ends the disturbances and an outage. */
  | { readonly kind: 'clear' };

export interface Outcome {
  /** The number of connections that `drop` has closed. */
  readonly count?: number;
  /** Why nothing has changed. */
  readonly refusal?: { readonly code: 'INVALID_ARGUMENT' | 'UNSUPPORTED'; readonly text: string };
}

/** The faults that are in force in one run. */
export interface RunFaults {
  readonly isUnreachable: boolean;
  readonly hasOutage: boolean;
  readonly disturbed: readonly DisturbedCommand[];
}

export const NO_RUN_FAULTS: RunFaults = { isUnreachable: false, hasOutage: false, disturbed: [] };

/** Returns two options that exclude each other, and the reason, or null. */
export function conflictIn({ drop, error, silence, reset, delayMs }: Disturbance): string | null {
  const noReply = 'because the client gets no reply';
  if (drop !== undefined && error !== undefined) return `'drop' with 'error', ${noReply}`;
  if (reset && error !== undefined) return `'reset' with 'error', ${noReply}`;
  if (silence && (error !== undefined || delayMs)) return `'silence' with an error or a delay, ${noReply}`;
  return silence && reset ? "'silence' with 'reset', because a silent connection stays open" : null;
}
