/**
 * Implements `oom-score-adj`: sets the Linux OOM killer score of this node, depending on its role, and of its child
 * processes.
 *
 *   relative: initial score + oom-score-adj-values[primary, replica, child], clamped to −1000 … 1000
 *   absolute: the configured value alone, clamped likewise
 *
 * The initial score is read when the directive is enabled and restored when it is disabled. As in Redis, a score set by
 * another program is overwritten on the next role or configuration change.
 */
import { messageOf } from '../../base/host.js';
import type { Node } from '../node.js';

const REFUSED = 'Failed to set current oom_score_adj. Check server logs.';
/** The highest score that the kernel accepts. */
const MAX_SCORE = 1000;

// biome-ignore format: a table
const ROLE_INDEX = { primary: 0, replica: 1, child: 2 } as const;

type ProcessRole = keyof typeof ROLE_INDEX;

export class OomScore {
  /** The process's original OOM score, or null while `oom-score-adj` is disabled. */
  private before: number | null = null;

  constructor(private readonly node: Node) {
    node.config.onAct('oom-score', () => (this.apply() ? null : REFUSED));
  }

  /** Sets this process's score from the configuration and the current role. Returns false on failure. */
  apply(): boolean {
    const { config, host, replication } = this.node;
    if (host.oomScores === undefined) return false;
    if (config.oomScoreAdj === 'no') return this.restore();
    const score = this.scoreOf(replication.isReplica ? 'replica' : 'primary');
    return score !== null && this.write(host.process.pid, score);
  }

  /**
   * Sets the score of a child process that writes a file for this node. Otherwise the child would keep the score that
   * it inherited from the node.
   */
  writerStarted(pid: number): void {
    const { config, host } = this.node;
    if (host.oomScores === undefined || config.oomScoreAdj === 'no') return;
    const score = this.scoreOf('child');
    if (score !== null) this.write(pid, score);
  }

  private restore(): boolean {
    const { before } = this;
    this.before = null;
    return before === null || this.write(this.node.host.process.pid, before);
  }

  private scoreOf(role: ProcessRole): number | null {
    const { config } = this.node;
    this.before ??= this.read();
    if (this.before === null) return null;
    const wanted = config.oomScoreAdjValues[ROLE_INDEX[role]] ?? 0;
    const score = config.oomScoreAdj === 'absolute' ? wanted : this.before + wanted;
    return Math.max(-MAX_SCORE, Math.min(MAX_SCORE, score));
  }

  private read(): number | null {
    const { host } = this.node;
    try {
      return host.oomScores?.read(host.process.pid) ?? null;
    } catch (error) {
      this.node.log('warning', `The OOM score of this process is unreadable: ${messageOf(error)}`);
      return null;
    }
  }

  private write(pid: number, score: number): boolean {
    try {
      this.node.host.oomScores?.write(pid, score);
      return true;
    } catch (error) {
      this.node.log('warning', `The OOM score of this process was not changed: ${messageOf(error)}`);
      return false;
    }
  }
}
