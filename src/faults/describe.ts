/** Names the faults that are in force, for `sextet fault`, `status`, `doctor` and the live page. */
import type { DisturbedCommand, RunFaults } from './actions.js';
import type { NetworkFaults, SlowLink } from './network.js';

export interface MemberFaults extends RunFaults {
  readonly name: string;
  readonly isPaused: boolean;
}

/** The faults of a deployment. `members` has all of its servers and sentinels, also the stopped ones. */
export interface FaultsInForce {
  readonly network: NetworkFaults;
  readonly members: readonly MemberFaults[];
}

/** Returns one line for each fault. Members with the same fault share a line. The lines can have users' text. */
export function describeFaults({ network, members }: FaultsInForce): string[] {
  const rest = members.map(({ name }) => name).filter((name) => !network.groups.flat().includes(name));
  const groups = [...network.groups, ...(rest.length > 0 ? [rest] : [])];
  const shared = new Map<string, string[]>();
  const add = (text: string, name: string): void => void shared.set(text, [...(shared.get(text) ?? []), name]);
  for (const link of network.slowLinks) if (link.peer === null) add(`slow clients, ${describeDelay(link)}`, link.node);
  for (const { name, isUnreachable, hasOutage, isPaused, disturbed } of members) {
    if (isUnreachable) add('unreachable', name);
    if (hasOutage) add('outage', name);
    if (isPaused) add('paused', name);
    for (const each of disturbed) add(describeDisturbed(each), name);
  }
  return [
    ...(network.groups.length > 0 ? [`partition: ${groups.map((group) => group.join(', ')).join(' | ')}`] : []),
    ...network.cuts.map(([from, to]) => `cut: from ${from} to ${to}`),
    ...network.slowLinks.flatMap((link) =>
      link.peer === null ? [] : `slow link, ${describeDelay(link)}: between ${link.node} and ${link.peer}`,
    ),
    ...[...shared].map(([text, names]) => `${text}: ${names.join(', ')}`),
  ];
}

/** For the callers that treat a paused node in their own way. */
export function withoutPauses({ network, members }: FaultsInForce): FaultsInForce {
  return { network, members: members.map((member) => ({ ...member, isPaused: false })) };
}

function describeDelay({ delayMs, jitterMs }: SlowLink): string {
  return `${delayMs}${jitterMs > 0 ? ` ± ${jitterMs}` : ''} ms each way`;
}

function describeDisturbed({ command, disturbance }: DisturbedCommand): string {
  const { error, delayMs, times, skip, drop, reset, silence, key } = disturbance;
  const words = [
    key !== undefined && `key ${JSON.stringify(key)}`,
    error !== undefined && `error ${JSON.stringify(error)}`,
    delayMs && `delay ${delayMs}`,
    drop && `drop ${drop}`,
    reset && 'reset',
    silence && 'silence',
    skip && `skip ${skip}`,
    times && `times ${times}`,
  ];
  return ['disturb', command, ...words.filter(Boolean)].join(' ');
}
