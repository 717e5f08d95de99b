/**
 * What the workers of one proxy tell each other. With `--threads N`, each worker is a complete proxy with its own
 * clients and links. Messages and answers are plain data, so that they can cross a process boundary.
 */
import type { SettingName } from './settings.js';

/** A condition of CLIENT LIST or CLIENT KILL, such as `user` or `maxage`. A client must match one of the values. */
export interface ClientTest {
  readonly name: string;
  readonly values: readonly string[];
  readonly isNegated?: boolean;
}

/** A client must pass all tests. */
export type ClientFilter = readonly ClientTest[];

export type WorkerMessage =
  | { readonly kind: 'add-script'; readonly sha: string; readonly body: string; readonly isFromEval: boolean }
  | { readonly kind: 'flush-scripts' }
  | { readonly kind: 'set'; readonly name: SettingName; readonly value: string }
  /** A user or a password has changed. `protectedIds` are the primaries that now require a password. */
  | { readonly kind: 'rights-changed'; readonly protectedIds: readonly string[] }
  | { readonly kind: 'statistics' | 'reset-statistics' }
  | { readonly kind: 'list-clients' | 'kill-clients'; readonly filter: ClientFilter }
  | { readonly kind: 'unblock'; readonly id: number; readonly withError: boolean }
  /** `keys` is an encoded array or null. */
  | { readonly kind: 'invalidate'; readonly id: number; readonly keys: string };

export interface Workers {
  readonly index: number;
  readonly count: number;
  /** Delivers a message to `ClusterProxy.answer` of every other worker, and collects the answers. */
  askOthers(message: WorkerMessage, done: (answers: string[]) => void): void;
}

export const SINGLE_WORKER: Workers = { index: 0, count: 1, askOthers: (_message, done) => done([]) };
