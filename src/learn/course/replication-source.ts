/** The client port of a scripted primary. It serves the replication handshake, a snapshot and a stream. */
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import { ReplyParser } from '../../resp/reply-parser.js';
import { encodeCommand } from '../../client/batch.js';
import { LOCALHOST } from '../../deploy/ports.js';
import { UserError } from '../../system/user-error.js';
import type { Member } from './member.js';
import { type Session, StageFailure } from './session.js';
import { shorten } from './trace.js';

const NEWLINE = 0x0a;
export const GETACK = 'REPLCONF GETACK *';
/** After these 18 bytes, the keys follow as SETs up to the first PING. */
export const EMPTY_SNAPSHOT = `REDIS0009\xff${'\0'.repeat(8)}`;

/**
 * Returns an RDB file, whose checksum of zero is not verified. It has an auxiliary field, as a real server's does,
 * because the bare 18 bytes tell a replica of stage 10 that a copy follows. A primary with slots has a key, because
 * a sextet replica takes an empty primary for one that has lost its data, and refuses the snapshot.
 */
function snapshotOf(primary: Member): string {
  const key = primary.slots.some(Boolean) ? `${primary.pickKey().key}saved` : '';
  const data = key && `\xfe\x00\x00${String.fromCharCode(key.length)}${key}\x01v`;
  return `REDIS0009\xfa\x0aredis-bits\xc0\x40${data}\xff${'\0'.repeat(8)}`;
}

export class ReplicationSource {
  offset = randomInt(1000, 9000);
  /** Refuses PSYNC. */
  isLoading = false;
  snapshot: 'whole' | 'empty' | 'cut short' = 'whole';
  private hasRefused = false;
  private acknowledged = 'nothing';
  private stream: Socket | null = null;
  private readonly sockets = new Set<Socket>();

  constructor(
    private readonly session: Session,
    private readonly primary: Member,
    private readonly node: Member,
  ) {
    const server = createServer((socket) => this.attach(socket)).listen(primary.port, LOCALHOST);
    server.on('error', (error) => session.abort(new UserError(`Cannot start a peer: ${error.message}. Try again.`)));
    session.cleanups.push(() => {
      this.disconnect();
      return once(server.close(), 'close');
    });
  }

  disconnect(): void {
    for (const socket of this.sockets) socket.destroy();
    this.stream = null;
  }

  /** Waits for a handshake, and streams the commands. */
  async send(...commands: string[]): Promise<void> {
    const { session, primary } = this;
    await session.eventually(() => this.stream !== null || `${primary.name} received no new PSYNC.`);
    for (const command of commands) {
      const bytes = encodeCommand(command.split(' '));
      this.offset += bytes.length;
      session.trace.add(`${primary.name} -> you: ${command} (${bytes.length} bytes, up to offset ${this.offset})`);
      this.stream?.write(bytes);
    }
  }

  /** Sends the commands, and waits until the node has acknowledged them. */
  async replicate(...commands: string[]): Promise<void> {
    const { session, primary } = this;
    await this.send(...commands);
    // The reply to GETACK need not count that command.
    const uncounted = commands.at(-1) === GETACK ? encodeCommand(GETACK.split(' ')).length : 0;
    const { expectation } = session;
    session.expect(
      `Your node reads the snapshot and the stream of ${primary.name}, and sends its offset in REPLCONF ACK every second.`,
      'The offset starts at that of +FULLRESYNC, and counts the bytes of every command after the snapshot. ' +
        'PROJECT-FORMATS.md lists the steps.',
    );
    await session.eventually(
      () =>
        [this.offset, this.offset - uncounted].map(String).includes(this.acknowledged) ||
        `${primary.name} is at offset ${this.offset}, but REPLCONF ACK has reported ${this.acknowledged}.`,
    );
    session.expectation = expectation;
  }

  awaitRefusal(): Promise<void> {
    return this.session.eventually(() => this.hasRefused || `${this.primary.name} received no PSYNC.`);
  }

  awaitClose(): Promise<void> {
    const found = `The replication connection to ${this.primary.name} is still open.`;
    return this.session.eventually(() => this.stream === null || found);
  }

  private attach(socket: Socket): void {
    const parser = new ReplyParser({ resp3: false, maxReplyBytes: 4096 });
    this.sockets.add(socket.setNoDelay());
    socket.on('error', () => {}); // 'close' follows
    socket.on('close', () => {
      this.session.trace.add(`The replication connection to ${this.primary.name} is closed.`);
      this.sockets.delete(socket);
      if (socket === this.stream) this.stream = null;
    });
    socket.on('data', (chunk) => {
      for (let start = 0; start < chunk.length; ) {
        // Redis sends newlines while it loads a snapshot.
        while (!parser.isInsideReply && chunk[start] === NEWLINE) start++;
        const result = parser.parse(chunk, start);
        if (result.kind === 'incomplete') return;
        if (result.kind === 'invalid' || !Array.isArray(result.value))
          return this.refuse(`"${shorten(chunk.toString('latin1', start))}", which is not an array of strings`);
        this.receive(result.value.join(' '), socket);
        start = result.end;
      }
    });
  }

  private receive(command: string, socket: Socket): void {
    const [name, option, value = ''] = command.toUpperCase().split(' ');
    const log = (result: string) => this.session.trace.add(`you -> ${this.primary.name}: ${shorten(command)}${result}`);
    const reply = (line: string) => {
      log(` => ${line.trim()}`);
      socket.write(`${line}\r\n`);
    };
    if (option === 'ACK') {
      log('');
      this.acknowledged = value;
    } else if (option === 'LISTENING-PORT' && value !== String(this.node.port))
      this.refuse(`the listening-port ${shorten(value)} instead of ${this.node.port}`);
    else if (option === 'MYID') reply(`+${this.primary.id}`);
    else if (name !== 'PSYNC') reply(name === 'PING' ? '+PONG' : '+OK');
    else if (this.isLoading) {
      this.hasRefused = true;
      reply('-LOADING Redis is loading the dataset in memory');
    } else {
      reply(`\n+FULLRESYNC ${this.primary.id} ${this.offset}`);
      const snapshot = this.snapshot === 'empty' ? EMPTY_SNAPSHOT : snapshotOf(this.primary);
      const sent = this.snapshot === 'cut short' ? snapshot.slice(0, -1) : snapshot;
      socket.write(`\n$${snapshot.length}\r\n${sent}`, 'latin1');
      this.stream = socket;
      this.acknowledged = 'nothing';
    }
  }

  private refuse(what: string): void {
    const why = 'PROJECT-FORMATS.md lists what a replica sends to its primary.';
    this.session.abort(new StageFailure(`${this.primary.name} received ${what}.`, 'packet', why));
  }
}
