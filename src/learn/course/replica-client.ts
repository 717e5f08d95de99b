/** The grader as a replica of the student's primary. It records the bytes, and a stage chooses which to acknowledge. */
import type { Connection } from '../../client/connection.js';
import type { NodeProcess } from './node-process.js';
import type { Session } from './session.js';
import { connectTo, mustReturn } from './stages/discovery.js';

const HEADER = /^\n*\+FULLRESYNC [0-9a-f]{40} (\d+)\r\n+\$(\d+)\r\n(?=REDIS|VALKEY)/;
const MAX_BYTES = 1e6;

export class ReplicaClient {
  /** Everything since PSYNC, in latin1. */
  received = '';
  snapshotSize = 0;
  /** The index in `received` at which the stream begins. */
  streamAt = 0;
  private startOffset = 0;

  private constructor(
    private readonly session: Session,
    readonly connection: Connection,
  ) {}

  /** Reads the snapshot. The caller acknowledges it. */
  static async connect(session: Session, primary: NodeProcess): Promise<ReplicaClient> {
    session.expect(
      'REPLCONF gets OK. PSYNC gets +FULLRESYNC and an RDB snapshot.',
      'These are the bytes that every replica expects. PROJECT-FORMATS.md lists them.',
    );
    const replica = new ReplicaClient(session, await connectTo(session, primary));
    await mustReturn(session, primary, 'REPLCONF listening-port 0', 'OK', replica.connection);
    replica.connection.detach();
    replica.connection.send(['PSYNC', '?', '-1']);
    replica.readAll().catch(() => {}); // `receives` reports what is missing
    await replica.receives(() => HEADER.test(replica.received), 'valid start of a snapshot');
    const [header, offset, size] = HEADER.exec(replica.received)!;
    replica.startOffset = Number(offset);
    replica.snapshotSize = Number(size);
    replica.streamAt = header.length + replica.snapshotSize;
    await replica.receives(() => replica.received.length >= replica.streamAt, 'end of the snapshot');
    return replica;
  }

  receives(holds: () => boolean, what: string): Promise<void> {
    const found = () => `PSYNC got ${JSON.stringify(this.received.slice(0, 90))}, and no ${what}.`;
    return this.session.eventually(() => holds() || found());
  }

  /** `end` is an index in `received`. */
  acknowledge(end: number): void {
    this.connection.send(['REPLCONF', 'ACK', this.startOffset + end - this.streamAt]);
  }

  private async readAll(): Promise<void> {
    while (this.received.length < MAX_BYTES) this.received += (await this.connection.read()).toString('latin1');
  }
}
