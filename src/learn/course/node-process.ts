/** A process of the student's program or of sextet-server, and a client of it. */
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { acceptsConnections } from '../../server/net/port-probe.js';
import { type NodeLine, parseClusterNodes } from '../../parsers/cluster-nodes.js';
import { type Reply, ReplyError } from '../../resp/reply-parser.js';
import { Connection } from '../../client/connection.js';
import { LOCALHOST } from '../../deploy/ports.js';
import { UserError, withFile } from '../../system/user-error.js';
import { Member } from './member.js';
import { type Finding, type RunningProgram, type Session, StageFailure } from './session.js';
import { shorten } from './trace.js';

const MAX_OUTPUT_MB = 20;
/** A Redis primary answers CLUSTERDOWN for up to five seconds after it starts or rejoins. */
const WRITABLE_DELAY_MS = 5000;
/** Without these, a real server would delay a full sync, and as a spare replica it would move to another shard. */
const SERVER_ARGUMENTS = ['--repl-diskless-sync-delay', '0', '--cluster-migration-barrier', '9'];

export class NodeProcess extends Member {
  /** The default is so long that no timer of the node interferes with a script. */
  nodeTimeoutMs = 60_000;
  extraArguments: readonly string[] = [];
  private readonly directory = join(
    this.session.directory,
    `${this.session.clusterNumber}-${this.name.split(' ')[0]}-${this.port}`,
  );
  private program: RunningProgram | null = null;
  private readonly clients = new Map<string, Connection>();

  constructor(
    session: Session,
    name = 'you',
    private readonly kind: 'student' | 'sextet' = 'student',
    port?: number,
  ) {
    super(session, name, port);
    mkdirSync(this.directory);
    session.cleanups.push(() => this.stop());
  }

  /** With `known`, the node gets a nodes.conf that lists those members. Otherwise its directory stays as it is. */
  async start(known?: readonly Member[]): Promise<void> {
    const { session, name, port, busPort, kind } = this;
    session.expect(
      'The program starts, and listens on --port and on that port + 10000.',
      'Clients use the first port, and other nodes the second. A wrapper must pass on the arguments that the grader ' +
        'appends, as "$@" does in a script. If the program is slow to start, raise --timeout.',
    );
    if (known) writeFileSync(join(this.directory, 'nodes.conf'), this.nodesConf(known));
    this.program = session.options.launch([
      ...(kind === 'student' ? session.options.command : session.options.serverCommand),
      ...['--port', String(port), '--bind', LOCALHOST, '--dir', this.directory],
      ...['--cluster-enabled', 'yes', '--cluster-node-timeout', String(this.nodeTimeoutMs)],
      ...['--cluster-port', String(busPort), ...SERVER_ARGUMENTS, ...this.extraArguments],
    ]);
    if (kind === 'student') session.programs.push({ name, program: this.program });
    this.watch(this.program);
    for (const each of [port, busPort]) {
      const found = `Nothing listens on ${LOCALHOST}:${each} (${name}).`;
      await session.eventually(async () => (await acceptsConnections(each)) || found, 0, 'start');
    }
    session.expect(
      'PING gets the reply PONG.',
      'The reply shows that the node is ready. It must accept several connections.',
    );
    await session.eventually(() => this.replies('PING', 'PONG'));
    session.running.add(this);
  }

  async kill(): Promise<void> {
    this.session.trace.add(`The grader kills ${this.name === 'you' ? 'your node' : this.name}.`);
    await this.stop();
  }

  prepareSuspension(): void {
    this.program?.prepareSuspension();
  }

  setSuspended(isSuspended: boolean): void {
    this.program?.setSuspended(isSuspended);
    if (isSuspended) this.session.running.delete(this);
    else this.session.running.add(this);
  }

  /** Sends the words of `command` on the named connection. An error reply starts with `-`, and null is `(nil)`. */
  async ask(command: string, client = 'client'): Promise<string> {
    return formatReply(await this.call(command, client));
  }

  async call(command: string, client = 'client'): Promise<Reply> {
    const { session, name } = this;
    const addReply = session.trace.addCommand(`${client} -> ${name}: ${command}`);
    const asked = this.connection(client)
      .then((connection) => connection.ask(...command.split(' ')))
      .then(
        (reply) => ({ reply }),
        (error: Error) => session.connectionLost(`${command} failed: ${error.message}.`),
      );
    const { reply } = await session.answer(`${command} to ${name}`, asked);
    addReply(formatReply(reply));
    return reply;
  }

  async replies(command: string, expected: string, client?: string): Promise<Finding> {
    const reply = await this.ask(command, client);
    return reply === expected || `${command} got "${shorten(reply)}" instead of "${expected}".`;
  }

  /** Checks the first reply that is not CLUSTERDOWN. */
  async mustReply(command: string, expected: string, client?: string): Promise<void> {
    await this.session.eventually(async () => {
      const finding = await this.replies(command, expected, client);
      if (finding === true || !finding.includes('"-CLUSTERDOWN')) this.session.check(finding);
      return finding;
    }, WRITABLE_DELAY_MS);
  }

  /** Valkey counts the voters only when it begins to serve. Until then, it takes its own suspicion for a majority. */
  async awaitServing(): Promise<void> {
    this.session.expect('Your node serves its slots.', 'All members answer.');
    await this.mustReply(`GET ${this.pickKey().key}`, '(nil)');
  }

  async view(): Promise<NodeLine[]> {
    return parseClusterNodes(await this.ask('CLUSTER NODES'));
  }

  /** Checks the member's line in CLUSTER NODES. */
  async lists(member: Member, holds: (line: NodeLine) => boolean): Promise<Finding> {
    const line = (await this.view()).find(({ id }) => id === member.id);
    if (line === undefined) return `CLUSTER NODES does not list ${member.name}.`;
    return holds(line) || `CLUSTER NODES says "${this.session.trace.describeMember(line)}".`;
  }

  /** Real servers differ from a few rules of the course, as docs/learn/ANSWERS.md says. */
  async isRealServer(): Promise<boolean> {
    return Number(await this.ask('COMMAND COUNT')) > 100;
  }

  /** Waits until this sextet-server streams to `count` replicas, and they have acknowledged all of its writes. */
  async awaitReplicas(count: number): Promise<void> {
    await this.session.eventually(async () => {
      const info = await this.ask('INFO replication');
      const offsets = [...info.matchAll(/state=online,offset=(\d+)/g)].map(([, offset]) => offset);
      const online = offsets.length;
      if (online < count) return `${online} of ${count} replicas have completed the handshake with ${this.name}.`;
      const acknowledged = Number(await this.ask(`WAIT ${count} 200`));
      const expected = `${this.name} is at offset ${/master_repl_offset:(\d+)/.exec(info)?.[1]}`;
      return acknowledged >= count || `${expected}, but REPLCONF ACK has reported ${offsets.join(' and ')}.`;
    });
  }

  private async connection(client: string): Promise<Connection> {
    const connection = this.clients.get(client) ?? (await Connection.reach({ host: LOCALHOST, port: this.port }, null));
    this.clients.set(client, connection);
    return connection;
  }

  private watch(program: RunningProgram): void {
    const { session } = this;
    const log = `${this.directory}.log`;
    program.onOutput = (text) => {
      try {
        if (program.outputLength <= MAX_OUTPUT_MB * 1e6) withFile(log, () => appendFileSync(log, text));
      } catch (error) {
        session.abort(error);
      }
    };
    const timer = setInterval(() => {
      if (program.outputLength <= MAX_OUTPUT_MB * 1e6) return;
      const why = 'So much output slows the node down and hides what matters. Look for a print in a loop.';
      session.abort(new StageFailure(`The program printed more than ${MAX_OUTPUT_MB} MB.`, 'flood', why));
    }, 100);
    session.cleanups.push(() => clearInterval(timer));
    program.exited.then(
      (status) => {
        if (program !== this.program) return;
        const ended = `ended with ${typeof status === 'number' ? 'exit code' : 'signal'} ${status}`;
        if (this.kind !== 'student') return session.abort(new UserError(`sextet-server ${ended}:\n${program.output}`));
        const why =
          'A node must run in the foreground until it is killed, even if a connection fails. It must ' +
          'ignore the options that it does not know.';
        session.abort(new StageFailure(`The program ${ended}.`, 'crash', why));
      },
      (error: Error) => {
        const why = 'The words after -- must be a program and its arguments. They are run without a shell.';
        session.abort(new StageFailure(`The command cannot be run: ${error.message}.`, 'start', why));
      },
    );
  }

  private async stop(): Promise<void> {
    const { program } = this;
    this.program = null;
    this.session.running.delete(this);
    await program?.end('SIGKILL');
    for (const connection of this.clients.values()) connection.close();
    this.clients.clear();
  }
}

function formatReply(reply: Reply): string {
  if (reply instanceof ReplyError) return `-${reply.text}`;
  if (Array.isArray(reply)) return `(an array of ${reply.length})`;
  // Clients follow a redirect only if it is an error reply.
  return String(reply ?? '(nil)').replace(/^-/, '(not an error reply) -');
}
