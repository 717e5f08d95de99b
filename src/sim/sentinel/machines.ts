/** Simulated machines for a Sentinel deployment. Both kinds start from the file on their disk, which they rewrite. */
import { parseCommandLine } from '../../node/config/command-line.js';
import { type ConfigEnv, inMemoryEnv } from '../../node/config/env.js';
import type { Machine as ProcessControl } from '../../node/machine.js';
import { Node } from '../../node/node.js';
import { parseSentinelCommandLine } from '../../node/sentinel/config-file.js';
import { SentinelServer } from '../../node/sentinel/server.js';
import type { SentinelSystem } from '../../node/sentinel/system.js';
import type { Effect, Event } from '../../sentinel/step.js';
import type { Instance } from '../simulation/instance.js';
import { Machine } from '../simulation/machine.js';
import type { Acceptor } from '../simulation/network.js';
import { ServerConnection } from '../simulation/server-connection.js';
import type { Simulation } from '../simulation/simulation.js';

export const CONFIG_FILE = '/node.conf';

abstract class ConfiguredMachine extends Machine {
  constructor(sim: Simulation, port: number, lines: readonly string[]) {
    super(sim, sim.machineCount, port, [], `10.0.0.${sim.machineCount + 1}`);
    sim.machines.push(this);
    sim.network.addSite(this.address, this);
    this.disk.replace(CONFIG_FILE, Buffer.from([`port ${port}`, ...lines, ''].join('\n'), 'latin1'));
    this.disk.sync(CONFIG_FILE);
    this.disk.syncNames();
  }

  protected environment(): ConfigEnv {
    return inMemoryEnv((path) => this.disk.inode(path)?.bytes ?? null, this.sim.modules);
  }
}

function controlOf(instance: Instance): ProcessControl {
  return {
    block: (ms) => void (instance.aheadMs += ms),
    cleanUp: () => {},
    crash: (what) => instance.halt(what),
    exit: (code) => instance.halt(`exit ${code}`),
  };
}

/** A primary or replica outside cluster mode. */
export class ServerMachine extends ConfiguredMachine {
  protected override start(instance: Instance): void {
    const line = parseCommandLine([CONFIG_FILE], this.environment());
    if (!line.ok || !line.run) throw new Error(`invalid configuration: ${line.ok ? line.print : line.stderr}`);
    const node = new Node(instance, line.config);
    instance.node = node;
    node.fatal = (reason) => instance.halt(reason);
    node.machine = controlOf(instance);
    node.start();
  }
}

/** The DNS server and the scripts that all sentinels of a simulation share. */
export class Services {
  readonly names = new Map<string, readonly string[]>();
  lookupMs = 1;
  /** The executable files. Each returns its exit code and its duration. */
  readonly scripts = new Map<string, (args: readonly string[]) => { code: number; ms: number }>();
  onStep: (machine: SentinelMachine, event: Event, effects: readonly Effect[]) => void = () => {};
}

const SIGKILL = 9;

export class SentinelMachine extends ConfiguredMachine {
  private started: SentinelServer | null = null;

  constructor(
    sim: Simulation,
    port: number,
    lines: readonly string[],
    private readonly services: Services,
  ) {
    super(sim, port, lines);
  }

  override get server(): SentinelServer | null {
    return this.started?.host === this.instance ? this.started : null;
  }

  protected override start(instance: Instance): void {
    const line = parseSentinelCommandLine([CONFIG_FILE], this.environment());
    if (!line.ok || !line.run) throw new Error(`invalid configuration: ${line.ok ? line.print : line.stderr}`);
    const server = new SentinelServer(instance, line.config, this.systemOf(instance));
    if (server.loadFailure !== null) throw new Error(`invalid configuration: ${server.loadFailure.stderr}`);
    this.started = server;
    server.machine = controlOf(instance);
    server.runner.onStep = (event, effects) => this.services.onStep(this, event, effects);
    server.start();
  }

  private systemOf(instance: Instance): SentinelSystem {
    const { services } = this;
    let lastPid = 100;
    return {
      resolve: (host, done) => void instance.after(services.lookupMs, () => done(services.names.get(host) ?? [])),
      isExecutable: (path) => services.scripts.has(path),
      spawn([path = '', ...args], exited) {
        const { code, ms } = services.scripts.get(path)?.(args) ?? { code: 2, ms: 0 };
        const timer = instance.after(ms, () => exited(code, 0));
        const kill = (): void => {
          timer.cancel();
          instance.after(0, () => exited(0, SIGKILL));
        };
        return { pid: ++lastPid, kill };
      },
    };
  }

  override acceptorAt(port: number): Acceptor | null {
    const { server } = this;
    if (server === null || port !== this.port) return null;
    return (end) => ServerConnection.accept(end, server);
  }
}
