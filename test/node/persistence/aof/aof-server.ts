/** A standalone node with an AOF on a simulated disk. Its disk operations and replies are recorded in order. */
import { Random } from '../../../../src/sim/random.js';
import { Disk, DiskFiles } from '../../../../src/sim/simulation/disk.js';
import type { TestConnection } from '../../../support/test-node.js';
import { ServerWithFiles } from '../server-with-files.js';

export const INCR = 'appendonlydir/appendonly.aof.1.incr.aof';
export const MANIFEST = 'appendonlydir/appendonly.aof.manifest';

export interface AofServer extends ServerWithFiles {
  readonly disk: Disk;
  /** `append to the log …incr.aof`, `sync the log …`, `reply +OK`. */
  readonly steps: string[];
}

/** `onStep` is called at each disk operation and can throw to abort it. */
export function serverWithAof(
  conf: readonly string[] = [],
  disk = new Disk(new Random(1, 1)),
  onStep: (step: string) => void = () => {},
): AofServer {
  const steps: string[] = [];
  let host: ServerWithFiles['host'] | null = null;
  const files = new DiskFiles(
    disk,
    (what, path) => {
      steps.push(`${what} ${path}`);
      onStep(what);
    },
    () => {},
    (ms, run) => void host?.after(ms, run),
  );
  const server = new ServerWithFiles(new Map(), { conf: ['appendonly yes', 'save ""', ...conf], files });
  host = server.host;
  server.pass(1);
  return Object.assign(server, { disk, steps });
}

export function textOf(disk: Disk, path: string): string {
  return Buffer.from(disk.inode(path)?.bytes ?? new Uint8Array(0)).toString('latin1');
}

/** Encodes a command as it appears in the AOF. */
export function written(line: string): string {
  const words = line.split(' ');
  return `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`;
}

/** Records this client's replies in `steps` from now on. */
export function noteReplies(server: AofServer, client: TestConnection): void {
  const write = client.write.bind(client);
  client.write = (bytes) => {
    server.steps.push(`reply ${bytes.toString('latin1').trim()}`);
    write(bytes);
  };
}
