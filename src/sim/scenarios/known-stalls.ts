/** Regression scenarios for a primary whose process stalls (see known-bug.ts). The tag {b} belongs to 7001. */
import { SimConnection } from '../clients/connection.js';
import type { Write } from '../clients/ledger.js';
import { describeOutcome, type Outcome, Requester } from '../clients/requester.js';
import { NODE_TIMEOUT_MS } from '../setting.js';
import type { KnownBug } from './known-bug.js';
import type { Stage } from './stage.js';

/** Sends a command to 7001 over the network, where the invariants see it. The result returns the reply so far. */
function send(stage: Stage, args: readonly string[], write: Write | null = null): () => string {
  const { sim } = stage;
  const { address, port } = sim.machine('7001');
  let outcome: Outcome;
  const connection = new SimConnection(sim.network, new Requester(sim, 'client', '10.0.9.1'), address, port, () => {});
  connection.send(args, write, (reply) => {
    outcome = reply;
    sim.trace.note(`${args.join(' ')} at 7001: ${describeOutcome(reply)}`);
  });
  return () => describeOutcome(outcome);
}

/** The whole cluster is suspended, as on a laptop that sleeps. */
function allSleep(stage: Stage): void {
  const popped = send(stage, ['BLPOP', '{b}list', '0']);
  stage.pass(200);
  const forMs = 10 * NODE_TIMEOUT_MS;
  for (const { name } of stage.machines) stage.fault({ kind: 'pause', atMs: 0, machine: name, forMs });
  stage.pass(forMs / 2);
  const pushed = send(stage, ['RPUSH', '{b}list', 'a']);
  stage.until('both clients are served', () => pushed() === '1' && popped() === '[{b}list,a]', forMs);
}

/** A primary is replaced while it is suspended, and resumes where only a client can reach it. */
function replacedInSleep(stage: Stage): void {
  const forMs = 6 * NODE_TIMEOUT_MS;
  stage.partition(['7001'], 2 * forMs);
  stage.fault({ kind: 'pause', atMs: 0, machine: '7001', forMs });
  stage.waitForPrimary('7004', forMs);
  const write = stage.ledger.begin(stage.ledger.newKey('{b}key', 'register'), false, stage.sim.clock.now);
  const reply = send(stage, ['SET', write.key.name, write.token!], write);
  stage.until('the write is refused', () => reply().startsWith('CLUSTERDOWN'), forMs + 2 * NODE_TIMEOUT_MS);
}

// biome-ignore format: a table
export const KNOWN_STALL_BUGS: readonly KnownBug[] = [
  [36, 'all-sleep',         'clients fail after all nodes were suspended together', allSleep],
  [36, 'replaced-in-sleep', 'a primary that was replaced during a stall accepts a write', replacedInSleep],
];
