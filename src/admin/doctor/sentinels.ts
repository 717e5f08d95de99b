/** The doctor's checks for sentinels: whether a failover could succeed, and which entries are stale. */
import { formatAddress } from '../../parsers/address.js';
import { count, field, type Fields } from '../../parsers/info.js';
import { type Finding, hint, wrong } from './finding.js';
import { counted } from '../../system/user-error.js';
import {
  hasFlag,
  isStrayPrimary,
  listedAddressOf,
  type PrimaryView,
  reachableAddressOf,
  type SentinelReport,
} from '../../deploy/running/sentinel-views.js';

type Problem = Omit<Finding, 'at'>;

/** The smallest number of sentinels that keeps a majority when one fails. */
const ROBUST_COUNT = 3;

/** Returns one finding per sentinel and problem. The caller may merge identical ones. */
export function diagnoseSentinels(reports: readonly SentinelReport[]): Finding[] {
  const own = reports.flatMap((report) =>
    problemsOf(report).map((problem) => ({ ...problem, at: [formatAddress(report.address)] })),
  );
  return [...own, ...disagreements(reports)];
}

function problemsOf({ failure, info, views }: SentinelReport): Problem[] {
  if (failure !== null) return [wrong(failure, 'start this sentinel, or check its address and password')];
  const problems: Problem[] = views.flatMap((view) => [...health(view), ...votes(view), ...staleEntries(view)]);
  if (views.length === 0) problems.push(hint('monitors no primary', 'add one with SENTINEL MONITOR'));
  if (field(info, 'sentinel_tilt') === '1')
    problems.push(
      wrong(
        'is in TILT mode, so it takes no part in a failover',
        'wait 30 seconds; if it returns, look for a suspended or overloaded machine, a slow disk or slow DNS',
      ),
    );
  return problems;
}

const nameOf = ({ primary }: PrimaryView): string => field(primary, 'name');
const shown = (instance: Fields): string => formatAddress(listedAddressOf(instance));
const isDown = (instance: Fields): boolean => hasFlag(instance, 's_down');

function health(view: PrimaryView): Problem[] {
  const { primary, replicas } = view;
  const name = nameOf(view);
  const explain = `see SENTINEL EXPLAIN ${name} on a sextet sentinel, or the sentinel's log`;
  const problems: Problem[] = [];
  if (isDown(primary) || hasFlag(primary, 'disconnected'))
    problems.push(
      wrong(
        `${isDown(primary) ? 'sees' : 'has no connection to'} the primary of ${name} at ${shown(primary)}${isDown(primary) ? ' down' : ''}`,
        `check that it runs and that auth-pass matches its password; ${explain}`,
      ),
    );
  for (const replica of replicas.filter((each) => isStrayPrimary(each) && !isDown(each)))
    problems.push(
      wrong(
        `lists ${shown(replica)} as a replica of ${name}, but it acts as a second primary`,
        "wait 20 seconds; if it stays a primary, check that the sentinel's user may run SLAVEOF on it",
      ),
    );
  const isEligible = (replica: Fields): boolean =>
    !isDown(replica) && !hasFlag(replica, 'disconnected') && count(replica, 'slave-priority') !== 0;
  // SENTINEL REPLICAS leaves out replicas with `replica-announced no`, which can still be promoted.
  if (!replicas.some(isEligible) && replicas.length === count(primary, 'num-slaves'))
    problems.push(
      wrong(`knows no replica of ${name} that it could promote`, `restart a stopped replica, or add one; ${explain}`),
    );
  return problems;
}

function votes(view: PrimaryView): Problem[] {
  const name = nameOf(view);
  const known = view.sentinels.length + 1;
  const usable = view.sentinels.filter((peer) => !isDown(peer)).length + 1;
  const needed = Math.max(count(view.primary, 'quorum'), Math.floor(known / 2) + 1);
  if (usable < needed)
    return [
      wrong(
        `cannot fail over ${name}: that needs ${needed} sentinels, and ${usable} of the ${known} known ones can be used`,
        'restart the stopped sentinels; otherwise add some, remove stale entries, or lower the quorum',
      ),
    ];
  if (known >= ROBUST_COUNT) return [];
  const what = `knows only ${counted(known, 'sentinel', 'sentinels')} for ${name}, so none of them may fail`;
  return [hint(what, `run at least ${ROBUST_COUNT} sentinels, on different machines`)];
}

/** A sentinel never forgets an instance. Dead sentinels keep counting towards the majority. */
function staleEntries(view: PrimaryView): Problem[] {
  const name = nameOf(view);
  const remedy = `start it again; if it was removed, run SENTINEL RESET ${name} on each sentinel, 30 seconds apart`;
  return [
    ...view.sentinels
      .filter(isDown)
      .map((peer) => wrong(`has a stale entry for the sentinel ${shown(peer)} of ${name}, which is down`, remedy)),
    ...view.replicas
      .filter(isDown)
      .map((replica) => wrong(`has a stale entry for the replica ${shown(replica)} of ${name}, which is down`, remedy)),
  ];
}

function disagreements(reports: readonly SentinelReport[]): Finding[] {
  const claims = new Map<string, { at: string; primary: string }[]>();
  for (const report of reports)
    for (const view of report.views) {
      const claim = {
        at: formatAddress(report.address),
        primary: formatAddress(reachableAddressOf(view.primary, report)),
      };
      claims.set(nameOf(view), [...(claims.get(nameOf(view)) ?? []), claim]);
    }
  return [...claims].flatMap(([name, all]) => {
    const primaries = [...new Set(all.map(({ primary }) => primary))];
    if (primaries.length === 1) return [];
    const remedy = 'check that the sentinels reach each other, and that they all announce either names or IP addresses';
    return [
      {
        ...wrong(`name different primaries for ${name}: ${primaries.join(' and ')}`, remedy),
        at: all.map(({ at }) => at),
      },
    ];
  });
}
