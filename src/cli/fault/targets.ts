/** The deployments that `sextet fault` and `sextet node` act on: those of the surrounding `exec`, or else of `up`. */
import { formatAddress } from '../../parsers/address.js';
import { LOCALHOST } from '../../deploy/ports.js';
import { serverCommand } from '../../deploy/spawn.js';
import type { FaultsInForce } from '../../faults/describe.js';
import type { RestartOptions } from '../../faults/words.js';
import { faultsInForce, type InjectedFault, injectFault } from '../../deploy/faults/local.js';
import { controlNodes, type NodeAction } from '../../deploy/running/node-control.js';
import { restartMembers } from '../../admin/local/node-restart.js';
import { ClusterDirectory, type Member } from '../../deploy/directory/cluster-directory.js';
import { addressOfMember } from '../../deploy/directory/moved-nodes.js';
import { UserError } from '../../system/user-error.js';
import { deploymentsOf, selectionOf } from '../deployment/selection.js';
import type { ServerOptions } from '../../terminal/endpoints.js';
import { askExec, execDeploymentsOf, type ListedDeployment, type ListedNode } from '../exec/control-client.js';
import { directoriesOf, localTarget } from '../servers.js';
import { type GIVEN, UsageError } from '../../terminal/subcommand.js';
import type { Terminal } from '../../terminal/terminal.js';

export type TargetOptions = Pick<ServerOptions, 'dir' | typeof GIVEN>;

/** The methods take the nodes' names. */
export interface FaultTarget {
  /** The name in sextet.toml. */
  readonly name: string | null;
  readonly nodes: readonly ListedNode[];
  /** Null inside `exec`. */
  readonly dir: ClusterDirectory | null;
  faults(): Promise<FaultsInForce>;
  /** Resolves with the number of dropped connections. */
  inject(fault: InjectedFault): Promise<number>;
  /** Resolves with the nodes whose state has changed. `forMs` ends a kill or a pause after that time. */
  control(action: NodeAction, names: readonly string[], forMs?: number | null): Promise<readonly string[]>;
  /** Resolves with the nodes at their new addresses. */
  restart(names: readonly string[], options: RestartOptions): Promise<readonly ListedNode[]>;
}

/** Returns the deployments of the surrounding `exec`, unless the options ask for others. */
export async function execTargetsOf(options: TargetOptions): Promise<FaultTarget[]> {
  return (await execDeploymentsOf(options)).map(execTarget);
}

export async function targetsOf(options: TargetOptions, terminal: Terminal, root: string): Promise<FaultTarget[]> {
  const inherited = await execTargetsOf(options);
  if (inherited.length > 0) return inherited;
  const all = selectionOf(options)
    ? deploymentsOf(options).map(({ name, options: own }) => ({ name, dir: new ClusterDirectory(own.dir) }))
    : directoriesOf(options);
  // A deployment that is down must not stand in the way of the others.
  const running = all.filter(({ dir }) => dir.running() !== null);
  const chosen = running.length > 0 ? running : all.slice(0, 1);
  return Promise.all(chosen.map(({ name = null, dir }) => upTarget(name, dir, terminal, root)));
}

function execTarget({ index, name, nodes }: ListedDeployment): FaultTarget {
  const current = async (): Promise<ListedDeployment> => (await askExec('list', {}))[index]!;
  return {
    name,
    nodes,
    dir: null,
    faults: async () => (await current()).faults,
    inject: (fault) => askExec('inject', { index, fault }),
    async control(action, names, forMs = null) {
      const changed: string[] = [];
      for (const node of names) {
        if (forMs !== null && (action === 'kill' || action === 'pause'))
          await askExec('inject', { index, fault: { kind: action, node, forMs } });
        else if (!(await askExec('control', { index, action, node }))) continue;
        changed.push(node);
      }
      return changed;
    },
    async restart(names, options) {
      for (const node of names) await askExec('inject', { index, fault: { kind: 'restart', node, options } });
      return (await current()).nodes.filter((node) => names.includes(node.name));
    },
  };
}

export async function upTarget(
  name: string | null,
  dir: ClusterDirectory,
  terminal: Terminal,
  root: string,
): Promise<FaultTarget> {
  dir.refuseIfDevelopment();
  const { description } = await localTarget(dir, root);
  const deployment = { dir, description, server: serverCommand(root, process.env) };
  const membersOf = (names: readonly string[]): Member[] =>
    names.flatMap((wanted) => description.members.filter((member) => member.name === wanted));
  const listed = (member: Member): ListedNode => ({
    name: member.name,
    ...addressOfMember(member),
    id: member.id ?? dir.nodeIdOf(member),
  });
  return {
    name,
    nodes: description.members.map(listed),
    dir,
    faults: async () => faultsInForce(dir),
    inject: (fault) => injectFault(dir, fault),
    async control(action, names, forMs = null) {
      if (forMs !== null) {
        const end = `sextet node ${action === 'kill' ? 'start' : 'resume'} ${names.join(' ')}`;
        throw new UserError(`FOR works only inside "sextet exec". Leave it out, and run "${end}" after that time`);
      }
      const changed = await terminal.withProgress((step) => controlNodes(action, deployment, membersOf(names), step));
      return changed.map((member) => member.name);
    },
    restart: async (names, options) =>
      (await terminal.withProgress((step) => restartMembers(deployment, membersOf(names), options, step))).map(listed),
  };
}

function findNode({ nodes }: FaultTarget, reference: string): ListedNode | undefined {
  const plain = (text: string): string => text.replace(/^localhost:/, `${LOCALHOST}:`);
  return nodes.find((node) =>
    [node.name, String(node.port), plain(formatAddress(node)), node.id].includes(plain(reference)),
  );
}

/** Returns the name of a node of `targetWith`'s result. */
export function nameOf(target: FaultTarget, reference: string): string {
  return findNode(target, reference)!.name;
}

/** Returns the one deployment that has all of these nodes. */
export function targetWith(targets: readonly FaultTarget[], references: readonly string[]): FaultTarget {
  const [only, other] = targets.filter((target) => references.every((one) => findNode(target, one)));
  if (only !== undefined && other === undefined) return only;
  if (only !== undefined) {
    const names = targets.flatMap(({ name }) => name ?? []);
    const advice = names.length > 0 ? `, or name a deployment: ${names.join(', ')}` : '';
    throw new UserError(`Several deployments have ${references.join(' and ')}. Give the port instead${advice}`);
  }
  const unknown = references.find((one) => !targets.some((target) => findNode(target, one)));
  if (unknown === undefined) throw new UserError(`${references.join(' and ')} belong to different deployments`);
  throw new UserError(`No node matches ${JSON.stringify(unknown)}. Choose from ${choicesOf(targets)}`);
}

/** For a command that names no node. */
export function onlyNodeOf(targets: readonly FaultTarget[], action: string): string {
  const [only, other] = targets.flatMap(({ nodes }) => nodes);
  if (only !== undefined && other === undefined) return only.name;
  throw new UsageError(`name the node to ${action}: ${choicesOf(targets)}`);
}

function choicesOf(targets: readonly FaultTarget[]): string {
  return targets.flatMap(({ nodes }) => nodes.map(({ name, port }) => (targets.length > 1 ? port : name))).join(', ');
}
