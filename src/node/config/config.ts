/**
 * The configuration of one node: what its file, its command line and CONFIG SET made of the table's defaults.
 *
 *   file, argv ──▶ config/load.ts ──┐                       ┌──▶ config.maxmemory …   plain fields, for hot readers
 *                                   ├──▶ settings by name ──┼──▶ CONFIG GET           show()
 *   CONFIG SET ──▶ change() ────────┘                       └──▶ CONFIG REWRITE       config/rewrite.ts
 *
 * The fields follow from the table (`ConfigFields`), are kept in step with every change, and are never written from
 * outside. `change` is all or nothing: the new values are put in place, then the node's hooks act on them; whatever is
 * refused, the old values come back.
 */
import { byteString, decodeText } from '../../base/text.js';
import { ERRORS } from '../../base/errors.js';
import { Glob } from '../../base/glob.js';
import { checkAnnounced } from './announced.js';
import { makeDirectives } from './directives.js';
import { cText, type Directive, type Reading, type Taken } from './setting.js';
import type { ConfigEnv } from './env.js';
import type { Act } from './table.js';
import type { ConfigFields } from './fields.js';

/** Acts on new values; null, or the reason why that fails. Runs again with the old values if a later hook refuses. */
export type ConfigHook = () => string | null;

export interface ChangeRights {
  /** True if the client is on this machine, which `enable-protected-configs local` asks. */
  readonly isLocal: boolean;
  /** True while a data set is being loaded. */
  readonly isLoading: boolean;
}

/** `log`: warnings for the log. `error`: the reply, without the dash. */
export type Change =
  | { ok: true; changed: readonly string[]; log: readonly string[] }
  | { ok: false; error: string; log: readonly string[] };

type Pair = { directive: Directive; value: string };
type Refusal = { ok: false; error: string; log: string[] };

/** Gives the class its fields as a type; the constructor below gives them their values. */
const Fields = class {} as new () => ConfigFields;

export class Config extends Fields {
  /** The file that CONFIG REWRITE writes, with its whole path. */
  file: string | null = null;
  /** Lines of the file that are no directives of the table, kept for the parts that they concern. */
  readonly users: (readonly string[])[] = [];
  readonly modules: (readonly string[])[] = [];
  readonly moduleSettings: (readonly string[])[] = [];
  readonly renamedCommands: (readonly [from: string, to: string])[] = [];

  private readonly directives: ReadonlyMap<string, Directive>;
  private readonly hooks = new Map<Act, ConfigHook>();
  private readonly listeners: ((names: readonly string[]) => void)[] = [];

  constructor(world: Pick<ConfigEnv, 'folder' | 'enter'>) {
    super();
    this.directives = makeDirectives({
      folder: () => byteString(world.folder()),
      enter: (folder) => world.enter(decodeText(folder)),
    });
    const fields: PropertyDescriptorMap = {};
    for (const { field, setting } of this.directives.values())
      fields[field] = { value: setting.field(), writable: true, enumerable: true };
    Object.defineProperties(this, fields); // in one go: 180 fields added one by one would make this a slow object
  }

  /** Sets the hook for changes of directives that name `act`. */
  onAct(act: Act, hook: ConfigHook): void {
    this.hooks.set(act, hook);
  }

  /** Adds a listener that gets the names of all values that a CONFIG SET has changed, once it has succeeded. */
  onChange(listener: (names: readonly string[]) => void): void {
    this.listeners.push(listener);
  }

  find(name: string): Directive | undefined {
    return this.directives.get(name.toLowerCase());
  }

  /** Whether what follows this name must not be shown in a log. */
  isSecret(name: string): boolean {
    return this.find(name)?.secret ?? false;
  }

  /** All names, the old ones too. */
  names(): Iterable<string> {
    return this.directives.keys();
  }

  /** Every directive under its current name. */
  *all(): Generator<Directive> {
    for (const [name, directive] of this.directives) if (directive.row[0] === name) yield directive;
  }

  /** Takes a value, and keeps the field in step. */
  take(directive: Directive, args: readonly string[], reading: Reading): Taken {
    const taken = directive.setting.take(args, reading);
    Reflect.set(this, directive.field, directive.setting.field());
    return taken;
  }

  /** Names and values for CONFIG GET. A plain name is answered as it was asked. */
  show(patterns: readonly string[]): [name: string, value: string][] {
    const found = new Map<string, [string, string]>();
    for (const whole of patterns) {
      const pattern = cText(whole);
      const isPattern = pattern.includes('*') || pattern.includes('?') || pattern.includes('[');
      const exact = isPattern ? undefined : this.find(whole);
      const key = pattern.toLowerCase();
      if (exact !== undefined && !found.has(key)) found.set(key, [pattern, exact.setting.text()]);
      if (isPattern) this.showMatching(key, found);
    }
    return [...found.values()];
  }

  private showMatching(pattern: string, found: Map<string, [string, string]>): void {
    const glob = new Glob(Buffer.from(pattern, 'latin1'));
    for (const [name, { hidden, setting }] of this.directives)
      if (!hidden && !found.has(name) && glob.matches(Buffer.from(name))) found.set(name, [name, setting.text()]);
  }

  /** CONFIG SET name value name value …; `texts` has an even number of entries. */
  change(texts: readonly string[], rights: ChangeRights): Change {
    const pairs = this.pairsOf(texts, rights);
    if (!Array.isArray(pairs)) return pairs;
    const log: string[] = [];
    const before = pairs.map(({ directive }) => directive.setting.remember());
    const acts = new Map<Act, Directive>();
    const changed: string[] = [];
    for (const { directive, value } of pairs) {
      const taken = this.take(directive, directive.severalArgs ? splitAtSpaces(value) : [value], { inFile: false });
      if (!taken.ok) {
        this.putBack(pairs, before);
        return failed(directive.name, taken.error, log);
      }
      if (taken.note !== undefined) log.push(taken.note);
      if (!taken.changed) continue;
      changed.push(directive.row[0]);
      if (directive.act !== '' && !acts.has(directive.act)) acts.set(directive.act, directive);
    }
    for (const name of changed) {
      const wrong = checkAnnounced(name, this);
      if (wrong === null) continue;
      this.putBack(pairs, before);
      return failed(name, wrong, log);
    }
    const refusal = this.act(acts, log);
    if (refusal === null) {
      for (const listener of this.listeners) listener(changed);
      return { ok: true, changed, log };
    }
    this.putBack(pairs, before);
    for (const act of acts.keys()) {
      const wrong = this.hooks.get(act)?.() ?? null;
      if (wrong !== null) log.push(`Failed applying restored failed CONFIG SET command: ${wrong}`);
    }
    return refusal;
  }

  private act(acts: ReadonlyMap<Act, Directive>, log: string[]): Refusal | null {
    for (const [act, { name }] of acts) {
      const wrong = this.hooks.get(act)?.() ?? null;
      if (wrong === null) continue;
      const whose = `Possibly related to new ${name} setting.`;
      log.push(`Failed applying new configuration. ${whose} Restoring previous settings.`);
      return failed(name, wrong, log);
    }
    return null;
  }

  private putBack(pairs: readonly Pair[], before: readonly (() => void)[]): void {
    for (const back of before) back();
    for (const { directive } of pairs) Reflect.set(this, directive.field, directive.setting.field());
  }

  /** The directives meant, or the first thing that is wrong with one of them. */
  private pairsOf(texts: readonly string[], rights: ChangeRights): Pair[] | Refusal {
    const pairs: Pair[] = [];
    for (let i = 0; i < texts.length; i += 2) {
      const directive = this.find(texts[i]!);
      const name = cText(texts[i]!);
      if (directive === undefined)
        return refusal(`ERR Unknown option or number of arguments for CONFIG SET - '${name}'`, []);
      if (!directive.live) return failed(name, "can't set immutable config", []);
      if (directive.protected && !this.allowsProtected(rights)) return failed(name, "can't set protected config", []);
      if (directive.busy && rights.isLoading) return refusal(ERRORS.LOADING, []);
      if (pairs.some((pair) => pair.directive === directive)) return failed(name, 'duplicate parameter', []);
      pairs.push({ directive, value: texts[i + 1]! });
    }
    return pairs;
  }

  private allowsProtected(rights: ChangeRights): boolean {
    return this.enableProtectedConfigs === 'yes' || (this.enableProtectedConfigs === 'local' && rights.isLocal);
  }
}

function refusal(error: string, log: string[]): Refusal {
  return { ok: false, error, log };
}

function failed(name: string, why: string, log: string[]): Refusal {
  return refusal(`ERR CONFIG SET failed (possibly related to argument '${name}') - ${why}`, log);
}

/** Splits a value at every single space, as CONFIG SET does it: quotes mean nothing here. */
function splitAtSpaces(value: string): string[] {
  return value === '' ? [] : value.split(' ');
}
