/** Carries what a node has only in memory through a restart: its keys, and what the user has set while it ran. */
import { existsSync, rmSync } from 'node:fs';
import { fieldOf } from '../../parsers/info.js';
import { valueIn } from '../redis-conf.js';
import type { Connection } from '../../client/connection.js';
import { serversOf } from '../up/sentinels.js';
import type { ClusterDirectory } from '../directory/cluster-directory.js';
import { NodeFiles } from '../recovery/node-files.js';

/** Writes the settings and users into redis.conf, if a command has changed them. */
export async function saveSettings(connection: Connection): Promise<void> {
  const info = await connection.text('INFO', 'commandstats');
  if (/^cmdstat_(config\|set|acl\|(set|del)user):calls=[1-9]/m.test(info)) await connection.ask('CONFIG', 'REWRITE');
}

/** Only a node with a save point saves when it shuts down. Call this after `saveSettings`, which would keep it. */
export async function saveOnShutdown(connection: Connection): Promise<void> {
  if (fieldOf(await connection.text('INFO', 'persistence'), 'aof_enabled') === '0')
    await connection.call('CONFIG', 'SET', 'save', '86400 1');
}

/**
 * Returns a function that deletes the snapshots which have only carried the keys through a check or a restart. For
 * nodes without persistence, a later start would otherwise bring old keys back.
 */
export function snapshotCleanupFor(dir: ClusterDirectory): () => void {
  const filesOf = (): NodeFiles[] => serversOf(dir.describe() ?? { members: [] }).map((one) => new NodeFiles(dir, one));
  const own = filesOf()
    .filter(({ dumpPath }) => existsSync(dumpPath))
    .map(({ dumpPath }) => dumpPath);
  return () => {
    for (const { member, wantsAof, dumpPath } of filesOf())
      if (!wantsAof && valueIn(dir.configOf(member) ?? '', 'save') === '' && !own.includes(dumpPath))
        rmSync(dumpPath, { force: true });
  };
}
