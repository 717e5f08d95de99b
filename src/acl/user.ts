/**
 * A user: whether it may log in, with which passwords, and by its selectors what it may do.
 *
 *    on >secret >other ~app:* +@read (~own:* +@all)       rules, in the order in which they count
 *    └──┴ log in ───┘  └── root ───┘ └ one more ──┘
 *
 * Of a password only its digest is kept: `#` and 64 digits say the same as `>` and the password.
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

/** Digest of a password. Texts are byte strings. */
const digestOf = (password: string): string => sha256(Buffer.from(password, 'latin1'));

const RANK: Readonly<Record<DeniedResource, number>> = { command: 1, key: 2, channel: 3 };

/** The server's part in new selectors. */
export interface Origin {
  readonly book: CommandCatalog;
  /** Whether a new user may use all channels: `acl-pubsub-default`. */
  readonly opensChannels: boolean;
}

/** A selector that allows nothing, or only all channels. */
const newSelector = ({ book, opensChannels }: Origin): Selector =>
  new Selector(new AllowedCommands(book), opensChannels);

export class User implements UserInfo {
  enabled = false;
  /** True if any password is right, and none is needed. */
  noPassword = false;
  /** SHA-256, 64 digits each. */
  digests = new Set<string>();
  /**
   * The password that was right last: a client that opens a connection for each request need not wait for its digest,
   * some 10 µs.
   */
  private lastRight: string | null = null;
  /** Kept, and no more: what RESTORE is given is always checked here. */
  private payload: 'sanitize-payload' | 'skip-sanitize-payload' | null = null;
  root: Selector;
  /** The selectors in parentheses. */
  others: readonly Selector[] = [];

  /** A user that may do nothing yet. Its name is a byte string. */
  constructor(
    readonly name: string,
    origin: Origin,
  ) {
    this.root = newSelector(origin);
  }

  /** A user that may do everything, without a password: `default`, where nothing is said of it. */
  static unrestricted(name: string, origin: Origin): User {
    const user = new User(name, origin);
    for (const rule of ['on', 'nopass', 'allkeys', 'allchannels', 'allcommands']) user.apply(rule, origin);
    return user;
  }

  /** Takes over all that another user may do, and how it logs in. */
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

  /** Whether a new connection has to say AUTH before anything else, if this is the user `default`. */
  get mustLogIn(): boolean {
    return !this.noPassword || !this.enabled;
  }

  /** Replaces all passwords by that of requirepass; '' is none. */
  setPassword(password: string): void {
    this.setPasswords(password === '');
    if (password !== '') this.addDigest(digestOf(password));
  }

  hasPassword(password: string): boolean {
    return this.digests.has(digestOf(password));
  }

  /** Checks a password. It takes equally long for any wrong one. */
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

  /** Rules that make such a user of a new one: the line of ACL LIST, behind the name. */
  describe(): string {
    const others = this.others.map((selector) => `(${selector.describe()})`);
    const passwords = Array.from(this.digests, (digest) => `#${digest}`);
    return [...this.flags, ...passwords, this.root.describe(), ...others].join(' ');
  }

  // ── checks ────────────────────────────────────────────────────────────────

  /** True if no request needs to be judged. */
  get mayDoAll(): boolean {
    return this.root.allowsAll || this.others.some((selector) => selector.allowsAll);
  }

  /**
   * Judges a request: null where one selector allows it as a whole. Where all refuse it, that counts which came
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

  /** Whether one selector allows the request, and any key to be read as well. */
  readsAllKeysBy(asked: Case): boolean {
    return [this.root, ...this.others].some((each) => each.readsAllKeys && each.judge(asked) === null);
  }

  allowsChannel(name: string, isPattern: boolean): boolean {
    return [this.root, ...this.others].some((selector) => selector.allowsChannel(name, isPattern));
  }

  /** Whether any channel is open to it. */
  get hasChannels(): boolean {
    return [this.root, ...this.others].some((selector) => selector.channelRules !== '');
  }
}

/** Compares two texts in a time that does not depend on where they differ. */
function isSame(a: string, b: string): boolean {
  let difference = a.length ^ b.length;
  for (let i = 0; i < a.length; i++) difference |= a.charCodeAt(i) ^ b.charCodeAt(i);
  return difference === 0;
}

/**
 * Joins the words of a line into rules: all words in parentheses are one rule. `open` is the place of a parenthesis
 * that is not closed, or -1.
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
