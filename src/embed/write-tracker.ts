/**
 * Finds the writes that a fixture is about to discard although no test has seen them, such as those of a `beforeAll`.
 * It compares INFO commandstats, so its cost does not depend on the keys, and keys that expire do not count.
 */
import { count, parseInfo, parsePairs } from '../parsers/info.js';
import { within } from '../system/wait.js';
import { bytesOf, type CommandArgs, listOf } from './connection.js';
import type { Cluster, Server } from './public.js';
import type { TestServer } from './server.js';

/** The commands with which hooks clean up after a test. */
const DELETION = /del$|rem$|^(unlink|flushall|flushdb|function\|(flush|delete))$/;
const REPLY_TIMEOUT_MS = 1000;

/** Returns a function that names the commands which have written data since this call. */
export async function trackWrites(target: Server | Cluster): Promise<() => Promise<string[]>> {
  const servers = ('nodes' in target ? target.primaries : [target]) as Server[] as TestServer[];
  const before = await Promise.all(servers.map(callCounts));
  return async () => [
    ...new Set((await Promise.all(servers.map((each, i) => writesSince(each, before[i] ?? null)))).flat()),
  ];
}

async function writesSince(server: TestServer, before: Map<string, number> | null): Promise<string[]> {
  if (before === null) return [];
  const names = [...((await callCounts(server)) ?? [])]
    .filter(([name, calls]) => calls > (before.get(name) ?? 0) && name !== 'info' && !DELETION.test(name))
    .map(([name]) => name);
  if (names.length === 0) return [];
  const rows = listOf(await ask(server, ['COMMAND', 'INFO', ...names]));
  return names.filter((_, i) => listOf(listOf(rows[i])[2]).map(bytesOf).includes('write'));
}

async function callCounts(server: TestServer): Promise<Map<string, number> | null> {
  const reply = await ask(server, ['INFO', 'commandstats']);
  if (reply === null) return null;
  const lines = [...parseInfo(bytesOf(reply))];
  return new Map(lines.map(([name, value]) => [name.replace('cmdstat_', ''), count(parsePairs(value), 'calls')]));
}

/** Returns null if the test has left the server unable to answer. The reset that follows repairs it. */
async function ask(server: TestServer, args: CommandArgs) {
  if (!server.isActive) return null;
  return within(
    REPLY_TIMEOUT_MS,
    server.withAdminConnection((runner) => runner.execute(args)).catch(() => null),
  );
}
