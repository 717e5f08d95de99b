/**
 * Tries new directives on a copy of the data before any node stops. Only a server can tell whether it loads the files:
 * an AOF has the commands of modules that are gone, or of a newer profile.
 */
import { cpSync, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { fieldOf } from '../../parsers/info.js';
import { anywhereFrom, findPorts, LOCALHOST } from '../ports.js';
import { linesOf, type Setting, settingsIn, valueIn, withSettings } from '../redis-conf.js';
import { LOG_TAIL_LINES, type ServerCommand } from '../spawn.js';
import type { Connection } from '../../client/connection.js';
import { withFile } from '../../system/user-error.js';
import { ClusterDirectory, type Member } from '../directory/cluster-directory.js';
import { killNode, startNode, StartupError, whenReady } from './launch.js';
import { save } from '../recovery/data.js';

/** The directives that decide which data a server can load. */
const LOADING = /^(compat|loadmodule|(cluster-)?databases|proto-max-bulk-len)$/;
const LIMITS = /^maxmemory(-policy)?$/;
const FILES = { dbfilename: 'dump.rdb', appenddirname: 'appendonlydir' };
const NAMES = { ...FILES, appendfilename: 'appendonly.aof' };
const COPIED = /^(dbfilename|appenddirname|appendfilename|appendonly|cluster-enabled)$/;

const matching = (config: string, names: RegExp): Setting[] => settingsIn(config).filter(([name]) => names.test(name));

/** Returns the reason why the member would lose data with these settings, or null. A running one has a `connection`. */
export async function objectionTo(
  settings: readonly Setting[],
  dir: ClusterDirectory,
  member: Member,
  connection: Connection | null,
  server: ServerCommand,
): Promise<string | null> {
  const before = dir.configOf(member) ?? '';
  const after = withSettings(before, settings);
  const differs = (names: RegExp): boolean =>
    String(linesOf(matching(before, names)).sort()) !== String(linesOf(matching(after, names)).sort());
  const renamed = Object.entries(NAMES).find(
    ([name, usual]) => (valueIn(before, name) ?? usual) !== (valueIn(after, name) ?? usual),
  );
  if (renamed) return `it would not find its files under another ${renamed[0]}`;
  if (settings.some(([name]) => /^(replica|slave)of$/.test(name)) && differs(/^(replica|slave)of$/))
    return 'its keys would make way for those of another primary';
  if (!differs(LOADING) && !differs(LIMITS)) return null;
  if (connection && fieldOf(await connection.text('INFO', 'persistence'), 'aof_enabled') === '0')
    await save(connection);
  const home = withFile(tmpdir(), () => mkdtempSync(join(tmpdir(), 'sextet-trial-')));
  try {
    for (const [directive, usual] of Object.entries(FILES)) {
      const name = valueIn(before, directive) ?? usual;
      const path = join(dir.dataDirOf(member), name);
      if (existsSync(path)) withFile(path, () => cpSync(path, join(home, name), { recursive: true }));
    }
    // A cache that is full may evict a few keys at any restart, so an unchanged limit is left out.
    const tried = [
      ...matching(before, COPIED),
      ...matching(after, LOADING),
      ...(differs(LIMITS) ? matching(after, LIMITS) : []),
    ];
    return await load(home, linesOf(tried), server);
  } finally {
    rmSync(home, { recursive: true, force: true, maxRetries: 5 });
  }
}

async function load(home: string, lines: readonly string[], server: ServerCommand): Promise<string | null> {
  const [port = 0, busPort] = await findPorts(anywhereFrom(Math.random()), 2);
  const password = crypto.randomUUID();
  const own = [`bind ${LOCALHOST}`, `port ${port}`, `cluster-port ${busPort}`, `requirepass ${password}`, 'save ""'];
  writeFileSync(join(home, 'redis.conf'), [...own, ...lines, ''].join('\n'));
  const node = startNode(new ClusterDirectory(dirname(home)), { name: basename(home), port }, server);
  node.lend();
  try {
    const connection = await whenReady(node, { password, tls: null });
    const info = await connection.text('INFO').finally(() => connection.close());
    return Number(fieldOf(info, 'evicted_keys')) > 0
      ? 'its keys do not fit into maxmemory, and would be evicted'
      : null;
  } catch (error) {
    if (!(error instanceof StartupError)) throw error;
    const log = node.logTail(LOG_TAIL_LINES).split('\n');
    return `it would not start: ${(log.findLast((line) => line.includes(' # ')) ?? log.at(-1))?.replace(/^.*? # /, '')}`;
  } finally {
    if (node.exitStatus() === null) await killNode(node.pid);
  }
}
