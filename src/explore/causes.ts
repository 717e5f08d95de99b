/** Groups failed cases by cause, and orders the causes by how likely each is to be a bug. */
import type { Fault } from '../embed/public.js';
import type { SeenCommand } from './commands.js';
import type { Thrown } from './driver.js';
import { errorLines } from './report.js';

/** A case that has run. */
export interface TriedCase {
  /** The value for the option `only`. */
  readonly name: string;
  readonly fault: Fault;
  /** The command that got the fault. Accept rules refer to it. */
  readonly command: SeenCommand | undefined;
  /** Each change of a schedule. A known race stays known when other changes precede it. */
  readonly changes?: readonly Pick<TriedCase, 'fault' | 'command'>[];
  /** True if the application continued its work after the fault. */
  readonly wentOn: boolean;
  /** What happened. The report prints it after the name. */
  readonly trace: string;
}

export interface Failure extends TriedCase {
  /** What decided the verdict. */
  readonly thrown: Thrown;
  readonly isFromCheck: boolean;
  /** The function's own failure, if the check decided the verdict. */
  readonly earlier: Thrown | null;
}

/** The ways in which a case fails, in the order of the report, with their headings. */
export const OUTCOMES = {
  assertion: 'a failed assertion',
  'went-on': 'the program went on after the fault, and failed',
  error: 'an error',
  hang: 'a hang',
  stopped: 'the program stopped at the fault',
  connection: 'a connection error',
} as const;

export type Outcome = keyof typeof OUTCOMES;

/** The texts of ioredis, node-redis, redis-py, go-redis, Jedis and fetch. They never make a case pass by default. */
const CONNECTION_ERRORS = [
  /\b(ECONN[A-Z]+|EPIPE|ETIMEDOUT|EOF|CLUSTERDOWN|TRYAGAIN)\b|Connection(Reset|Refused)?(Error|Exception)/,
  /\b(connection|socket|client) (is |was )?(close|lost|reset|refused|offline|timeout)|broken pipe|fetch failed/i,
  /max retries per request|Stream isn't writeable|Command timed out|Timeout reading from|i\/o timeout/,
  /Too many Cluster redirections|Failed to refresh slots cache|None of startup nodes|UNCERTAIN_STATE/,
];
/** Durations, UUIDs, and long words with a digit: ports, timestamps and IDs. */
export const VARYING = /\d[\d.]* ?[m\u00b5n]?s\b|\b[\da-f]{8}-[\da-f-]{27}|\b(?=\w*\d)\w{5,}/g;
/** What the teardown of a test sends, whether or not the test has failed. */
const CLEANUP = /^(keys|scan|del|unlink|flushdb|flushall|script\|flush|[ps]?unsubscribe)$/;
const PRINTED_ASSERTION = /Assertion|^E +assert |^expect\(|^Difference\b/m;
/** These change the data without failing the command, so a program cannot stop at them. */
const DATA_FAULTS: readonly Fault[] = ['lost-write', 'expiry', 'pause'];

export function isConnectionError(error: unknown): boolean {
  const text = errorLines(error).join('\n');
  return CONNECTION_ERRORS.some((pattern) => pattern.test(text));
}

/** `later` has the commands after the fault. In doubt a run went on, because users accept all runs that stopped. */
export function hasGoneOn(fault: Fault, later: readonly SeenCommand[], thrown: Thrown | null): boolean {
  if (thrown?.kind !== 'exit') return later.length > 0;
  if (PRINTED_ASSERTION.test(errorLines(thrown.error).join('\n'))) return true;
  if (isConnectionError(thrown.error)) return later.some(({ name }) => !CLEANUP.test(name));
  return later.length > 0 || DATA_FAULTS.includes(fault);
}

export function outcomeOf({ thrown: { kind, error }, isFromCheck, wentOn }: Failure): Outcome {
  if (kind === 'exit') return wentOn ? 'went-on' : 'stopped';
  if (kind !== 'error') return kind;
  if (isConnectionError(error)) return 'connection';
  return isFromCheck ? 'assertion' : 'error';
}

/** Returns what has failed a run, unless `mayFail` allows it. */
export function failureOf({ thrown, checkThrown }: Record<'thrown' | 'checkThrown', Thrown | null>): Thrown | null {
  return checkThrown ?? (thrown?.isAllowed ? null : thrown);
}

/** Equal for failures that differ only in IDs and times. */
export function fingerprintOf({ kind, site, error }: Thrown): string {
  return [kind, site, errorLines(error).join('\n').replace(VARYING, '#')].join('\n');
}

/** Small numbers stay, because a balance of 40 and one of 100 come from different bugs. */
function causeOf(failure: Failure): string {
  const { error, site, label } = failure.thrown;
  if (label !== undefined) return label;
  const outcome = outcomeOf(failure);
  const isClientError = outcome !== 'assertion' && isConnectionError(error);
  const lines = errorLines(error);
  if (isClientError && outcome !== 'went-on')
    return `${outcome} ${CONNECTION_ERRORS.map((pattern) => pattern.exec(lines.join('\n'))?.[0])}`;
  // All hangs have the same message, but a silent connection has its own remedy.
  if (outcome === 'hang' && failure.fault === 'silence') return 'silence';
  return [outcome, isClientError ? '' : site, lines.join('\n').replace(VARYING, '#')].join('\n');
}

/** The cases of a cause keep the order in which they ran. */
export function groupByCause(failures: readonly Failure[]): Failure[][] {
  const groups = new Map<string, Failure[]>();
  for (const failure of failures) {
    const cause = causeOf(failure);
    if (!groups.get(cause)?.push(failure)) groups.set(cause, [failure]);
  }
  return [...groups.values()].sort(([a], [b]) => compare(a!, b!));
}

/** Wrong data is worse if the caller saw no error. */
function compare(a: Failure, b: Failure): number {
  const by = (rank: (failure: Failure) => number | boolean): number => Number(rank(a)) - Number(rank(b));
  return (
    by((failure) => Object.keys(OUTCOMES).indexOf(outcomeOf(failure))) ||
    by(({ thrown }) => isConnectionError(thrown.error)) ||
    by(({ earlier }) => earlier !== null && earlier.kind !== 'assertion') ||
    by(({ wentOn }) => !wentOn)
  );
}
