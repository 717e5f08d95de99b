/** Runs the built-in modules of one node: starts each when it is needed, and gives it its context. */
import type { ByteLink, LinkEvents } from '../base/host.js';
import { describeModuleOff, loadedModules, type ModuleName, MODULES } from '../base/modules.js';
import { displayText } from '../base/text.js';
import { type KeyListener, replaceListener } from '../keyspace/key-feed.js';
import { definitionsOf, moduleOfAux } from '../modules/definitions.js';
import type { InfoSection, ModuleContext, ModuleInstance } from '../modules/module.js';
import type { KeyWriter } from '../persistence/key-writer.js';
import type { AuxRecord } from '../persistence/module-aux.js';
import { unsupportedWarnings } from './config/unsupported.js';
import { logModules, moduleRefusal } from './modules.js';
import type { Node } from './node.js';

const SLICE_MS = 1;

export class RunningModules {
  private readonly instances = new Map<ModuleName, ModuleInstance>();
  private readonly listeners = new Map<ModuleName, KeyListener>();
  /** The modules that have a slice of work scheduled. */
  private readonly working = new Set<ModuleName>();

  private isAlone = false;
  /** True while the modules have not been told that this node has joined a cluster. They answer no shard meanwhile. */
  isJoining = false;

  /** The modules whose work waits for a suspended script or transaction. */
  private readonly deferred = new Set<ModuleName>();

  constructor(private readonly node: Node) {
    node.engine.moduleInstance = (name) => this.instance(name);
    node.config.onChange(() => {
      for (const instance of this.instances.values()) instance.settingsChanged?.();
    });
  }

  /** Starts the modules that `loadmodule` names. A module that is part of the profile waits for its first use. */
  start(): void {
    const { modules, engine } = this.node;
    logModules(modules, engine, (level, text) => this.node.log(level, text));
    for (const { module, path } of modules) if (path !== '') this.instance(module);
    this.clusterChanged();
  }

  /**
   * Implements MODULE LOAD, with the arguments of a `loadmodule` line. The node is then as if it had started with that
   * line. Returns a line for the log if it fails, or null.
   */
  load(line: readonly string[], values: ReadonlyMap<string, string>): string | null {
    const { config, modules, table, access, clients } = this.node;
    const refusal = moduleRefusal([...config.modules, line], config.builtinModules);
    if (refusal !== null) return refusal[0]!;
    const loaded = loadedModules([line])[0]!;
    const module = config.builtinModules.find(({ name }) => name === loaded.module);
    if (module === undefined) return 'This program has no modules';
    const error = config.addModule(module, line, values);
    if (error !== null) return error;
    modules.push(loaded);
    table.showModules(modules.map((each) => each.module));
    for (const [from, to] of config.renamedCommands)
      if (table.byName(Buffer.from(from, 'latin1'))?.module === module.name)
        table.rename(Buffer.from(from, 'latin1'), Buffer.from(to, 'latin1'));
    access.refreshCommands();
    clients.updateAccess();
    this.node.log('notice', `Module '${MODULES[module.name].name}' loaded from ${displayText(loaded.path)}`);
    // A module that has kept data while it was off is already running, with other settings.
    this.instance(module.name).settingsChanged?.();
    return null;
  }

  private instance(name: ModuleName): ModuleInstance {
    return this.instances.get(name) ?? this.startModule(name);
  }

  private startModule(name: ModuleName): ModuleInstance {
    const module = this.node.config.builtinModules.find((each) => each.name === name);
    const instance = module?.start?.(this.contextOf(name)) ?? {};
    this.instances.set(name, instance);
    return instance;
  }

  private contextOf(name: ModuleName): ModuleContext {
    const { engine, host, config, clock, modules } = this.node;
    return {
      engine,
      host,
      node: this.node,
      get isOn() {
        return modules.some(({ module }) => module === name) || MODULES[name].partOf === engine.profile.name;
      },
      get args() {
        return modules.find(({ module }) => module === name)?.args ?? [];
      },
      hasHeap: (bytes) => host.process.heap?.canAllocate(bytes) ?? true,
      wallMs: () => clock.at(host.monotonicMs()),
      log: (level, text) => this.node.log(level, text),
      setting: (setting) => config.find(setting)!.setting.field() as number | string,
      settingText: (setting) => config.find(setting)!.setting.text(),
      changeSetting: (setting, value) => {
        const warned = unsupportedWarnings(config);
        const change = config.change([setting, value], { isLocal: false, isLoading: false, isModule: true });
        for (const line of unsupportedWarnings(config)) if (!warned.includes(line)) this.warn(line);
        return change.ok ? null : change.error;
      },
      listen: (listener) => this.listen(name, listener),
      requestWork: () => this.requestWork(name),
      keyPermission(request, session, database) {
        if (session.isUnrestricted) return null;
        const selectors = session.node.acl.selectorsAllowing(request, session, database);
        if (selectors.some(({ readsAllKeys }) => readsAllKeys)) return null;
        return (bytes, offset, length) => selectors.some((selector) => selector.readsKey(bytes, offset, length));
      },
      library(library) {
        if (host.library === undefined) throw new Error(`this host cannot load ${library}`);
        return host.library(library);
      },
    };
  }

  private listen(name: ModuleName, listener: KeyListener | null): void {
    replaceListener(this.node.engine, this.listeners.get(name) ?? null, listener);
    if (listener === null) this.listeners.delete(name);
    else this.listeners.set(name, listener);
  }

  private requestWork(name: ModuleName): void {
    const { host } = this.node;
    if (this.working.has(name)) return;
    this.working.add(name);
    host.endOfIteration(() => {
      this.working.delete(name);
      if (this.node.migration.isExecSuspended) return void this.deferred.add(name);
      const deadline = host.monotonicMs() + SLICE_MS;
      if (this.instances.get(name)?.work?.(() => host.monotonicMs() > deadline)) this.requestWork(name);
    });
  }

  /** Called after each step of the cluster core. */
  clusterChanged(): void {
    const wasAlone = this.isAlone;
    this.isAlone = this.node.membership?.cluster.view.table.size === 1;
    if (wasAlone && !this.isAlone) this.isJoining = true;
    this.finishJoining();
  }

  /** Waits for a load, which may still bring the state of another cluster, and for the end of an atomic step. */
  private finishJoining(): void {
    if (!this.isJoining) return;
    const { loading, scripting, migration, engine, isReplica } = this.node;
    if (loading.progress !== null || scripting.busyReply !== null || migration.isExecSuspended) return;
    this.isJoining = false;
    if (isReplica) return;
    const deleted = [...this.instances.values()].filter((instance) => instance.joinedCluster?.());
    if (deleted.length > 0 && engine.size === 0) this.node.storage.saving.flushed();
  }

  /**
   * Runs CLUSTER RESET. The files are replaced too, or else a restart would bring the former cluster's state into the
   * next one. A replica is emptied without a command in its AOF.
   */
  resetCluster<T extends { readonly ok: boolean }>(reset: () => T): T {
    const { storage, isReplica } = this.node;
    const hadState = this.auxRecords().length > 0;
    const reply = reset();
    if (!reply.ok) return reply;
    for (const instance of this.instances.values()) instance.leftCluster?.();
    if (hadState) storage.saving.flushed();
    if (hadState && isReplica && this.node.config.appendonly) storage.aof.rewriting.request(true);
    return reply;
  }

  tick(): void {
    for (const name of this.deferred) this.requestWork(name);
    this.deferred.clear();
    this.finishJoining();
    for (const instance of this.instances.values()) {
      instance.shards?.tick();
      instance.tick?.();
    }
  }

  /** Offers the modules a connection to the bus port. Returns null if its first byte belongs to none of them. */
  divertLink(firstByte: number, link: ByteLink): LinkEvents | null {
    let events: LinkEvents | null = null;
    for (const { shards } of this.instances.values()) events ??= shards?.accept(firstByte, link) ?? null;
    return events;
  }

  /** The state of the modules outside keys. */
  auxRecords(): AuxRecord[] {
    return [...this.instances.values()].flatMap((instance) => instance.saveAux?.() ?? []);
  }

  saveAux(writer: KeyWriter): void {
    const records = this.auxRecords();
    if (records.length === 0) return;
    const definitions = () => definitionsOf(this.node.config.builtinModules, records, this.warn, true);
    writer.moduleAux(records, () => definitions().flatMap(({ create }) => create));
  }

  /** Returns false if a part of the record was skipped. */
  loadAux(record: AuxRecord): boolean {
    const { config, modules } = this.node;
    const { name } = moduleOfAux(config.builtinModules, record.name)!;
    const skipped: string[] = [];
    const count = this.instance(name).loadAux?.(record, (message) => void skipped.push(message)) ?? 0;
    for (const message of skipped) this.warn(message);
    if (count > 0 && !modules.some(({ module }) => module === name))
      this.warn(describeModuleOff(`Using the data of type ${record.name}`, name));
    return skipped.length === 0;
  }

  private readonly warn = (text: string): void => this.node.log('warning', text);

  memoryBytes(): number {
    let bytes = 0;
    if (this.instances.size > 0) for (const instance of this.instances.values()) bytes += instance.memoryBytes?.() ?? 0;
    return bytes;
  }

  /** The INFO sections that `names` selects, by their title or their module's name. Null selects all. */
  infoSections(names: readonly string[] | null): InfoSection[] {
    return this.node.modules.flatMap(({ module }) => {
      const prefix = MODULES[module].name.toLowerCase();
      if (names !== null && !names.some((name) => name.startsWith(prefix))) return [];
      const sections = this.instances.get(module)?.info?.() ?? [];
      return sections.filter(
        ([title]) => names === null || names.includes(prefix) || names.includes(title.toLowerCase()),
      );
    });
  }
}
