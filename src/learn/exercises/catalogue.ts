/** The tasks of the exercises. The lab's page imports this file, so it must not load the simulator or the solutions. */
import type { Exercise } from './types.js';

/** Applies to every exercise. */
export const GROUND_RULES =
  'Write plain JavaScript. The result must depend only on the inputs, because all nodes share the function ' +
  'and its answers are cached. Any rule that does no harm passes.';

interface Task extends Omit<Exercise, 'starter'> {
  /** The expression that the starting function returns. */
  readonly firstAnswer: string;
}

const TASKS: readonly Task[] = [
  {
    name: 'slot',
    title: 'Hash a key to its slot',
    lesson: 'slots',
    task: [
      'A cluster client computes the slot of each key, and sends the request straight to the node that owns the ' +
        'slot. Write that computation. No request may go to the wrong node.',
      'The slot is the CRC16 of the key modulo 16384. If the key has a hash tag, only the tag is hashed. The tag ' +
        'is the text between the first `{` and the next `}`. If either brace is missing or that text is empty, the ' +
        'key has no tag.',
    ],
    functionName: 'keySlot',
    inputs: [
      { name: 'key', type: 'string', meaning: 'The key, such as `user:{42}:name`.' },
      { name: 'crc16', type: '(text: string) => number', meaning: 'Returns the CRC16 of a text, from 0 to 65535.' },
    ],
    returns: 'The slot, an integer from 0 to 16383.',
    firstAnswer: '0',
    hints: [
      'Start with keys that have no braces: hash the key and take the remainder.',
      "`key.indexOf('}', from)` searches from a position, and returns -1 if it finds nothing.",
      'The tag of `a}b{c}{d}` is `c`. The key `{}{d}` has no tag, because only the first `{` counts.',
    ],
  },
  {
    name: 'failure',
    title: 'Agree that a node has failed',
    lesson: 'suspicion',
    task: [
      'A node gets no reply from a primary and has marked it PFAIL. Decide whether there are enough failure ' +
        'reports to mark it FAIL. Every node accepts a FAIL, and the cluster is down until the primary is replaced ' +
        'or cleared.',
      'Dead primaries must be replaced as long as most primaries are running. A group that is not a majority must' +
        ' not be able to take the cluster down. Clusters come in different sizes.',
    ],
    functionName: 'hasFailed',
    inputs: [
      {
        name: 'reports',
        type: 'number',
        meaning: 'The number of primaries that cannot reach the suspect, including this node if it is a primary.',
      },
      {
        name: 'primaries',
        type: 'number',
        meaning: 'The number of primaries in the cluster, including the suspect and any dead ones.',
      },
    ],
    returns: '`true` to mark the suspect FAIL, or `false` to wait.',
    firstAnswer: 'false',
    hints: [
      'One report may only mean that one link is broken.',
      'Dead primaries send no reports, and several can die at once.',
      'Try your rule with 3, 4 and 5 primaries. Exactly half is not a majority.',
    ],
  },
  {
    name: 'vote',
    title: 'Vote in an election',
    lesson: 'election',
    task: [
      'You are a primary. A replica wants to replace its own primary and asks for your vote. It wins with the ' +
        'votes of a majority of the primaries. Decide whether to vote for it.',
      'A primary must be replaced if it has failed or an operator asks for it, and not otherwise. In both cases, ' +
        'an epoch must never have two winners, a replica with an outdated claim to the slots must not win, and no ' +
        'vote may be wasted on an election of an earlier epoch.',
    ],
    functionName: 'grantVote',
    inputs: [
      { name: 'requestEpoch', type: 'number', meaning: 'The epoch of the election in which the replica is running.' },
      {
        name: 'currentEpoch',
        type: 'number',
        meaning: 'The highest epoch that you have seen, including this request. Your vote counts for this epoch.',
      },
      { name: 'lastVoteEpoch', type: 'number', meaning: 'The epoch of your last vote, or 0 if you have never voted.' },
      { name: 'primaryHasFailed', type: 'boolean', meaning: 'True if you have marked the replica’s primary FAIL.' },
      {
        name: 'isManual',
        type: 'boolean',
        meaning: 'True if an operator started this election with CLUSTER FAILOVER.',
      },
      {
        name: 'claimEpoch',
        type: 'number',
        meaning: 'The config epoch of the slots that the replica wants, as far as the replica knows.',
      },
      {
        name: 'ownerEpoch',
        type: 'number',
        meaning: 'The newest config epoch that you or the replica know for those slots.',
      },
    ],
    returns: '`true` to vote for the replica, or `false` to refuse.',
    firstAnswer: 'true',
    hints: [
      'List the reasons to refuse, and vote if none applies. There are four.',
      'Any two majorities share a voter. What must that voter do so that an epoch has only one winner?',
      'A manual failover needs no failed primary, but every other check still applies.',
      'A request is late if `requestEpoch` is below `currentEpoch`. A replica has missed a failover if ' +
        '`claimEpoch` is below `ownerEpoch`.',
    ],
  },
  {
    name: 'rank',
    title: 'Rank the replicas',
    lesson: 'tie',
    task: [
      'You are a replica, and your primary has failed. Before you ask for votes, you wait 0.5 to 1 second, plus ' +
        'one second for each step of your rank. The first replica to ask usually wins. Compute your rank.',
      'The running replica with the most data must win, even if a better one has died too. The cluster is down ' +
        'while you wait: if no replica has more data than you, add no delay, and otherwise only a few seconds.',
    ],
    functionName: 'replicaRank',
    inputs: [
      {
        name: 'offset',
        type: 'number',
        meaning: 'Your replication offset: how many bytes of the primary’s writes you have received.',
      },
      {
        name: 'otherOffsets',
        type: 'number[]',
        meaning: 'The last known offsets of the primary’s other replicas, dead or alive, in no order. Can be empty.',
      },
    ],
    returns: 'Your rank, an integer from 0 to 1000000.',
    firstAnswer: '0',
    hints: [
      'A higher offset means more data, and a lower rank means an earlier start.',
      'The second best replica must also start before the third.',
      'Count the replicas that should go before you. One with the same offset is not among them.',
    ],
  },
  {
    name: 'collision',
    title: 'Resolve an epoch collision',
    lesson: 'handover',
    task: [
      'CLUSTER FAILOVER TAKEOVER creates a config epoch without an election, so two primaries can claim the same ' +
        'slots with the same epoch. Neither claim wins, and both nodes accept writes.',
      'You are a primary, and a heartbeat shows that another primary has your config epoch. Decide whether to ' +
        'take the next epoch. The other node runs the same function, perhaps at the same moment, and you cannot ask' +
        ' it. One round must end the collision.',
    ],
    functionName: 'mustBumpEpoch',
    inputs: [
      { name: 'myId', type: 'string', meaning: 'Your node ID: 40 random hexadecimal digits.' },
      { name: 'otherId', type: 'string', meaning: 'The ID of the other primary. No two nodes have the same ID.' },
      { name: 'epoch', type: 'number', meaning: 'The config epoch that you both have.' },
    ],
    returns: '`true` to take a new config epoch, or `false` to keep yours.',
    firstAnswer: 'false',
    hints: [
      'What happens if both nodes take the next epoch? What if neither does?',
      'The other node sees the same two IDs, swapped. It must reach the opposite answer.',
      'JavaScript can compare whole strings with `<`.',
    ],
  },
  {
    name: 'claim',
    title: 'Judge a claim to a slot',
    lesson: 'split-brain',
    task: [
      'A primary claims a slot in its heartbeat, but your slot map has another owner, which may be you. Decide ' +
        'whether the claimant gets the slot. A primary that loses its last slot becomes a replica of the winner and' +
        ' drops its own data.',
      'All nodes must accept the result of the latest failover, even when an old primary returns. If two ' +
        'primaries claim a slot with the same config epoch, one of them soon takes a higher epoch. They must not ' +
        'both give up the slot before that.',
    ],
    functionName: 'claimWins',
    inputs: [
      { name: 'claimEpoch', type: 'number', meaning: 'The config epoch of the claimant.' },
      { name: 'ownerEpoch', type: 'number', meaning: 'The config epoch of the owner in your slot map.' },
    ],
    returns: '`true` to give the slot to the claimant, or `false` to keep the owner.',
    firstAnswer: 'false',
    hints: [
      'Each failover gives its winner a config epoch above all earlier ones.',
      'The claim that arrives last is not always the newest.',
      'With equal epochs, each of the two primaries asks your function about the other’s claim.',
    ],
  },
  {
    name: 'redirect',
    title: 'Serve or redirect',
    lesson: 'ask',
    task: [
      'You are a primary, and a client sends a command for one key. Serve it or redirect it. MOVED sends the ' +
        'client to the slot’s owner, and the client remembers that node. ASK sends only this request to the target ' +
        'of your migration, with ASKING before it.',
      'During a migration, the source still owns the slot while its keys move to the target one by one. New keys ' +
        'must be created on the target. Only the source knows whether a request belongs on the target. Clients can ' +
        'send anything to any node, and must always get the latest value.',
    ],
    functionName: 'route',
    inputs: [
      { name: 'isMine', type: 'boolean', meaning: 'True if you own the key’s slot.' },
      { name: 'isMigrating', type: 'boolean', meaning: 'True if you own the slot and are moving it to another node.' },
      { name: 'isImporting', type: 'boolean', meaning: 'True if another node owns the slot and is moving it to you.' },
      {
        name: 'hasKey',
        type: 'boolean',
        meaning: 'True if you store the key. While the source has a key, a copy on the target can be stale.',
      },
      { name: 'asking', type: 'boolean', meaning: 'True if the client sent ASKING just before this command.' },
    ],
    returns: "`'serve'`, `'MOVED'` or `'ASK'`.",
    firstAnswer: "'serve'",
    hints: [
      'Start without migrations: the owner serves, even if the key does not exist, and other nodes redirect.',
      'If the source of a migration does not have the key, the key has either moved or is new.',
      'ASKING tells the target that the source sent the client. On any other node it means nothing.',
    ],
  },
  {
    name: 'client',
    title: 'Write a cluster client',
    lesson: 'proxy',
    task: [
      'Your client sends each request to the node that its slot map names. When an attempt does not succeed, it ' +
        'asks your function what to do next. The map changes only when you say so.',
      'Requests must succeed during a slot migration and through an outage of up to 8 seconds. A request must ' +
        'not be tried again after 30 seconds or 200 attempts, or if it can never succeed. A command such as INCR ' +
        'must never run twice. Keep the map right, so that later requests need no MOVED. ' +
        'You can update the map even when you fail a request.',
    ],
    functionName: 'nextStep',
    inputs: [
      {
        name: 'reply',
        type: 'string',
        meaning:
          "`'MOVED'` or `'ASK'`: a redirection. `'TRYAGAIN'` or `'CLUSTERDOWN'`: the node refused for now. `'ERROR'`:" +
          " the command itself is wrong. `'UNREACHABLE'`: no connection, so nothing was sent. `'NO_REPLY'`: the " +
          'command was sent, but the connection closed or timed out after 3 seconds.',
      },
      { name: 'isReadOnly', type: 'boolean', meaning: 'True for a command that changes nothing, such as GET.' },
      { name: 'attempts', type: 'number', meaning: 'The number of attempts at this request so far, starting at 1.' },
      { name: 'elapsedMs', type: 'number', meaning: 'The time since the first attempt began.' },
    ],
    returns:
      "An object with an `action`: `'follow'` sends the request to the node that the redirection names, `'retry'`" +
      " sends it to the node in the map, and `'fail'` reports the error to the application. Optional fields: " +
      '`asking: true` sends ASKING first, `remember: true` stores the redirection’s node in the map, `waitMs` (0 ' +
      'to 60000) waits before the action, and `refresh: true` reloads the whole map after that wait.',
    firstAnswer: "{ action: 'fail' }",
    hints: [
      'MOVED says that the slot has a new owner. ASK holds for one request, and the target expects ASKING.',
      'A dead node cannot send MOVED. How else can the client find its successor?',
      'Without a reply, you cannot know whether the command ran. Which commands are safe to send again?',
      'Wait a few hundred milliseconds between retries, and use `elapsedMs` to give up.',
    ],
  },
];

/** The longest parameter list that fits on the first line of a narrow editor. */
const MAX_INLINE_PARAMETERS = 50;

function withStarter({ firstAnswer, ...task }: Task): Exercise {
  const names = task.inputs.map(({ name }) => name);
  const inline = names.join(', ');
  const parameters = inline.length <= MAX_INLINE_PARAMETERS ? ` ${inline} ` : `\n  ${names.join(',\n  ')},\n`;
  return { ...task, starter: `function ${task.functionName}({${parameters}}) {\n  return ${firstAnswer};\n}\n` };
}

export const EXERCISES: readonly Exercise[] = TASKS.map(withStarter);

export function findExercise(name: string): Exercise | undefined {
  return EXERCISES.find((exercise) => exercise.name === name);
}
