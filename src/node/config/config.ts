/**
 * The configuration of one node: the defaults from table.ts, overridden by the file, the command line and CONFIG SET.
 *
 *   file, argv ──▶ load.ts ─────────┐                       ┌──▶ config.maxmemory …   plain fields, for hot paths
 *                                   ├──▶ settings by name ──┼──▶ CONFIG GET           show()
 *   CONFIG SET ──▶ change() ────────┘                       └──▶ CONFIG REWRITE       rewrite.ts
 *
 * The fields (`ConfigFields`) are derived from the table, updated on every change and read-only to other modules.
 * `change` is atomic: it sets the new values, runs the node's hooks, and restores the old values if any step fails.
 */
import { durabilityConflict } from './durability.js';
import { describeModuleOff, loadedModules, type LoadedModule, type ModuleName } from '../../base/modules.js';
import { describeOtherProfile, type Profile, PROFILES } from '../../base/profiles.js';
import { byteString, decodeText } from '../../base/text.js';
import type { BuiltinModule } from '../../modules/module.js';
import { ERRORS } from '../../base/errors.js';
import { Glob } from '../../base/glob.js';
import { checkAnnounced } from './announced.js';
import { busProtectionConflict } from './bus-protection.js';
import { makeDirectives, makeProfileDirectives } from './directives.js';
import { refusalOf } from './refused.js';
import { cText, type Directive, refused, type SetContext, type SetResult } from './setting.js';
import type { ConfigEnv } from './env.js';
import type { WorkingDirectory } from './specials.js';
import type { Act } from './table.js';
import type { ConfigFields } from './fields.js';

/**
 * Applies changed configuration values and returns null or an error message. If any hook fails, the hooks run again
 * with the old values.
 */
/** valkey-cli aborts `--cluster reshard` and `fix` unless CONFIG GET answers for this name, so every profile does. */
const READ_BY_VALKEY_CLI = 'cluster-databases';

export type ConfigHook = () => string | null;

export interface ChangeRights {
  /** True if the client is connected locally, which `enable-protected-configs local` requires. */
  readonly isLocal: boolean;
  /** True while a dataset is loading. */
  readonly isLoading: boolean;
  /** True for a module's own command, which decides by itself what may change after the start. */
  readonly isModule?: boolean;
}

/** The result of CONFIG SET. `log` holds warnings to log, and `error` is the error reply without the leading `-`. */
export type Change =
  | { ok: true; changed: readonly string[]; log: readonly string[] }
  | { ok: false; error: string; log: readonly string[] };

type Pair = { directive: Directive; value: string };
type Refusal = { ok: false; error: string; log: string[] };

/** A base class that only declares the field types. The `Config` constructor defines the fields. */
const Fields = class {} as new () => ConfigFields;

export class Config extends Fields {
  /** Absolute path of the file that CONFIG REWRITE writes. */
  file: string | null = null;
  private readonly hasLauncher: boolean;
  /**
   * The arguments of the `user` lines. These and the lines in the next three fields are not in the directive table, so
   * they are stored for other modules to interpret.
   */
  readonly users: (readonly string[])[] = [];
  readonly modules: (readonly string[])[] = [];
  readonly moduleSettings: (readonly string[])[] = [];
  readonly renamedCommands: (readonly [from: string, to: string])[] = [];
  /** The `sentinel` lines without their first word, each with its position for an error report. */
  readonly sentinelLines: { readonly args: readonly string[]; readonly location: string }[] = [];
  /** The values that arguments of `loadmodule` give to directives, and the log lines for invalid ones. */
  readonly moduleDefaults = new Map<string, string>();
  readonly moduleArgumentErrors: string[] = [];
  readonly builtinModules: ConfigEnv['modules'];

  private readonly directives: Map<string, Directive>;
  private readonly workingDir: WorkingDirectory;
  private readonly cpuCount: () => number;
  /** The arguments that the file or the command line gave to each directive. */
  private readonly given = new Map<string, readonly string[]>();
  private readonly hooks = new Map<Act, ConfigHook>();
  private readonly listeners: ((names: readonly string[]) => void)[] = [];

  constructor(env: Pick<ConfigEnv, 'cwd' | 'chdir' | 'cpuCount' | 'modules' | 'hasLauncher'>) {
    super();
    this.workingDir = {
      cwd: () => byteString(env.cwd()),
      chdir: (folder) => env.chdir(decodeText(folder)),
    };
    this.builtinModules = env.modules;
    this.cpuCount = env.cpuCount;
    this.hasLauncher = env.hasLauncher === true;
    this.directives = makeDirectives(this.workingDir, env.modules);
    const fields: PropertyDescriptorMap = {};
    for (const { field, setting } of this.directives.values())
      fields[field] = { value: setting.field(), writable: true, enumerable: true };
    // Define all fields in one call. Adding 180 fields one by one would put the object in V8's slow dictionary mode.
    Object.defineProperties(this, fields);
  }

  /** True if the launcher's tools may use renamed commands. A server that the user runs makes no such exception. */
  get liftsRenames(): boolean {
    return this.hasLauncher && this.renamedCommands.length > 0;
  }

  get profile(): Profile {
    return PROFILES[this.compat];
  }

  /** Returns true if the profile has the directive, so that CONFIG GET and CONFIG SET know it. */
  has({ profiles, module }: Directive): boolean {
    return profiles.includes(this.compat) && (module === null || this.loaded(module) !== undefined);
  }

  private loaded(name: ModuleName): LoadedModule | undefined {
    return loadedModules(this.modules).find(({ module }) => module === name);
  }

  /** Makes the arguments of `loadmodule` the defaults of their directives. `startRefusal` reports invalid ones. */
  applyModuleArguments(): void {
    for (const module of this.builtinModules ?? []) this.moduleArgumentErrors.push(...this.applyArguments(module));
  }

  private applyArguments({ name, defaultsOf, directiveOf, directiveValue }: BuiltinModule): string[] {
    const { path, args = [] } = this.loaded(name) ?? {};
    const defaults = path === undefined ? {} : (defaultsOf?.(this.profile, args, this.cpuCount()) ?? {});
    for (const [directive, value] of Object.entries(defaults)) this.setModuleDefault(this.find(directive)!, value);
    return args.flatMap((argument, i) => {
      const directive = directiveOf?.(argument);
      if (!directive) return [];
      const value = args[i + 1] ?? '';
      const error = this.setModuleDefault(this.find(directive)!, directiveValue?.(directive, value) ?? value);
      return error === null ? [] : `Module ${path} failed to load: ${argument}: ${error}`;
    });
  }

  /** Adds a `loadmodule` line and values for the module's directives. A failure only returns a log line. */
  addModule(module: BuiltinModule, line: readonly string[], values: ReadonlyMap<string, string>): string | null {
    const own = [...this.all()].filter((directive) => directive.module === module.name);
    const before = own.map(({ setting }) => setting.checkpoint());
    this.modules.push(line);
    const errors = this.applyArguments(module);
    for (const [name, value] of values) {
      const directive = own.find((each) => each === this.find(name) && this.has(each));
      const taken = directive ? this.set(directive, [value], { inFile: false }) : refused('it has no such directive');
      if (!taken.ok) errors.push(`Module ${line[0]} failed to load: ${name}: ${taken.error}`);
    }
    const error = errors[0] ?? module.conflictOf?.((name) => this.find(name)?.setting.field(), null) ?? null;
    if (error === null) return null;
    this.modules.pop();
    this.restore(
      own.map((directive) => ({ directive })),
      before,
    );
    for (const { name } of own) this.moduleDefaults.delete(name);
    return error;
  }

  private setModuleDefault({ name, setting, field }: Directive, value: string): string | null {
    const restore = setting.checkpoint();
    const result = setting.set([value], { inFile: true, atStartup: true, isModuleArgument: true });
    this.moduleDefaults.set(name, setting.text());
    if (this.given.has(name)) restore();
    Reflect.set(this, field, setting.field());
    return result.ok ? null : result.error;
  }

  /**
   * Asks the module of a changed directive whether its settings agree. At startup, `changed` is null, and only modules
   * with a given setting are asked, because asking loads the module's code.
   */
  moduleConflict(changed: string | null): string | null {
    const isChanged = (name: string): boolean => (changed === null ? this.given.has(name) : name === changed);
    for (const { settings = [], conflictOf } of this.builtinModules) {
      if (!settings.some(([name]) => isChanged(name))) continue;
      const conflict = conflictOf?.((name) => this.find(name)?.setting.field(), changed);
      if (conflict) return conflict;
    }
    return null;
  }

  /** Returns the log message for a directive that only other profiles have, or whose module is off. */
  describeForeign({ name, profiles, module }: Directive): string {
    if (module !== null && profiles.includes(this.compat)) return describeModuleOff(`The directive '${name}'`, module);
    return describeOtherProfile(`The directive '${name}'`, profiles, this.profile);
  }

  /** Registers the hook that runs when a directive with this `act` changes. */
  onAct(act: Act, hook: ConfigHook): void {
    this.hooks.set(act, hook);
  }

  /** Adds a listener that receives the names of the changed directives after each successful CONFIG SET. */
  onChange(listener: (names: readonly string[]) => void): void {
    this.listeners.push(listener);
  }

  find(name: string): Directive | undefined {
    return this.directives.get(name.toLowerCase());
  }

  /** Returns true if the directive's value must be redacted in logs. */
  isSecret(name: string): boolean {
    return this.find(name)?.secret ?? false;
  }

  /** Returns all directive names, including aliases. */
  names(): Iterable<string> {
    return this.directives.keys();
  }

  /** Yields each directive once, skipping aliases. */
  *all(): Generator<Directive> {
    for (const [name, directive] of this.directives) if (directive.row[0] === name) yield directive;
  }

  /** Sets a directive's value and updates the corresponding field. */
  set(directive: Directive, args: readonly string[], context: SetContext): SetResult {
    const [name] = directive.row;
    const taken = directive.setting.set(args, context.atStartup ? context : { ...context, profile: this.profile });
    Reflect.set(this, directive.field, directive.setting.field());
    if (!taken.ok) return taken;
    const refusal = refusalOf(name, this);
    if (refusal !== null) return refused(refusal);
    if (context.atStartup) this.given.set(name, args);
    return name === 'compat' && taken.changed ? this.applyProfile() : taken;
  }

  /** Replaces the directives that depend on the profile. Those that were already given a value keep it. */
  private applyProfile(): SetResult {
    for (const fresh of makeProfileDirectives(this.compat, this.workingDir)) {
      for (const [name, { row }] of this.directives)
        if (row[0] === fresh.name) this.directives.set(name, { ...fresh, name });
      const args = this.given.get(fresh.name);
      const taken = args === undefined ? null : fresh.setting.set(args, { inFile: true, atStartup: true });
      if (taken?.ok === false) return refused(`'${fresh.name}' is invalid in this profile: ${taken.error}`);
      Reflect.set(this, fresh.field, fresh.setting.field());
    }
    return { ok: true, changed: true };
  }

  /** Returns the name-value pairs for CONFIG GET. A name without wildcards is echoed as the client spelled it. */
  show(patterns: readonly string[]): [name: string, value: string][] {
    const found = new Map<string, [string, string]>();
    for (const raw of patterns) {
      const pattern = cText(raw);
      const isPattern = pattern.includes('*') || pattern.includes('?') || pattern.includes('[');
      const exact = isPattern ? undefined : this.find(raw);
      const key = pattern.toLowerCase();
      if (exact !== undefined && (this.has(exact) || key === READ_BY_VALKEY_CLI) && !found.has(key))
        found.set(key, [pattern, exact.setting.text()]);
      if (isPattern) this.showMatching(key, found);
    }
    const pairs = [...found.values()];
    return this.profile.sortsConfig ? pairs.sort(([a], [b]) => (a < b ? -1 : 1)) : pairs;
  }

  private showMatching(pattern: string, found: Map<string, [string, string]>): void {
    const glob = new Glob(Buffer.from(pattern, 'latin1'));
    for (const [name, directive] of this.directives)
      if (!directive.hidden && this.has(directive) && !found.has(name) && glob.matches(Buffer.from(name)))
        found.set(name, [name, directive.setting.text()]);
  }

  /** Implements `CONFIG SET name value [name value …]`. `texts` holds the alternating names and values. */
  change(texts: readonly string[], rights: ChangeRights): Change {
    const pairs = this.pairsOf(texts, rights);
    if (!Array.isArray(pairs)) return pairs;
    const log: string[] = [];
    const before = pairs.map(({ directive }) => directive.setting.checkpoint());
    const acts = new Map<Act, Directive>();
    const changed: string[] = [];
    for (const { directive, value } of pairs) {
      const taken = this.set(directive, directive.severalArgs ? splitAtSpaces(value) : [value], { inFile: false });
      if (!taken.ok) {
        this.restore(pairs, before);
        return failed(directive.name, taken.error, log);
      }
      if (taken.note !== undefined) log.push(taken.note);
      if (!taken.changed) continue;
      changed.push(directive.row[0]);
      if (directive.act !== '' && !acts.has(directive.act)) acts.set(directive.act, directive);
    }
    for (const name of changed) {
      const wrong =
        busProtectionConflict(this, name) ??
        checkAnnounced(name, this) ??
        durabilityConflict(this, name) ??
        this.moduleConflict(name);
      if (wrong === null) continue;
      this.restore(pairs, before);
      return failed(name, wrong, log);
    }
    const refusal = this.act(acts, log);
    if (refusal === null) {
      for (const listener of this.listeners) listener(changed);
      return { ok: true, changed, log };
    }
    this.restore(pairs, before);
    for (const act of acts.keys()) {
      const wrong = this.hooks.get(act)?.() ?? null;
      if (wrong !== null) log.push(`CONFIG SET could not undo its changes: ${wrong}`);
    }
    return refusal;
  }

  private act(acts: ReadonlyMap<Act, Directive>, log: string[]): Refusal | null {
    for (const [act, { name }] of acts) {
      const wrong = this.hooks.get(act)?.() ?? null;
      if (wrong === null) continue;
      const whose = `The value of ${name} could not take effect.`;
      log.push(`CONFIG SET failed. ${whose} Its changes are undone.`);
      return failed(name, wrong, log);
    }
    return null;
  }

  private restore(pairs: readonly Pick<Pair, 'directive'>[], before: readonly (() => void)[]): void {
    for (const back of before) back();
    for (const { directive } of pairs) Reflect.set(this, directive.field, directive.setting.field());
  }

  /** Resolves and validates the directive names of a CONFIG SET. Returns the pairs, or the first error. */
  private pairsOf(texts: readonly string[], rights: ChangeRights): Pair[] | Refusal {
    const pairs: Pair[] = [];
    for (let i = 0; i < texts.length; i += 2) {
      const directive = this.find(texts[i]!);
      const name = cText(texts[i]!);
      if (directive === undefined || !this.has(directive)) {
        const log = directive === undefined ? [] : [this.describeForeign(directive)];
        return refusal(`ERR Unknown option or number of arguments for CONFIG SET - '${name}'`, log);
      }
      if (!directive.live && !rights.isModule) return failed(name, "can't set immutable config", []);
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

/** Splits a value at each space, as CONFIG SET does. Quotes have no special meaning. */
function splitAtSpaces(value: string): string[] {
  return value === '' ? [] : value.split(' ');
}
