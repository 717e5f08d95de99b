/** Helpers for tests of sentinels on virtual time. */
import { expect, onTestFinished } from 'vitest';
import { Deployment, type DeploymentOptions, PRIMARY_NAME } from '../../src/sim/sentinel/deployment.js';
import { CONFIG_FILE } from '../../src/sim/sentinel/machines.js';
import type { Machine } from '../../src/sim/simulation/machine.js';

export class Scene extends Deployment {
  private readonly logs = new Map<Machine, string[]>();

  /** Creates a deployment without starting it. The test fails if an invariant is violated. */
  constructor(options: Partial<DeploymentOptions> = {}) {
    super({ seed: 1, ...options });
    this.sim.watchers.push({ logged: (machine, _level, text) => void this.logOf(machine).push(text) });
    onTestFinished(() => expect(this.sim.violation).toBeNull());
  }

  static started(options: Partial<DeploymentOptions> = {}): Scene {
    const scene = new Scene(options);
    expect(scene.start()).toBe(true);
    scene.logs.clear();
    return scene;
  }

  logOf(machine: Machine): string[] {
    if (!this.logs.has(machine)) this.logs.set(machine, []);
    return this.logs.get(machine)!;
  }

  /** Returns the names of the events that the machines have logged. Default: all sentinels. */
  events(...machines: Machine[]): string[] {
    const lines = (machines.length > 0 ? machines : this.sentinels).flatMap((machine) => this.logOf(machine));
    return lines.flatMap((line) => /^[+-][a-z-]+(?= )/.exec(line) ?? []);
  }

  until(condition: () => boolean, limitMs = 120_000): void {
    expect(this.sim.passUntil(condition, limitMs), String(condition)).toBe(true);
  }

  untilEvent(name: string, ...machines: Machine[]): void {
    this.until(() => this.events(...machines).includes(name));
  }

  settle(): void {
    this.sim.passUntil(() => this.describeDisagreement() === null, 120_000);
    expect(this.describeDisagreement()).toBeNull();
  }

  isolate(...side: Machine[]): () => void {
    const pairs = side.flatMap((a) => this.sim.machines.filter((b) => !side.includes(b)).map((b) => [a, b] as const));
    const apply = (how: 'cut' | 'heal'): void => {
      for (const [a, b] of pairs) {
        this.sim.network[how](a.name, b.name);
        this.sim.network[how](b.name, a.name);
      }
    };
    apply('cut');
    return () => apply('heal');
  }

  explain(sentinel = this.sentinels[0]!): string {
    return run(sentinel, `SENTINEL EXPLAIN ${PRIMARY_NAME}`);
  }
}

/** Runs a command line and returns the raw reply. */
export function run(machine: Machine, line: string): string {
  return machine.command(...line.split(' '))?.toString('latin1') ?? '';
}

export function fileOf(machine: Machine): string[] {
  return Buffer.from(machine.disk.inode(CONFIG_FILE)!.bytes).toString('latin1').split('\n');
}
