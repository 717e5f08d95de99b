/**
 * Captures the state of one server and restores it, for `snapshot` and `restore`.
 *
 * Both use ordinary commands. Clients therefore stay connected, and replicas, the AOF, WATCH and client-side caching
 * see a restore as they see any other write. Only the parts that differ are restored. For the keys that takes a
 * `KeyRecorder`; without one, they are all flushed and written again.
 */
import { keyCountsOf, parseInfo } from '../client/info.js';
import { BUILTIN_MODULES } from '../modules/builtin.js';
import { definitionsOf, dumpCommandsOf } from '../modules/definitions.js';
import { DIRECTIVES } from '../node/config/table.js';
import { decodeAuxRecords } from '../persistence/module-aux.js';
import type { Reply as RawReply } from '../resp/reply-reader.js';
import { applicationClients, bytesOf, type CommandArgs, type CommandRunner, executeAll, listOf } from './connection.js';
import { SextetError } from './error.js';

const SCAN_COUNT = 10_000;
const HIDDEN_DIRECTIVE = /hidden|extension/;
const STATISTICS_RESETS = ['ACL LOG RESET', 'SLOWLOG RESET', 'LATENCY RESET', 'CONFIG RESETSTAT'].map((line) =>
  line.split(' '),
);
const CLEARING_RULES = ['resetpass', 'resetkeys', 'resetchannels', '-@all', 'clearselectors'];

export interface KeyName {
  readonly database: number;
  readonly key: Buffer;
}

export interface DumpedKey extends KeyName {
  /** The remaining time to live, or 0 if the key does not expire. */
  readonly ttlMs: number;
  readonly payload: Buffer;
}

/** All strings are byte strings. */
interface Settings {
  readonly config: ReadonlyMap<string, string>;
  /** The lines of ACL LIST. */
  readonly users: readonly string[];
  /** The reply to FUNCTION DUMP. */
  readonly functions: string;
}

export interface ServerState extends Settings {
  /** A replica gets its keys and functions from its primary. */
  readonly isReplica: boolean;
  readonly keys: readonly DumpedKey[];
  /** The commands that create the state of modules outside keys, such as search indexes. FLUSHALL deletes it. */
  readonly definitionCommands: readonly CommandArgs[];
  /** The commands that write `keys`. */
  readonly keyCommands: readonly CommandArgs[];
}

/** What the rest of a cluster or Sentinel group means for the restore of one server. */
export interface RestoreScope {
  readonly mustFlush: boolean;
  /** The number of replicas that are known to need no flush. */
  readonly replicaCount: number;
}

export interface RestoreRequest extends RestoreScope {
  readonly state: ServerState;
  /** The client that sends the commands of the restore. */
  readonly clientId: number;
}

export interface KeyRepair {
  readonly toDelete: readonly KeyName[];
  readonly toRestore: readonly DumpedKey[];
}

export interface KeyRecorder {
  readonly hasBlockedClients: boolean;
  /** True for a replica that has no changes of its own, and no client that would notice a flush. */
  readonly mirrorsPrimary: boolean;
  /** The configuration of the latest restore, or null after a CONFIG SET. */
  readonly config: Settings['config'] | null;
  /** Starts a new record. Returns the keys that the caller must write at once, or null for a full restore. */
  begin(request: RestoreRequest): KeyRepair | null;
  /** Makes the next restore a full one. */
  stop(): void;
}

const toBuffer = (bytes: string): Buffer => Buffer.from(bytes, 'latin1');

const settingsQueries = (...directives: string[]): CommandArgs[] => [
  ['CONFIG', 'GET', ...directives],
  ['ACL', 'LIST'],
  ['FUNCTION', 'DUMP'],
];
const ALL_SETTINGS = settingsQueries(
  '*',
  ...DIRECTIVES.filter((row) => HIDDEN_DIRECTIVE.test(row[4])).map(([name]) => name),
);
/** The settings that can change without CONFIG SET. Reading all directives would take half the time of a restore. */
const OTHER_SETTINGS = settingsQueries('replicaof');

async function readSettings(runner: CommandRunner, queries = ALL_SETTINGS): Promise<Settings> {
  const [config, users, functions] = await executeAll(runner, queries);
  const words = listOf(config).map(bytesOf);
  return {
    config: new Map(words.flatMap((name, i) => (i % 2 === 0 ? [[name, words[i + 1] ?? '']] : []))),
    users: listOf(users).map(bytesOf),
    functions: bytesOf(functions),
  };
}

export async function captureState(runner: CommandRunner): Promise<ServerState> {
  const [settings, info] = await Promise.all([
    readSettings(runner),
    runner.execute(['INFO', 'replication', 'keyspace']).then((reply) => parseInfo(bytesOf(reply))),
  ]);
  const isReplica = info.get('role') === 'slave';
  const databases = isReplica ? [] : [...keyCountsOf(info).keys()];
  const keys: DumpedKey[] = [];
  for (const database of databases) for await (const key of dumpDatabase(runner, database)) keys.push(key);
  const definitionCommands = isReplica ? [] : await readDefinitions(runner);
  return { ...settings, isReplica, definitionCommands, keys, keyCommands: withSelect(keys, restoreCommand) };
}

async function readDefinitions(runner: CommandRunner): Promise<CommandArgs[]> {
  const names = dumpCommandsOf(BUILTIN_MODULES, bytesOf(await runner.execute(['INFO', 'modules'])));
  const dumps = await Promise.all(names.map((name) => runner.execute([name])));
  const records = dumps.flatMap((dump) => decodeAuxRecords(dump as Buffer) ?? []);
  const definitions = definitionsOf(BUILTIN_MODULES, records, (message) => {
    throw new SextetError('UNSUPPORTED', `Cannot take a snapshot. ${message}`);
  });
  return definitions.flatMap(({ create }) => create.map(([name = '', ...args]) => [name, ...args.map(toBuffer)]));
}

/** Returns a command for each key, for a connection that is in the database `selected`. */
function withSelect<K extends KeyName>(
  keys: readonly K[],
  command: (key: K) => CommandArgs,
  selected = 0,
): CommandArgs[] {
  return keys.flatMap((key, i) =>
    key.database === (keys[i - 1]?.database ?? selected) ? [command(key)] : [['SELECT', key.database], command(key)],
  );
}

function repairCommands({ toDelete, toRestore }: KeyRepair): CommandArgs[] {
  return [
    ...withSelect(toDelete, ({ key }) => ['DEL', key]),
    ...withSelect(toRestore, restoreCommand, toDelete.at(-1)?.database),
  ];
}

async function* dumpDatabase(runner: CommandRunner, database: number): AsyncGenerator<DumpedKey> {
  await runner.execute(['SELECT', database]);
  let cursor = '0';
  do {
    const [next, page] = listOf(await runner.execute(['SCAN', cursor, 'COUNT', SCAN_COUNT]));
    cursor = bytesOf(next);
    const keys = listOf(page) as readonly Buffer[];
    const read = (command: string): Promise<RawReply[]> =>
      Promise.all(keys.map((key) => runner.execute([command, key])));
    const [ttls, payloads] = await Promise.all([read('PTTL'), read('DUMP')]);
    for (const [i, key] of keys.entries()) {
      const [ttl, payload] = [Number(ttls[i]), payloads[i]];
      // A key that has expired since the SCAN has no payload.
      if (Buffer.isBuffer(payload)) yield { database, key, ttlMs: ttl < 0 ? 0 : Math.max(ttl, 1), payload };
    }
  } while (cursor !== '0');
}

export function restoreCommand({ key, ttlMs, payload }: DumpedKey): CommandArgs {
  return ['RESTORE', key, ttlMs, payload, 'REPLACE'];
}

export function functionsCommand({ functions }: Settings): CommandArgs {
  return ['FUNCTION', 'RESTORE', toBuffer(functions), 'FLUSH'];
}

/** Blocked clients get the reply of a timeout first, so that they cannot consume the restored keys. */
export async function restoreState(
  runner: CommandRunner,
  state: ServerState,
  scope: RestoreScope,
  recorder?: KeyRecorder,
): Promise<void> {
  const [current, clients, id] = await Promise.all([
    readSettings(runner, recorder?.config === state.config ? OTHER_SETTINGS : ALL_SETTINGS),
    recorder?.hasBlockedClients === false ? [] : applicationClients(runner),
    runner.execute(['CLIENT', 'ID']),
  ]);
  const settingsRestored = executeAll(runner, [
    ['CLIENT', 'UNPAUSE'],
    ...clients.filter(({ flags }) => flags.includes('b')).map(({ id }) => ['CLIENT', 'UNBLOCK', id]),
    ...configCommands(current, state),
    ...userCommands(current, state),
  ]);
  // A server with a recorder runs in this process, so it has already executed these commands.
  const repair = recorder?.begin({ ...scope, state, clientId: Number(id) }) ?? null;
  const functions = current.functions === state.functions ? [] : [functionsCommand(state)];
  const data =
    repair === null
      ? [[['FLUSHALL']], functions, state.definitionCommands, state.keyCommands]
      : [repairCommands(repair), functions];
  const batches = [...(state.isReplica ? [] : data), STATISTICS_RESETS];
  try {
    await Promise.all([settingsRestored, ...batches.map((batch) => executeAll(runner, batch))]);
  } catch (error) {
    recorder?.stop();
    throw error;
  }
}

function configCommands(current: Settings, wanted: Settings): CommandArgs[] {
  return [...current.config].flatMap(([name, actual]): CommandArgs[] => {
    const value = wanted.config.get(name) ?? actual;
    if (value === actual) return [];
    if (name === 'replicaof') return [['REPLICAOF', ...(value || 'NO ONE').split(' ')]];
    return name === 'slaveof' ? [] : [['CONFIG', 'SET', name, toBuffer(value)]];
  });
}

/** Setting `requirepass` changes the default user, so that user is set again whenever the directive is. */
function userCommands(current: Settings, wanted: Settings): CommandArgs[] {
  const nameOf = (line: string): string => line.split(' ')[1] ?? '';
  const names = new Set(wanted.users.map(nameOf));
  const added = current.users.map(nameOf).filter((name) => !names.has(name));
  const hasNewPassword =
    current.config.has('requirepass') && current.config.get('requirepass') !== wanted.config.get('requirepass');
  const changed = wanted.users.filter((line) => hasNewPassword || !current.users.includes(line));
  return [
    ...added.map((name) => ['ACL', 'DELUSER', toBuffer(name)]),
    ...changed.map((line) => {
      const [, name = '', ...rules] = line.split(' ');
      // `reset` also adds the flag `sanitize-payload`.
      const reset = line.includes('sanitize-payload') ? ['reset'] : CLEARING_RULES;
      return ['ACL', 'SETUSER', ...[name, ...reset, ...rules].map(toBuffer)];
    }),
  ];
}
