/**
 * The steps through which a live page must stay true. Each changes a cluster of `sextet up` and compares the page with
 * `sextet status --json`. They run in a browser (live.test.ts) and without one (learn/lab-live.test.ts).
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'vitest';
import { callOnce } from '../../../support/client.mjs';
import { CLI_PATH, ENVIRONMENT, type NodeStatus, RunningProcess, type Status } from '../../cli/cli-runner.js';

/** What a user reads on the page. */
export interface Shown {
  readonly headline: string;
  readonly state: string;
  readonly problems: readonly string[];
  readonly findings: readonly string[];
  /** The accessible name of each node, such as `Node 7000: primary, 5461 slots, …, MIGRATING 5`. */
  readonly nodes: readonly string[];
  /** The event log, oldest first. Each entry starts with its time of day. */
  readonly log: readonly string[];
}

export interface Viewer {
  shown(): Promise<Shown>;
  /** The text of every headline and node that the page has shown since the last call. */
  takeHistory(): Promise<string>;
}

export class Story {
  private readonly home = mkdtempSync(join(tmpdir(), 'sextet-live-'));
  readonly dir = join(this.home, 'data');
  private readonly labs: RunningProcess[] = [];

  /** `program` is a redis-server, or null for sextet's own server. */
  constructor(private readonly program: string | null) {}

  /** Runs outside the data directory, so that an address does not stand for it. */
  private start(...args: string[]): RunningProcess {
    const env = { ...ENVIRONMENT, ...(this.program && { SEXTET_SERVER_BIN: this.program }) };
    return new RunningProcess(process.execPath, [CLI_PATH, ...args], { env, cwd: this.home });
  }

  async output(...args: string[]): Promise<string> {
    const running = this.start(...args);
    await running.ended;
    return running.out;
  }

  /** Runs a subcommand on the data directory, and expects it to succeed. */
  async sextet(...args: string[]): Promise<string> {
    const running = this.start(...args, '--dir', this.dir);
    expect(await running.ended, running.out + running.err).toBe(0);
    return running.out;
  }

  async create(...args: string[]): Promise<void> {
    await this.sextet('up', '--detach', '--port', '0', '--config', 'cluster-node-timeout=2000', ...args);
  }

  async status(): Promise<Status> {
    return JSON.parse(await this.output('status', '--json', '--dir', this.dir));
  }

  async primaries(): Promise<NodeStatus[]> {
    return (await this.status()).nodes.filter(({ role, slots }) => role === 'primary' && slots.length > 0);
  }

  /** Stops the earlier lab, starts one for the first node's address, and returns the address of its page. */
  async startLab(...args: string[]): Promise<string> {
    return this.startLabWith(String((await this.status()).nodes[0]?.port), ...args);
  }

  startLabForDirectory(): Promise<string> {
    return this.startLabWith('--dir', this.dir);
  }

  private async startLabWith(...args: string[]): Promise<string> {
    await this.stopLab();
    const lab = this.start('lab', '--no-open', ...args);
    this.labs.push(lab);
    await lab.waitForOutput('Ctrl-C');
    return /http:\S+/.exec(lab.out)?.[0] ?? '';
  }

  async stopLab(): Promise<void> {
    for (const lab of this.labs.splice(0)) {
      lab.child.kill('SIGINT');
      await lab.ended;
      expect(lab.err).toBe('');
    }
  }

  async end(): Promise<void> {
    await this.sextet('down').finally(() => this.stopLab());
    rmSync(this.home, { recursive: true, force: true });
  }
}

const slotCount = ({ slots }: NodeStatus): number => slots.reduce((sum, [from, to]) => sum + to - from + 1, 0);

/** Waits until `status` has the given state, and the page agrees with it on that and on every node. */
export async function agrees(story: Story, page: Viewer, state: string): Promise<void> {
  const compare = async (): Promise<void> => {
    const status = await story.status();
    const expected = status.nodes.map((node) => {
      const primary = status.nodes.find(({ name }) => name === node.primary);
      if (node.role === null) return `Node ${node.port}: unreachable`;
      return `Node ${node.port}: ${primary ? `replica of ${primary.port}` : `primary, ${slotCount(node)} slots`}`;
    });
    const shown = await page.shown();
    const nodes = shown.nodes.map((text) => /^[^,]*(, \d+ slots)?/.exec(text)?.[0]);
    expect(nodes.sort()).toEqual(expected.sort());
    expect([shown.state, status.state]).toEqual([state, state]);
  };
  await expect.poll(() => compare().then(() => true), { interval: 200 }).toBe(true);
}

function read<Part extends keyof Shown>(page: Viewer, part: Part) {
  return expect.poll(async () => (await page.shown())[part], { interval: 50 });
}

function logHas(page: Viewer, pattern: string): Promise<void> {
  return read(page, 'log').toContainEqual(expect.stringMatching(pattern));
}

/** The resumed nodes may suspect each other and fail over, so no step that expects certain roles can follow. */
export async function stall(story: Story, page: Viewer): Promise<void> {
  const names = (await story.status()).nodes.map(({ name }) => name);
  await story.sextet('node', 'pause', ...names);
  try {
    await agrees(story, page, 'down');
    await read(page, 'headline').toBe('No node is reachable.');
  } finally {
    await story.sextet('node', 'resume', ...names);
  }
  await agrees(story, page, 'ok');
}

export async function failover(story: Story, page: Viewer): Promise<void> {
  const { nodes } = await story.status();
  const [victim, ...voters] = await story.primaries();
  const replica = nodes.find(({ primary }) => primary === victim!.name)!;
  // Redis promotes only a replica that has once been in sync.
  await expect.poll(async () => String(await callOnce(replica.port, 'INFO'))).toContain('master_link_status:up');
  const [before, linesBefore] = [(await page.shown()).log.length, await logLines(story)];
  await story.sextet('node', 'kill', victim!.name);
  await logHas(page, `${replica.port} is elected primary`);
  await agrees(story, page, 'degraded');
  await read(page, 'headline').toBe(`${victim!.port} is unreachable.`);

  const log = (await page.shown()).log.slice(before);
  const lines = (await logLines(story)).filter((line) => !linesBefore.includes(line));
  const named = (pattern: string): string[] =>
    log.flatMap((entry) => new RegExp(`^\\S+ ([\\d, ]+) ${pattern}`).exec(entry)?.[1]?.split(', ') ?? []).sort();
  const logging = (pattern: RegExp): string[] =>
    nodes
      .filter(({ name }) => lines.some((line) => line.startsWith(name) && pattern.test(line)))
      .map(({ port }) => String(port))
      .sort();
  const decided = new RegExp(`${victim!.id}.*quorum reached`);
  expect(named(`marks? ${victim!.port} as FAIL`)).toEqual(logging(decided));
  expect(named('requests votes')).toContain(String(replica.port));
  expect(new Set(named(`votes? for ${replica.port}`))).toEqual(new Set(voters.map(({ port }) => String(port))));
  const epoch = /cluster_my_epoch:(\d+)/.exec(String(await callOnce(replica.port, 'CLUSTER', 'INFO')))?.[1];
  const elected = log.find((entry) => entry.endsWith(`${replica.port} is elected primary in epoch ${epoch}`));
  // The page has the clock of the logs if its entry falls between two lines that are written before and after it.
  await story.sextet('node', 'start', victim!.name);
  const all = await logLines(story);
  const bounds = [lines.find((line) => decided.test(line)), elected, all.at(-1)];
  const [first = 0, middle = 0, last = 0] = bounds.map(millisecondOfDay);
  expect((middle - first + DAY_MS) % DAY_MS, bounds.join('\n')).toBeLessThanOrEqual((last - first + DAY_MS) % DAY_MS);
  await agrees(story, page, 'ok');
  await logHas(page, `${victim!.port} is back after a restart`);
}

const DAY_MS = 86_400_000;

function millisecondOfDay(text: string | undefined): number {
  return Date.parse(`1970-01-01T${/\d\d:\d\d:\d\d\.\d{3}/.exec(text ?? '')?.[0]}Z`);
}

async function logLines(story: Story): Promise<string[]> {
  return (await story.sextet('logs', '--lines', '1000')).trim().split('\n');
}

/** Without a majority, no replica takes over. The problems and findings must be those of `status` and `doctor`. */
export async function loseMajority(story: Story, page: Viewer): Promise<void> {
  const [survivor, ...victims] = await story.primaries();
  await story.sextet('node', 'kill', ...victims.map(({ name }) => name));
  const reply = () => callOnce(survivor!.port, 'GET', 'k').then(String, String);
  await expect.poll(reply).toContain('CLUSTERDOWN');
  await read(page, 'headline').toBe('The cluster is down: clients get CLUSTERDOWN.');
  await agrees(story, page, 'degraded');
  const compare = async (): Promise<void> => {
    const ask = async (command: string) => JSON.parse(await story.output(command, '--json', String(survivor!.port)));
    const [status, doctor] = await Promise.all([ask('status'), ask('doctor')]);
    const { problems, findings } = await page.shown();
    expect(problems.toSorted()).toEqual(status.problems.toSorted());
    expect(findings).not.toEqual([]);
    expect(findings.join('\n')).not.toMatch(/, \S+\d is /);
    // The page and the doctor are not read in the same second.
    const timeless = (text: string): string => text.replace(/ \(link down for \d+ s\)/, '');
    for (const finding of findings)
      expect(
        doctor.some(({ what }) => timeless(finding).includes(timeless(what))),
        finding,
      ).toBe(true);
  };
  await expect.poll(() => compare().then(() => true), { interval: 200 }).toBe(true);
  await story.sextet('node', 'start', ...victims.map(({ name }) => name));
  await agrees(story, page, 'ok');
}

export async function grow(story: Story, page: Viewer): Promise<void> {
  await story.sextet('add-node');
  const [source, added] = [(await story.primaries())[0]!, (await story.status()).nodes.at(-1)!];
  await agrees(story, page, 'ok');
  await logHas(page, `${added.port} joins the cluster`);

  // An open slot stays until the page has shown it, however fast the rebalance is.
  const slot = source.slots[0]![0];
  await callOnce(added.port, 'CLUSTER', 'SETSLOT', slot, 'IMPORTING', source.id);
  await callOnce(source.port, 'CLUSTER', 'SETSLOT', slot, 'MIGRATING', added.id);
  await read(page, 'headline').toBe(`Slots are migrating from ${source.port} to ${added.port}.`);
  await read(page, 'nodes').toContainEqual(expect.stringMatching(`^Node ${source.port}: .*MIGRATING ${slot}`));
  await page.takeHistory();
  await story.sextet('rebalance');
  await agrees(story, page, 'ok');
  await read(page, 'headline').toBe('4 primaries serve all 16384 slots.');
  expect(await page.takeHistory()).not.toMatch(/stale|same slots|no reachable primary/);
  const moved = (await page.shown()).log.map((entry) =>
    new RegExp(`([\\d, ]+) stops? migrating to ${added.port} after (\\d+)`).exec(entry.slice(12)),
  );
  const total = moved.reduce((sum, match) => sum + (match ? match[1]!.split(',').length * Number(match[2]) : 0), 0);
  expect(total).toBe(slotCount((await story.status()).nodes.at(-1)!));
}

/** Removes the node whose address the lab was given. */
export async function removeSeed(story: Story, page: Viewer): Promise<void> {
  const [seed] = (await story.status()).nodes;
  await story.sextet('remove-node', seed!.name);
  await agrees(story, page, 'ok');
  await logHas(page, `${seed!.port} leaves the cluster`);
}

export async function restart(story: Story, page: Viewer, whileDown = async (): Promise<void> => {}): Promise<void> {
  await story.sextet('down');
  await agrees(story, page, 'down');
  await whileDown();
  await story.sextet('up', '--detach');
  await agrees(story, page, 'ok');
}
