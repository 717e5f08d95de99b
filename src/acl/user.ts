/**
 * An ACL user: its enabled flag, its passwords and the selectors that grant its permissions.
 *
 *    on >secret >other ~app:* +@read (~own:* +@all)       rules are applied from left to right
 *    └ authentication ┘└─── root ───┘└── selector ─┘
 *
 * Only the SHA-256 hash of a password is stored. `#<hash>` is equivalent to `>password`.
 */
import { splitArguments } from '../base/quoting.js';
import { sha256 } from '../base/sha256.js';
import type { DeniedResource, UserInfo } from '../commands/acl/api.js';
import { AllowedCommands } from './allowed-commands.js';
import type { CommandCatalog } from './command-book.js';
import { lowerCase, RULE_ERRORS, type RuleError } from './rule-error.js';
import { type Case, Selector } from './selector.js';

const isDigest = (text: string): boolean =>
  text.length === 64 && [...text].every((digit) => '0123456789abcdef'.includes(digit));

/** Hashes a password, which is a byte string. */
const digestOf = (password: string): string => sha256(Buffer.from(password, 'latin1'));

const RANK: Readonly<Record<DeniedResource, number>> = { command: 1, key: 2, channel: 3 };

/** The server state that is needed to create selectors. */
export interface Origin {
  readonly book: CommandCatalog;
  /** Whether a new user may use all channels: `acl-pubsub-default`. */
  readonly opensChannels: boolean;
}

/** Creates a selector that allows nothing, except all channels if that is the configured default. */
const newSelector = ({ book, opensChannels }: Origin): Selector =>
  new Selector(new AllowedCommands(book), opensChannels);

export class User implements UserInfo {
  enabled = false;
  /** True after `nopass`: any password is accepted and none is required. */
  noPassword = false;
  /** The SHA-256 hashes of the passwords, as 64 hex digits each. */
  digests = new Set<string>();
  /** The last accepted password. It saves the hashing, about 10 µs, for clients that connect once per request. */
  private lastRight: string | null = null;
  /** Stored only to be reported. sextet always validates RESTORE payloads. */
  private payload: 'sanitize-payload' | 'skip-sanitize-payload' | null = null;
  root: Selector;
  /** The additional selectors, which rules write in parentheses. */
  others: readonly Selector[] = [];

  /** Creates a user without permissions. The name is a byte string. */
  constructor(
    readonly name: string,
    origin: Origin,
  ) {
    this.root = newSelector(origin);
  }

  /** Creates a user with all permissions and no password, like an unconfigured `default` user. */
  static unrestricted(name: string, origin: Origin): User {
    const user = new User(name, origin);
    for (const rule of ['on', 'nopass', 'allkeys', 'allchannels', 'allcommands']) user.apply(rule, origin);
    return user;
  }

  /** Copies the permissions and passwords of another user. */
  become(other: User): void {
    this.enabled = other.enabled;
    this.noPassword = other.noPassword;
    this.digests = new Set(other.digests);
    this.lastRight = null;
    this.payload = other.payload;
    this.root = other.root.copy();
    this.others = other.others.map((selector) => selector.copy());
  }

  // ── passwords ─────────────────────────────────────────────────────────────

  /** For the default user: whether a new connection must authenticate first. */
  get mustLogIn(): boolean {
    return !this.noPassword || !this.enabled;
  }

  /** Replaces all passwords with the value of `requirepass`. An empty string means `nopass`. */
  setPassword(password: string): void {
    this.setPasswords(password === '');
    if (password !== '') this.addDigest(digestOf(password));
  }

  hasPassword(password: string): boolean {
    return this.digests.has(digestOf(password));
  }

  /** Checks a password. The check takes the same time for every wrong password. */
  admits(password: string): boolean {
    if (!this.enabled) return false;
    if (this.noPassword || (this.lastRight !== null && isSame(password, this.lastRight))) return true;
    const given = digestOf(password);
    let isRight = false;
    for (const digest of this.digests) if (isSame(digest, given)) isRight = true;
    if (isRight) this.lastRight = password;
    return isRight;
  }

  private setPasswords(none: boolean): void {
    this.noPassword = none;
    this.digests.clear();
    this.lastRight = null;
  }

  private addDigest(digest: string): null {
    this.digests.add(digest);
    this.noPassword = false;
    return null;
  }

  private dropDigest(digest: string): RuleError | null {
    if (!this.digests.delete(digest)) return RULE_ERRORS.noSuchPassword;
    this.lastRight = null;
    return null;
  }

  // ── rules ─────────────────────────────────────────────────────────────────

  apply(rule: string, origin: Origin): RuleError | null {
    if (rule === '' || this.applyWord(lowerCase(rule), origin)) return null;
    const password = rule.slice(1);
    if (rule.startsWith('>')) return this.addDigest(digestOf(password));
    if (rule.startsWith('#')) return isDigest(password) ? this.addDigest(password) : RULE_ERRORS.hash;
    if (rule.startsWith('<')) return this.dropDigest(digestOf(password));
    if (rule.startsWith('!')) return isDigest(password) ? this.dropDigest(password) : RULE_ERRORS.hash;
    if (rule.startsWith('(') && rule.endsWith(')')) return this.addSelector(rule.slice(1, -1), origin);
    return this.root.apply(rule);
  }

  private applyWord(word: string, origin: Origin): boolean {
    if (word === 'on' || word === 'off') this.enabled = word === 'on';
    else if (word === 'nopass' || word === 'resetpass') this.setPasswords(word === 'nopass');
    else if (word === 'sanitize-payload' || word === 'skip-sanitize-payload') this.payload = word;
    else if (word === 'clearselectors') this.others = [];
    else if (word === 'reset') this.reset(origin);
    else return false;
    return true;
  }

  private reset(origin: Origin): void {
    this.enabled = false;
    this.setPasswords(false);
    this.payload = 'sanitize-payload';
    this.root = newSelector(origin);
    this.others = [];
  }

  private addSelector(rules: string, origin: Origin): RuleError | null {
    const selector = newSelector(origin);
    for (const rule of splitArguments(Buffer.from(rules, 'latin1')) ?? []) {
      const wrong = selector.apply(rule.toString('latin1'));
      if (wrong !== null) return wrong;
    }
    this.others = [...this.others, selector];
    return null;
  }

  // ── description ───────────────────────────────────────────────────────────

  get flags(): string[] {
    const flags = [this.enabled ? 'on' : 'off'];
    if (this.noPassword) flags.push('nopass');
    if (this.payload !== null) flags.push(this.payload);
    return flags;
  }

  /** Returns rules that recreate this user, as ACL LIST prints them after the name. */
  describe(): string {
    const others = this.others.map((selector) => `(${selector.describe()})`);
    const passwords = Array.from(this.digests, (digest) => `#${digest}`);
    return [...this.flags, ...passwords, this.root.describe(), ...others].join(' ');
  }

  // ── checks ────────────────────────────────────────────────────────────────

  /** True if the user may run every request, so checks can be skipped. */
  get mayDoAll(): boolean {
    return this.root.allowsAll || this.others.some((selector) => selector.allowsAll);
  }

  /**
   * Returns null if any selector allows the whole request. Otherwise returns the denial of the selector that got
   * furthest.
   */
  judge(asked: Case): DeniedResource | null {
    let lack = this.root.judge(asked);
    let { refused } = asked;
    for (let i = 0; lack !== null && i < this.others.length; i++) {
      const other = this.others[i]!.judge(asked);
      const isBehind = other !== null && (RANK[other] < RANK[lack] || (other === lack && asked.refused <= refused));
      if (isBehind) continue;
      lack = other;
      refused = asked.refused;
    }
    asked.refused = refused;
    return lack;
  }

  /** Whether a single selector allows the request and also allows reading every key. */
  readsAllKeysBy(asked: Case): boolean {
    return [this.root, ...this.others].some((each) => each.readsAllKeys && each.judge(asked) === null);
  }

  allowsChannel(name: string, isPattern: boolean): boolean {
    return [this.root, ...this.others].some((selector) => selector.allowsChannel(name, isPattern));
  }

  /** Whether the user may access at least one channel. */
  get hasChannels(): boolean {
    return [this.root, ...this.others].some((selector) => selector.channelRules !== '');
  }
}

/** Compares two strings in constant time, regardless of where they differ. */
function isSame(a: string, b: string): boolean {
  let difference = a.length ^ b.length;
  for (let i = 0; i < a.length; i++) difference |= a.charCodeAt(i) ^ b.charCodeAt(i);
  return difference === 0;
}

/**
 * Groups arguments into rules, joining those in parentheses into one rule. `open` is the index of an argument with an
 * unmatched opening parenthesis, or -1.
 */
export function joinSelectors(words: readonly string[]): { rules: string[]; open: number } {
  const rules: string[] = [];
  let open = -1;
  let selector = '';
  for (const [i, word] of words.entries()) {
    if (word.startsWith('(') && !word.endsWith(')')) {
      selector = word;
      open = i;
    } else if (open < 0) rules.push(word);
    else {
      selector += ` ${word}`;
      if (!word.endsWith(')')) continue;
      rules.push(selector);
      open = -1;
    }
  }
  return { rules, open };
}
