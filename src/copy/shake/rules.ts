/** The filters and the Lua function of a redis-shake configuration. */
import type { Regex } from '../../base/host.js';
import { findKeys, KeyPositions } from '../../commands/keys.js';
import { CommandTable } from '../../commands/table.js';
import { ALL_GROUPS } from '../../modules/builtin.js';
import { ReplyError } from '../../resp/reply-parser.js';
import { Request } from '../../resp/request.js';
import { regexCompiler } from '../../server/regex-engine.js';
import { arrayOf } from '../../client/reply-decoder.js';
import { UserError } from '../../system/user-error.js';
import { Batch } from '../../client/batch.js';
import type { Deployment } from '../../client/deployment.js';
import { includesType, type Report, type Selection } from '../job.js';
import { slotOf } from '../key-reader.js';
import type { ShakeConfig } from './config.js';
import { scriptOf } from './lua-script.js';

export interface ShakeCommand {
  readonly database: number;
  /** The name and the arguments. */
  readonly args: readonly Buffer[];
  /** Identifies the value of a snapshot that this command helps to create. Null for a command of a stream. */
  readonly value: object | null;
}

export interface CommandInfo {
  /** As redis-shake spells them: `XGROUP-CREATE` and `SORTED_SET`. */
  readonly name: string;
  readonly group: string;
  readonly keyIndexes: readonly number[];
}

export class CommandDescriber {
  private readonly table = new CommandTable(ALL_GROUPS);
  private readonly positions = new KeyPositions();

  /** The first argument of an unknown command, such as one of a module, is taken for its key. */
  describe({ args }: ShakeCommand): CommandInfo {
    const request = Request.of(...args);
    const command = this.table.commands[this.table.findAny(request)];
    if (command === undefined)
      return { name: String(args[0]).toUpperCase(), group: 'UNKNOWN', keyIndexes: args.length > 1 ? [1] : [] };
    const count = findKeys(command, request, this.positions);
    return {
      name: command.name.replace('|', '-').toUpperCase(),
      group: command.group.replace('-', '_').toUpperCase(),
      keyIndexes: [...this.positions.at.subarray(0, count)],
    };
  }
}

/** An empty allow list allows everything, and a block list takes precedence. */
function isAllowed<T>(value: T, allowed: readonly T[], blocked: readonly T[]): boolean {
  return (allowed.length === 0 || allowed.includes(value)) && !blocked.includes(value);
}

function keyTests(filter: ShakeConfig['filter'], list: 'allow' | 'block'): ((key: string) => boolean)[] {
  const compile = regexCompiler();
  const regexOf = (pattern: string): Regex => {
    const regex = compile(pattern);
    if (regex === null) throw new UserError(`filter.${list}_key_regex has an invalid pattern: ${pattern}`);
    return regex;
  };
  return [
    ...filter[`${list}_keys`].map((name) => (key: string) => key === name),
    ...filter[`${list}_key_prefix`].map((prefix) => (key: string) => key.startsWith(prefix)),
    ...filter[`${list}_key_suffix`].map((suffix) => (key: string) => key.endsWith(suffix)),
    ...filter[`${list}_key_regex`].map(regexOf).map((regex) => (key: string) => regex.test(Buffer.from(key))),
  ];
}

/** The filters on keys, types and databases. */
export function selectionOfShake({ filter, reader, scan_reader }: ShakeConfig): Selection {
  const [allows, blocks] = [keyTests(filter, 'allow'), keyTests(filter, 'block')];
  const scanned = reader === 'scan_reader' ? scan_reader.dbs : [];
  const databaseFor = (database: number): number | null =>
    isAllowed(database, filter.allow_db, filter.block_db) && isAllowed(database, scanned, []) ? database : null;
  const hasKey = (key: Buffer): boolean => {
    if (allows.length + blocks.length === 0) return true;
    const text = key.toString();
    return (allows.length === 0 || allows.some((test) => test(text))) && !blocks.some((test) => test(text));
  };
  const skipped = reader === 'scan_reader' ? scan_reader.skip_unknown_type : [];
  const hasType = skipped.length === 0 ? null : (name: string) => !includesType(skipped, name);
  return { databaseFor, sourceOf: databaseFor, hasKey, hasType, hasFunctions: true, isDisjoint: false };
}

/** True if the configuration must see each command, and not only keys and their values. */
export function needsCommands(config: ShakeConfig): boolean {
  const { filter, reader, writer } = config;
  const lists = [filter.allow_command, filter.block_command, filter.allow_command_group, filter.block_command_group];
  const isPartial = {
    sync_reader: !config.sync_reader.sync_rdb,
    scan_reader: !config.scan_reader.scan,
    rdb_reader: false,
    aof_reader: false,
  };
  return writer === 'file_writer' || filter.function.trim() !== '' || lists.flat().length > 0 || isPartial[reader];
}

export function passesFilters(
  command: ShakeCommand,
  info: CommandInfo,
  { filter }: ShakeConfig,
  selection: Selection,
  report: Report,
): boolean {
  const upper = (names: readonly string[]): string[] => names.map((name) => name.toUpperCase());
  if (selection.databaseFor(command.database) === null) return false;
  if (!isAllowed(info.name, upper(filter.allow_command), upper(filter.block_command))) return false;
  if (!isAllowed(info.group, upper(filter.allow_command_group), upper(filter.block_command_group))) return false;
  const allowed = info.keyIndexes.filter((i) => selection.hasKey(command.args[i] as Buffer));
  if (allowed.length > 0 && allowed.length < info.keyIndexes.length) {
    const key = command.args[allowed[0] as number] as Buffer;
    report.problem({ database: command.database, key, reason: `${info.name} has both allowed and blocked keys` });
  }
  return allowed.length === info.keyIndexes.length;
}

/** Runs the Lua function in a temporary server, which has the interpreter. */
export class ShakeFunction {
  private constructor(
    private readonly server: Deployment,
    private readonly sha: Buffer,
  ) {}

  static async load(server: Deployment, code: string): Promise<ShakeFunction> {
    const script = scriptOf(code, process.env);
    const [sha] = await server.onPrimaries((link) => link.ask('SCRIPT', 'LOAD', script));
    if (sha instanceof ReplyError) throw new UserError(`filter.function does not compile: ${sha.text}`);
    return new ShakeFunction(server, sha as Buffer);
  }

  async apply(commands: readonly (readonly [ShakeCommand, CommandInfo])[], report: Report): Promise<ShakeCommand[]> {
    const batch = new Batch(0);
    for (const [{ database, args }, { name, group, keyIndexes }] of commands) {
      const keys = keyIndexes.flatMap((i) => [i + 1, slotOf(args[i] as Buffer)]);
      batch.add(['EVALSHA', this.sha, 0, database, group, name, keyIndexes.length, ...keys, ...args]).endUnit(0);
    }
    return (await this.server.run(batch)).flatMap((result, i) => {
      if (result instanceof ReplyError) throw new UserError(`filter.function failed: ${result.text}`);
      const [calls, logs] = arrayOf(result);
      for (const text of arrayOf(logs)) report.note(`lua log: ${text}`);
      return arrayOf(calls).map((call) => {
        const [database, ...args] = arrayOf(call) as Buffer[];
        if (!/^\d+$/.test(String(database)) || args.length === 0)
          throw new UserError('filter.function must call shake.call with a database number and a command.');
        return { database: Number(String(database)), args, value: commands[i]?.[0].value ?? null };
      });
    });
  }
}
