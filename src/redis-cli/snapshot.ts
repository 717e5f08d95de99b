/** The `--rdb`, `--functions-rdb` and `--replica` modes of `sextet cli`, which send SYNC as a replica would. */
import { createWriteStream, openSync, realpathSync, rmSync, statSync } from 'node:fs';
import { pipeline } from 'node:stream/promises';
import { renameDurably } from '../system/durable-files.js';
import { formatReplies } from './session/format-reply.js';
import type { ServerAddress } from '../client/client-host.js';
import type { Connection } from '../client/connection.js';
import { UserError } from '../system/user-error.js';
import type { CommandRunner } from './command-runner.js';

const SYNC = Buffer.from('SYNC\r\n');
const ACK_INTERVAL_MS = 1000;

export async function runSnapshot(
  { session, terminal, deployment }: CommandRunner,
  path: string,
  onlyFunctions: boolean,
): Promise<number> {
  await deployment?.requireOneShard(onlyFunctions ? '--functions-rdb' : '--rdb', '"backup" saves them all');
  // Old servers refuse these two, and send a snapshot all the same.
  await session.call(['REPLCONF', 'capa', 'eof']);
  await session.call(['REPLCONF', 'rdb-only', '1']);
  const filter = onlyFunctions ? await session.call(['REPLCONF', 'rdb-filter-only', 'functions']) : null;
  if (filter?.type === 'error') throw new UserError(`The server cannot send only its functions: ${filter.bytes}`);
  const { connection } = await session.connect();
  connection.write(SYNC);
  await save(snapshotOf(connection), path).catch((error: Error) => {
    throw 'syscall' in error ? new UserError(`Cannot write ${path}: ${error.message}`) : error;
  });
  terminal.printError('Transfer finished with success.');
  return 0;
}

/** Discards the snapshot, and prints the commands that follow it. */
export async function runReplica({ session, terminal, deployment }: CommandRunner, primary: string): Promise<number> {
  await deployment?.requireOneShard('--replica', 'MONITOR shows the commands of all');
  await session.call(['REPLCONF', 'capa', 'eof']);
  await session.call(['REPLCONF', 'rdb-filter-only', '']);
  const stream = await session.connect();
  stream.connection.write(SYNC);
  let size = 0;
  for await (const chunk of snapshotOf(stream.connection)) size += chunk.length;
  // A script waits for the second sentence before it sends the writes that it wants to see.
  terminal.printError(`Skipped a snapshot of ${size} bytes. Logging commands from ${primary}.`);
  // After a diskless transfer, the stream starts with an ACK. The primary may ignore one that comes too early.
  const timer = setInterval(() => stream.send(['REPLCONF', 'ACK', '0']), ACK_INTERVAL_MS);
  try {
    while (!terminal.isStdoutClosed) terminal.writeBytes(formatReplies(await stream.nextAll(), 'csv'));
    return 0;
  } finally {
    clearInterval(timer);
  }
}

/** An earlier backup is replaced only by a complete one. */
async function save(chunks: AsyncIterable<Buffer>, path: string): Promise<void> {
  if (path === '-') return pipeline(chunks, process.stdout, { end: false });
  const existing = statSync(path, { throwIfNoEntry: false });
  if (existing && !existing.isFile()) return pipeline(chunks, createWriteStream(path));
  const target = existing ? realpathSync(path) : path;
  const temporary = `${target}.${process.pid}.tmp`;
  const fd = openSync(temporary, 'wx', existing?.mode);
  try {
    await pipeline(chunks, createWriteStream(temporary, { fd, flush: true }));
    renameDurably(temporary, target);
  } finally {
    rmSync(temporary, { force: true });
  }
}

/** The snapshot follows `$length`, or follows `$EOF:mark` and ends with the mark. Empty lines may come first. */
async function* snapshotOf(connection: Connection<ServerAddress>): AsyncGenerator<Buffer> {
  let bytes = Buffer.alloc(0);
  let header: RegExpExecArray | null = null;
  while (header === null) {
    bytes = Buffer.concat([bytes, await connection.read()]);
    header = /^\n*(.+)\r\n/.exec(bytes.toString('latin1'));
  }
  const [, length, mark = ''] = /^\$(?:(\d+)|EOF:(.+))$/.exec(header[1] ?? '') ?? [];
  if (length === undefined && mark === '') throw new UserError(`SYNC failed: ${header[1]?.slice(1)}`);
  bytes = bytes.subarray(header[0].length);
  for (let left = Number(length ?? Number.POSITIVE_INFINITY); ; ) {
    const end = Math.min(left, Math.max(bytes.length - mark.length, 0));
    yield bytes.subarray(0, end);
    left -= end;
    if (mark === '' ? left === 0 : bytes.toString('latin1', end) === mark)
      return connection.unshift(bytes.subarray(end + mark.length));
    bytes = Buffer.concat([bytes.subarray(end), await connection.read()]);
  }
}
