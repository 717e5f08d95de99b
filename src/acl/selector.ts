/**
 * A selector: keys, channels and commands that belong together. A request must be allowed by one of them as a whole.
 *
 *   %R~app:* ~own:*   &news resetchannels   -@all +get +set
 *   └ key patterns ┘  └──── channels ────┘  └── commands ──┘
 *
 * `~*` ends the list of patterns: whoever may use all keys has no others. What is checked are the arguments that the
 * command table says are keys.
 */
import { Glob } from '../base/glob.js';
import type { DeniedResource } from '../commands/acl/api.js';
import { findKeysFrom, type KeyPositions } from '../commands/keys.js';
import { FLAG, KEY_FLAG } from '../commands/row.js';
import type { Command } from '../commands/table.js';
import type { Request } from '../resp/request.js';
import type { AllowedCommands } from './allowed-commands.js';
import { channelsOf } from './command-book.js';
import { hasBlank, lowerCase, RULE_ERRORS, type RuleError } from './rule-error.js';

const READS = 1;
const WRITES = 2;
const KEY_PREFIX = ['', '%R~', '%W~', '~'];
/** Uses by the part of a rule before its `~`. */
const USES = new Map([
  ['', READS | WRITES],
  ['%r', READS],
  ['%w', WRITES],
  ['%rw', READS | WRITES],
  ['%wr', READS | WRITES],
]);
const WRITING = KEY_FLAG.INSERT | KEY_FLAG.DELETE | KEY_FLAG.UPDATE;

/** A request as it is judged: its command may begin at a later argument. */
export interface Case {
  readonly request: Request;
  readonly command: Command;
  readonly from: number;
  readonly keys: KeyPositions;
  /** The argument that was refused last. */
  refused: number;
}

/** Puts a request before the judge. Its keys are looked for when the first selector asks. */
export function caseOf(command: Command, request: Request, from: number, keys: KeyPositions): Case {
  keys.count = NOT_FOUND_YET;
  return { request, command, from, keys, refused: 0 };
}

const NOT_FOUND_YET = -1;

interface KeyPattern {
  readonly glob: Glob;
  /** READS, WRITES or both. */
  readonly uses: number;
}

const globOf = (text: string): Glob => new Glob(Buffer.from(text, 'latin1'));

/** The rights that a command needs for a key: neither, where it only asks whether there is one. */
function usesOf(keyFlags: number): number {
  return ((keyFlags & KEY_FLAG.ACCESS) !== 0 ? READS : 0) | ((keyFlags & WRITING) !== 0 ? WRITES : 0);
}

export class Selector {
  private allKeys = false;
  /** Patterns by their texts. */
  private keys = new Map<string, KeyPattern>();
  private channels = new Map<string, Glob>();

  constructor(
    private readonly commands: AllowedCommands,
    private allChannels: boolean,
  ) {}

  copy(): Selector {
    const copy = new Selector(this.commands.copy(), this.allChannels);
    copy.allKeys = this.allKeys;
    copy.keys = new Map(this.keys);
    copy.channels = new Map(this.channels);
    return copy;
  }

  get allowsAll(): boolean {
    return this.allKeys && this.allChannels && this.commands.isAll;
  }

  // ── rules ─────────────────────────────────────────────────────────────────

  apply(rule: string): RuleError | null {
    if (this.applyWord(lowerCase(rule))) return null;
    if (rule.startsWith('~') || rule.startsWith('%')) return this.addKeys(rule);
    if (rule.startsWith('&')) return this.addChannels(rule.slice(1));
    return rule.startsWith('+') || rule.startsWith('-') ? this.commands.apply(rule) : RULE_ERRORS.syntax;
  }

  /** Applies a rule that is one word, whatever its case. */
  private applyWord(word: string): boolean {
    if (word === '~*' || word === 'allkeys') this.setKeys(true);
    else if (word === 'resetkeys') this.setKeys(false);
    else if (word === '&*' || word === 'allchannels') this.setChannels(true);
    else if (word === 'resetchannels') this.setChannels(false);
    else if (word === '+@all' || word === 'allcommands') this.commands.setAll(true);
    else if (word === '-@all' || word === 'nocommands') this.commands.setAll(false);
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
    const uses = USES.get(lowerCase(rule.slice(0, tilde)));
    const text = rule.slice(tilde + 1);
    if (uses === undefined || hasBlank(text)) return RULE_ERRORS.syntax;
    this.keys.set(text, { glob: globOf(text), uses: uses | (this.keys.get(text)?.uses ?? 0) });
    return null;
  }

  private addChannels(text: string): RuleError | null {
    if (this.allChannels) return RULE_ERRORS.allChannels;
    if (hasBlank(text)) return RULE_ERRORS.syntax;
    this.channels.set(text, globOf(text));
    return null;
  }

  // ── descriptions ──────────────────────────────────────────────────────────

  /** As ACL GETUSER shows them. */
  get keyRules(): string {
    return this.allKeys ? '~*' : Array.from(this.keys, ([text, { uses }]) => `${KEY_PREFIX[uses]}${text}`).join(' ');
  }

  get channelRules(): string {
    return this.allChannels ? '&*' : Array.from(this.channels.keys(), (text) => `&${text}`).join(' ');
  }

  get commandRules(): string {
    return this.commands.describe();
  }

  /** Rules that make such a selector of a new one. */
  describe(): string {
    const channels = this.allChannels ? '&*' : `resetchannels ${this.channelRules}`;
    return [this.keyRules, channels.trimEnd(), this.commandRules].filter((rules) => rules !== '').join(' ');
  }

  // ── checks ────────────────────────────────────────────────────────────────

  /** Null where the request is allowed. */
  judge(asked: Case): DeniedResource | null {
    const { command, request, from } = asked;
    const isFree = (command.flags & FLAG.NO_AUTH) !== 0; // whoever may do nothing may still log in as another
    if (!isFree && !this.commands.allows(command.id, request, from)) return 'command';
    if (!this.allKeys && !this.allowsKeysOf(asked)) return 'key';
    const isOpen = this.allChannels || (command.flags & FLAG.PUBSUB) === 0;
    return isOpen || this.allowsChannelsOf(asked) ? null : 'channel';
  }

  private allowsKeysOf(asked: Case): boolean {
    const { command, keys, request, from } = asked;
    if (keys.count === NOT_FOUND_YET) findKeysFrom(command, request, from, keys);
    for (let i = 0; i < keys.count; i++) {
      const at = keys.at[i]!;
      if (this.allowsKey(request, at, usesOf(keys.flags[i]!))) continue;
      asked.refused = at;
      return false;
    }
    return true;
  }

  private allowsKey({ buf, off, len }: Request, at: number, uses: number): boolean {
    for (const pattern of this.keys.values())
      if ((pattern.uses & uses) === uses && pattern.glob.matches(buf, off[at], len[at])) return true;
    return false;
  }

  private allowsChannelsOf(asked: Case): boolean {
    const { command, request, from } = asked;
    const places = channelsOf(command);
    if (places === null) return true;
    const end = places === 'first' ? Math.min(from + 2, request.argc) : request.argc;
    for (let at = from + 1; at < end; at++) {
      if (this.allowsChannel(request.text(at), places === 'patterns')) continue;
      asked.refused = at;
      return false;
    }
    return true;
  }

  /** Whether a channel may be used. A pattern to listen by must be one of ours, to the letter. */
  allowsChannel(name: string, isPattern: boolean): boolean {
    if (this.allChannels) return true;
    if (isPattern) return this.channels.has(name);
    const bytes = Buffer.from(name, 'latin1');
    for (const glob of this.channels.values()) if (glob.matches(bytes)) return true;
    return false;
  }

  /** Whether any key may be read, even one that the request does not name. */
  get readsAllKeys(): boolean {
    return this.allKeys || ((this.keys.get('*')?.uses ?? 0) & READS) !== 0;
  }
}
