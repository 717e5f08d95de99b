/**
 * An ACL selector: a set of allowed keys, channels and commands. A single selector must allow the whole request.
 *
 *   %R~app:* ~own:*   &news resetchannels   -@all +get +set
 *   └ key patterns ┘  └──── channels ────┘  └── commands ──┘
 *
 * `~*` replaces all key patterns, and no pattern can be added after it. The command table determines which arguments
 * are keys.
 */
import { Glob } from '../base/glob.js';
import type { DeniedResource } from '../commands/acl/api.js';
import { findKeysFrom, type KeyPositions } from '../commands/keys.js';
import { FLAG, KEY_FLAG } from '../commands/row.js';
import type { Command } from '../commands/table.js';
import type { Request } from '../resp/request.js';
import type { AllowedCommands } from './allowed-commands.js';
import {
  type AllowedDatabases,
  allowsDatabases,
  describeDatabases,
  isDatabaseRule,
  parseDatabases,
} from './allowed-databases.js';
import { channelsOf } from './command-catalog.js';
import { hasWhitespace, lowerCase, RULE_ERRORS, type RuleError } from './rule-error.js';

const READS = 1;
const WRITES = 2;
const KEY_PREFIX = ['', '%R~', '%W~', '~'];
/** Maps the part of a key rule before `~` to the permissions that it grants. */
export const PERMISSIONS = new Map([
  ['', READS | WRITES],
  ['%r', READS],
  ['%w', WRITES],
  ['%rw', READS | WRITES],
  ['%wr', READS | WRITES],
]);
const WRITING = KEY_FLAG.INSERT | KEY_FLAG.DELETE | KEY_FLAG.UPDATE;

/** The state of one permission check. `from` is the index of the command name, which is nonzero for ACL DRYRUN. */
export interface AclCheck {
  readonly request: Request;
  readonly command: Command;
  readonly from: number;
  readonly keys: KeyPositions;
  /** The selected database, and the number of databases. */
  readonly database: number;
  readonly databaseCount: number;
  /** The index of the most recently denied argument. */
  deniedIndex: number;
}

/** Prepares a request for checking. Its keys are located when the first selector needs them. */
export function createCheck(
  command: Command,
  request: Request,
  from: number,
  keys: KeyPositions,
  database = 0,
  databaseCount = 1,
): AclCheck {
  keys.count = NOT_FOUND_YET;
  return { request, command, from, keys, database, databaseCount, deniedIndex: 0 };
}

const NOT_FOUND_YET = -1;

interface KeyPattern {
  readonly glob: Glob;
  /** READS, WRITES or both. */
  readonly permissions: number;
}

const globOf = (text: string): Glob => new Glob(Buffer.from(text, 'latin1'));

/**
 * Returns the permissions that a command needs for a key. A command that reads only metadata, such as whether the key
 * exists, needs neither READS nor WRITES.
 */
export function requiredPermissions(keyFlags: number): number {
  return ((keyFlags & KEY_FLAG.ACCESS) !== 0 ? READS : 0) | ((keyFlags & WRITING) !== 0 ? WRITES : 0);
}

export class Selector {
  private allKeys = false;
  /** The key patterns, by their source text. */
  private keys = new Map<string, KeyPattern>();
  private channels = new Map<string, Glob>();
  private databases: AllowedDatabases = null;

  constructor(
    private readonly commands: AllowedCommands,
    private allChannels: boolean,
  ) {}

  copy(): Selector {
    const copy = new Selector(this.commands.copy(), this.allChannels);
    copy.allKeys = this.allKeys;
    copy.databases = this.databases;
    copy.keys = new Map(this.keys);
    copy.channels = new Map(this.channels);
    return copy;
  }

  /**
   * Yields the selector's key patterns, channel patterns and allowed first arguments. These can be arbitrarily many and
   * long, so they are used to estimate the selector's memory usage.
   */
  *ruleTexts(): Iterable<string> {
    yield* this.keys.keys();
    yield* this.channels.keys();
    yield* this.commands.allowedArguments();
  }

  refreshCommands(): void {
    this.commands.refresh();
  }

  get allowsAll(): boolean {
    return this.allKeys && this.allChannels && this.commands.isAll && this.databases === null;
  }

  allowsOnAllKeys(commands: readonly string[]): boolean {
    return this.allKeys && this.databases === null && commands.every((name) => this.commands.allowsNamed(name));
  }

  // ── rules ─────────────────────────────────────────────────────────────────

  /** A file may have database rules in every profile. They are enforced there too. */
  apply(rule: string, isFromFile = false): RuleError | null {
    if (isDatabaseRule(lowerCase(rule)) && (isFromFile || this.commands.catalog.profile.aclDatabases)) {
      const databases = parseDatabases(lowerCase(rule));
      if (typeof databases === 'string') return databases;
      this.databases = databases;
      return null;
    }
    if (this.applyKeyword(lowerCase(rule))) return null;
    if (rule.startsWith('~') || rule.startsWith('%')) return this.addKeys(rule);
    if (rule.startsWith('&')) return this.addChannels(rule.slice(1));
    return rule.startsWith('+') || rule.startsWith('-') ? this.commands.apply(rule, isFromFile) : RULE_ERRORS.syntax;
  }

  /** Applies a keyword rule, given in lower case. Returns false if the rule is not a keyword. */
  private applyKeyword(keyword: string): boolean {
    if (keyword === '~*' || keyword === 'allkeys') this.setKeys(true);
    else if (keyword === 'resetkeys') this.setKeys(false);
    else if (keyword === '&*' || keyword === 'allchannels') this.setChannels(true);
    else if (keyword === 'resetchannels') this.setChannels(false);
    else if (keyword === '+@all' || keyword === 'allcommands') this.commands.setAll(true);
    else if (keyword === '-@all' || keyword === 'nocommands') this.commands.setAll(false);
    else return false;
    return true;
  }

  private setKeys(all: boolean): void {
    this.allKeys = all;
    this.keys.clear();
  }

  private setChannels(all: boolean): void {
    this.allChannels = all;
    this.channels.clear();
  }

  /** Adds `~pattern`, or `%R~pattern`, `%W~pattern`, `%RW~pattern`. */
  private addKeys(rule: string): RuleError | null {
    if (this.allKeys) return RULE_ERRORS.allKeys;
    const tilde = rule.includes('~') ? rule.indexOf('~') : rule.length;
    const permissions = PERMISSIONS.get(lowerCase(rule.slice(0, tilde)));
    const text = rule.slice(tilde + 1);
    if (permissions === undefined || hasWhitespace(text)) return RULE_ERRORS.syntax;
    this.keys.set(text, { glob: globOf(text), permissions: permissions | (this.keys.get(text)?.permissions ?? 0) });
    return null;
  }

  private addChannels(text: string): RuleError | null {
    if (this.allChannels) return RULE_ERRORS.allChannels;
    if (hasWhitespace(text)) return RULE_ERRORS.syntax;
    this.channels.set(text, globOf(text));
    return null;
  }

  // ── descriptions ──────────────────────────────────────────────────────────

  /** The key patterns, formatted as in ACL GETUSER. */
  get keyRules(): string {
    return this.allKeys
      ? '~*'
      : Array.from(this.keys, ([text, { permissions }]) => `${KEY_PREFIX[permissions]}${text}`).join(' ');
  }

  get channelRules(): string {
    return this.allChannels ? '&*' : Array.from(this.channels.keys(), (text) => `&${text}`).join(' ');
  }

  get databaseRules(): string {
    return describeDatabases(this.databases);
  }

  get commandRules(): string {
    return this.commands.describe();
  }

  /** Returns rules that recreate this selector. */
  describe(): string {
    const channels = this.allChannels ? '&*' : `resetchannels ${this.channelRules}`;
    const hasDatabases = this.databases !== null || this.commands.catalog.profile.aclDatabases;
    const databases = hasDatabases ? this.databaseRules || 'resetdbs' : '';
    return [this.keyRules, channels.trimEnd(), databases, this.commandRules].filter((rules) => rules !== '').join(' ');
  }

  // ── checks ────────────────────────────────────────────────────────────────

  /** Returns the kind of resource that is denied, or null if the request is allowed. */
  checkRequest(check: AclCheck): DeniedResource | null {
    const { command, request, from } = check;
    if (this.databases !== null && !allowsDatabases(this.databases, check)) return 'database';
    const isAlwaysAllowed = (command.flags & FLAG.NO_AUTH) !== 0; // any user may run AUTH to switch users
    if (!isAlwaysAllowed && !this.commands.allows(command.id, request, from)) return 'command';
    if (!this.allKeys && !this.allowsKeysOf(check)) return 'key';
    const isOpen = this.allChannels || (command.flags & FLAG.PUBSUB) === 0;
    return isOpen || this.allowsChannelsOf(check) ? null : 'channel';
  }

  private allowsKeysOf(check: AclCheck): boolean {
    const { command, keys, request, from } = check;
    if (keys.count === NOT_FOUND_YET) findKeysFrom(command, request, from, keys);
    for (let i = 0; i < keys.count; i++) {
      const at = keys.at[i]!;
      if (this.allowsKey(request, at, requiredPermissions(keys.flags[i]!))) continue;
      check.deniedIndex = at;
      return false;
    }
    return true;
  }

  private allowsKey({ buf, off, len }: Request, at: number, permissions: number): boolean {
    for (const pattern of this.keys.values())
      if ((pattern.permissions & permissions) === permissions && pattern.glob.matches(buf, off[at], len[at]))
        return true;
    return false;
  }

  private allowsChannelsOf(check: AclCheck): boolean {
    const { command, request, from } = check;
    const positions = channelsOf(command);
    if (positions === null) return true;
    const end = positions === 'first' ? Math.min(from + 2, request.argc) : request.argc;
    for (let at = from + 1; at < end; at++) {
      if (this.allowsChannel(request.text(at), positions === 'patterns')) continue;
      check.deniedIndex = at;
      return false;
    }
    return true;
  }

  /** Whether a channel is allowed. A PSUBSCRIBE pattern must equal one of the allowed patterns exactly. */
  allowsChannel(name: string, isPattern: boolean): boolean {
    if (this.allChannels) return true;
    if (isPattern) return this.channels.has(name);
    const bytes = Buffer.from(name, 'latin1');
    for (const glob of this.channels.values()) if (glob.matches(bytes)) return true;
    return false;
  }

  readsKey(bytes: Uint8Array, offset: number, length: number): boolean {
    for (const { permissions, glob } of this.keys.values())
      if ((permissions & READS) !== 0 && glob.matches(bytes, offset, length)) return true;
    return this.allKeys;
  }

  allowsDatabase(database: number): boolean {
    return this.databases?.has(database) ?? true;
  }

  get allowsAllDatabases(): boolean {
    return this.databases === null;
  }

  allowsDatabasesOf({ databases }: Selector): boolean {
    return databases === null ? this.allowsAllDatabases : [...databases].every((n) => this.allowsDatabase(n));
  }

  /** The key patterns that allow reading. `allkeys` is not among them. */
  get readPatterns(): string[] {
    return [...this.keys].filter(([, { permissions }]) => (permissions & READS) !== 0).map(([text]) => text);
  }

  /** Whether every key may be read, including keys that the request does not name. */
  get readsAllKeys(): boolean {
    return this.allKeys || ((this.keys.get('*')?.permissions ?? 0) & READS) !== 0;
  }
}
