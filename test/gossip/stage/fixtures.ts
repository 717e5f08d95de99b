/** Cluster fixtures and convergence checks for the gossip tests. */

import { expect } from 'vitest';
import type { ClusterOptions } from '../../../src/gossip/cluster-state.js';
import type { AdminReply } from '../../../src/gossip/operator/admin-command.js';
import { tries } from '../../support/tries.js';
import { idOf } from './lone-node.js';
import { GossipSim, type GossipSimOptions } from './gossip-sim.js';

export const PRIMARIES = [7001, 7002, 7003];
export const REPLICAS = [7004, 7005, 7006]; // each replicates the node at its port minus 3
export const SIX = [...PRIMARIES, ...REPLICAS];
export const NODE_TIMEOUT = 2000;

/** A few seeds by default. Run `SEEDS=1000 npx vitest run test/gossip` for a long test. */
export const SEEDS = Array.from({ length: Number(process.env.SEEDS ?? tries(6)) }, (_, seed) => seed);

/** A sixth of the seeds, for slow scenarios. */
export const FEW_SEEDS = SEEDS.slice(0, Math.ceil(SEEDS.length / 6));

const SHARES = [
  { port: 7001, from: 0, to: 5460 },
  { port: 7002, from: 5461, to: 10922 },
  { port: 7003, from: 10923, to: 16383 },
];

export function slotsFrom(from: number, to: number): number[] {
  return Array.from({ length: to - from + 1 }, (_, i) => from + i);
}

/** Three primaries with one replica each, as `redis-cli --cluster create` sets them up. */
export function sixNodes(seed: number, options: Partial<ClusterOptions> = {}): GossipSim {
  const sim = new GossipSim(seed, { nodeTimeoutMs: NODE_TIMEOUT });
  for (const port of SIX) sim.addNode(port, options);
  assignSlots(sim);
  numberEpochs(sim, SIX);
  meetInAChain(sim, SIX);
  expect(
    sim.runUntil(() => SIX.every((port) => knows(sim, port, 6)), 5000),
    'every node knows all six',
  ).toBe(true);
  for (const port of REPLICAS) follow(sim, port, port - 3);
  expect(
    sim.runUntil(() => agree(sim, SIX), 10_000),
    'the nodes agree',
  ).toBe(true);
  sim.trace.length = 0;
  return sim;
}

/** 7001 has two replicas: 7004, and 7005, which is moved from 7002. */
export function twoReplicas(seed: number): GossipSim {
  const sim = sixNodes(seed);
  follow(sim, 7005, 7001);
  sim.run(1000);
  return sim;
}

export function assignSlots(sim: GossipSim): void {
  for (const { port, from, to } of SHARES) accept(sim.admin(port, { name: 'ADDSLOTS', slots: slotsFrom(from, to) }));
}

/** Assigns distinct config epochs to avoid collisions, as redis-cli does. */
export function numberEpochs(sim: GossipSim, ports: number[]): void {
  for (const [i, port] of ports.entries()) accept(sim.admin(port, { name: 'SET-CONFIG-EPOCH', epoch: i + 1 }));
}

export function follow(sim: GossipSim, port: number, primary: number): void {
  accept(sim.admin(port, { name: 'REPLICATE', nodeId: idOf(primary), holdsKeys: false }));
}

export function meetInAChain(sim: GossipSim, ports: number[]): void {
  for (let i = 1; i < ports.length; i++) sim.meet(ports[i - 1]!, ports[i]!);
}

export function accept(reply: AdminReply): void {
  expect(reply.ok ? 'accepted' : reply.refusal.why).toBe('accepted');
}

/** Whether the node knows exactly `count` nodes that are not in handshake. */
export function knows(sim: GossipSim, port: number, count: number): boolean {
  return sim.view(port).nodes.filter((node) => !node.inHandshake).length === count;
}

/** Whether all nodes are in state `ok` and have the same view of slots, roles and epochs. */
export function agree(sim: GossipSim, ports: number[]): boolean {
  if (!ports.every((port) => isOk(sim, port))) return false;
  const pictures = ports.map((port) => viewOf(sim, port));
  return pictures.every((text) => text === pictures[0]);
}

export function isOk(sim: GossipSim, port: number): boolean {
  return sim.cluster(port).health.state === 'ok';
}

/** One node's view of the cluster, without node-local fields. */
export function viewOf(sim: GossipSim, port: number): string {
  const lines = sim.view(port).nodes.map(({ id, role, primaryId, configEpoch, slots, health }) => {
    const ranges = slots.map(({ from, to }) => `${from}-${to}`).join(' ');
    return `${id.slice(0, 4)} ${role} ${primaryId?.slice(0, 4) ?? '-'} ${configEpoch} ${health} ${ranges}`.trim();
  });
  return lines.sort().join('\n');
}

export function healthOf(sim: GossipSim, observer: number, about: number): string {
  return sim.view(observer).nodes.find((node) => node.id === idOf(about))?.health ?? 'unknown';
}

export function traceOf(sim: GossipSim): string {
  return `${sim.trace.join('\n')}\n`;
}

/** Three primaries without replicas. */
export function threePrimaries(seed: number, options: Partial<GossipSimOptions> = {}): GossipSim {
  const sim = new GossipSim(seed, { nodeTimeoutMs: NODE_TIMEOUT, ...options });
  for (const port of PRIMARIES) sim.addNode(port);
  assignSlots(sim);
  numberEpochs(sim, PRIMARIES);
  meetInAChain(sim, PRIMARIES);
  expect(
    sim.runUntil(() => agree(sim, PRIMARIES), 10_000),
    'the nodes agree',
  ).toBe(true);
  sim.trace.length = 0;
  return sim;
}
