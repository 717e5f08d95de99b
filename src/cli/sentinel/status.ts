/** The part of `sextet status` that describes sentinels. */
import { formatAddress } from '../../parsers/address.js';
import { count, field, parseInfo } from '../../parsers/info.js';
import { openServer, type Target } from '../../admin/survey.js';
import type { Endpoint } from '../../client/access.js';
import { LOCALHOST } from '../../deploy/ports.js';
import { diagnoseSentinels } from '../../admin/doctor/sentinels.js';
import { hasFlag, inspectSentinels, isSentinel, listedAddressOf } from '../../deploy/running/sentinel-views.js';
import { reachableAddressOf, type SentinelReport } from '../../deploy/running/sentinel-views.js';
import { sentinelsOf } from '../../deploy/up/sentinels.js';
import type { Status } from '../status/status-report.js';
import { printable } from '../../terminal/key-text.js';
import type { Cell, Terminal } from '../../terminal/terminal.js';

/** What one sentinel says about one primary. `--json` prints these objects unchanged. */
export interface SentinelRow {
  readonly address: string;
  readonly name: string | null;
  readonly primary: string | null;
  readonly state: 'ok' | 'sdown' | 'odown' | 'failover' | 'tilt' | 'unreachable';
  readonly configEpoch: number | null;
}

/** Reads the status of a target that may have sentinels, or be one. `readServers` reads the status of servers. */
export async function withSentinelStatus(
  target: Target,
  readServers: (target: Target) => Promise<Status>,
): Promise<Status> {
  const endpoints = await sentinelEndpointsOf(target);
  if (endpoints.length === 0) return readServers(target);
  const reports = await inspectSentinels(endpoints);
  const parts = await Promise.all(('dir' in target ? [target] : primariesOf(reports, target)).map(readServers));
  const findings = diagnoseSentinels(reports).filter(({ rank }) => rank === 'wrong');
  const problems = [
    ...parts.flatMap((part) => part.problems),
    ...findings.map(({ at, what }) => printable(`sentinel ${at.join(', ')} ${what}`)),
  ];
  const isDown = parts.every(({ state }) => state === 'down') && reports.every(({ failure }) => failure !== null);
  return {
    dir: 'dir' in target ? target.dir.displayPath : formatAddress(target.address),
    state: isDown ? 'down' : problems.length === 0 ? 'ok' : 'degraded',
    isStandalone: true,
    slotsCovered: 0,
    problems,
    nodes: parts.flatMap(({ nodes }) => nodes),
    sentinels: reports.flatMap(rowsOf),
  };
}

async function sentinelEndpointsOf(target: Target): Promise<Endpoint[]> {
  if ('dir' in target) {
    const members = sentinelsOf(target.description);
    if (members.length === 0) return [];
    const key = { user: null, ...target.dir.loginOf(target.description) };
    return members.map(({ port }) => ({ address: { host: LOCALHOST, port }, key }));
  }
  const opened = await openServer(target);
  if (typeof opened === 'string') return [];
  opened.connection.close();
  return isSentinel(parseInfo(opened.info)) ? [target] : [];
}

/** Returns the primaries that the first sentinel names. They are tried with the sentinel's credentials. */
export function primariesOf([first]: readonly SentinelReport[], { key }: Endpoint): Endpoint[] {
  return first?.views.map(({ primary }) => ({ address: reachableAddressOf(primary, first), key })) ?? [];
}

function rowsOf({ address: at, failure, info, views }: SentinelReport): SentinelRow[] {
  const address = formatAddress(at);
  const empty = { address, name: null, primary: null, configEpoch: null };
  if (views.length === 0) return [{ ...empty, state: failure === null ? 'ok' : 'unreachable' }];
  return views.map(({ primary }) => {
    const states = [
      ['tilt', field(info, 'sentinel_tilt') === '1'],
      ['failover', hasFlag(primary, 'failover_in_progress')],
      ['odown', hasFlag(primary, 'o_down')],
      ['sdown', hasFlag(primary, 's_down')],
    ] as const;
    return {
      address,
      name: field(primary, 'name'),
      primary: formatAddress(listedAddressOf(primary)),
      state: states.find(([, holds]) => holds)?.[0] ?? 'ok',
      configEpoch: count(primary, 'config-epoch'),
    };
  });
}

export function sentinelTable(terminal: Terminal, rows: readonly SentinelRow[]): string {
  return terminal.table(
    ['sentinel', 'monitors', 'primary', 'epoch', 'state'],
    rows.map(({ address, name, primary, configEpoch, state }): Cell[] => [
      printable(address),
      printable(name ?? ''),
      printable(primary ?? ''),
      String(configEpoch ?? ''),
      { text: state, style: state === 'ok' ? 'green' : 'red' },
    ]),
  );
}
