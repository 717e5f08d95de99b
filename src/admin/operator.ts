/**
 * Runs an operation under the lease, in rounds.
 *
 *    ┌─▶ survey all nodes ─▶ check ─▶ complete the open slots ─▶ do what is left ─▶ nothing is left: done
 *    └──────────────────────────────────────────┴───────────────────────┘
 *
 * An operation keeps no journal. Each round decides from what the nodes report, so the last round verifies the result,
 * and a second run is the recovery. After a failover, the operation starts that second run itself.
 */
import type { Credentials } from '../client/connection.js';
import { type ClientHost, runningMsOf, sleep } from '../client/client-host.js';
import type { Progress } from '../deploy/up/manager.js';
import { UserError } from '../system/user-error.js';
import { amend, ChangeError, Refusal } from './errors.js';
import { describeHolder, type Holder, LEASE_ENDED, newLease, renewLease, takeLease } from './lease.js';
import { electionTimeOf, missingAfter, primariesOf, replicasOf } from './operations.js';
import type { Transfer } from './rebalance-plan.js';
import { endpointOf, isReachable, type ReachableNode, type Survey, type SurveyedNode, withSurvey } from './survey.js';
import { withWatchdog } from './watchdog.js';

/** How an operation reaches its cluster and its user. */
export interface Operator {
  /** Connects to all nodes and reads their state, for the duration of `work`. */
  withSurvey<T>(work: (survey: Survey) => Promise<T>): Promise<T>;
  readonly progress: Progress;
  /** Follows the message of a failure that another run can repair. */
  readonly advice: string;
  /** Stops a move at the next point where no slot is open, and ends a long wait. */
  readonly signal?: AbortSignal;
  /** Lets slots move to a primary that must evict keys to make room for them. */
  readonly allowsEviction?: boolean;
  /** Set by `exclusively`. */
  readonly hasLease?: boolean;
  /** True if sextet has launched the node, and may therefore give it the ACL users that it lacks. */
  hasLaunched?(node: Pick<SurveyedNode, 'member'>): boolean;
  /** Called before slots move. `isResumed` means that an earlier move has left them open. */
  onPlan?(transfers: readonly Transfer<ReachableNode>[], isResumed: boolean): void;
  onProgress?(movedSlots: number, totalSlots: number): void;
}

export const AGAIN = Symbol('another round');
export type Round<T> = (survey: Survey) => Promise<T | typeof AGAIN>;

/** An operation needs five rounds at most, and a few more for each failover. */
const MAX_ROUNDS = 30;
/** The errors that a manual failover causes can precede the promotion by this long. */
const PROMOTION_MS = 1000;
const ELECTION_POLL_MS = 100;
const LEASE_WAIT_MS = 120_000;
const LEASE_RETRY_MS = 250;

/** Runs `work` while no other command changes the cluster. Its operator has the lease. */
export async function exclusively<T>(
  operator: Operator,
  operation: string,
  work: (operator: Operator) => Promise<T>,
): Promise<T> {
  if (operator.hasLease) return work(operator);
  let giveUpAt: number | undefined;
  for (;;) {
    const outcome = await operator.withSurvey<{ result: T } | { holder: Holder; host: ClientHost }>(async (survey) => {
      const nodes = survey.nodes.filter(isReachable);
      if (nodes[0] === undefined) return { result: await work({ ...operator, hasLease: true }) };
      const lease = newLease(operation, nodes[0]);
      const holder = await takeLease(nodes, lease);
      if (holder !== null) return { holder, host: nodes[0].connection.host };
      try {
        return { result: await work(holderOf(lease, operator, nodes, survey.credentials)) };
      } catch (error) {
        const isEnded = error instanceof UserError && nodes.every(({ connection }) => connection.isLost);
        throw isEnded && !error.message.includes(LEASE_ENDED) ? amend(error, 'problem', LEASE_ENDED) : error;
      }
    });
    if ('result' in outcome) return outcome.result;
    const { holder, host } = outcome;
    if (giveUpAt === undefined)
      operator.progress.note(`${describeHolder(holder)}. Waiting up to ${LEASE_WAIT_MS / 1000} seconds for it.`);
    giveUpAt ??= runningMsOf(host) + LEASE_WAIT_MS;
    if (runningMsOf(host) >= giveUpAt || operator.signal?.aborted)
      throw new Refusal(`${describeHolder(holder)}. Try again when it has ended, or end its process`);
    // Two commands that have seen each other must not try again at the same moment.
    await sleep(host, Math.ceil(LEASE_RETRY_MS * (0.5 + host.random())));
  }
}

/** Returns an operator whose surveys belong to the lease. If its entry node fails, they start at another of `held`. */
function holderOf(lease: string, operator: Operator, held: readonly ReachableNode[], login: Credentials): Operator {
  const { signal } = operator;
  const surveyFrom = async <T>(work: (survey: Survey) => Promise<T>): Promise<T> => {
    let hasBegun = false;
    const begin = async (found: Survey): Promise<T> => {
      hasBegun = true;
      await renewLease(held, found.nodes.filter(isReachable), lease);
      return work(signal ? { ...found, nodes: found.nodes.map((node) => ({ ...node, signal })) } : found);
    };
    return operator.withSurvey(begin).catch(async (error) => {
      for (const node of held) {
        if (hasBegun || !(error instanceof UserError)) break;
        const outcome = await withSurvey(endpointOf(node, login), begin).then(
          (result) => ({ result }),
          (failure) => (hasBegun ? Promise.reject(failure) : null),
        );
        if (outcome !== null) return outcome.result;
      }
      throw error;
    });
  };
  return { ...operator, hasLease: true, withSurvey: surveyFrom };
}

export async function repeat<T>(operator: Operator, round: Round<T>): Promise<T> {
  for (let count = 0; count < MAX_ROUNDS; count++) {
    const seen: { survey: Survey; lost: ReachableNode[] }[] = [];
    try {
      const result = await operator.withSurvey((survey) =>
        withWatchdog(survey, () => round(survey)).finally(() =>
          seen.push({ survey, lost: primariesOf(survey).filter(({ connection }) => connection.isLost) }),
        ),
      );
      if (result !== AGAIN) return result;
    } catch (error) {
      const [last] = seen;
      if (!(error instanceof UserError)) throw error;
      const isRefusal = error instanceof Refusal || last === undefined;
      if (isRefusal && count === 0) throw error;
      if (!isRefusal && !operator.signal?.aborted && (await hasRecovered(operator, last.survey, last.lost))) continue;
      throw amend(error, 'advice', operator.advice);
    }
  }
  throw new ChangeError('failed', 'The cluster keeps changing. Another program may be moving slots.', operator.advice);
}

/**
 * Returns true once a replica has been promoted, or the `lost` primaries are back. Until the next round has opened the
 * slots on the new primary, clients cannot reach the keys that have moved.
 */
async function hasRecovered(operator: Operator, before: Survey, lost: readonly ReachableNode[]): Promise<boolean> {
  const replicas = before.nodes.filter(isReachable).filter(({ line }) => line.role === 'replica');
  const [first] = replicas;
  if (first === undefined) return false;
  // Only the replicas of a primary with slots hold an election.
  const awaited = lost.filter((node) => node.line.slots.length > 0 && replicasOf(before, node).length > 0);
  const isRecovered = async (now: Survey): Promise<boolean> => {
    const isPrimary = ({ id }: ReachableNode): boolean => primariesOf(now).some((node) => node.id === id);
    return replicas.some(isPrimary) || (awaited.length > 0 && lost.every(isPrimary));
  };
  const pending = async (): Promise<string[]> => {
    if (await operator.withSurvey(isRecovered)) return [];
    if (awaited.length > 0) await sleep(first.connection.host, ELECTION_POLL_MS);
    return ['a promotion'];
  };
  try {
    if (awaited[0]) operator.progress.step(`waiting for a replica to replace ${awaited[0].member.name}`);
    const electionMs = (now: Survey): Promise<number> => electionTimeOf(now.nodes.find(isReachable));
    const waitMs = awaited.length > 0 ? await operator.withSurvey(electionMs) : PROMOTION_MS;
    return (await missingAfter(waitMs, first, pending)).length === 0;
  } catch (error) {
    if (error instanceof UserError) return false; // the first failure is the one to report
    throw error;
  }
}
