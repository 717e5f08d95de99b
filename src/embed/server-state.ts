/**
 * Captures the state of one server and restores it, for `snapshot` and `restore`.
 *
 * Both use ordinary commands. Clients therefore stay connected, and replicas, the AOF, WATCH and client-side caching
 * see a restore as they see any other write. Only the parts that differ are restored. For the keys that takes a
 * `KeyRecorder`; without one, they are all flushed and written again.
 *
 * Both also lift the server's limits (limits.ts), and leave it to the caller to send the commands that bring them back.
 * Those need a new connection, because the buffers of the first one would count towards `maxmemory`.
 */
import type { ProfileName } from '../base/profiles.js';
import { keyCountsOf, parseInfo } from '../parsers/info.js';
import { BUILTIN_MODULES } from '../modules/builtin.js';
import { definitionsOf, dumpCommandsOf } from '../modules/definitions.js';
import { DIRECTIVES } from '../node/config/table.js';
import { decodeAuxRecords } from '../persistence/module-aux.js';
import { PayloadTimes } from '../persistence/payload-times.js';
import type { Reply as RawReply } from '../resp/reply-reader.js';
import { applicationClients, bytesOf, type CommandArgs, type CommandRunner, executeAll, listOf } from './connection.js';
import { SextetError } from './error.js';
import { withFullAccess, withoutLimits } from './limits.js';

const SCAN_COUNT = 10_000;
const HIDDEN_DIRECTIVE = /hidden|extension/;
const resets = (...lines: string[]): CommandArgs[] =>
  [...lines, 'ACL LOG RESET', 'SLOWLOG RESET', 'LATENCY RESET', 'CONFIG RESETSTAT'].map((line) => line.split(' '));
const STATISTICS_RESETS: Readonly<Record<ProfileName, readonly CommandArgs[]>> = {
  'redis-7.0': resets(),
  'redis-8': resets('HOTKEYS STOP', 'HOTKEYS RESET'),
  'valkey-9': resets('COMMANDLOG RESET large-request', 'COMMANDLOG RESET large-reply'),
};
const CLEARING_RULES = ['resetpass', 'resetkeys', 'resetchannels', '-@all', 'clearselectors'];

export interface KeyName {
  readonly database: number;
  readonly key: Buffer;
}

export interface DumpedKey extends KeyName {
  /** The remaining time to live, or 0 if the key does not expire. */
  readonly ttlMs: number;
  readonly payload: Uint8Array;
  /** The server's time at the DUMP if the payload contains timestamps, such as field TTLs. Otherwise null. */
  readonly dumpedAt: number | null;
}

/** All strings are byte strings. */
interface Settings {
  readonly config: ReadonlyMap<string, string>;
  /** The lines of ACL LIST. */
  readonly users: readonly string[];
  /** The reply to FUNCTION DUMP. */
  readonly functions: string;
}

/** For each DEBUG switch that has been used, the arguments that set its present value and its initial one. */
type Switches = ReadonlyMap<string, readonly [present: readonly string[], initial: readonly string[]]>;

export interface ServerState extends Settings {
  readonly profile: ProfileName;
  readonly switches: Switches;
  readonly hasLibraries: boolean;
  /** A replica gets its keys and functions from its primary. */
  readonly isReplica: boolean;
  readonly keys: readonly DumpedKey[];
  /** The commands that create the state of modules outside keys, such as search indexes. FLUSHALL deletes it. */
  readonly definitionCommands: readonly CommandArgs[];
  /** The keys with timestamps, whose payloads depend on the time of the restore. */
  readonly timedKeys: readonly DumpedKey[];
  /** The commands that write the other keys. */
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
  /** `config` if it is that of the latest `noteCapture`, and no module has added directives since. Otherwise null. */
  readonly capturedConfig: Settings['config'] | null;
  noteCapture(config: Settings['config']): void;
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

/** Reuses the configuration of the previous snapshot if it is unchanged. A restore then need not read it either. */
async function captureSettings(runner: CommandRunner, recorder?: KeyRecorder): Promise<Settings> {
  if (recorder?.capturedConfig) {
    const other = await readSettings(runner, OTHER_SETTINGS);
    const config = recorder.capturedConfig; // a client may have changed it in the meantime
    if (config && config.get('replicaof') === other.config.get('replicaof')) return { ...other, config };
  }
  const settings = await readSettings(runner);
  recorder?.noteCapture(settings.config);
  return settings;
}

async function readSwitches(runner: CommandRunner, { config }: Settings): Promise<Switches> {
  if (config.get('enable-debug-command') === 'no') return new Map();
  const reply = await runner.execute(['DEBUG', 'SWITCHES']).catch((error: SextetError) => {
    if (error.code === 'REPLY_ERROR') return []; // DEBUG is renamed or denied, so it has set no switch either
    throw error;
  });
  const rows = listOf(reply).map((row) => listOf(row).map((args) => listOf(args).map(bytesOf)));
  return new Map(rows.map(([present = [], initial = []]) => [initial.join(' '), [present, initial]]));
}

async function readTime(runner: CommandRunner): Promise<number> {
  const [seconds = 0, micros = 0] = listOf(await runner.execute(['TIME'])).map((each) => Number(bytesOf(each)));
  return seconds * 1000 + Math.floor(micros / 1000);
}

/** Adds the commands that bring back the limits to `finish`. The caller must send them even after an error. */
export async function captureState(
  runner: CommandRunner,
  finish: CommandArgs[],
  recorder?: KeyRecorder,
): Promise<ServerState> {
  const settings = await captureSettings(runner, recorder);
  const lifted = { ...settings, config: withoutLimits(settings.config) };
  finish.push(...configCommands(lifted, settings));
  await executeAll(runner, configCommands(settings, lifted));
  const [switches, libraries, info] = await Promise.all([
    readSwitches(runner, settings),
    runner.execute(['FUNCTION', 'LIST']),
    runner.execute(['INFO', 'replication', 'keyspace']).then((reply) => parseInfo(bytesOf(reply))),
  ]);
  const isReplica = info.get('role') === 'slave';
  const databases = isReplica ? [] : [...keyCountsOf(info).keys()];
  const keys: DumpedKey[] = [];
  for (const database of databases) for await (const key of dumpDatabase(runner, database)) keys.push(key);
  const definitionCommands = isReplica ? [] : await readDefinitions(runner);
  const plainKeys = keys.filter(({ dumpedAt }) => dumpedAt === null);
  return {
    ...settings,
    profile: settings.config.get('compat') as ProfileName,
    switches,
    hasLibraries: listOf(libraries).length > 0,
    isReplica,
    definitionCommands,
    keys,
    timedKeys: keys.filter(({ dumpedAt }) => dumpedAt !== null),
    keyCommands: withSelect(plainKeys, restoreCommand),
  };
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

/** The connection must be in database 0. The timestamps in the payloads move by the time since their DUMP. */
function repairCommands({ toDelete, toRestore }: KeyRepair, now: number): CommandArgs[] {
  let times: PayloadTimes | undefined;
  const renewed = (dumped: DumpedKey): CommandArgs => {
    if (dumped.dumpedAt === null) return restoreCommand(dumped);
    times ??= new PayloadTimes();
    return restoreCommand({ ...dumped, payload: times.shift(dumped.payload, now - dumped.dumpedAt) });
  };
  const selected = toDelete.at(-1)?.database ?? 0;
  return [
    ...withSelect(toDelete, ({ key }) => ['DEL', key]),
    ...withSelect(toRestore, renewed, selected),
    ...((toRestore.at(-1)?.database ?? selected) === 0 ? [] : [['SELECT', 0]]),
  ];
}

async function* dumpDatabase(runner: CommandRunner, database: number): AsyncGenerator<DumpedKey> {
  await runner.execute(['SELECT', database]);
  const times = new PayloadTimes();
  let cursor = '0';
  do {
    const [next, page] = listOf(await runner.execute(['SCAN', cursor, 'COUNT', SCAN_COUNT]));
    cursor = bytesOf(next);
    const keys = listOf(page) as readonly Buffer[];
    const read = (command: string): Promise<RawReply[]> =>
      Promise.all(keys.map((key) => runner.execute([command, key])));
    const [now, ttls, payloads] = await Promise.all([readTime(runner), read('PTTL'), read('DUMP')]);
    for (const [i, key] of keys.entries()) {
      const [ttl, payload] = [Number(ttls[i]), payloads[i]];
      // A key that has expired since the SCAN has no payload.
      if (!Buffer.isBuffer(payload)) continue;
      const dumpedAt = times.hasTimes(payload) ? now : null;
      yield { database, key, ttlMs: ttl < 0 ? 0 : Math.max(ttl, 1), payload, dumpedAt };
    }
  } while (cursor !== '0');
}

export function restoreCommand({ key, ttlMs, payload }: DumpedKey): CommandArgs {
  return ['RESTORE', key, ttlMs, payload, 'REPLACE'];
}

export function functionsCommand({ functions }: Settings): CommandArgs {
  return ['FUNCTION', 'RESTORE', toBuffer(functions), 'FLUSH'];
}

/**
 * Blocked clients get the reply of a timeout first, so that they cannot consume the restored keys. Returns the commands
 * that bring back the limits.
 */
export async function restoreState(
  runner: CommandRunner,
  state: ServerState,
  scope: RestoreScope,
  recorder?: KeyRecorder,
  staysBlocked?: (clientId: number) => boolean,
): Promise<CommandArgs[]> {
  // The runner of a server without a recorder is logged in as the default user.
  const users = recorder === undefined ? withFullAccess(state.users) : state.users;
  const lifted = { ...state, config: withoutLimits(state.config), users };
  const [current, clients, id, switches, now] = await Promise.all([
    readSettings(runner, recorder?.config === state.config ? OTHER_SETTINGS : ALL_SETTINGS),
    recorder?.hasBlockedClients === false ? [] : applicationClients(runner),
    runner.execute(['CLIENT', 'ID']),
    readSwitches(runner, state),
    state.timedKeys.length === 0 ? 0 : readTime(runner),
  ]);
  const toUnblock = clients.filter(({ id, flags }) => flags.includes('b') && !staysBlocked?.(Number(id)));
  const settingsRestored = executeAll(runner, [
    ['CLIENT', 'UNPAUSE'],
    ...toUnblock.map(({ id }) => ['CLIENT', 'UNBLOCK', id]),
    ...configCommands(current, lifted),
    ...userCommands(current, lifted),
    ...switchCommands(switches, state.switches),
  ]);
  // A server with a recorder runs in this process, so it has already executed these commands.
  const repair = recorder?.begin({ ...scope, state, clientId: Number(id) }) ?? null;
  // An unchanged library is loaded again too, because its functions may have changed its local variables.
  const functions = state.hasLibraries || current.functions !== state.functions ? [functionsCommand(state)] : [];
  const written = repairCommands(repair ?? { toDelete: [], toRestore: state.timedKeys }, now);
  const data =
    repair === null
      ? [[['FLUSHALL']], functions, state.definitionCommands, written, state.keyCommands]
      : [written, functions];
  const batches = [...(state.isReplica ? [] : data), STATISTICS_RESETS[state.profile]];
  try {
    await Promise.all([settingsRestored, ...batches.map((batch) => executeAll(runner, batch))]);
  } catch (error) {
    recorder?.stop();
    throw error;
  }
  const [limits, rules] = [configCommands(lifted, state), userCommands(lifted, state)];
  // The rules come last, because they may deny the other commands.
  return limits.length + rules.length === 0 ? [] : [...limits, ['CONFIG', 'RESETSTAT'], ...rules];
}

function switchCommands(current: Switches, wanted: Switches): CommandArgs[] {
  return [...new Map([...wanted, ...current])].map(([id, [, initial]]) => [
    'DEBUG',
    ...(wanted.get(id)?.[0] ?? initial).map(toBuffer),
  ]);
}

function configCommands(current: Settings, wanted: Settings): CommandArgs[] {
  if (current.config === wanted.config) return [];
  return [...current.config].flatMap(([name, actual]): CommandArgs[] => {
    const value = wanted.config.get(name) ?? actual;
    if (value === actual) return [];
    // A cluster node gets its primary from the layout.
    if (name === 'replicaof' && wanted.config.get('cluster-enabled') === 'yes') return [];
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
