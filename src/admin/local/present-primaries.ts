/** During a partition, a primary may not know that it has been replaced. What is written to it is lost. */
import type { Address } from '../../parsers/address.js';
import { count } from '../../parsers/info.js';
import { primariesOf } from '../operations.js';
import { type LocalTarget, type ReachableNode, withSurvey } from '../survey.js';
import { isSeparated, unreachableNodes } from '../../deploy/faults/in-force.js';
import { inspectSentinels, listedAddressOf, type SentinelReport } from '../../deploy/running/sentinel-views.js';
import { sentinelsOf } from '../../deploy/up/sentinels.js';
import { successorOf } from '../../parsers/topology.js';
import { addressOfMember } from '../../deploy/directory/moved-nodes.js';

/** Returns the primaries that have not been replaced. Those that consider the fewest nodes failed come first. */
export async function presentPrimariesOf(target: LocalTarget): Promise<ReachableNode[]> {
  const survey = await withSurvey(target, (found) => found);
  const primaries = primariesOf(survey);
  if (survey.isStandalone) {
    const view = primaries.length > 1 ? (await reportsByEpoch(target))[0]?.views[0] : undefined;
    const named = primaries.filter(({ member }) => view && member.port === listedAddressOf(view.primary).port);
    return named.length > 0 ? named : primaries;
  }
  const lines = primaries.map(({ line }) => line);
  const failuresOf = ({ id }: ReachableNode): number =>
    [...(survey.views.find(({ viewer }) => viewer === id)?.lines.values() ?? [])].filter(({ flags }) =>
      flags.some((flag) => flag.startsWith('fail')),
    ).length;
  return primaries.filter(({ line }) => !successorOf(line, lines)).sort((a, b) => failuresOf(a) - failuresOf(b));
}

/** Returns the sentinels' addresses. Under a fault, those that know of the latest failover come first. */
export async function sentinelsByEpoch(target: LocalTarget): Promise<Address[]> {
  const all = sentinelsOf(target.description).map(addressOfMember);
  const reports = all.length > 0 && isSeparated(target.dir) ? await reportsByEpoch(target) : [];
  const rankOf = ({ port }: Address): number =>
    reports.findIndex(({ address }) => address.port === port) + 1 || Infinity;
  return all.sort((a, b) => rankOf(a) - rankOf(b) || 0);
}

async function reportsByEpoch({ dir, description }: LocalTarget): Promise<SentinelReport[]> {
  const sentinels = sentinelsOf(description);
  const silent = unreachableNodes(dir, sentinels);
  const key = { user: null, ...dir.loginOf(description) };
  const endpoints = sentinels
    .filter((one) => !silent.includes(one))
    .map((one) => ({ address: addressOfMember(one), key }));
  const epochOf = ({ views: [view] }: SentinelReport): number => (view ? count(view.primary, 'config-epoch') : -1);
  return (await inspectSentinels(endpoints)).sort((a, b) => epochOf(b) - epochOf(a));
}
