/** The stages of the course project (docs/learn/PROJECT.md), and the run of one stage from its ports to its verdict. */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PortClaims } from '../../deploy/running/port-claims.js';
import { choosePorts, startAnywhere } from '../../deploy/ports.js';
import { withFile } from '../../system/user-error.js';
import { within } from '../../system/wait.js';
import { type FailureKind, type GradingOptions, type LostWrite, Session, StageFailure } from './session.js';
import { claimsStage } from './stages/claims.js';
import { electionStage } from './stages/election.js';
import { failureStage } from './stages/failure.js';
import { finaleStage } from './stages/finale.js';
import { gossipStage, meetStage } from './stages/membership.js';
import { ownClusterStage } from './stages/own-cluster.js';
import { partitionStage } from './stages/partition.js';
import { askStage, slotsStage } from './stages/redirects.js';
import { votingStage } from './stages/voting.js';

const MAX_MEMBERS = 9;
const VIEW_TIMEOUT_MS = 2000;
const TIMELINE_LINES = 100;
const OUTPUT = { lines: 20, columns: 200 };

export interface Stage {
  readonly title: string;
  /** The name of a lesson of the lab. */
  readonly lesson: string;
  /** The stage suspends processes, which Windows cannot do. */
  readonly hasPartitions?: boolean;
  run(session: Session): Promise<void>;
}

export const STAGES: readonly Stage[] = [
  { title: 'Slots and MOVED', lesson: 'slots', run: slotsStage },
  { title: 'MEET and PONG', lesson: 'meeting', run: meetStage },
  { title: 'Gossip', lesson: 'gossip', run: gossipStage },
  { title: 'Slot claims and epochs', lesson: 'split-brain', run: claimsStage },
  { title: 'PFAIL and FAIL', lesson: 'suspicion', run: failureStage },
  { title: 'Voting', lesson: 'tie', run: votingStage },
  { title: 'Winning an election', lesson: 'election', run: electionStage },
  { title: 'ASK during a migration', lesson: 'ask', run: askStage },
  { title: 'Six nodes, two kills', lesson: 'election', run: finaleStage },
  { title: 'A cluster of your own', lesson: 'election', run: ownClusterStage },
  { title: 'A partition', lesson: 'split-brain', hasPartitions: true, run: partitionStage },
];

export interface Failure {
  readonly kind: FailureKind;
  readonly expected: string;
  readonly found: string;
  readonly why: string;
  /** The earlier stage that has the broken rule and its lesson. */
  readonly ruleStage?: number | undefined;
  readonly trace: readonly string[];
  /** Who was cut off and who claimed the slot, in a stage with partitions. */
  readonly timeline: readonly string[];
  /** What the nodes say about each member, in a stage with several processes. */
  readonly views: readonly string[];
  /** Has transcript.txt, and the output and the files of each node. */
  readonly directory: string;
  readonly output: readonly { readonly node: string; readonly lines: readonly string[] }[];
}

export interface Verdict {
  /** Null for a pass. */
  readonly failure: Failure | null;
  readonly lostWrites: readonly LostWrite[];
}

/** Rejects with the reason of `options.signal`. Only the files of a failure remain. */
export async function gradeStage(stage: Stage, options: GradingOptions): Promise<Verdict> {
  const claims = new PortClaims();
  const directory = withFile(tmpdir(), () => mkdtempSync(join(tmpdir(), 'sextet-project-')));
  let keepsFiles = false;
  try {
    // A low start leaves room for concurrent graders below the ephemeral ports, which any connection can take.
    const firstPort = startAnywhere(Math.random() / 4);
    const { ports } = await choosePorts(firstPort, MAX_MEMBERS, (range) => claims.take(range));
    const session = new Session(options, directory, [...ports]);
    const failure = await runAndStop(stage, session);
    const { lostWrites } = session;
    if (failure === null) return { failure, lostWrites };
    const path = join(directory, 'transcript.txt');
    withFile(path, () => writeFileSync(path, `${session.trace.transcript.join('\n')}\n`));
    keepsFiles = true;
    // The output is complete only after the processes have ended.
    const output = session.programs.map(({ name, program }) => ({ node: name, lines: lastLines(program.output) }));
    return { failure: { ...failure, output }, lostWrites };
  } finally {
    claims.drop();
    if (!keepsFiles) await rm(directory, { recursive: true, force: true, maxRetries: 5 });
  }
}

async function runAndStop(stage: Stage, session: Session): Promise<Omit<Failure, 'output'> | null> {
  const { signal } = session.options;
  const onAbort = () => session.abort(signal.reason);
  signal.throwIfAborted();
  signal.addEventListener('abort', onAbort);
  try {
    await stage.run(session);
    return null;
  } catch (error) {
    if (!(error instanceof StageFailure)) throw error;
    const { expected, why, ruleStage } = session.expectation;
    const { trace, directory } = session;
    trace.record(`Found: ${error.message}`);
    const failure = { kind: error.kind, expected, found: error.message, why: error.why ?? why, trace: trace.lines };
    const timeline = session.timeline.slice(-TIMELINE_LINES);
    return { ...failure, ruleStage, timeline, directory, views: await compareViews(session) };
  } finally {
    signal.removeEventListener('abort', onAbort);
    await session.cleanUp();
  }
}

/** The grader does not see the packets between processes, so it shows their result. */
async function compareViews({ running, trace }: Session): Promise<string[]> {
  if (running.size < 2) return [];
  const nodes = [...running];
  // A node that cannot answer is left out. The failure itself is already known.
  const views = await Promise.all(nodes.map((node) => within(VIEW_TIMEOUT_MS, node.view()).catch(() => null)));
  const holders = new Map<string, string[]>();
  for (const [i, { name }] of nodes.entries())
    for (const line of (views[i] ?? []).map((member) => trace.describeMember(member)))
      holders.set(line, [...(holders.get(line) ?? []), name.split(' ')[0]!]);
  return [...holders].map(([line, names]) => `${line} (according to ${names.join(', ')})`).sort();
}

function lastLines(output: string): string[] {
  const lines = output.split(/\r?\n/).filter((line) => line.trim() !== '');
  return lines.slice(-OUTPUT.lines).map((line) => line.slice(0, OUTPUT.columns));
}
