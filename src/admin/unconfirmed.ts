/**
 * Protects the keys that have moved until the target's replicas have them. MIGRATE deletes a key on the source, and so
 * on the source's replicas, as soon as the target has it. For a moment, that is the only copy.
 *
 *    source    DUMP ─ MIGRATE ─ DUMP ─ MIGRATE                    the payloads stay in this process
 *    target                                     WAIT ─┬─ all replicas have them: the payloads are dropped
 *                                                     └─ it fails: its successor's offset decides
 *
 * A key that the successor lacks may never have arrived, or a client may have deleted it since. So a key is restored
 * only if the successor's part of the replication stream ends before the key's RESTORE can. If the offsets cannot
 * tell, and the successor has no equal copy, the key goes to a file, and the user decides.
 */
import { quote } from '../base/quoting.js';
import { formatAddress } from '../parsers/address.js';
import { count, type Fields, field, fieldOf, parseInfo, replicasOf as connectedReplicasOf } from '../parsers/info.js';
import { type Reply, ReplyError } from '../resp/reply-reader.js';
import { slotOf } from '../copy/key-reader.js';
import { type KeySaver, saveKeys } from '../copy/saved-keys.js';
import type { Argument } from '../client/batch.js';
import type { ClientHost } from '../client/client-host.js';
import { CLOSED } from '../client/connection.js';
import { isTransient } from '../client/errors.js';
import { slotsIn } from '../slots/role-plan.js';
import { shellQuote } from '../system/shell-quote.js';
import { counted, UserError } from '../system/user-error.js';
import { haveSameContent } from './conflicts.js';
import { ChangeError, NodeDown, Refusal } from './errors.js';
import { markImporting } from './marks.js';
import {
  askBatch,
  askForKeys,
  configOf,
  EMPTY_WRITE,
  electionTimeOf,
  infoOf,
  isError,
  missingAfter,
  ownLineOf,
  replicasOf,
} from './operations.js';
import type { Transfer } from './rebalance-plan.js';
import { MIB, sizesOf } from './room.js';
import { inDatabase } from './slot-counts.js';
import { type ReachableNode, reconnect, SILENCE_MS, type Survey } from './survey.js';

/** The limits of one batch. Each confirmation takes a round trip to the target and one to its replicas. */
const MAX_KEYS = 5000;
const MAX_BYTES = 8 << 20;
const WAIT_MS = 250;
const LARGE_KEY_BYTES = 16 << 10;

interface SavedKey {
  readonly database: number;
  readonly key: Buffer;
  readonly payload: Buffer;
  /** On the monotonic clock, or null without a TTL. */
  readonly expiresAt: number | null;
  /** The key's RESTORE ends between these offsets of the target's stream. An unknown bound is NaN. */
  readonly minEnd: number;
  maxEnd: number;
}

/** The source has closed the connection while it was sending payloads, and is still running. */
export class Disconnected extends Refusal {}

/** No single key is known to be the cause, so a smaller batch may succeed. */
export class BatchTooLarge extends Disconnected {}

/** Keys are in a file, which the message names. The operation can go on, but must not end as a success. */
export class KeysInFile extends ChangeError {
  /** The message without the later lines about open slots. */
  readonly summary = this.problem;
}

export class UnconfirmedKeys {
  private saved: SavedKey[] = [];
  private bytes = 0;

  private constructor(
    private readonly survey: Survey,
    private readonly from: ReachableNode,
    private readonly to: ReachableNode,
    private readonly replicationId: string,
    private readonly replicaCount: number,
  ) {}

  /** Returns null if the target has no working replica. A connected replica counts until the cluster marks it FAIL. */
  static async of(survey: Survey, { from, to }: Transfer<ReachableNode>): Promise<UnconfirmedKeys | null> {
    const lines = [...(survey.views.find(({ viewer }) => viewer === to.id)?.lines.values() ?? [])];
    const members = lines.filter(({ primaryId, flags }) => primaryId === to.id && !flags.includes('fail'));
    if (members.length === 0) return null;
    const info = await infoOf(to, 'replication');
    const replicaCount = Math.min(members.length, onlineReplicasOf(info).length);
    return replicaCount === 0
      ? null
      : new UnconfirmedKeys(survey, from, to, field(info, 'master_replid'), replicaCount);
  }

  /** Runs a MIGRATE of some keys, and keeps their payloads. If the batch is full, it is confirmed first. */
  async keep(
    database: number,
    keys: readonly Buffer[],
    isImporting: boolean,
    migrate: () => Promise<Reply>,
  ): Promise<Reply> {
    if (this.saved.length >= MAX_KEYS || this.bytes >= MAX_BYTES) await this.settle();
    const read = (name: string): Promise<Reply[]> => askForKeys(this.from, keys, (key) => [name, key], isImporting);
    let offset = await this.readOffset();
    // The source runs these without a pause, so no client writes in between.
    const [ttls, payloads, reply] = await Promise.all([read('PTTL'), read('DUMP'), migrate()]).catch(async (error) => {
      throw await this.explain(error, keys, isImporting);
    });
    // A failed MIGRATE has deleted the keys that the target has acknowledged. Later, a client may delete any other.
    const after = reply instanceof ReplyError ? await read('PTTL') : null;
    const now = this.from.connection.host.monotonicMs();
    for (const [i, key] of keys.entries()) {
      const [ttl, payload, left] = [Number(ttls[i]), payloads[i], after?.[i]];
      const hasMoved = after === null || left === -2 || (left instanceof ReplyError && left.code === 'ASK');
      if (!hasMoved || !Buffer.isBuffer(payload)) continue;
      const minEnd = offset + payload.length;
      this.saved.push({ database, key, payload, expiresAt: ttl >= 0 ? now + ttl : null, minEnd, maxEnd: Number.NaN });
      this.bytes += payload.length;
      // The stream has the payloads in this order, except those of keys that have expired before MIGRATE.
      if (ttl < 0) offset = minEnd;
    }
    return reply;
  }

  private async explain(error: Error, keys: readonly Buffer[], isImporting: boolean): Promise<Error> {
    const from = error.cause || error.message.endsWith(CLOSED) ? await reconnect(this.survey, this.from) : null;
    try {
      if (from === null || fieldOf(from.info, 'run_id') !== fieldOf(this.from.info, 'run_id')) return error;
      const closed = `${from.member.name} has closed the connection while it was sending`;
      const cure = 'Raise its client-output-buffer-limit for normal clients';
      // Without a limit, or for a small key, the cause is another one, such as CLIENT KILL.
      const isLimited = !(await configOf(from, 'client-output-buffer-limit'))?.includes('normal 0 0 0');
      const [bytes = 0] = isLimited && keys.length === 1 ? await sizesOf(from, keys, isImporting) : [];
      if (bytes < LARGE_KEY_BYTES) return new BatchTooLarge(`${closed} values. ${cure}`);
      return new Disconnected(`${closed} the key ${quote(keys[0]!)}. ${cure} to more than ${Math.ceil(bytes / MIB)}mb`);
    } finally {
      from?.connection.close();
    }
  }

  /** Returns the target's offset, which follows all saved keys and precedes the next ones. */
  private async readOffset(): Promise<number> {
    const offset = this.endIn(await infoOf(this.to, 'replication'));
    for (let i = this.saved.length - 1; Number.isNaN(this.saved[i]?.maxEnd); i--)
      (this.saved[i] as SavedKey).maxEnd = offset;
    return offset;
  }

  /**
   * Waits until the replicas have the saved keys. If the target fails instead, this restores them and throws. An
   * earlier `failure` takes the place of that error, unless the keys could not be restored.
   */
  async settle(failure: UserError | null = null): Promise<void> {
    if (this.saved.length === 0) return;
    try {
      await this.confirm();
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      await this.rescue(failure ?? error);
      throw failure ?? error;
    } finally {
      [this.saved, this.bytes] = [[], 0];
    }
  }

  /** Waits until the replicas have all that the target has now. */
  async confirm(): Promise<void> {
    const { to, replicaCount } = this;
    const replicas = replicasOf(this.survey, to);
    let end: Promise<number> | undefined;
    const pending = async (): Promise<string[]> => {
      // WAIT covers only the writes of its own connection. It asks the replicas to acknowledge at once.
      const commands = [EMPTY_WRITE, ['WAIT', replicaCount, WAIT_MS], ['INFO', 'replication']];
      const [needed, replies] = await Promise.all([(end ??= this.readOffset()), askBatch(to, commands)]);
      const info = parseInfo(String(replies[2]));
      if (info.get('role') === 'slave') throw new ChangeError('failed', `${to.member.name} has become a replica`);
      if (onlineReplicasOf(info).filter(({ offset }) => offset >= needed).length >= replicaCount) return [];
      const lost = replicas.find(({ connection }) => connection.isLost);
      if (lost) throw new ChangeError('unacknowledged', `The replica ${lost.member.name} has stopped answering`);
      return [`a replica of ${to.member.name} has not acknowledged its writes`];
    };
    if ((await missingAfter(SILENCE_MS, to, pending)).length === 0) return;
    throw new ChangeError(
      'unacknowledged',
      `A replica of ${to.member.name} has not acknowledged its writes for ${SILENCE_MS / 1000} seconds, so a crash ` +
        'could lose the keys that move there. Repair or remove that replica',
    );
  }

  /** Returns how much of the target's stream a server has. For another history it is NaN, which proves nothing. */
  private endIn(info: Fields): number {
    if (field(info, 'master_replid') === this.replicationId) return count(info, 'master_repl_offset');
    return field(info, 'master_replid2') === this.replicationId ? count(info, 'second_repl_offset') - 1 : Number.NaN;
  }

  /** Waits until the target's shard has a primary that is no longer in doubt, and restores the keys there. */
  private async rescue(cause: UserError): Promise<void> {
    const { survey, from, to } = this;
    const shard = [...replicasOf(survey, to), to];
    const opened: ReachableNode[] = [];
    const examine = async (known: ReachableNode, i: number): Promise<boolean> => {
      const node = known.connection.isLost ? await reconnect(survey, known) : known;
      if (node === null) return false;
      if (node !== known) opened.push((shard[i] = node));
      const info = await infoOf(node, 'replication');
      if (info.get('role') !== 'master') return false;
      const isUnharmed = node.id === to.id && field(info, 'master_replid') === this.replicationId;
      // A replica may still replace a target that has restarted.
      if (node.id === to.id && !isUnharmed && onlineReplicasOf(info).length === 0) return false;
      this.saved = this.saved.filter(({ maxEnd }) => !(isUnharmed || maxEnd <= this.endIn(info)));
      return this.saved.length === 0 || this.restoreOn(node, this.endIn(info));
    };
    let reason = 'neither it nor a replica is a primary again';
    const pending = async (): Promise<string[]> => {
      for (const [i, node] of shard.entries()) {
        const isDone = await examine(node, i).catch((error) => {
          if (!(error instanceof UserError)) throw error;
          reason = error.message;
        });
        if (isDone) return [];
      }
      return [`a successor of ${to.member.name}`];
    };
    const witness = [from, ...shard].find(({ connection }) => !connection.isLost);
    const waitMs = await electionTimeOf(witness).catch(() => electionTimeOf(undefined));
    // The stop signal must not end this wait, because this process may have the only copy.
    const missing = await missingAfter(waitMs, { member: to.member, connection: to.connection }, pending).finally(
      () => {
        for (const { connection } of opened) connection.close();
      },
    );
    if (this.saved.length === 0) return;
    const host: ClientHost & Partial<KeySaver> = to.connection.host;
    const wallAt = (at: number | null): number | null => at && Math.ceil(at - host.monotonicMs() + host.wallMs());
    const entries = this.saved.map((one) => ({ ...one, expireAt: wallAt(one.expiresAt) }));
    const path = await (host.saveKeys ?? saveKeys)(entries, from.member.name);
    const keys = `${counted(entries.length, 'key', 'keys')} that moved last`;
    const file =
      `Their values before the move are in ${path}. To load the missing keys, including any that clients have ` +
      `deleted since, run: sextet restore --skip ${shellQuote(path)} ${formatAddress(from.connection.address)}`;
    const lost = `${to.member.name} has failed, and its successor lacks ${keys}, or has other values for them`;
    if (missing.length === 0) throw new KeysInFile('failed', `${lost}. Clients may be the cause.\n${file}`);
    throw new NodeDown(
      `${cause.message}\n${to.member.name} may have the only copy of ${keys}, and they could not be restored: ` +
        `${reason}. Restart it instead of promoting a replica.\n${file}`,
    );
  }

  /**
   * Restores the keys that follow the offset `received`, and keeps only those of which the node then has no equal copy.
   * Returns false if the node cannot take writes yet.
   */
  private async restoreOn(node: ReachableNode, received: number): Promise<boolean> {
    const owned = new Set(slotsIn((await ownLineOf(node)).slots));
    const foreign = [...new Set(this.saved.map(({ key }) => slotOf(key)))].filter((slot) => !owned.has(slot));
    if (foreign.length > 0) await markImporting(node, foreign, this.from);
    for (const database of new Set(this.saved.map((one) => one.database))) {
      const now = node.connection.host.monotonicMs();
      this.saved = this.saved.filter(({ expiresAt }) => expiresAt === null || expiresAt > now);
      const keys = this.saved.filter((one) => one.database === database);
      const commandOf = ({ key, payload, expiresAt, minEnd }: SavedKey): Argument[] =>
        received < minEnd ? ['RESTORE', key, Math.ceil((expiresAt ?? now) - now), payload] : ['DUMP', key];
      const replies = await inDatabase(node, database, () => askForKeys(node, keys, commandOf, true));
      const isSafe = ({ payload, minEnd }: SavedKey, reply: Reply | undefined): boolean =>
        received < minEnd ? !isError(reply) : Buffer.isBuffer(reply) && haveSameContent(reply, payload);
      const safe = new Set(keys.filter((one, i) => isSafe(one, replies[i])));
      this.saved = this.saved.filter((one) => !safe.has(one));
      if (replies.some((reply) => reply instanceof ReplyError && isTransient(reply))) return false;
    }
    return true;
  }
}

function onlineReplicasOf(info: Fields): ReturnType<typeof connectedReplicasOf> {
  return connectedReplicasOf(info).filter(({ state }) => state === 'online');
}
