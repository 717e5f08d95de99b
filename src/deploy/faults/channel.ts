/** Sends faults to the processes of a launcher, through the files that `src/server/faults/files.ts` describes. */
import { join } from 'node:path';
import type { NodeAction, Outcome } from '../../faults/actions.js';
import type { NetworkView } from '../../faults/network.js';
import {
  type FaultRequest,
  readReport,
  readRequest,
  REQUEST_FILE,
  VIEW_CHECK_MS,
  WAKE_SIGNAL,
} from '../../server/faults/files.js';
import { realMonotonicMs } from '../../server/real-timers.js';
import { writeTransient } from '../../system/durable-files.js';
import { UserError } from '../../system/user-error.js';
import { until } from '../../system/wait.js';

/** A node's process. `pid` is null if it is stopped. */
export interface FaultReceiver {
  /** For messages. */
  readonly label: string;
  readonly home: string;
  readonly pid: number | null;
  readonly isPaused: boolean;
  /** True if the process has ended since `pid` was read. */
  hasExited(): boolean;
}

export interface SentRequest {
  readonly serial: number;
  readonly hasActions: boolean;
}

/** A node confirms between two commands. The time is long for the sake of a machine under load. */
const CONFIRMATION = { everyMs: 1, atMostMs: 20_000 };
/** Looking for the process starts `ps` on some systems, so only every so many checks do. */
const CHECKS_PER_EXIT_CHECK = 50;

/** Writes the request into a node's directory. */
export function send(home: string, view: NetworkView, actions: readonly NodeAction[] = []): SentRequest {
  const [previous, report] = [readRequest(home), readReport(home)];
  // A member of the test API is a whole server, with its password.
  const members = view.members.map(({ name, clientPorts, busPorts }) => ({ name, clientPorts, busPorts }));
  const plain: NetworkView = { name: view.name, members, faults: view.faults };
  if (previous !== null && actions.length === 0 && JSON.stringify(previous.view) === JSON.stringify(plain))
    return { serial: previous.serial, hasActions: false };
  const serial = Math.max(previous?.serial ?? 0, report?.serial ?? 0) + 1;
  const unconfirmed = previous?.actions.filter((each) => each.serial > (report?.serial ?? 0)) ?? [];
  const request: FaultRequest = {
    serial,
    view: plain,
    actions: [...unconfirmed, ...actions.map((action) => ({ serial, action }))],
  };
  writeTransient(join(home, REQUEST_FILE), `${JSON.stringify(request, withoutInfinity)}\n`);
  return { serial, hasActions: actions.length > 0 };
}

function withoutInfinity(_key: string, value: unknown): unknown {
  return value === Number.POSITIVE_INFINITY ? Number.MAX_SAFE_INTEGER : value;
}

export async function confirmed(to: FaultReceiver, request: SentRequest): Promise<Outcome> {
  const check = wake(to, request);
  return (await until(async () => check(), CONFIRMATION)) ?? notConfirmed(to);
}

/** Blocks the thread, for the methods of the test API that return nothing to await. */
export function confirmedSync(to: FaultReceiver, request: SentRequest): Outcome {
  const check = wake(to, request);
  const end = realMonotonicMs() + CONFIRMATION.atMostMs;
  const never = new Int32Array(new SharedArrayBuffer(4));
  for (let outcome = check(); ; outcome = check()) {
    if (outcome !== null) return outcome;
    if (realMonotonicMs() > end) return notConfirmed(to);
    Atomics.wait(never, 0, 0, CONFIRMATION.everyMs);
  }
}

/**
 * Returns a function that gives the outcome, or null while the node has not confirmed. A stopped or paused node cannot
 * confirm. It applies the request before it reads from a peer, provided that the pause has lasted long enough.
 */
function wake(to: FaultReceiver, { serial, hasActions }: SentRequest): () => Outcome | null {
  if (to.pid === null) return () => ({});
  try {
    process.kill(to.pid, WAKE_SIGNAL);
  } catch {
    // The process has ended, or the system has no such signal. A node also polls.
  }
  const dueAt = realMonotonicMs() + VIEW_CHECK_MS;
  if (to.isPaused) return () => (realMonotonicMs() >= dueAt ? {} : null);
  let checks = 0;
  return () => {
    const report = readReport(to.home);
    if (report !== null && report.serial >= serial) return hasActions ? report.outcome : {};
    return ++checks % CHECKS_PER_EXIT_CHECK === 0 && to.hasExited() ? {} : null;
  };
}

function notConfirmed({ label }: FaultReceiver): never {
  throw new UserError(
    `${label} has not confirmed the change of its faults within ${CONFIRMATION.atMostMs / 1000} s. It may be busy ` +
      'with one long command, and applies the change after that',
  );
}
