/**
 * Six processes and no script. The student's program runs three times.
 *
 *   primaries   A (yours)    B (sextet)                C (sextet)
 *   replicas                 B1 (yours), B2 (yours)    C1 (sextet)
 *
 * B is killed first, so two of the student's nodes compete. C is killed next, so both votes must come from the student.
 * No sextet node replicates the student's, which therefore needs no snapshot.
 */
import { LOCALHOST } from '../../../deploy/ports.js';
import { shareSlots } from '../member.js';
import { NodeProcess } from '../node-process.js';
import type { Finding, Session } from '../session.js';

const NODE_TIMEOUT_MS = 2000;
/** Enough for the detection and two split votes, each of which costs four node timeouts. */
const FAILOVER_MS = 12 * NODE_TIMEOUT_MS;

export async function finaleStage(session: Session): Promise<void> {
  const yours = (name: string) => new NodeProcess(session, `${name} (yours)`);
  const ours = (name: string) => new NodeProcess(session, `${name} (sextet)`, 'sextet');
  const [A, B, C, B1, B2, C1] = [yours('A'), ours('B'), ours('C'), yours('B1'), yours('B2'), ours('C1')];
  const live = new Set([A, B, C, B1, B2, C1]);
  shareSlots(A, B, C);
  for (const node of live) {
    node.nodeTimeoutMs = NODE_TIMEOUT_MS;
    await node.start([]);
  }

  session.expect(
    'Five nodes meet A, and three become replicas. CLUSTER NODES on each node shows all members with their roles.',
    'A failover needs voters and candidates that know each other.',
  );
  for (const node of live) if (node !== A) await node.mustReply(`CLUSTER MEET ${LOCALHOST} ${A.port}`, 'OK');
  await awaitRoles(session, live);
  [B1.primary, B2.primary, C1.primary] = [B, B, C];
  for (const node of [B1, B2, C1]) await node.mustReply(`CLUSTER REPLICATE ${node.primary!.id}`, 'OK');
  await awaitRoles(session, live);
  await B.awaitReplicas(2);
  await C.awaitReplicas(1);

  const shards = [A, B, C].map((primary) => new ShardWriter(primary, live));
  const writeToAll = async (): Promise<Finding> => {
    const findings: Finding[] = [];
    for (const shard of shards) findings.push(await shard.write());
    return findings.find((finding) => finding !== true) ?? true;
  };
  session.expect('Every shard accepts writes.', 'All slots have an owner, and all nodes are up.');
  await session.eventually(writeToAll, NODE_TIMEOUT_MS);

  for (const victim of [B, C]) {
    const replicas = [...live].filter(({ primary }) => primary === victim);
    const shard = shards.find(({ owner }) => owner === victim);
    session.expect(
      `${victim.name} is killed. One of its replicas takes over, any other follows the winner, and all nodes agree.`,
      'The grader sees only the result, so a candidate or a voter of yours can be at fault. The winner needs both ' +
        'remaining primaries. A refused connection counts as silence; a split vote needs a retry.',
    );
    session.check(shard !== undefined || `${victim.name} was replaced while it was running.`);
    // Replication is asynchronous, so even a correct cluster may lose a write that no replica has acknowledged.
    await victim.awaitReplicas(replicas.length);
    live.delete(victim);
    await victim.kill();
    await session.eventually(writeToAll, FAILOVER_MS);
    for (const replica of replicas) replica.primary = replica === shard!.owner ? null : shard!.owner;
    await awaitRoles(session, live);
  }

  session.expect(
    'Each acknowledged write is on the owner of its slot, and all other nodes redirect there.',
    'The replicas had acknowledged every write before each kill, so the failovers must lose nothing. A replica must ' +
      'apply each SET, and keep its keys when it reconnects and when it wins.',
  );
  for (const shard of shards) await shard.verify();
}

async function awaitRoles(session: Session, live: ReadonlySet<NodeProcess>): Promise<void> {
  for (const node of live)
    await session.eventually(async () => {
      const primaryIds = new Map((await node.view()).map(({ id, primaryId }) => [id, primaryId]));
      const wrong = [...live].find(({ id, primary }) => primaryIds.get(id) !== (primary?.id ?? null));
      const role = wrong?.primary ? `a replica of ${wrong.primary.name}` : 'a primary';
      return wrong === undefined || `${node.name} does not list ${wrong.name} as ${role}.`;
    }, 2 * NODE_TIMEOUT_MS);
}

/** Writes numbered keys into one slot, on whichever node accepts them. */
class ShardWriter {
  private readonly tag: { key: string; slot: number };
  private written = 0;

  constructor(
    public owner: NodeProcess,
    private readonly live: ReadonlySet<NodeProcess>,
  ) {
    this.tag = owner.pickKey();
  }

  async write(): Promise<Finding> {
    for (const node of this.live) {
      if ((await node.ask(`SET ${this.tag.key}${this.written} ${this.written}`)) !== 'OK') continue;
      this.owner = node;
      this.written++;
      return true;
    }
    return `No node accepts writes in slot ${this.tag.slot}, last served by ${this.owner.name}.`;
  }

  async verify(): Promise<void> {
    const { owner, tag } = this;
    for (let i = 0; i < this.written; i++) await owner.mustReply(`GET ${tag.key}${i}`, String(i));
    for (const node of this.live)
      if (node !== owner) await node.mustReply(`GET ${tag.key}`, `-MOVED ${tag.slot} ${owner.address}`);
  }
}
