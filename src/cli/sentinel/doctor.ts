/** The part of `sextet doctor` that tells sentinels from servers, and follows sentinels to their primaries. */
import { formatAddress } from '../../parsers/address.js';
import type { Endpoint } from '../../client/access.js';
import { diagnose } from '../../admin/doctor/diagnose.js';
import type { Finding } from '../../admin/doctor/finding.js';
import { inspectAll } from '../../admin/doctor/inspect.js';
import type { ServerReport } from '../../admin/doctor/server-report.js';
import { diagnoseSentinels } from '../../admin/doctor/sentinels.js';
import { inspectSentinels, isSentinel } from '../../deploy/running/sentinel-views.js';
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
