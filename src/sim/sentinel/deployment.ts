/** A simulated primary with its replicas and sentinels. Servers have the ports 6379… and sentinels 26379…. */
import { currentAddress, isConnected, type Primary } from '../../sentinel/model.js';
import { Simulation } from '../simulation/simulation.js';
import { SentinelInvariants } from './invariants.js';
import { SentinelMachine, ServerMachine, Services } from './machines.js';

export const PRIMARY_NAME = 'mymaster';
export const DOWN_AFTER_MS = 3000;
export const FAILOVER_TIMEOUT_MS = 10_000;

export interface DeploymentOptions {
  readonly seed: number;
  /** Default: 3 */
  readonly sentinels?: number;
  /** Default: 2 */
  readonly replicas?: number;
  /** Default: a majority */
  readonly quorum?: number;
  /** True to monitor the primary by the name `host-6379`. */
  readonly usesNames?: boolean;
  readonly serverLines?: readonly string[];
  readonly sentinelLines?: readonly string[];
}

export class Deployment {
  readonly sim: Simulation;
  readonly services = new Services();
  readonly servers: ServerMachine[] = [];
  readonly sentinels: SentinelMachine[] = [];
  readonly invariants: SentinelInvariants;

  constructor(options: DeploymentOptions, sim = new Simulation(options.seed)) {
    const { sentinels = 3, replicas = 2, quorum = Math.floor(sentinels / 2) + 1, usesNames = false } = options;
    this.sim = sim;
    for (let i = 0; i <= replicas; i++) {
      const lines = ['protected-mode no', 'save ""', 'repl-diskless-sync-delay 0', ...(options.serverLines ?? [])];
      if (i > 0) lines.push('replicaof 10.0.0.1 6379');
      const server = new ServerMachine(sim, 6379 + i, lines);
      this.servers.push(server);
      this.services.names.set(`host-${server.port}`, [server.address]);
    }
    const lines = [
      `sentinel monitor ${PRIMARY_NAME} ${usesNames ? 'host-6379' : '10.0.0.1'} 6379 ${quorum}`,
      `sentinel down-after-milliseconds ${PRIMARY_NAME} ${DOWN_AFTER_MS}`,
      `sentinel failover-timeout ${PRIMARY_NAME} ${FAILOVER_TIMEOUT_MS}`,
      ...(usesNames ? ['sentinel resolve-hostnames yes'] : []),
      ...(options.sentinelLines ?? []),
    ];
    for (let i = 0; i < sentinels; i++) this.sentinels.push(new SentinelMachine(sim, 26_379 + i, lines, this.services));
    this.invariants = new SentinelInvariants(sim, sentinels);
    this.services.onStep = (machine, event, effects) => this.invariants.check(machine, event, effects);
  }

  /** Starts all machines. Returns true once the sentinels know all replicas and each other. */
  start(): boolean {
    for (const server of this.servers) server.boot();
    this.sim.pass(500);
    for (const sentinel of this.sentinels) sentinel.boot();
    return this.sim.passUntil(() => this.describeDisagreement() === null, 30_000);
  }

  viewOf(sentinel: SentinelMachine): Primary | undefined {
    return sentinel.server?.core.state.primaries.get(PRIMARY_NAME);
  }

  /** Returns the server that a sentinel names to clients. */
  primaryOf(sentinel: SentinelMachine): ServerMachine | undefined {
    const view = this.viewOf(sentinel);
    return view && this.servers.find(({ port }) => port === currentAddress(view).port);
  }

  /** Returns null if all sentinels name one working primary, and all other servers replicate from it. */
  describeDisagreement(): string | null {
    const [primary, ...others] = this.sentinels.map((sentinel) => this.primaryOf(sentinel));
    if (primary === undefined || others.some((other) => other !== primary))
      return `the sentinels name ${[primary, ...others].map((server) => server?.name ?? 'nothing').join(', ')}`;
    for (const sentinel of this.sentinels) {
      const view = this.viewOf(sentinel);
      if (view === undefined || view.failover !== null || view.downAt !== null)
        return `${sentinel.name} is not at rest`;
      const known = [view, ...view.replicas].filter((server) => isConnected(server) && server.info !== null);
      if (known.length !== this.servers.length || view.peers.filter(isConnected).length !== this.sentinels.length - 1)
        return `${sentinel.name} is not connected to every instance`;
    }
    if (primary.node?.isReplica !== false) return `${primary.name} is not a running primary`;
    for (const { name, node, port } of this.servers) {
      const isFollowing = node?.config.replicaof?.port === primary.port && node.replication.isConnected;
      if (port !== primary.port && !isFollowing) return `${name} does not replicate from ${primary.name}`;
    }
    return null;
  }
}
