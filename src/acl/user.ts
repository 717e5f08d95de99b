/**
 * An ACL user: its enabled flag, its passwords and the selectors that grant its permissions.
 *
 *    on >secret >other ~app:* +@read (~own:* +@all)       rules are applied from left to right
 *    └ authentication ┘└─── root ───┘└── selector ─┘
 *
 * Only the SHA-256 hash of a password is stored. `#<hash>` is equivalent to `>password`.
 */
import { quoted } from '../base/errors.js';
import { splitArguments } from '../base/quoting.js';
import { sha256 } from '../base/sha256.js';
import type { DeniedResource, UserInfo } from '../commands/acl/api.js';
import { AllowedCommands } from './allowed-commands.js';
import type { CommandCatalog } from './command-catalog.js';
import { lowerCase, RULE_ERRORS, type RuleError } from './rule-error.js';
import { type AclCheck, Selector } from './selector.js';

const isDigest = (text: string): boolean =>
  text.length === 64 && [...text].every((digit) => '0123456789abcdef'.includes(digit));

/** Hashes a password, which is a byte string. */
const digestOf = (password: string): string => sha256(Buffer.from(password, 'latin1'));

/** The estimated heap overhead of copying one rule, excluding its text. */
const RULE_COPY_BYTES = 128;
const SELECTOR_COPY_BYTES = 2048;
/**
 * How many copies of a rule's text to allow for. The text is repeated in the selector's description, the user's
 * description and the full user list.
 */
const TEXT_COPIES = 4;

const RANK: Readonly<Record<DeniedResource, number>> = { database: 0, command: 1, key: 2, channel: 3 };

/** The server state that is needed to create selectors. */
export interface AclContext {
  readonly catalog: CommandCatalog;
  /** True if `acl-pubsub-default` gives new users access to all channels. */
  readonly allChannelsByDefault: boolean;
  /** True for the rules in an ACL or configuration file, which may be those of any profile. */
  readonly isFromFile?: boolean;
}

/** Creates a selector that allows nothing, except all channels if that is the configured default. */
const newSelector = ({ catalog, allChannelsByDefault }: AclContext): Selector =>
  new Selector(new AllowedCommands(catalog), allChannelsByDefault);

export class User implements UserInfo {
  enabled = false;
  /** True after `nopass`: any password is accepted and none is required. */
  noPassword = false;
  /** The SHA-256 hashes of the passwords, as 64 hex digits each. */
  digests = new Set<string>();
  /**
   * The last accepted password. Caching it avoids hashing (about 10 µs) for clients that open a new connection for
   * every request.
   */
  private lastAccepted: string | null = null;
  /** This flag is stored only so that ACL commands can report it. sextet always validates RESTORE payloads. */
  private payload: 'sanitize-payload' | 'skip-sanitize-payload' | null = null;
  root: Selector;
  /** The additional selectors, which are written in parentheses in ACL rules. */
  others: readonly Selector[] = [];

  /** Creates a user without permissions. The name is a byte string. */
  constructor(
    readonly name: string,
    aclContext: AclContext,
  ) {
    this.root = newSelector(aclContext);
    if (aclContext.catalog.profile.newerAcl) this.payload = 'sanitize-payload';
  }

  /** Creates a user with all permissions and no password, like an unconfigured `default` user. */
  static unrestricted(name: string, aclContext: AclContext): User {
    const user = new User(name, aclContext);
    for (const rule of ['on', 'nopass', 'allkeys', 'allchannels', 'allcommands']) user.apply(rule, aclContext);
    return user;
  }

  /** Copies the permissions and passwords of another user. */
  copyFrom(other: User): void {
    this.enabled = other.enabled;
    this.noPassword = other.noPassword;
    this.digests = new Set(other.digests);
    this.lastAccepted = null;
    this.payload = other.payload;
    this.root = other.root.copy();
    this.others = other.others.map((selector) => selector.copy());
  }

  /** Estimates the heap bytes needed to copy or describe this user. */
  get copyBytes(): number {
    let bytes = this.name.length * TEXT_COPIES;
    const add = (texts: Iterable<string>): void => {
      for (const { length } of texts) bytes += RULE_COPY_BYTES + length * TEXT_COPIES;
    };
    add(this.digests);
    for (const selector of [this.root, ...this.others]) add(selector.ruleTexts());
    return bytes + (1 + this.others.length) * SELECTOR_COPY_BYTES;
  }

  // ── passwords ─────────────────────────────────────────────────────────────

  /** True if a new connection must authenticate first. Only meaningful for the default user. */
  get requiresAuth(): boolean {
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
  checkPassword(password: string): boolean {
    if (!this.enabled) return false;
    if (this.noPassword || (this.lastAccepted !== null && timingSafeEqual(password, this.lastAccepted))) return true;
    const given = digestOf(password);
    let isValid = false;
    for (const digest of this.digests) if (timingSafeEqual(digest, given)) isValid = true;
    if (isValid) this.lastAccepted = password;
    return isValid;
  }

  private setPasswords(none: boolean): void {
    this.noPassword = none;
    this.digests.clear();
    this.lastAccepted = null;
  }

  private addDigest(digest: string): null {
    this.digests.add(digest);
    this.noPassword = false;
    return null;
  }

  private dropDigest(digest: string): RuleError | null {
    if (!this.digests.delete(digest)) return RULE_ERRORS.noSuchPassword;
    this.lastAccepted = null;
    return null;
  }

  // ── rules ─────────────────────────────────────────────────────────────────

  apply(rule: string, aclContext: AclContext): RuleError | null {
    if (rule === '' || this.applyKeyword(lowerCase(rule), aclContext)) return null;
    const password = rule.slice(1);
    if (rule.startsWith('>')) return this.addDigest(digestOf(password));
    if (rule.startsWith('#')) return isDigest(password) ? this.addDigest(password) : RULE_ERRORS.hash;
    if (rule.startsWith('<')) return this.dropDigest(digestOf(password));
    if (rule.startsWith('!')) return isDigest(password) ? this.dropDigest(password) : RULE_ERRORS.hash;
    if (rule.startsWith('(') && rule.endsWith(')')) return this.addSelector(rule.slice(1, -1), aclContext);
    return this.root.apply(rule, aclContext.isFromFile);
  }

  private applyKeyword(keyword: string, aclContext: AclContext): boolean {
    if (keyword === 'on' || keyword === 'off') this.enabled = keyword === 'on';
    else if (keyword === 'nopass' || keyword === 'resetpass') this.setPasswords(keyword === 'nopass');
    else if (keyword === 'sanitize-payload' || keyword === 'skip-sanitize-payload') this.payload = keyword;
    else if (keyword === 'clearselectors') this.others = [];
    else if (keyword === 'reset') this.reset(aclContext);
    else return false;
    return true;
  }

  private reset(aclContext: AclContext): void {
    this.enabled = false;
    this.setPasswords(false);
    this.payload = 'sanitize-payload';
    this.root = newSelector(aclContext);
    this.others = [];
  }

  private addSelector(rules: string, aclContext: AclContext): RuleError | null {
    const selector = newSelector(aclContext);
    for (const rule of splitArguments(Buffer.from(rules, 'latin1')) ?? []) {
      const error = selector.apply(rule.toString('latin1'), aclContext.isFromFile);
      if (error !== null) return error;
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
  get isUnrestricted(): boolean {
    return this.root.allowsAll || this.others.some((selector) => selector.allowsAll);
  }

  /**
   * Returns null if any selector allows the whole request. Otherwise returns the kind of resource that was denied. Each
   * selector checks the command, then the keys, then the channels, and the denial from the selector that got furthest
   * is reported.
   */
  checkRequest(check: AclCheck): DeniedResource | null {
    let denied = this.root.checkRequest(check);
    let { deniedIndex } = check;
    for (let i = 0; denied !== null && i < this.others.length; i++) {
      const other = this.others[i]!.checkRequest(check);
      const isNoFurther =
        other !== null && (RANK[other] < RANK[denied] || (other === denied && check.deniedIndex <= deniedIndex));
      if (isNoFurther) continue;
      denied = other;
      deniedIndex = check.deniedIndex;
    }
    check.deniedIndex = deniedIndex;
    return denied;
  }

  /** The selectors that allow the whole request. Only they grant access to keys that the request does not name. */
  selectorsAllowing(check: AclCheck): Selector[] {
    return [this.root, ...this.others].filter((selector) => selector.checkRequest(check) === null);
  }

  /** Whether a single selector allows the named commands, and reading and writing every key. */
  allowsOnAllKeys(commands: readonly string[]): boolean {
    return [this.root, ...this.others].some((selector) => selector.allowsOnAllKeys(commands));
  }

  /** Whether a single selector allows the request and also allows reading every key. */
  readsAllKeysWith(check: AclCheck): boolean {
    return this.selectorsAllowing(check).some(({ readsAllKeys }) => readsAllKeys);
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
function timingSafeEqual(a: string, b: string): boolean {
  let difference = a.length ^ b.length;
  for (let i = 0; i < a.length; i++) difference |= a.charCodeAt(i) ^ b.charCodeAt(i);
  return difference === 0;
}

/**
 * Groups arguments into rules, joining those in parentheses into one rule. `open` is the index of an argument with an
 * unmatched opening parenthesis, or -1.
 */
export function joinSelectors(args: readonly string[], keepsOpen = false): { rules: string[]; open: number } {
  const rules: string[] = [];
  let open = -1;
  let selector = '';
  for (const [i, keyword] of args.entries()) {
    // In Redis 7.0, a second opening parenthesis discards the unfinished selector.
    if (keyword.startsWith('(') && !keyword.endsWith(')') && !(keepsOpen && open >= 0)) {
      selector = keyword;
      open = i;
    } else if (open < 0) rules.push(keyword);
    else {
      selector += ` ${quoted(keyword)}`; // Redis joins the words as C strings
      if (!keyword.endsWith(')')) continue;
      rules.push(selector);
      open = -1;
    }
  }
  return { rules, open };
}
