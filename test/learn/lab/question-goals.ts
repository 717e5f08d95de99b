/**
 * A second opinion on a "Correct". These functions share nothing with the lessons' checks or the recording's snapshots:
 * they send commands to the simulated nodes, as a teacher with redis-cli would. They may change the run.
 */
import type { ScenarioRun } from '../../../src/learn/playback/scenario-run.js';
import type { Action } from '../../../src/learn/playback/types.js';

export class Teacher {
  constructor(
    private readonly run: ScenarioRun,
    /** The student's actions. */
    readonly actions: readonly Action[],
    private readonly askedAtMs: number,
  ) {}

  get names(): string[] {
    return this.run.sim.machines.map(({ name }) => name);
  }

  get dead(): string[] {
    return this.run.sim.machines.filter(({ isRunning }) => !isRunning).map(({ name }) => name);
  }

  /** Returns the RESP reply, or '' if the node does not answer. */
  ask(name: string, line: string): string {
    const machine = this.run.sim.machines.find((one) => one.name === name)!;
    return machine.command(...line.split(' '))?.toString() ?? '';
  }

  /** Returns a field of INFO or CLUSTER INFO. */
  field(name: string, field: string): string | undefined {
    return new RegExp(`^${field}:(.*)\r`, 'm').exec(this.ask(name, 'INFO') + this.ask(name, 'CLUSTER INFO'))?.[1];
  }

  /** Returns what CLUSTER NODES on one node says about another. */
  entry(observer: string, name: string): string {
    return new RegExp(`^.*:${name}@.*$`, 'm').exec(this.ask(observer, 'CLUSTER NODES'))?.[0] ?? '';
  }

  slotsOf(name: string): string {
    return this.entry(name, name).split(' ').slice(8).join(' ');
  }

  /** Returns true if the node has logged such a line since the question. */
  hasLogged(name: string, pattern: RegExp): boolean {
    return this.run.recording.marks.some(
      ({ kind, who, atMs, text }) => kind === 'log' && who === name && atMs >= this.askedAtMs && pattern.test(text),
    );
  }

  hasWon(name: string): boolean {
    return this.hasLogged(name, /election won/) && this.slotsOf(name) !== '';
  }

  /** Lets time pass, for a goal that must last. Returns the number of writes that were lost since the question. */
  wait(ms: number): number {
    this.run.runTo(this.run.now + ms);
    return this.run.recording.marks.filter(({ kind, atMs }) => kind === 'loss' && atMs > this.askedAtMs).length;
  }

  valueOn(replica: string, key: string, value: string): boolean {
    const machine = this.run.sim.machines.find(({ name }) => name === replica)!;
    return machine.commands(['READONLY'], ['GET', key])?.includes(value) ?? false;
  }

  wasRestarted(name: string): boolean {
    return this.hasLogged(name, /Node configuration loaded/);
  }

  sent(pattern: RegExp): string[] {
    return this.actions.flatMap((action) => ('line' in action && pattern.test(action.line) ? [action.node] : []));
  }
}

const THREE_TIMEOUTS_MS = 7500;
const SENTINELS = ['26379', '26380', '26381'];

export const GOALS: Readonly<Record<string, (t: Teacher) => boolean>> = {
  meeting: (t) => t.dead.length === 1 && ['7001', '7004'].some((name) => !t.dead.includes(name) && t.hasWon(name)),
  slots: (t) => t.names.some((name) => /^\*2/.test(t.ask(name, 'KEYS {user:1}:[ct][ao]*'))),
  gossip: (t) => !t.dead.includes('7003') && t.names.filter((name) => /fail/.test(t.entry(name, '7003'))).length > 3,
  suspicion(t) {
    const survivor = ['7001', '7002', '7003'].find((name) => !t.dead.includes(name))!;
    t.wait(THREE_TIMEOUTS_MS);
    return t.dead.length > 0 && t.dead.every((name) => t.entry(survivor, name).includes('fail?'));
  },
  election: (t) => t.dead.join() === '7005' && t.hasWon('7002'),
  tie(t) {
    const candidates = t.names.filter((name) => t.hasLogged(name, /asking for votes/));
    const killed = t.dead.filter((name) => name !== '7001'); // a scene has killed 7001
    const rivals = t.names.filter((name) => t.field(name, 'master_port') === killed[0]);
    return killed.length === 1 && rivals.length === 0 && candidates.some((name) => t.hasWon(name));
  },
  handover: (t) =>
    t.hasWon('7001') && t.hasLogged('7001', /this replica has caught up/) && t.wait(THREE_TIMEOUTS_MS) === 0,
  'split-brain'(t) {
    t.wait(THREE_TIMEOUTS_MS);
    const isStuck = t.field('7004', 'cluster_state') === 'fail' && t.field('7001', 'role') === 'slave';
    return t.dead.length === 0 && isStuck && t.names.some((name) => /master,fail /.test(t.entry(name, '7004')));
  },
  wait: (t) =>
    t.sent(/^WAIT/).includes('7004') && t.ask('7004', 'GET moon').includes('new') && t.valueOn('7001', 'moon', 'new'),
  quorum(t) {
    t.wait(THREE_TIMEOUTS_MS);
    return t.field('7001', 'role') === 'slave' && !/^[+$]/.test(t.ask('7004', 'SET score 13'));
  },
  ask: (t) => t.slotsOf('7003') === '3216 10923-16383' && t.ask('7003', 'CLUSTER COUNTKEYSINSLOT 3216') === ':3\r\n',
  atomic: (t) => t.slotsOf('7003').startsWith('3216') && t.hasLogged('7003', /import from/),
  spare: (t) => t.sent(/^GET moon$/).some((name) => t.ask(name, 'GET moon').includes('full')),
  backlog: (t) =>
    t.field('7001', 'sync_full') === '3' && t.field('7001', 'role') === 'master' && t.wasRestarted('7004'),
  empty: (t) => ['7001', '7004'].every((name) => t.ask(name, 'DBSIZE') === ':0\r\n') && t.wasRestarted('7004'),
  sentinel(t) {
    t.wait(THREE_TIMEOUTS_MS);
    const servers = t.names.filter((name) => !SENTINELS.includes(name) && !t.dead.includes(name));
    return t.dead.length === 3 && servers.length === 2 && servers.every((name) => t.field(name, 'role') === 'slave');
  },
  proxy: (t) => t.sent(/^RENAME moon city$/).includes('7777'),
};
