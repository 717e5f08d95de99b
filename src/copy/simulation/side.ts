/** A simulated source or target: a server with or without a replica, a Sentinel group, or a cluster. */
import type { Address } from '../../parsers/address.js';
import { parseRedirect } from '../../parsers/redirect.js';
import { type Reply, ReplyError, ReplyParser } from '../../resp/reply-parser.js';
import { stateOf } from '../../sim/durable/observer.js';
import { SentinelMachine, ServerMachine, Services } from '../../sim/sentinel/machines.js';
import { addMachines, agree, formCluster } from '../../sim/simulation/formation.js';
import type { Machine } from '../../sim/simulation/machine.js';
import type { Simulation } from '../../sim/simulation/simulation.js';
import { arrayOf } from '../../client/reply-decoder.js';

export type Shape = 'single' | 'replicated' | 'sentinel' | 'cluster';

export const GROUP = 'group';
export const DURABLE = 'durability quorum';
const CONF = [
  ...['protected-mode no', 'save ""', 'enable-debug-command yes', 'repl-diskless-sync-delay 0'],
  ...['repl-ping-replica-period 1', 'repl-timeout 10', 'repl-backlog-size 16kb', 'cluster-node-timeout 2000'],
];
const MAX_REDIRECTS = 4;

export class Side {
  readonly servers: Machine[];
  readonly sentinels: Machine[] = [];
  readonly isDurable: boolean;

  constructor(
    sim: Simulation,
    readonly shape: Shape,
    firstPort: number,
    lines: readonly string[],
  ) {
    const conf = [...CONF, ...lines];
    this.isDurable = lines.includes(DURABLE);
    if (shape === 'cluster') {
      const cluster = { primaries: 3, replicasEach: 1, firstPort, conf };
      this.servers = addMachines(sim, cluster);
      if (!formCluster(sim, this.servers, cluster)) throw new Error('the simulated cluster does not form');
      return;
    }
    const primary = new ServerMachine(sim, firstPort, conf);
    this.servers = [primary];
    if (shape !== 'single')
      this.servers.push(new ServerMachine(sim, firstPort + 1, [...conf, `replicaof ${primary.address} ${firstPort}`]));
    const monitor = [`monitor ${GROUP} ${primary.address} ${firstPort} 1`, `down-after-milliseconds ${GROUP} 1000`];
    const sentinel = [...monitor, `failover-timeout ${GROUP} 3000`].map((line) => `sentinel ${line}`);
    if (shape === 'sentinel')
      this.sentinels.push(new SentinelMachine(sim, firstPort + 20_000, sentinel, new Services()));
    for (const machine of this.servers) machine.boot();
    sim.pass(300);
    for (const machine of this.sentinels) machine.boot();
    sim.pass(300);
  }

  get running(): Machine[] {
    return this.servers.filter(({ isRunning }) => isRunning);
  }

  get primaries(): Machine[] {
    return this.running.filter(({ node }) => node?.isReplica === false);
  }

  get replicas(): Machine[] {
    return this.running.filter(({ node }) => node?.isReplica === true);
  }

  /** True if all servers run, agree on their roles, and replicate. */
  get isStable(): boolean {
    const { servers, primaries, replicas } = this;
    const isReady = (machine: Machine): boolean => String(ask(machine, ['PING'])) === 'PONG';
    if (!servers.every(isReady) || !replicas.every(({ node }) => node?.replication.isConnected)) return false;
    if (this.isDurable && !primaries.every((one) => stateOf(one)?.isServing && stateOf(one)?.inSyncReplicas === 1))
      return false;
    // A durable leader postpones reads during a manual failover, so `contents` would find no keys on it.
    if (this.isDurable && primaries.some((one) => stateOf(one)?.cluster.manualFailover?.by)) return false;
    if (this.shape === 'cluster') return agree(servers);
    const named = this.sentinels.map((one) => arrayOf(ask(one, ['SENTINEL', 'GET-MASTER-ADDR-BY-NAME', GROUP]))[1]);
    return primaries.length === 1 && named.every((port) => Number(port) === primaries[0]?.port);
  }

  /** Runs a command as a client that knows the primaries would. Returns undefined if no server answers. */
  run(args: readonly string[]): Reply | undefined {
    let [machine, isAsking] = [this.primaries[0], false];
    for (let redirects = 0; machine !== undefined && redirects <= MAX_REDIRECTS; redirects++) {
      const reply = askAtOnce(machine, ...(isAsking ? [['ASKING']] : []), args);
      const redirect = reply instanceof ReplyError ? parseRedirect(reply.text) : null;
      if (redirect === null) return reply;
      [machine, isAsking] = [this.servers.find(({ port }) => port === redirect.to.port), redirect.kind === 'ASK'];
    }
    return undefined;
  }

  onAll(...args: string[]): void {
    for (const machine of this.running) machine.submit(args);
  }

  /** Describes each key and library without DUMP, on which the copy itself relies. A Bloom filter has nothing else. */
  contents(): Map<string, string> {
    const contents = new Map<string, string>();
    for (const machine of this.primaries) {
      const asking = this.shape === 'cluster' ? [['ASKING']] : [];
      const read = (...args: string[]): string => String(askAtOnce(machine, ...asking, args));
      for (const key of arrayOf(askAtOnce(machine, ['KEYS', '*'])).map(String)) {
        const type = read('TYPE', key);
        const value = READS[type]?.(key, read) ?? read('BF.SCANDUMP', key, '1');
        contents.set(key, `${type} ${value} until ${read('PEXPIRETIME', key)}`);
      }
      for (const library of arrayOf(askAtOnce(machine, ['FUNCTION', 'LIST', 'WITHCODE'])))
        contents.set(`library ${arrayOf(library)[1]}`, String(arrayOf(library).at(-1)));
    }
    return contents;
  }

  /** The number of changes that the running servers have made to their data. */
  get changes(): number {
    return this.running.reduce((sum, { node }) => sum + (node?.engine.dirty ?? 0), 0);
  }
}

const sorted = (list: string): string => list.split(',').sort().join();
// biome-ignore format: a table
const READS: Readonly<Record<string, (key: string, read: (...args: string[]) => string) => string>> = {
  string: (key, read) => read('GET', key),
  list:   (key, read) => read('LRANGE', key, '0', '-1'),
  set:    (key, read) => sorted(read('SMEMBERS', key)),
  hash:   (key, read) => sorted(read('HGETALL', key)),
  stream: (key, read) => read('XRANGE', key, '-', '+') + read('XINFO', 'GROUPS', key) + read('XPENDING', key, 'g'),
  'ReJSON-RL': (key, read) => read('JSON.GET', key),
  'TSDB-TYPE': (key, read) => `${read('TS.RANGE', key, '-', '+')} open ${read('TS.GET', key, 'LATEST')}`,
};

export function addressOf({ address, port }: Machine): Address {
  return { host: address, port };
}

/** Runs commands on a local connection, and returns the last reply. Returns undefined if there is none at once. */
export function ask(machine: Machine, ...requests: readonly (readonly string[])[]): Reply | undefined {
  const bytes = machine.commands(...requests);
  const result = bytes && new ReplyParser({ resp3: false, maxReplyBytes: Number.POSITIVE_INFINITY }).parse(bytes);
  return result?.kind === 'reply' ? result.value : undefined;
}

/** Like `ask`, for commands on the data. A durable leader would withhold the replies until its replica answers. */
function askAtOnce(machine: Machine, ...requests: readonly (readonly string[])[]): Reply | undefined {
  const output = machine.node?.durable?.output;
  if (output === undefined) return ask(machine, ...requests);
  const { rounds } = output;
  output.rounds = null;
  const reply = ask(machine, ...requests);
  output.rounds = rounds;
  return reply;
}
