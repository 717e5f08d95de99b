/**
 * Restricted users. Replicas log in with the permissions that the manual lists for them, the scripts run as a user that
 * has only their keys, and that user keeps trying to reach the keys of the other workloads through every node.
 */
import { slotOfKey } from '../../proxy/routing/keys.js';
import { ReplyError } from '../../resp/reply-reader.js';
import { TAGS } from '../clients/ledger.js';
import { describeOutcome, isSuccess, Requester } from '../clients/requester.js';
import { type ClusterUnderTest, ownersOf, repeat, type Workload } from '../cluster/workload.js';
import { hasKey } from '../invariants/read-directly.js';
import { Random } from '../random.js';
import { INDEX } from '../search/invariants.js';

const INVARIANTS = {
  denied: 'U1: a user reaches only its own keys',
  allowed: 'U2: a user may use its own keys',
} as const;

export const LOGIN = ['AUTH', 'app', 'secret'] as const;
const INTERVAL_MS = 100;
/** The user has the keys `*account`. It reads the first of these keys, and tries to write the second. */
const HIDDEN = 'hidden';
const UNWRITTEN = 'unwritten';
const SECRET = 'classified';
const USED_TAGS = TAGS.slice(0, 6);

export class RestrictedUsers implements Workload {
  readonly conf: readonly string[];
  readonly counts = { denied: 0 };
  private readonly random: Random;
  private readonly client: Requester;

  constructor(private readonly cluster: ClusterUnderTest) {
    const { sim } = cluster.run;
    this.random = new Random(sim.seed, 92);
    this.client = new Requester(sim, 'app', '10.0.9.23');
    // In Valkey's protocol, the source of an atomic migration logs in as `masteruser` and sends its keys as commands.
    const rules = cluster.compat === 'valkey-9' ? '~* +@all' : '+psync +replconf +ping +cluster|myid';
    this.conf = [
      'user app on >secret ~*account +@all -@dangerous',
      `user replica on >secret ${rules}`,
      'masteruser replica',
      'masterauth secret',
    ];
  }

  start(): void {
    const { sim, chaosMs } = this.cluster.run;
    repeat(sim, this.random, INTERVAL_MS, chaosMs, () => this.act(this.random.pick(USED_TAGS)));
  }

  check(): void {
    const { sim } = this.cluster.run;
    for (const { name, node } of sim.running) {
      const tag = USED_TAGS.find((each) => hasKey(node, each + UNWRITTEN));
      if (tag !== undefined) sim.violate(INVARIANTS.denied, `${name} has the key ${tag}${UNWRITTEN}`);
    }
  }

  private act(tag: string): void {
    const { random, client } = this;
    const { sim } = this.cluster.run;
    const machine = random.pick([random.pick(sim.machines), ...ownersOf(sim, slotOfKey(tag))]);
    const [own, hidden] = [`${tag}second-account`, tag + HIDDEN];
    if (random.chance(0.2)) return client.send(machine, [['HSET', hidden, 't', SECRET]]);
    if (random.chance(0.2))
      return client.send(machine, [LOGIN, ['INCR', own]], (outcome) => {
        if (outcome instanceof ReplyError && outcome.code === 'NOPERM') sim.violate(INVARIANTS.allowed, outcome.text);
      });
    const commands = random.pick(this.forbiddenCommands(own, hidden, tag + UNWRITTEN));
    client.send(machine, [LOGIN, ...commands], (outcome) => {
      // A query leaves out the documents that its user cannot read.
      if (outcome instanceof ReplyError || describeOutcome(outcome) === '[0]') this.counts.denied++;
      else if (isSuccess(outcome))
        sim.violate(INVARIANTS.denied, `${commands.flat().join(' ')} on ${machine.name}: ${describeOutcome(outcome)}`);
    });
  }

  private forbiddenCommands(own: string, hidden: string, unwritten: string): string[][][] {
    const search = [`FT.SEARCH ${INDEX} ${SECRET}`, `FT.INFO ${INDEX}`, `FT.ALTER ${INDEX} SCHEMA ADD t AS leak TAG`];
    return [
      [['HGET', hidden, 't']],
      [['SET', unwritten, '1']],
      [['COPY', hidden, own, 'REPLACE']],
      [['MULTI'], ['INCR', own], ['SET', unwritten, '1'], ['EXEC']],
      [['EVAL', "return redis.call('HGET', ARGV[1], 't')", '1', own, hidden]],
      ...(this.cluster.run.features.includes('search') ? search.map((line) => [line.split(' ')]) : []),
    ];
  }
}
