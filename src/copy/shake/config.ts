/** Reads and validates a configuration file of redis-shake 4. */
import { existsSync } from 'node:fs';
import { isAbsolute, join } from 'node:path';
import { parse, TomlError } from '../../system/toml.js';
import { formatAddress, parseServerAddress } from '../../parsers/address.js';
import { tlsOf } from '../../client/tls.js';
import { readTextFile, UserError } from '../../system/user-error.js';
import type { Location } from '../../client/deployment.js';
import { expandVariables } from './variables.js';

const texts: string[] = [];
const numbers: number[] = [];
const LOGIN = { address: '', username: '', password: '', tls: false, tls_config: { ca_cert: '', cert: '', key: '' } };
const SERVER = { ...LOGIN, cluster: false, sentinel: { ...LOGIN, master_name: '' } };

/** Every supported key, with its default. */
// biome-ignore format: a table
const DEFAULTS = {
  sync_reader: { ...SERVER, sync_rdb: true, sync_aof: true, prefer_replica: false, try_diskless: false },
  scan_reader: {
    ...SERVER, dbs: numbers, scan: true, ksn: false, count: 1, prefer_replica: false, skip_unknown_type: texts,
  },
  rdb_reader: { filepath: '' },
  aof_reader: { filepath: '', timestamp: 0 },
  redis_writer: { ...SERVER, off_reply: false, master: '' },
  file_writer: { filepath: '', type: 'cmd' },
  filter: {
    allow_keys: texts, allow_key_prefix: texts, allow_key_suffix: texts, allow_key_regex: texts, allow_db: numbers,
    block_keys: texts, block_key_prefix: texts, block_key_suffix: texts, block_key_regex: texts, block_db: numbers,
    allow_command: texts, allow_command_group: texts, block_command: texts, block_command_group: texts, function: '',
  },
  advanced: {
    dir: 'data', status_port: 0, log_file: 'shake.log', log_level: 'info', log_interval: 5,
    rdb_restore_command_behavior: 'panic', empty_db_before_sync: false, target_redis_max_qps: 0,
    ncpu: 0, pprof_port: 0, aws_psync: '', pipeline_count_limit: 1024,
    target_redis_client_max_querybuf_len: 0, target_redis_proto_max_bulk_len: 512_000_000,
    log_rotation: false, log_max_size: 0, log_max_age: 0, log_max_backups: 0, log_compress: false,
  },
  module: { target_mbbloom_version: 0 },
};

/** Keys that only tune redis-shake itself. They are accepted, and named in the log. */
const NO_EFFECT =
  /\.(try_diskless|count|off_reply|ncpu|pprof_port|\w+_(limit|querybuf_len|version)|log_(rotation|max_\w+|compress))$/;
const CHOICES: Readonly<Record<string, readonly string[]>> = {
  'file_writer.type': ['cmd', 'aof', 'json'],
  'advanced.log_level': ['debug', 'info', 'warn'],
  'advanced.rdb_restore_command_behavior': ['panic', 'rewrite', 'skip'],
};
const READERS = ['sync_reader', 'scan_reader', 'rdb_reader', 'aof_reader'] as const;
const WRITERS = ['redis_writer', 'file_writer'] as const;

type Table = Record<string, unknown>;
export type Server = typeof SERVER;
export type ShakeConfig = typeof DEFAULTS & {
  readonly reader: (typeof READERS)[number];
  readonly writer: (typeof WRITERS)[number];
  /** The keys of the file that have no effect. */
  readonly ignored: readonly string[];
};

export function readShakeConfig(path: string, environment: NodeJS.ProcessEnv): ShakeConfig {
  const text = readTextFile(path);
  try {
    return withResolvedPaths(shakeConfigOf(expandVariables(text, environment)));
  } catch (error) {
    // The library's message quotes the lines around the error, which may hold a password.
    if (error instanceof TomlError) throw new UserError(`${path}, line ${error.line}: ${error.message.split('\n')[0]}`);
    throw error instanceof UserError ? new UserError(`${path}: ${error.message}`) : error;
  }
}

/**
 * redis-shake changes to `advanced.dir` before it opens any file, so relative paths start there. An input that exists
 * only under the working directory, where redis-shake would fail, is read from there.
 */
function withResolvedPaths(config: ShakeConfig): ShakeConfig {
  const inDir = (path: string): string => (path === '' || isAbsolute(path) ? path : join(config.advanced.dir, path));
  const input = (path: string): string => (!existsSync(inDir(path)) && existsSync(path) ? path : inDir(path));
  const login = <Login extends typeof LOGIN>(one: Login): Login => {
    const { ca_cert, cert, key } = one.tls_config;
    return { ...one, tls_config: { ca_cert: input(ca_cert), cert: input(cert), key: input(key) } };
  };
  const server = <One extends Server>(one: One): One => ({ ...login(one), sentinel: login(one.sentinel) });
  return {
    ...config,
    sync_reader: server(config.sync_reader),
    scan_reader: server(config.scan_reader),
    redis_writer: server(config.redis_writer),
    rdb_reader: { filepath: input(config.rdb_reader.filepath) },
    aof_reader: { ...config.aof_reader, filepath: input(config.aof_reader.filepath) },
    file_writer: { ...config.file_writer, filepath: inDir(config.file_writer.filepath) },
  };
}

export function shakeConfigOf(toml: string): ShakeConfig {
  const file = parse(toml) as Table;
  upgrade(file);
  const ignored: string[] = [];
  const only = <Name extends string>(names: readonly Name[]): Name => {
    const [name, ...others] = names.filter((one) => one in file);
    if (name === undefined || others.length > 0) throw new UserError(`expected exactly one of [${names.join('], [')}]`);
    return name;
  };
  return {
    ...(merged(DEFAULTS, file, '', ignored) as typeof DEFAULTS),
    reader: only(READERS),
    writer: only(WRITERS),
    ignored,
  };
}

/** Converts the forms of redis-shake 4.0 to 4.2: a top-level `function`, and `sentinel = true` with `master`. */
function upgrade(file: Table): void {
  if ('function' in file) file.filter = { function: file.function, ...(file.filter as Table | undefined) };
  delete file.function;
  const writer = file.redis_writer as Table | undefined;
  if (typeof writer?.sentinel !== 'boolean') return;
  const { address = '', master = '', tls = false } = writer;
  writer.sentinel = writer.sentinel ? { address, master_name: master, tls } : {};
}

function isTable(value: unknown): value is Table {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Date);
}

function merged(defaults: Table, given: Table, prefix: string, ignored: string[]): Table {
  const result = { ...defaults };
  for (const [key, value] of Object.entries(given)) {
    const name = prefix + key;
    if (!Object.hasOwn(defaults, key)) throw new UserError(`the key ${name} is not supported`);
    const fallback = defaults[key];
    if (!hasTypeOf(fallback, value)) throw new UserError(`the key ${name} has a value of the wrong type`);
    if (CHOICES[name]?.includes(value as string) === false)
      throw new UserError(`the key ${name} must be one of ${CHOICES[name].join(', ')}`);
    if (NO_EFFECT.test(name)) ignored.push(name);
    result[key] = isTable(value) ? merged(fallback as Table, value, `${name}.`, ignored) : value;
  }
  return result;
}

function hasTypeOf(fallback: unknown, value: unknown): boolean {
  if (Array.isArray(fallback))
    return Array.isArray(value) && value.every((item) => hasTypeOf(fallback === texts ? '' : 0, item));
  if (typeof fallback === 'number') return Number.isInteger(value) && (value as number) >= 0;
  return isTable(fallback) ? isTable(value) : typeof value === typeof fallback;
}

/** As in redis-shake, a server's certificate is verified only if the file names a CA. */
export function locationOf(server: Server, table: string): Location {
  const credentialsOf = ({ username, password, tls, tls_config: files }: typeof LOGIN): Location['credentials'] => ({
    user: username || null,
    password: password || null,
    tls: tls
      ? tlsOf({
          cacert: files.ca_cert || null,
          cert: files.cert || null,
          key: files.key || null,
          insecure: files.ca_cert === '',
        })
      : null,
  });
  const { sentinel } = server;
  const usesSentinel = sentinel.master_name !== '';
  if (!usesSentinel && sentinel.address !== '') throw new UserError(`[${table}.sentinel] needs a master_name.`);
  const address = parseServerAddress(usesSentinel ? sentinel.address : server.address);
  if (address === null) throw new UserError(`The address in [${table}] must have the form host:port.`);
  return {
    addresses: [address],
    credentials: credentialsOf(server),
    sentinel: usesSentinel ? { group: sentinel.master_name, credentials: credentialsOf(sentinel) } : null,
  };
}

/** Parses `aws_psync`: the name that ElastiCache gives PSYNC at each node. */
export function psyncCommandsOf({ advanced }: ShakeConfig): Map<string, string> {
  const items = advanced.aws_psync === '' ? [] : advanced.aws_psync.split(',');
  return new Map(
    items.map((item) => {
      const [, text = '', command = ''] = /^\s*([^@]+)@(\S+)\s*$/.exec(item) ?? [];
      const address = parseServerAddress(text);
      if (address === null) throw new UserError('advanced.aws_psync must have the form host:port@command,….');
      return [formatAddress(address), command];
    }),
  );
}
