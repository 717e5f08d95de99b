/** The measurements of `--stat` and the latency modes in a deployment. They outlast the failure of a node. */
import { count, type Fields, keyCountsOf, parseInfo } from '../../parsers/info.js';
import { realMonotonicMs } from '../../server/real-timers.js';
import { errorTextOf } from '../session/typed-reply.js';
import { UserError } from '../../system/user-error.js';
import { pause } from '../../system/wait.js';
import type { Terminal } from '../../terminal/terminal.js';
import type { Attempt, Nodes } from './nodes.js';
import type { Member } from './topology.js';

const REFRESH_MS = 1000;
const SUMMED = ['connected_clients', 'blocked_clients', 'total_commands_processed', 'total_connections_received'];
const FLAGS = ['rdb_bgsave_in_progress', 'aof_rewrite_in_progress', 'loading'];

export class Sampler {
  hasMissedNodes = false;
  private readonly missing = new Set<string>();
  private refreshedAt = Number.NEGATIVE_INFINITY;
  private turn = 0;

  constructor(private readonly nodes: Nodes) {}

  /** Returns the fields of `--stat`. The keys are those of the primaries, and the other fields cover all nodes. */
  async totalInfo(terminal: Terminal): Promise<Fields> {
    const attempts = await this.nodes.callEach(await this.members(), ['INFO']);
    if (attempts[0]?.reply && attempts.every(({ reply }) => reply?.type === 'error'))
      throw new UserError(`INFO failed: ${attempts[0].reply.bytes}`);
    const infos = attempts
      .filter((attempt) => this.note(attempt, terminal))
      .map(({ reply }) => parseInfo(reply?.bytes.toString() ?? ''));
    const total = (name: string): number => infos.reduce((sum, info) => sum + count(info, name), 0);
    const counts = infos
      .filter((info) => info.get('role') !== 'slave')
      .flatMap((info) => [...keyCountsOf(info).values()]);
    return new Map([
      ['db0', `keys=${counts.reduce((sum, keys) => sum + keys, 0)}`],
      ['used_memory_human', humanBytes(total('used_memory'))],
      ...SUMMED.map((name) => [name, String(total(name))] as const),
      ...FLAGS.map((name) => [name, total(name) > 0 ? '1' : '0'] as const),
    ]);
  }

  /** Times one PING in milliseconds. The nodes take turns. */
  async timePing(terminal: Terminal): Promise<number> {
    for (let failures = 1; ; failures++) {
      const members = await this.members();
      let sentAt = 0;
      const attempt = await this.nodes.attempt(members[this.turn++ % members.length] as Member, (session) => {
        sentAt = realMonotonicMs();
        return session.call(['PING'], false);
      });
      const ms = realMonotonicMs() - sentAt;
      this.note(attempt, terminal);
      if (attempt.reply) return ms;
      if (failures % members.length === 0) await pause(REFRESH_MS);
    }
  }

  private async members(): Promise<readonly Member[]> {
    if (realMonotonicMs() - this.refreshedAt >= REFRESH_MS) {
      const isFirst = this.nodes.topology === null;
      await this.nodes.refreshAll().catch((error) => {
        if (isFirst || !(error instanceof UserError)) throw error;
      });
      this.refreshedAt = realMonotonicMs();
    }
    return this.nodes.topology?.nodes ?? [];
  }

  /** Returns true if the node has answered. Each outage is reported once. */
  private note({ node: { label }, reply, failure }: Attempt, terminal: Terminal): boolean {
    const reason = reply ? errorTextOf(reply) : failure;
    if (reason === '') this.missing.delete(label);
    else if (!this.missing.has(label)) {
      terminal.printError(`Warning: the figures lack ${label}: ${reason}`);
      this.missing.add(label);
      this.hasMissedNodes = true;
    }
    return reason === '';
  }
}

/** The form of `used_memory_human`. */
function humanBytes(bytes: number): string {
  const power = Math.min(Math.floor(Math.log2(Math.max(bytes, 1)) / 10), 4);
  return power === 0 ? `${bytes}B` : `${(bytes / 1024 ** power).toFixed(2)}${' KMGT'[power]}`;
}
