/** Puts the judgment of `sextet status` and `sextet doctor` into the page's report, and chooses its headline. */
import type { LiveHeadline, LiveReport } from '../playback/live-report.js';
import { stateOf } from '../../admin/survey.js';
import { diagnose, FAILURE_RULES } from '../../admin/doctor/diagnose.js';
import { type Finding, some } from '../../admin/doctor/finding.js';
import { SLOT_COUNT } from '../../slots/role-plan.js';
import { counted } from '../../system/user-error.js';
import { electionIn, reasonIn } from './explained.js';
import type { Move, SlotTracker } from './slot-tracker.js';
import { isDown, whyDown } from './snapshot.js';
import type { Observation, ObservedNode } from './surveyor.js';

export class Reporter {
  private before = new Set<string>();

  /** While slots move, the views of the nodes always differ a little. Only a problem that stays is then reported. */
  report(now: Observation, slots: SlotTracker, faults: readonly string[] = []): LiveReport {
    const servers = now.nodes.map(({ server }) => server);
    const found = diagnose(servers, [], FAILURE_RULES);
    const { before } = this;
    const stays = (text: string): boolean => slots.moves.length === 0 || before.has(text);
    this.before = new Set([...now.problems, ...found.map(({ what }) => what)]);
    const problems = now.problems.filter(stays);
    const findings = found.filter(({ what }) => stays(what));
    const headline = headlineOf(now, slots, problems, findings, faults);
    const advice = findings.map((one) => ({ text: describeFinding(one, one.at.join(', ')), remedy: one.remedy }));
    // As in `sextet status`, a fault in force counts as a problem. The page lists the faults separately.
    const state = stateOf({ nodes: now.nodes, problems: [...problems, ...faults] });
    return { headline, state, problems, findings: advice };
  }
}

/** What clients get comes first, and the state of single nodes after it. */
function headlineOf(
  now: Observation,
  slots: SlotTracker,
  problems: readonly string[],
  findings: readonly Finding[],
  faults: readonly string[],
): LiveHeadline {
  const unreachable = now.nodes.filter(({ line }) => line === null);
  if (unreachable.length === now.nodes.length)
    return say('No node is reachable.', 'The lab keeps trying, and shows the cluster again when a node replies.');
  const outage = describeClusterDown(now) ?? describeSlots(now, slots);
  if (outage) return outage;
  if (slots.moves.length > 0) return describeMoves(slots.moves);
  if (unreachable.length > 0)
    return say(`${subject(unreachable, 'is', 'are')} unreachable.`, 'Every slot has a reachable primary.', unreachable);
  if (faults.length > 0)
    return say(
      `Every slot has a primary, but ${faults.length === 1 ? 'a fault is' : 'faults are'} in force.`,
      `${faults.join('; ')}.`,
    );
  const finding = findings.find(({ rank }) => rank === 'wrong');
  const problem = finding ? describeFinding(finding, some(finding.at)) : problems[0];
  if (problem) return say('Every slot has a primary, but there is a problem.', `${problem}.`);
  return say(
    `${counted(slots.ranges.size, 'primary serves', 'primaries serve')} all ${SLOT_COUNT} slots.`,
    'A colour is a shard: a primary, its replicas and its part of the slot ring.',
  );
}

/** `what` is written for one server, so a colon separates it from a list of several, as in `sextet doctor`. */
function describeFinding({ at, what }: Finding, servers: string): string {
  return `${servers}${at.length > 1 ? ':' : ''} ${what}`.trim();
}

function describeClusterDown({ nodes, nameOf }: Observation): LiveHeadline | null {
  const refusing = nodes.filter(isDown);
  const first = refusing.find(({ line }) => line?.role === 'primary') ?? refusing[0];
  if (first === undefined) return null;
  const candidates = nodes.filter(({ explained }) => electionIn(explained) !== null);
  const unreachable = nodes.filter(({ line }) => line === null);
  // Redis gives no reason, so the lab must not quote the one that it has derived.
  const source = reasonIn(first.explained, nameOf) ? `${first.name} says` : `From the CLUSTER NODES of ${first.name}`;
  const detail = [
    ...(unreachable.length > 0 ? [`${subject(unreachable, 'is', 'are')} unreachable.`] : []),
    `${source}: ${whyDown(first, nameOf)}.`,
    ...(candidates.length > 0 ? [`${subject(candidates, 'is', 'are')} requesting votes.`] : []),
  ].join(' ');
  // A replica redirects its clients to a primary.
  const isServed = nodes.some((node) => node.line?.role === 'primary' && node.line.slots.length > 0 && !isDown(node));
  return isServed
    ? say(`Clients of ${some(refusing.map(({ name }) => name))} get CLUSTERDOWN.`, detail, refusing)
    : say('The cluster is down: clients get CLUSTERDOWN.', detail, unreachable);
}

function describeSlots({ nodes }: Observation, { unserved, rivals }: SlotTracker): LiveHeadline | null {
  const unreachable = nodes.filter(({ line }) => line === null);
  if (unserved > 0)
    return say(
      `${counted(unserved, 'slot has', 'slots have')} no reachable primary.`,
      `${unreachable.length > 0 ? `${subject(unreachable, 'is', 'are')} unreachable. ` : ''}From this machine, requests for them fail.`,
      unreachable,
    );
  const claiming = nodes.filter(({ id }) => rivals.includes(id));
  if (claiming.length === 0) return null;
  const detail = 'The newer claim wins once the nodes hear from each other.';
  return say(`${some(claiming.map(({ name }) => name))} claim the same slots.`, detail, claiming);
}

function describeMoves(moves: readonly Move[]): LiveHeadline {
  const latestAt = Math.max(...moves.map(({ activeAt }) => activeAt));
  const active = moves.filter(({ activeAt }) => activeAt === latestAt);
  const [sources, targets] = [[...new Set(active.map(({ from }) => from))], [...new Set(active.map(({ to }) => to))]];
  const moved = active.reduce((sum, { count }) => sum + count, 0);
  return {
    text: `Slots are migrating from ${some(sources)} to ${some(targets)}.`,
    detail: `The lab has seen ${counted(moved, 'slot', 'slots')} change owner.`,
    focus: [...sources, ...targets],
  };
}

function say(text: string, detail: string, focus: readonly ObservedNode[] = []): LiveHeadline {
  return { text, detail, focus: focus.map(({ name }) => name) };
}

function subject(nodes: readonly ObservedNode[], singular: string, plural: string): string {
  return `${some(nodes.map(({ name }) => name))} ${nodes.length === 1 ? singular : plural}`;
}
