/**
 * The two files through which a launcher's node gets its faults (`follower.ts`, `src/deploy/faults/channel.ts`).
 *
 *   sextet fault ──▶ faults.json ──▶ node ──▶ faults-applied.json ──▶ sextet fault, status, doctor
 *
 * Files need no port, reach a node that is paused or unreachable, and outlast its restart. A caller can wait for them
 * synchronously, as `partition()` of the test API must. Both are replaced by a rename and never synced, because a
 * reboot ends all faults.
 */
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { NodeAction, Outcome, RunFaults } from '../../faults/actions.js';
import type { NetworkView } from '../../faults/network.js';

export const REQUEST_FILE = 'faults.json';
export const REPORT_FILE = 'faults-applied.json';

/** Wakes a node before its next poll. Every other program ignores it. */
export const WAKE_SIGNAL = 'SIGURG';

/** A node looks for a new request before it reads from a peer, unless it has done so within this time. */
export const VIEW_CHECK_MS = 20;

export interface FaultRequest {
  /** Grows with each request. */
  readonly serial: number;
  readonly view: NetworkView;
  /** The actions that the node has not confirmed. A paused node collects several. A new run performs none of them. */
  readonly actions: readonly { readonly serial: number; readonly action: NodeAction }[];
}

/** A node writes its first report when it starts. That shows that it can take faults. */
export interface FaultReport extends RunFaults {
  readonly pid: number;
  /** The request that is in force. */
  readonly serial: number;
  /** That of the last action. */
  readonly outcome: Outcome;
}

/** Returns null unless the file was written by the owner of its directory or by root. */
export function readRequest(home: string): FaultRequest | null {
  const request = readJson<FaultRequest>(home, REQUEST_FILE);
  const { groups, cuts, slowLinks } = request?.view?.faults ?? {};
  return [groups, cuts, slowLinks, request?.view?.members, request?.actions].every(Array.isArray) ? request : null;
}

export function readReport(home: string): FaultReport | null {
  const report = readJson<FaultReport>(home, REPORT_FILE);
  return Array.isArray(report?.disturbed) ? report : null;
}

function readJson<Content>(home: string, name: string): Content | null {
  try {
    const path = join(home, name);
    const { uid } = statSync(path);
    return uid === 0 || uid === statSync(home).uid ? JSON.parse(readFileSync(path, 'utf8')) : null;
  } catch {
    return null; // missing, or not one of ours
  }
}
