/** Chooses the headline: the lesson's current scene or question, or else a description of the cluster's state. */
import type { NodeSnapshot, Snapshot } from '../../../playback/types.js';
import type { Scene } from '../../../lessons/lesson.js';
import type { Lab } from '../lab.js';
import { nodeTimeoutOf } from '../stage/badges.js';
import { isSuperseded } from '../stage/owners.js';
import { sidesOf } from '../stage/walls.js';

export interface Narration {
  readonly text: string;
  readonly detail: string;
  /** The names of the nodes to highlight. */
  readonly focus: readonly string[];
}

const HOW_TO_ANSWER = 'Click a node for its controls and its console, or drag across the diagram to cut links.';

export function narrationOf(lab: Lab): Narration {
  const { progress, snapshot, initialNodes } = lab;
  const lesson = lab.breakage ? undefined : lab.lesson;
  const scene = lesson?.scenes[progress.scene];
  if (scene) return narrate(scene, progress.outcomeAtMs !== null);
  if (lesson) return say(lesson.question.text, lesson.question.given ?? HOW_TO_ANSWER);
  if (snapshot) return describeCluster(snapshot, initialNodes ?? []);
  return say(lab.backend.capabilities.time ? 'Starting the nodes…' : 'Connecting to the cluster…', '');
}

/** The detail explains the outcome, so a lead-in has none. */
function narrate({ leadIn, text, detail = '', focus }: Scene, hasOutcome: boolean): Narration {
  return leadIn === undefined || hasOutcome ? { text, detail, focus } : { text: leadIn, detail: '', focus };
}

function say(text: string, detail: string, ...focus: string[]): Narration {
  return { text, detail, focus };
}

export function describeCluster(snapshot: Snapshot, initial: readonly NodeSnapshot[]): Narration {
  const { nodes, report } = snapshot;
  if (report) return report.headline;
  if (nodes.some(({ kind }) => kind === 'sentinel'))
    return say(
      'Redis Sentinel: a primary, its replicas and their sentinels.',
      'The sentinels promote a replica if the primary fails.',
    );
  return describeFailover(nodes) ?? describeFault(snapshot) ?? describeHealthy(nodes, initial);
}

/** Under `durability quorum`, all nodes vote, and shard records take the place of config epochs. */
function isDurable(nodes: readonly NodeSnapshot[]): boolean {
  return nodes.some(({ inSync }) => inSync !== undefined);
}

function describeFailover(nodes: readonly NodeSnapshot[]): Narration | null {
  const stale = nodes.find((node) => isSuperseded(node, nodes))?.name;
  const winner = isDurable(nodes) ? 'newer shard record' : 'claim with the higher config epoch';
  if (stale)
    return say(
      `${stale} still claims slots that now have a new owner.`,
      `The ${winner} wins once the nodes hear from each other.`,
      stale,
    );
  const candidate = nodes.find(({ election }) => election !== null)?.name;
  if (candidate)
    return say(
      `${candidate} asks ${isDurable(nodes) ? 'all nodes' : 'the primaries'} for their votes.`,
      'With a majority, the replica takes over the slots of its primary.',
      candidate,
    );
  const waiting = nodes.find(({ primary, failed }) => primary !== null && failed.includes(primary));
  if (waiting?.inSync?.includes(waiting.name) === false)
    return say(
      `${waiting.primary} is marked FAIL, and ${waiting.name} cannot replace it.`,
      'Only a node of the in-sync set can be elected.',
      waiting.name,
      waiting.primary!,
    );
  if (waiting)
    return say(
      `${waiting.primary} is marked FAIL, so ${waiting.name} prepares an election.`,
      'The replica first waits for a short random delay.',
      waiting.name,
      waiting.primary!,
    );
  return null;
}

function describeFault({ nodes, ways }: Snapshot): Narration | null {
  const names = nodes.map(({ name }) => name);
  if (new Set(sidesOf(names, ways).values()).size > 1)
    return say(
      'A network partition divides the cluster.',
      isDurable(nodes)
        ? 'A shard needs a majority of all nodes to elect a primary, or to go on without an in-sync replica.'
        : 'After the node timeout, only a side with a majority of the primaries can accept writes.',
    );
  const suspect = nodes.flatMap(({ suspects }) => suspects)[0];
  if (suspect)
    return say(
      `${suspect} missed the node timeout and is flagged PFAIL.`,
      'PFAIL becomes FAIL when a majority of the primaries agree.',
      suspect,
    );
  const isFlagged = (name: string): boolean => nodes.some(({ failed }) => failed.includes(name));
  const silent = nodes.find(
    ({ name, life }) => !isFlagged(name) && (life !== 'runs' || nodeTimeoutOf(name, nodes)),
  )?.name;
  if (silent)
    return say(
      `${silent} has stopped replying to pings.`,
      'The other nodes wait for the node timeout before they suspect a failure.',
      silent,
    );
  const refusing = nodes.find(({ kind, life, state }) => kind === undefined && life === 'runs' && state === 'fail');
  return refusing
    ? say(`${refusing.name} reports that the cluster is down.`, `Reason: ${refusing.why ?? 'unknown'}.`, refusing.name)
    : null;
}

function describeHealthy(nodes: readonly NodeSnapshot[], initial: readonly NodeSnapshot[]): Narration {
  for (const { name, openSlots } of nodes) {
    const target = openSlots?.find(({ state }) => state === 'MIGRATING')?.peer;
    if (target)
      return say(
        `Slots are migrating from ${name} to ${target}.`,
        'Clients get an ASK redirection for keys that have already moved.',
        name,
        target,
      );
  }
  const owners = nodes.filter(({ role, slots }) => role === 'primary' && slots.length > 0);
  const promoted = owners
    .map(({ name }) => name)
    .filter((name) => initial.some((was) => was.name === name && was.role === 'replica'));
  if (promoted.length > 0)
    return say(
      `${promoted.join(' and ')} took over as primary, and every slot is served.`,
      'Select a node and ask “Why?” to see how it decided.',
      ...promoted,
    );
  const share = owners.length === 1 ? '1 primary holds' : `${owners.length} primaries share`;
  return say(
    `This is a Redis Cluster: ${share} all the keys.`,
    'Each server is named after its port. A colour is a shard: a primary, its replicas and its part of the slot ring.',
  );
}
