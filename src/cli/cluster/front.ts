/**
 * `sextet up` while its cluster runs: reports what happens to the nodes, restarts those that another command asks for,
 * and stops all of them at the end.
 */
import type { RunningCluster } from '../../tools/cluster.js';
import type { Member } from '../../tools/folder.js';
import { describeEnding, LAST_WORDS, type NodeProcess } from '../../tools/launch.js';
import { type Succession, successionOf } from '../../tools/running/succession.js';
import { counted } from '../../tools/trouble.js';
import type { Terminal } from '../terminal.js';

/** Delays the answer until this process ends: then whoever asked can use the folder. */
const UNTIL_WE_END = new Promise<never>(() => {});

export class Front {
  private failures = 0;
  private bringingBack: Promise<unknown> = Promise.resolve();
  private allGone = () => {};

  constructor(
    private readonly cluster: RunningCluster,
    private readonly terminal: Terminal,
    private readonly signal: AbortSignal,
    /** The command that starts a node again, as it can be typed. */
    private readonly remedy: string,
  ) {}

  /** Waits until the user asks for the end, or no node is left. Returns the exit code. */
  async stay(): Promise<number> {
    const { cluster, terminal, signal } = this;
    const empty = new Promise<void>((resolve) => (this.allGone = resolve));
    for (const node of cluster.processes) void this.watch(node);
    await Promise.race([empty, aborted(signal)]);
    if (typeof signal.reason === 'string') terminal.note(`\n${signal.reason}`);
    if (signal.aborted) terminal.note(`\nStopping ${counted(this.running().length, 'node', 'nodes')}`);
    const byForce = await cluster.stop();
    for (const name of byForce) terminal.note(`${name} did not stop by itself and was ended; its log tells more.`);
    return this.failures + byForce.length === 0 ? 0 : 1;
  }

  /** Restarts the nodes that have ended, and returns their names. Requests are served one after the other. */
  bringBack(): Promise<readonly string[]> {
    const done = this.bringingBack.then(async () => {
      if (this.signal.aborted || this.running().length === 0) await UNTIL_WE_END;
      const back = await this.cluster.bringBack({ step: () => {}, note: () => {} });
      for (const node of back) void this.watch(node);
      const names = back.map(({ member }) => member.name);
      if (names.length > 0) this.terminal.note(`${names.join(', ')} ${names.length === 1 ? 'is' : 'are'} back.`);
      return names;
    });
    this.bringingBack = done.catch(() => {});
    return done;
  }

  private running(): readonly Member[] {
    return this.cluster.processes.filter(({ ending }) => ending() === null).map(({ member }) => member);
  }

  private async watch(node: NodeProcess): Promise<void> {
    const { code, signal } = await node.ended;
    if (this.signal.aborted) return;
    if (code !== 0) this.failures++;
    const who = `${node.member.name} on port ${node.member.port}`;
    if (code === 0) this.terminal.note(`${who} was shut down.`);
    else this.terminal.note(`${who} ended (${describeEnding({ code, signal })}). ${this.remedy} starts it again.`);
    // a killed node could not log why: its last lines would tell how it began
    if (code !== 0 && signal !== 'SIGKILL') this.terminal.note(`Its last lines:\n${node.lastWords(LAST_WORDS)}`);
    if (this.running().length === 0) return this.allGone();
    const succession = await successionOf(node.member, () => this.running(), this.cluster.login);
    if (succession === null || this.signal.aborted || this.running().length === 0) return;
    if (code === 0 && succession.kind !== 'taken-over') return; // the others may be shutting down, too
    this.terminal.note(describeSuccession(node.member, succession));
  }
}

function describeSuccession({ name }: Member, succession: Succession): string {
  switch (succession.kind) {
    case 'taken-over':
      return `${succession.by.name} on port ${succession.by.port} took over slots ${succession.slots} of ${name}.`;
    case 'no-heir':
      return `${name} had no replica: nobody serves slots ${succession.slots}.`;
    case 'was-replica':
      return `${name} was a replica${succession.primary ? ` of ${succession.primary.name}` : ''}: no slot is affected.`;
  }
}

function aborted(signal: AbortSignal): Promise<void> {
  if (signal.aborted) return Promise.resolve();
  return new Promise((resolve) => signal.addEventListener('abort', () => resolve(), { once: true }));
}
