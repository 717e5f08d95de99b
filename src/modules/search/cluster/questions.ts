/** What a node asks the shards about Search. */
import type { Asker, Asking, WriteReply } from '../../shards/shards.js';
import type { Session } from '../../../commands/handler.js';
import type { Scope, Statistics } from '../execution/scope.js';
import type { Search } from '../search.js';
import type { Change, ItemState } from './catalog-copy.js';
import type { Table } from './tables.js';

export interface PartQuestion {
  readonly kind: 'part';
  readonly part: string;
  /** `args[1]` names the index. */
  readonly args: string[];
  readonly resp: number;
  readonly statistics: Statistics | null;
  /** The documents whose fields the coordinator needs. Default: all. */
  readonly keys?: readonly string[] | undefined;
  /** Asks for the keys of the matches instead of their values. */
  readonly listsKeys: boolean;
  readonly profile: 'full' | 'limited' | null;
  /** Whether the report has the layout of Search 8. */
  readonly isNewerProfile?: boolean | undefined;
  /** The coordinator's settings apply on all shards, so that these agree on the dialect, scorer and order. */
  readonly settings: Readonly<Record<string, number | string>>;
}

/** FT.CURSOR, for the node that holds the cursor. */
export interface CursorQuestion {
  readonly kind: 'cursor';
  readonly args: readonly string[];
  readonly resp: number;
  readonly owner: string;
  /** The documents that the holder has asked for, or null at first. */
  readonly loaded: { readonly position: number; readonly keyCount: number; readonly tables: readonly Table[] } | null;
}

export type Question =
  | PartQuestion
  | { readonly kind: 'digest' | 'versions' }
  /** The answer has no versions if the digests are equal. */
  | { readonly kind: 'compare'; readonly digest: string }
  | { readonly kind: 'states'; readonly items: readonly string[] }
  | { readonly kind: 'adopt'; readonly states: readonly ItemState[] }
  | { readonly kind: 'change'; readonly args: readonly string[] }
  | { readonly kind: 'repeat'; readonly change: Change }
  | CursorQuestion;

export interface PartContext {
  readonly search: Search;
  readonly args: string[];
  readonly resp: number;
  readonly keys?: PartQuestion['keys'];
  readonly listsKeys: boolean;
  scope(options?: { readonly timeoutMs: number | null }): Scope;
}

/** A shard's share of a command on one index. Each part is listed in search-cluster.ts. */
export interface Part<T> {
  readonly name: string;
  readonly access?: 'writes';
  /** True if the user must be able to read all keys under the prefixes of the index. */
  readonly needsPrefixes?: boolean;
  run(context: PartContext): T;
}

/** A running command on the node that received it. */
export interface Coordinator {
  readonly search: Search;
  readonly cluster: Asker<Question>;
  readonly session: Session;
  /** Set by FT.CURSOR. These replace the node's own settings. */
  readonly settings?: PartQuestion['settings'];
  /** Set by FT.PROFILE. `reports` gets one entry for each shard. */
  readonly profile?: {
    readonly detail: 'full' | 'limited';
    readonly isNewer: boolean;
    reports: [node: string, report: unknown][];
  };
}

export type ClusterCommand = (coordinator: Coordinator, args: string[]) => Asking<WriteReply>;
