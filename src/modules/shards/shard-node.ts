/** What the code of this directory needs from the node. Modules use it only through `Shards`. */
import type { ByteLink, Host, LinkEvents } from '../../base/host.js';
import type { ConnectionSession, Session } from '../../commands/handler.js';
import type { Engine } from '../../keyspace/engine.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import type { SlotMap } from '../../slots/slot-map.js';
import type { SlotMoves } from '../../slots/slot-moves.js';

export interface Member {
  readonly id: string;
  readonly address: { readonly ip: string; readonly port: number; readonly busPort: number };
  readonly role: string;
  readonly primaryId: string | null;
  readonly health: string;
}

export interface ClusterFacts {
  readonly myId: string;
  readonly role: 'primary' | 'replica';
  readonly health: { readonly state: 'ok' | 'fail' };
  readonly slots: SlotMap<string>;
  readonly moves: SlotMoves;
  readonly view: { readonly table: { all(): readonly Member[] } };
  node(id: string): Member | null;
}

export interface ShardUser {
  readonly name: string;
  readonly enabled: boolean;
  readonly noPassword: boolean;
  readonly digests: ReadonlySet<string>;
  allowsOnAllKeys(commands: readonly string[]): boolean;
}

export interface ShardNode {
  readonly host: Host;
  readonly engine: Engine;
  readonly config: {
    readonly clusterAllowReadsWhenDown: boolean;
    readonly clusterNodeTimeout: number;
    readonly masterauth: string;
    readonly maxmemory: number;
  };
  readonly access: {
    readonly users: { readonly default: ShardUser; all(): ShardUser[]; find(name: string): ShardUser | null };
    /** Returns the NOPERM error and records it in the ACL log, or returns null. */
    check(request: Request, session: ConnectionSession): string | null;
  };
  /** Null outside cluster mode. */
  readonly membership: {
    readonly cluster: ClusterFacts;
    openLink(ip: string, busPort: number, events: LinkEvents): ByteLink;
    wakeIfLate(now: number): void;
  } | null;
  /** Null without `durability quorum`. */
  readonly durable: {
    readonly state: { readonly isServing: boolean };
    readonly output: { whenConfirmed(send: () => void, abandoned: () => void): void };
  } | null;
  readonly replyQueue: { prepare(): void };
  readonly checks: {
    readonly pause: object | null;
    readonly isHeld: unknown;
    readonly wasOutOfMemory: boolean;
    readonly holds: Set<(request: Request, session: Session) => boolean>;
    isPausedFor(cause: 'migrate'): boolean;
    set(bit: 'paused', on: boolean): void;
  };
  readonly blocking: { unblockWith(session: Session, write: (reply: ReplyWriter) => void): boolean };
  readonly dispatcher: { readonly inCommand: boolean; readonly propagation: { endUnit(unwrapped: boolean): void } };
  readonly migration: { readonly isExecSuspended: boolean };
  readonly runningModules: { readonly isJoining: boolean };
  readonly scripting: { readonly busyReply: unknown };
  readonly replication: { readonly loading: unknown };
  readonly loading: { readonly progress: unknown };
  unpause(cause: 'query'): void;
  updateTime(now: number): void;
}
