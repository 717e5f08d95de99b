/**
 * What the workers of one proxy tell each other. With `--threads N`, each worker is a complete proxy with its own
 * clients and links. Messages and answers are plain data, so that they can cross a process boundary.
 */
import type { SettingName } from './settings.js';

export interface ClientFilter {
  readonly ids?: readonly number[];
  readonly exceptId?: number;
  readonly addr?: string;
  readonly laddr?: string;
  readonly user?: string;
  readonly type?: string;
}

export type WorkerMessage =
  | { readonly kind: 'add-script'; readonly sha: string; readonly body: string; readonly isFromEval: boolean }
  | { readonly kind: 'flush-scripts' }
  | { readonly kind: 'set'; readonly name: SettingName; readonly value: string }
  | { readonly kind: 'statistics' }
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
