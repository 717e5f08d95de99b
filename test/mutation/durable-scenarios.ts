/** Directed runs for the mutations that random faults seldom expose. They use the simulator's invariants. */
import { reportOn, runSimulation } from '../../src/cli/sim/simulations.js';
import { AtomicMigrator } from '../../src/sim/clients/atomic-migrator.js';
import { Clients } from '../../src/sim/durable/clients.js';
import { KeyHistory } from '../../src/sim/durable/history.js';
import { INVARIANTS } from '../../src/sim/durable/invariants.js';
import { Observer } from '../../src/sim/durable/observer.js';
import { operate } from '../../src/sim/durable/operator.js';
import { CONF, FIRST_PORT, PERSISTENCE, type Persistence } from '../../src/sim/durable/setting.js';
import { addMachines, formCluster } from '../../src/sim/simulation/formation.js';
import { Simulation } from '../../src/sim/simulation/simulation.js';

/** Forms three shards. The key is on the primary `p`, whose replica is `r`. The other primaries are `b` and `c`. */
function stage(sim: Simulation, persistence: Persistence = 'always') {
  const history = new KeyHistory('a', (text) => sim.violate(INVARIANTS.linearizable, text));
  const observer = new Observer(sim, [history], persistence);
  const clients = new Clients(sim, () => observer.checkCopies(history));
  const conf = ['compat valkey-9', 'enable-debug-command yes', ...CONF, ...PERSISTENCE[persistence]];
  const shape = { primaries: 3, replicasEach: 1, firstPort: FIRST_PORT, conf };
  formCluster(sim, addMachines(sim, shape), shape);
  const [b, c, p, bReplica, cReplica, r] = sim.machines;
  const withPause =
    (action) =>
    (...args) => {
      action(...args);
      sim.pass(150);
    };
  const write = withPause((machine) => clients.append(machine, history));
  const read = withPause((machine) => clients.read(machine, history));
  const send = withPause((machine, line) => operate(machine, ...line.split(' ')));
  const move = withPause((from, to) => new AtomicMigrator(sim).move([history.slot], from, to));
  const link = (how: 'cut' | 'heal', machine, others = sim.machines) => {
    for (const { name } of others) {
      sim.network[how](machine.name, name);
      sim.network[how](name, machine.name);
    }
  };
  const onStep = (wanted, action) => {
    observer.onStep = (step) => {
      if (step !== wanted) return;
      observer.onStep = () => {};
      action();
    };
  };
  const restart = (machine) => {
    machine.kill('kill -9');
    machine.boot();
  };
  const blockCommits = () => {
    for (const machine of [b, c, bReplica, cReplica]) machine.pause(5000);
  };
  const forceFullSync = () => {
    send(r, 'CONFIG SET repl-diskless-load swapdb rdb-key-save-delay 3000000'); // slows down the next AOF rewrite
    send(p, 'DEBUG CHANGE-REPL-ID');
    send(p, 'CLIENT KILL TYPE replica');
    sim.pass(1500);
  };
  sim.pass(2500);
  write(p);
  return {
    observer,
    b,
    c,
    p,
    r,
    bReplica,
    cReplica,
    write,
    read,
    send,
    move,
    link,
    onStep,
    restart,
    blockCommits,
    forceFullSync,
  };
}

const FORCE = 'CLUSTER FAILOVER FORCE';

const SCENARIOS = {
  'deposed-reader'(sim) {
    const { p, r, link, send, write, read } = stage(sim);
    link('cut', p);
    send(p, 'CONFIG SET cluster-allow-reads-when-down yes');
    send(r, FORCE);
    sim.pass(500);
    write(r);
    read(p);
  },
  'beside-takeover'(sim) {
    const { observer, p, r, bReplica, link, send, write } = stage(sim);
    observer.takeovers.shards.push(bReplica.node.durable.state.shardId);
    send(bReplica, 'CLUSTER FAILOVER TAKEOVER');
    link('cut', r);
    write(p);
  },
  'isolated-winner'(sim) {
    const { p, r, link, onStep, write } = stage(sim);
    onStep('elected', () => {
      link('cut', r);
      link('heal', p);
    });
    link('cut', p);
    for (let i = 0; i < 20; i++) write(r);
  },
  'voter-replaced'(sim) {
    const { b, c, p, r, bReplica, cReplica, link, send, write } = stage(sim);
    for (const machine of [p, b]) link('cut', machine, [c, cReplica, r]);
    sim.network.reset(p.instance, r.name);
    write(p);
    send(bReplica, FORCE);
    for (const machine of [p, b]) machine.kill('kill -9');
    sim.pass(3000);
  },
  'deposed-claimant'(sim) {
    const { b, p, r, link, send, move, read } = stage(sim);
    link('cut', p);
    send(r, FORCE);
    sim.pass(1000);
    move(r, b);
    sim.pass(1000);
    send(p, 'CLUSTER BUMPEPOCH');
    link('heal', p, [b]);
    sim.pass(1000);
    read(b);
  },
  'source-replaced'(sim) {
    const { b, c, p, r, cReplica, link, onStep, send, move, write } = stage(sim);
    onStep('offered', () => sim.network.cut(b.name, p.name));
    for (const machine of [c, r, cReplica]) sim.network.cut(b.name, machine.name);
    move(p, b);
    send(r, FORCE);
    write(r);
    link('heal', b);
  },
  'resync-while-listed'(sim) {
    const { r, blockCommits, forceFullSync, restart } = stage(sim);
    blockCommits();
    forceFullSync();
    restart(r);
  },
  'crash-after-resync'(sim) {
    const { r, forceFullSync, restart } = stage(sim);
    forceFullSync();
    restart(r);
  },
  'crash-after-clean-restart'(sim) {
    const { p, r, send, write, restart } = stage(sim, 'rdb');
    send(r, 'SHUTDOWN');
    r.boot();
    send(r, 'CONFIG SET save ');
    sim.pass(2000);
    write(p);
    restart(r);
  },
};

export const report = (seed) => reportOn(seed, { kind: 'durability', features: [] }, 'shrunk');

/** `seed` is a number, or the name of a scenario. */
export function run({ seed, isTraced }) {
  if (typeof seed === 'number') return runSimulation('durability', { seed, isTraced, features: [] });
  const sim = new Simulation(1);
  sim.trace.isEnabled = isTraced;
  SCENARIOS[seed](sim);
  sim.pass(1000);
  return { violation: sim.violation, trace: sim.trace.lines };
}
