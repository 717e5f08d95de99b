/** `--stat`: one row of INFO fields for each interval, with redis-cli's columns below two header lines. */
import { type Fields, keyCountsOf, parseInfo } from '../parsers/info.js';
import { labelOf } from '../client/client-host.js';
import { UserError } from '../system/user-error.js';
import { pause } from '../system/wait.js';
import type { CommandRunner } from './command-runner.js';

const WIDTHS = { keys: 10, mem: 8, clients: 7, blocked: 7, requests: 19, connections: 11 };
const ACTIVITIES = { rdb_bgsave_in_progress: 'SAVE', aof_rewrite_in_progress: 'AOF', loading: 'LOAD' };
const ROWS_PER_HEADER = 20;
const INTERVAL_MS = 1000;

export async function runStat(runner: CommandRunner): Promise<number> {
  const { session, terminal, options, deployment } = runner;
  await session.connect();
  let previous: Fields | undefined;
  for (let row = 0; !terminal.isStdoutClosed; row++) {
    const info = await (deployment?.totalInfo(terminal) ?? infoOf(runner));
    if (row % ROWS_PER_HEADER === 0)
      terminal.print(
        `------- ${deployment?.name ?? labelOf(session.address)} -------\n${formatRow(Object.keys(WIDTHS))}`,
      );
    terminal.print(formatRow(cellsOf(info, previous ?? info)));
    previous = info;
    await pause(options.intervalMs || INTERVAL_MS);
  }
  return 0;
}

async function infoOf(runner: CommandRunner): Promise<Fields> {
  const { type, bytes } = await runner.poll(['INFO']);
  if (type === 'error') throw new UserError(`INFO failed: ${bytes}`);
  return parseInfo(bytes.toString());
}

function cellsOf(info: Fields, previous: Fields): unknown[] {
  const [requests = 0, before = 0] = [info, previous].map((fields) => Number(fields.get('total_commands_processed')));
  return [
    [...keyCountsOf(info).values()].reduce((sum, count) => sum + count, 0),
    info.get('used_memory_human'),
    info.get('connected_clients'),
    info.get('blocked_clients'),
    `${requests} (+${requests < before ? requests : requests - before})`, // a restart resets the counter
    info.get('total_connections_received'),
    Object.entries(ACTIVITIES)
      .flatMap(([field, word]) => (info.get(field) === '1' ? word : []))
      .join('+'),
  ];
}

function formatRow(cells: readonly unknown[]): string {
  return cells.map((cell, i) => `${cell ?? '-'}`.padEnd(Object.values(WIDTHS)[i] ?? 0)).join(' ');
}
