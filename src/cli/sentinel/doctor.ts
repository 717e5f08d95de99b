/** The part of `sextet doctor` that tells sentinels from servers, and follows sentinels to their primaries. */
import { formatAddress } from '../../client/address.js';
import type { Endpoint } from '../../tools/net/access.js';
import { diagnose } from '../../tools/doctor/diagnose.js';
import type { Finding } from '../../tools/doctor/finding.js';
import { inspectAll } from '../../tools/doctor/inspect.js';
import type { ServerReport } from '../../tools/doctor/server-report.js';
import { diagnoseSentinels } from '../../tools/sentinel/diagnose.js';
import { inspectSentinels, isSentinel } from '../../tools/sentinel/inspect.js';
import { primariesOf } from './status.js';

export interface Diagnosis {
  /** The number of servers and sentinels that were checked. */
  readonly checked: number;
  readonly findings: readonly Finding[];
}

export async function diagnoseEndpoints(from: readonly Endpoint[]): Promise<Diagnosis> {
  const found = await inspectAll(from);
  const sentinelReports = found.filter(({ info }) => isSentinel(info));
  const sentinels = from.filter((endpoint) => isAmong(sentinelReports, endpoint));
  if (sentinels[0] === undefined) return { checked: found.length, findings: diagnose(found) };
  const reports = await inspectSentinels(sentinels);
  const others = from.filter((endpoint) => !sentinels.includes(endpoint));
  const servers = await inspectAll([...others, ...primariesOf(reports, sentinels[0])]);
  // A sentinel that was given but is unreachable is already among `servers`.
  const rest = reports.filter((report) => !isAmong(servers, report));
  return { checked: servers.length + rest.length, findings: diagnose(servers, diagnoseSentinels(rest)) };
}

function isAmong(reports: readonly ServerReport[], { address }: Pick<Endpoint, 'address'>): boolean {
  return reports.some((report) => formatAddress(report.address) === formatAddress(address));
}
