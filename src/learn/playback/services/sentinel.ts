/** Runs sentinels and their servers instead of a cluster. */
import { tally } from '../../../sentinel/failover/election.js';
import { currentAddress } from '../../../sentinel/model.js';
import type { State } from '../../../sentinel/state.js';
import type { Node } from '../../../node/node.js';
import { SentinelMachine, ServerMachine, Services } from '../../../sim/sentinel/machines.js';
import type { Machine } from '../../../sim/simulation/machine.js';
import type { Simulation } from '../../../sim/simulation/simulation.js';
import type { NodeSnapshot, Scenario } from '../types.js';
import { runningSnapshot, type Service } from './service.js';

const PRIMARY_NAME = 'mymaster';
const SERVER_PORT = 6379;
const SENTINEL_PORT = 26_379;
/** The same as the lab's node timeout, so that the two kinds of failover can be compared. */
const DOWN_AFTER_MS = 2500;
const FAILOVER_TIMEOUT_MS = 10_000;
/** A sentinel learns the replicas from the primary's INFO, so the replicas connect first. */
const REPLICAS_CONNECT_MS = 2000;

export const SERVICE: Service = { start, snapshot };

/** Starts a primary, its replicas and the sentinels. The quorum is a majority of the sentinels. */
function start(sim: Simulation, { replicasEach, sentinels = 0 }: Scenario, conf: readonly string[]): void {
  const lines = ['protected-mode no', 'save ""', ...conf];
  const primary = new ServerMachine(sim, SERVER_PORT, lines);
  primary.boot();
  for (let i = 1; i <= replicasEach; i++)
    new ServerMachine(sim, SERVER_PORT + i, [...lines, `replicaof ${primary.address} ${primary.port}`]).boot();
  sim.pass(REPLICAS_CONNECT_MS);
  const monitor = [
    `sentinel monitor ${PRIMARY_NAME} ${primary.address} ${primary.port} ${Math.floor(sentinels / 2) + 1}`,
    `sentinel down-after-milliseconds ${PRIMARY_NAME} ${DOWN_AFTER_MS}`,
    `sentinel failover-timeout ${PRIMARY_NAME} ${FAILOVER_TIMEOUT_MS}`,
  ];
  const services = new Services();
  for (let i = 0; i < sentinels; i++) new SentinelMachine(sim, SENTINEL_PORT + i, monitor, services).boot();
}

function snapshot(machine: Machine, stopped: NodeSnapshot): NodeSnapshot {
  const running = runningSnapshot(machine, stopped);
  if (machine instanceof SentinelMachine) {
    const state = machine.server?.core.state;
    return { ...(state ? { ...running, ...sentinelView(state) } : stopped), kind: 'sentinel' };
  }
  if (!(machine instanceof ServerMachine)) return stopped;
  return { ...(machine.node ? { ...running, ...serverView(machine.node) } : stopped), kind: 'standalone' };
}

function serverView({ replication, engine }: Node): Partial<NodeSnapshot> {
  const { primary, history } = replication;
  return {
    role: primary === null ? 'primary' : 'replica',
    primary: primary && String(primary.port),
    offset: history.offset,
    keys: engine.size,
  };
}

function sentinelView({ myId, currentEpoch, primaries }: State): Partial<NodeSnapshot> {
  const primary = primaries.get(PRIMARY_NAME);
  if (primary === undefined) return { id: myId, monitors: null };
  const nameOf = ({ address }: { address: { port: number } }): string => String(address.port);
  const others = [primary, ...primary.replicas, ...primary.peers];
  const failed = primary.objectivelyDownAt === null ? [] : [nameOf(primary)];
  const { failover } = primary;
  const ballot = failover?.state === 'wait_start' ? tally(primary, myId, failover.epoch) : null;
  return {
    id: myId,
    monitors: String(currentAddress(primary).port),
    currentEpoch: Number(currentEpoch),
    configEpoch: Number(primary.configEpoch),
    knows: others.map(nameOf),
    suspects: others
      .filter(({ downAt }) => downAt !== null)
      .map(nameOf)
      .filter((name) => !failed.includes(name)),
    failed,
    isLeader: failover !== null && failover.state !== 'wait_start',
    election: failover && ballot && { epoch: Number(failover.epoch), votes: ballot.votes, needed: ballot.needed },
  };
}
