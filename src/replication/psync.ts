/**
 * Decides between a partial resync and a full sync, and gives the reason (Redis: masterTryPartialResynchronization).
 *
 *   PSYNC <id> <offset>     the replica's replication ID and the next byte it needs, counted from 1
 *
 *   the current ID, or the secondary ID within its range ──▶ offset in the backlog? ──▶ partial resync
 *   anything else ────────────────────────────────────────────────────────────────────▶ full sync, with the reason
 */
import type { History } from './history.js';

export interface PsyncRequest {
  /** 40 hex digits, or `?` to request a full sync. */
  readonly id: string;
  readonly offset: number;
}

/** The range of offsets in the backlog, or null if there is no backlog. */
export type BacklogRange = { readonly first: number; readonly end: number } | null;

export type PsyncVerdict =
  | { partial: true; from: number }
  | { partial: false; why: 'requested' }
  | { partial: false; why: 'id-mismatch' }
  | { partial: false; why: 'diverged'; at: number } // the requested offset is past `history.secondOffset`
  | { partial: false; why: 'no-backlog' | 'too-old' | 'offset-ahead' };

export function decidePsync(request: PsyncRequest, history: History, backlog: BacklogRange): PsyncVerdict {
  const { id, offset } = request;
  const isCurrentId = sameId(id, history.id);
  if (!isCurrentId) {
    if (id.startsWith('?')) return { partial: false, why: 'requested' };
    if (!sameId(id, history.secondId)) return { partial: false, why: 'id-mismatch' };
    if (offset > history.secondOffset) return { partial: false, why: 'diverged', at: history.secondOffset };
  }
  if (backlog === null) return { partial: false, why: offset > history.offset ? 'offset-ahead' : 'no-backlog' };
  const from = offset - 1;
  if (from > backlog.end) return { partial: false, why: 'offset-ahead' };
  if (from < backlog.first) return { partial: false, why: 'too-old' };
  return { partial: true, from };
}

function sameId(a: string, b: string): boolean {
  return a.toLowerCase() === b.toLowerCase();
}

export interface LogLine {
  readonly level: 'notice' | 'warning';
  readonly text: string;
}

/** Returns the log lines that Redis writes for this verdict. `name` is the replica's name in the log. */
export function describePsync(
  verdict: PsyncVerdict,
  request: PsyncRequest,
  history: History,
  backlog: BacklogRange,
  name: string,
): LogLine[] {
  const { id, offset } = request;
  const refused = 'A full sync is needed:';
  if (verdict.partial) {
    const bytes = backlog === null ? 0 : backlog.end - verdict.from;
    const sending = `It missed ${bytes} bytes, from offset ${offset}.`;
    return notice(`Replica ${name} resumes from the backlog. ${sending}`);
  }
  switch (verdict.why) {
    case 'requested':
      return notice(`Replica ${name} has no history to resume`);
    case 'id-mismatch': {
      const both = `'${history.id}' and '${history.secondId}'`;
      return notice(`${refused} the replica follows history '${id}', and this server knows only ${both}`);
    }
    case 'diverged':
      return notice(`${refused} the replica wants offset ${offset}, but the histories diverged at ${verdict.at}`);
    default:
      return lackOfBacklog(offset > history.offset, offset, name);
  }
}

function lackOfBacklog(isAhead: boolean, offset: number, name: string): LogLine[] {
  const line = `Unable to partial resync with replica ${name} for lack of backlog at offset ${offset}.`;
  const ahead = `Replica ${name} claims more of the stream than this server has written.`;
  return isAhead ? [...notice(line), { level: 'warning', text: ahead }] : notice(line);
}

function notice(text: string): LogLine[] {
  return [{ level: 'notice', text }];
}
