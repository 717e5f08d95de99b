/** What the commands of `--cluster` share: connections, questions to the user, and redis-cli's failure lines. */
import { type Address, parseServerAddress } from '../../parsers/address.js';
import type { NodeLine } from '../../parsers/cluster-nodes.js';
import { fieldOf } from '../../parsers/info.js';
import { requireLease } from '../../admin/lease.js';
import { viewOf } from '../../admin/operations.js';
import { isReachable, type ReachableNode, reachServer, type Survey, withSurvey } from '../../admin/survey.js';
import { describeAccess } from '../../client/access-advice.js';
import { Connection, type Credentials } from '../../client/connection.js';
import { UserError } from '../../system/user-error.js';
import { until } from '../../system/wait.js';
import type { Terminal } from '../../terminal/terminal.js';
import { cannotConnect, type Program } from '../program.js';
import { linesOf } from '../repl.js';
import type { ClusterOptions } from './options.js';

/** Ends the command with exit code 1. Scripts match the message, so it has no prefix and goes to redis-cli's stream. */
export class Refusal extends Error {
  constructor(
    message: string,
    readonly stream: 'stdout' | 'stderr' = 'stdout',
  ) {
    super(message);
  }
}

export interface Cluster extends Survey {
  /** The node that the user has named. */
  readonly entry: ReachableNode;
  readonly reachable: readonly ReachableNode[];
  /** The other nodes, as the entry describes them. */
  readonly unreachable: readonly NodeLine[];
}

export type Settings = Pick<Context, 'options' | 'program' | 'terminal' | 'credentials' | 'isNamed'>;

/** Ends the questions if the input repeats a wrong answer forever, as `yes` does. */
const MAX_ANSWERS = 2_000;
const START_POLLING = { everyMs: 100, atMostMs: 10_000 };

/** Unlike `formatAddress`, this puts no brackets around an IPv6 address. */
export function nameOf({ host, port }: Address): string {
  return `${host}:${port}`;
}

/** Also takes an address from CLUSTER NODES, which ends with the bus port. */
export function addressOf(arg: Buffer | string | undefined): Address {
  const address = parseServerAddress(String(arg).replace(/@\d+(,.*)?$/, ''));
  if (address === null) throw new UserError(`Invalid address format: ${arg}. Use host:port, such as 127.0.0.1:7000`);
  return address;
}

export class Context {
  readonly options: ClusterOptions & { readonly askpass: boolean };
  readonly program: Program;
  readonly terminal: Terminal;
  readonly credentials: Credentials;
  /** True if the user has named a deployment. A command that misses one of its nodes then fails. */
  readonly isNamed: boolean;
  private readonly connections: Connection[] = [];
  private answers: AsyncGenerator<Buffer> | null = null;
  private answerCount = 0;

  constructor(settings: Settings) {
    this.options = settings.options;
    this.program = settings.program;
    this.terminal = settings.terminal;
    this.isNamed = settings.isNamed;
    this.credentials = { ...settings.credentials, isUserClient: true };
  }

  get assumesYes(): boolean {
    const { REDISCLI_CLUSTER_YES, VALKEYCLI_CLUSTER_YES } = process.env;
    return (
      this.options.clusterYes ||
      REDISCLI_CLUSTER_YES === '1' ||
      (this.program.isValkey && VALKEYCLI_CLUSTER_YES === '1')
    );
  }

  /** Prints a line in the color of its prefix. */
  print(line = ''): void {
    const style = STYLES.find(([prefix]) => line.startsWith(prefix))?.[1];
    this.terminal.print(style && this.terminal.isTTY ? this.terminal.paint(style, line) : line);
  }

  /** Returns the next line of stdin. */
  async ask(question: string): Promise<string> {
    const answer = await this.read(question);
    if (answer === null) throw new UserError(`The input has no valid answer to "${question}"`);
    return answer;
  }

  async confirm(question: string, suffix = " (type 'yes' to accept):"): Promise<boolean> {
    const answer = (await this.read(question + suffix)) ?? '';
    if (!/^(yes|no?$)/.test(answer)) this.terminal.printError('Skipped, because the answer was not "yes".');
    return answer.startsWith('yes');
  }

  private async read(prompt: string): Promise<string | null> {
    this.terminal.writeBytes(Buffer.from(`${prompt} `));
    this.answers ??= linesOf(process.stdin);
    const { done, value } = await this.answers.next();
    return done || ++this.answerCount > MAX_ANSWERS ? null : value.toString().trim();
  }

  /** Launch scripts sleep only as long as Redis needs to start, so a port may still refuse connections. */
  async waitForStart(address: Address): Promise<void> {
    const poll = (): Promise<true | null> =>
      Connection.reach(address, this.credentials.tls, { connectTimeoutMs: 1000 }).then(
        (connection) => {
          connection.close();
          return true;
        },
        (error: Error) => (error.message.includes('ECONNREFUSED') ? null : true), // `open` reports any failure
      );
    await until(poll, START_POLLING);
  }

  /** Connects to one node in cluster mode. */
  async open(address: Address): Promise<ReachableNode> {
    const name = nameOf(address);
    const opened = await reachServer({ address, key: this.credentials });
    if (opened === null) throw new Refusal(cannotConnect(this.program, name, 'the server is not responding'), 'stderr');
    if ('kind' in opened) {
      if (opened.kind === 'refused') throw new Refusal(`[ERR] Node ${name} ${opened.text}`);
      const reason =
        opened.kind === 'unreachable' && !opened.remedy ? opened.reason : `it ${describeAccess(opened).join(': ')}`;
      throw new Refusal(cannotConnect(this.program, name, reason), 'stderr');
    }
    this.connections.push(opened.connection);
    if (fieldOf(opened.info, 'cluster_enabled') !== '1')
      throw new Refusal(`[ERR] Node ${name} is not configured as a cluster node.`);
    const node = { ...opened, member: { name, port: address.port }, host: address.host };
    const { viewer, lines } = await viewOf(node);
    return { ...node, id: viewer, line: lines.get(viewer) as NodeLine, pid: null, failure: null, usage: null };
  }

  /** Connects to the cluster of a node. The other nodes are named as that node lists them. */
  async withCluster<T>(address: Address, work: (cluster: Cluster) => Promise<T>): Promise<T> {
    await this.open(address); // for its failure lines
    return withSurvey({ address, key: this.credentials }, async (survey) => {
      const { lines } = await viewOf(survey.nodes[0] as ReachableNode);
      const unreachable: NodeLine[] = [];
      const nodes = survey.nodes.map((node, i) => {
        const listed = lines.get(node.id ?? '');
        const name = i === 0 ? nameOf(address) : listed ? nameOf(listed) : node.member.name;
        if (node.failure !== null && listed) {
          unreachable.push(listed);
          if (listed.port !== 0) this.terminal.printError(cannotConnect(this.program, name, node.failure));
        }
        return { ...node, member: { ...node.member, name } };
      });
      const reachable = nodes.filter(isReachable);
      for (const { member, line } of reachable) {
        if (line.primaryId !== null && !reachable.some(({ id }) => id === line.primaryId))
          this.print(`*** WARNING: ${member.name} replicates ${line.primaryId}, which is unreachable.`);
      }
      return work({ ...survey, nodes, entry: reachable[0] as ReachableNode, reachable, unreachable });
    });
  }

  async takeLease({ reachable }: Cluster, operation: string): Promise<void> {
    const warning = await requireLease(reachable, operation);
    if (warning !== null) this.terminal.printError(`Continuing without a lease, because ${warning}`);
  }

  close(): void {
    for (const connection of this.connections) connection.close();
    // A pipe that has been read from keeps the process alive until its writer closes it.
    if (this.answers !== null || this.options.askpass || this.options.clusterFromAskpass) process.stdin.destroy();
  }
}

const STYLES = [
  ['>>>', 'bold'],
  ['[OK]', 'green'],
  ['[ERR]', 'red'],
  ['[WARNING]', 'yellow'],
  ['***', 'yellow'],
] as const;
