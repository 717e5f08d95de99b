/**
 * Runs the operations of admin/changes.ts on an embedded cluster, and rewords their errors for a test. The build
 * loads this file and the administration code on first use.
 */
import { fieldOf, parseInfo, replicasOf } from '../parsers/info.js';
import { addNode, moveSlot, type Operator, promote, removeNode } from '../admin/changes.js';
import { ChangeError, type FailureCode, NodeDown } from '../admin/errors.js';
import { forget, leastReplicatedPrimary } from '../admin/membership.js';
import { findOpenSlots, reopen } from '../admin/open-slots.js';
import { configOf, findNode, requireReachable, send, viewOf } from '../admin/operations.js';
import { keyMoveOf, moveKeys, moveListedKeys } from '../admin/slot-keys.js';
import { isReachable, type Survey, withSurvey } from '../admin/survey.js';
import type { Endpoint } from '../client/access.js';
import type { ClientHost } from '../client/client-host.js';
import type { Credentials } from '../client/connection.js';
import { Interrupted } from '../client/errors.js';
import { UserError } from '../system/user-error.js';
import { type AdministeredCluster, downError, withAdminHost } from './admin-host.js';
import { CallQueue } from './calls.js';
import type { TestClusterNode } from './cluster-node.js';
import { SextetError } from './error.js';
import { HOST } from './ports.js';
import type { ErrorCode } from './public.js';

const ERROR_CODES: Readonly<Record<FailureCode, ErrorCode>> = {
  refused: 'UNSUPPORTED',
  'node-down': 'NOT_RUNNING',
  timeout: 'TIMEOUT',
  'error-reply': 'REPLY_ERROR',
  unacknowledged: 'REPLY_ERROR',
  failed: 'UNSUPPORTED',
};

export class Administration {
  /** A repair starts whenever a test waits, and must not act on a survey from the middle of another operation. */
  private readonly queue = new CallQueue();

  constructor(private readonly cluster: AdministeredCluster) {}

  async addNode(node: TestClusterNode, primary: TestClusterNode | undefined): Promise<void> {
    const role = { replica: false, replicaOf: primary?.id ?? null, keepsId: true };
    await this.run((operator, host) => addNode(operator, endpointOf(node, host), role), { changed: node });
  }

  async removeNode(node: TestClusterNode): Promise<void> {
    const removal = {
      find: (survey: Survey) => findNode(survey, node.id),
      keepsOtherMigrations: true,
      takesSlots: ({ slots }: { readonly slots: readonly number[] }) => slots.length > 0,
    };
    await this.run((operator) => removeNode(operator, removal), { changed: node });
  }

  async failover(replica: TestClusterNode): Promise<void> {
    await this.run((operator) => promote(operator, replica.id, 'coordinated'), { preferred: replica });
  }

  moveSlot(slot: number, to: TestClusterNode): Promise<void> {
    return this.run((operator) => moveSlot(operator, slot, to.id), { preferred: to });
  }

  halfMoveSlot(slot: number, from: TestClusterNode, to: TestClusterNode): Promise<void> {
    const operation = async (operator: Operator): Promise<void> => {
      if (this.pausedNodes.length > 0)
        await operator.withSurvey(async (survey) => this.requireAcks(survey, [from, to]));
      await moveSlot(operator, slot, to.id, true);
    };
    return this.run(operation, { preferred: to });
  }

  private get pausedNodes(): TestClusterNode[] {
    return this.cluster.nodes.filter(({ isRunning, isActive }) => isRunning && !isActive);
  }

  /** Valkey runs CLUSTER SETSLOT only after each connected replica has acknowledged it. */
  private requireAcks(survey: Survey, primaries: readonly TestClusterNode[]): void {
    const infos = primaries.map(({ id }) => findNode(survey, id).info);
    const replicas = infos.flatMap((info) => (fieldOf(info, 'valkey_version') ? replicasOf(parseInfo(info)) : []));
    const paused = this.pausedNodes.find((node) => replicas.some(({ port }) => port === node.port));
    if (paused)
      throw new NodeDown(
        `The replica ${paused.address} is ${paused.downState[0]}, and its primary waits for it. Call ${paused.downState[1]}.`,
      );
  }

  /** Moves the given keys of a half-moved slot, or all of them, and leaves the slot open. */
  moveKeys(slot: number, from: TestClusterNode, to: TestClusterNode, keys?: readonly Buffer[]): Promise<void> {
    const work = async (survey: Survey): Promise<void> => {
      const surveyed = ({ id }: TestClusterNode) => requireReachable(findNode(survey, id));
      const found = await keyMoveOf(survey, { from: surveyed(from), to: surveyed(to), slots: [slot] });
      // A test may pause the target's replica in order to see what a bare MIGRATE then loses.
      const move = { ...found, unconfirmed: null };
      await (keys === undefined ? moveKeys(move) : moveListedKeys(move, keys));
    };
    return this.run((operator) => operator.withSurvey(work), { preferred: to });
  }

  /** Completes removals on the nodes that have missed them. A replica of a removed node gets another primary. */
  forgetRemoved(isRemoved: (id: string) => boolean): Promise<void> {
    const work = async (survey: Survey): Promise<void> => {
      for (const node of survey.nodes.filter(isReachable)) {
        const { lines } = await viewOf(node);
        if (isRemoved(lines.get(node.id)?.primaryId ?? '')) {
          const known = survey.nodes.filter(({ id }) => lines.has(id ?? ''));
          await send(node, 'CLUSTER', 'REPLICATE', leastReplicatedPrimary({ ...survey, nodes: known }).id);
        }
        for (const id of lines.keys()) if (isRemoved(id)) await forget(node, id);
      }
    };
    return this.run((operator) => operator.withSurvey(work), {});
  }

  /** Marks half-moved slots again on the present primaries of their two shards. */
  reopen(slots: readonly number[]): Promise<void> {
    const work = async (survey: Survey): Promise<void> =>
      reopen((await findOpenSlots(survey, [])).filter(({ slot }) => slots.includes(slot)));
    return this.run((operator) => operator.withSurvey(work), {});
  }

  private async run<T>(operation: (operator: Operator, host: ClientHost) => Promise<T>, roles: Roles): Promise<T> {
    const operatorOn = (host: ClientHost): Operator => ({
      progress: { step() {}, note() {} },
      advice: '',
      hasLaunched: () => true,
      withSurvey: async (work) =>
        withSurvey(endpointOf(entryOf(this.cluster.nodes, roles), host), async (survey) =>
          work({ ...this.reworded(survey), credentials: await migrateCredentialsOf(survey) }),
        ),
    });
    try {
      return await this.queue.add(() => withAdminHost(this.cluster, (host) => operation(operatorOn(host), host)));
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      if (!(error instanceof ChangeError))
        throw new SextetError(error instanceof Interrupted ? 'CONNECTION_CLOSED' : 'UNSUPPORTED', error.message);
      const paused = error.code === 'unacknowledged' ? this.pausedNodes : [];
      const lines = [error.problem, ...paused.map(({ address, downState }) => `${address} is ${downState[0]}.`)];
      throw new SextetError(paused.length > 0 ? 'NOT_RUNNING' : ERROR_CODES[error.code], lines.join('\n'));
    }
  }

  /** The survey's cures are those for a remote server, such as checking a firewall. */
  private reworded(survey: Survey): Survey {
    const texts = new Map<string | null, string>();
    for (const { id, member, failure } of survey.nodes) {
      const node = this.cluster.nodes.find((one) => one.id === id);
      if (failure !== null && !node?.isActive)
        texts.set(failure, `${member.name} is unreachable (${downError(node).message})`);
    }
    return {
      ...survey,
      nodes: survey.nodes.map((node) => ({ ...node, failure: texts.get(node.failure) ?? node.failure })),
      problems: survey.problems.map((problem) => texts.get(problem) ?? problem),
    };
  }
}

interface Roles {
  /** The node that joins or leaves. */
  readonly changed?: TestClusterNode;
  /** The node whose password MIGRATE needs. */
  readonly preferred?: TestClusterNode;
}

/** A survey finds only the nodes that its entry knows, and a node does not know those that were down when it joined. */
function entryOf(nodes: readonly TestClusterNode[], { changed, preferred }: Roles): TestClusterNode {
  const rank = (node: TestClusterNode): number =>
    2 * nodes.filter(({ id }) => node.knows(id)).length + Number(node === preferred);
  const [entry] = nodes.filter((node) => node.isActive && node !== changed).sort((a, b) => rank(b) - rank(a));
  if (entry === undefined) throw new SextetError('NOT_RUNNING', 'Every node of the cluster is stopped or paused');
  return entry;
}

function endpointOf({ port, adminPassword }: TestClusterNode, clientHost: ClientHost): Endpoint {
  return {
    address: { host: HOST, port },
    key: { user: null, password: adminPassword, tls: null, hasService: true },
    host: clientHost,
  };
}

/** MIGRATE logs in to a node as its replicas do, or else with its password. */
async function migrateCredentialsOf({ nodes }: Survey): Promise<Credentials> {
  const entry = requireReachable(nodes[0]!);
  const read = (name: string): Promise<string | null> => configOf(entry, name);
  const [user, replicaPassword, password] = await Promise.all(['masteruser', 'masterauth', 'requirepass'].map(read));
  if (user && replicaPassword) return { user, password: replicaPassword, tls: null };
  return { user: null, password: password || replicaPassword || null, tls: null };
}
