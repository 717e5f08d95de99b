/**
 * Compiles function libraries and holds the registered functions for FCALL.
 *
 *   FUNCTION LOAD, RDB, primary ─▶ Libraries (source code) ─▶ compile ─▶ run once ─▶ registered functions
 *
 * A batch of libraries loads atomically: if one fails to compile or reuses a function name, nothing changes. While a
 * library loads, it can call `redis.register_function` and `redis.log`, but no commands.
 *
 * Libraries keep state in their local variables, so the Lua instance is replaced only if it is broken or has no library
 * left. If the instance cannot be created, libraries from a file or a primary stay pending. Pending libraries are saved
 * and replicated as usual, and their code is run when a command needs their functions.
 */
import type { Library, LibraryCompiler, LibrarySource } from '../../persistence/functions/library.js';
import type { SliceResult } from '../../scripting/interpreter.js';
import { Registration, type Registered } from '../../scripting/registration.js';
import type { Program } from '../../scripting/script-cache.js';
import type { Node } from '../node.js';
import type { Calls, RunContext } from './calls.js';
import { causeOfBreak, type Engine, LARGE_BYTES, makeEngine, noteRelease, reportedBytes } from './engine.js';
import { acceptsKeyLocking } from './key-locks.js';
import { NodeScriptApi } from './script-api.js';

/** Compiling leaves about as much garbage as code. Loads are rare, so they collect earlier than calls do. */
const LOAD_GARBAGE_BYTES = 1024 * 1024;
const CHUNK_NAME = '@user_function';
/**
 * Time limits for loading one library. A library from a file or the primary has no limit, because it has already been
 * accepted once and must not be lost on a slower machine. The FUNCTION RESTORE limit is generous for the same reason,
 * but finite so that a client cannot hang the server.
 */
const LOAD_LIMIT_MS: Readonly<Record<LibrarySource, number>> = {
  'function-load': 500,
  'function-restore': 10_000,
  trusted: Number.POSITIVE_INFINITY,
};
/** The least number of ticks between two searches for unused memory. */
const MIN_PAUSE_TICKS = 10;
const LF = 10;

export interface NamedFunction extends Program, Omit<Registered, 'chunk'> {
  readonly library: Library;
}

interface FunctionEngine extends Engine {
  readonly registration: Registration;
}

export class Functions implements LibraryCompiler {
  private engineOrNone: FunctionEngine | null = null;
  /** The registered functions, keyed by lower-case name. */
  private readonly byName = new Map<string, NamedFunction>();
  private readonly byLibrary = new Map<Library, readonly NamedFunction[]>();
  /** Libraries that are stored, but whose code has not run in the current Lua instance. */
  private readonly pending = new Set<Library>();
  /** True if Lua has run, or a library was deleted, since the last search for unused memory. */
  private mayHaveGarbage = false;
  private pauseTicks = 0;

  constructor(
    private readonly node: Node,
    private readonly calls: Calls,
    private readonly context: () => RunContext,
  ) {}

  get count(): number {
    return this.byName.size;
  }

  find(name: string): NamedFunction | null {
    return this.byName.get(name.toLowerCase()) ?? null;
  }

  /** Returns a library's functions in registration order. */
  of(library: Library): readonly NamedFunction[] {
    return this.byLibrary.get(library) ?? [];
  }

  /** Loads the pending libraries into Lua. Returns null on success, or an error message. */
  loadPending(): string | null {
    if (this.pending.size === 0) return null;
    const engine = this.engine();
    if (typeof engine === 'string') return engine;
    const error = this.loadAll(engine, [...this.pending], new Set(), 'trusted');
    if (error === null) this.pending.clear();
    return error;
  }

  // ── LibraryCompiler ───────────────────────────────────────────────────────

  compile(added: readonly Library[], replaced: ReadonlySet<Library>, source: LibrarySource): string | null {
    if (added.length === 0) return null;
    // Load the pending libraries first, so that new function names can be checked against theirs.
    const engine = this.loadPending() ?? this.engine();
    if (typeof engine !== 'string') {
      const error = this.loadAll(engine, added, replaced, source);
      this.loadPending(); // If a library broke the Lua instance, reload the other libraries.
      return error;
    }
    if (source !== 'trusted') return engine;
    this.node.log('warning', `Function libraries were stored, but cannot be called yet. ${engine}`);
    for (const library of added) this.pending.add(library);
    return null;
  }

  /** Loads the `added` libraries atomically. Returns null on success, or an error message if nothing was loaded. */
  private loadAll(
    engine: FunctionEngine,
    added: readonly Library[],
    replaced: ReadonlySet<Library>,
    source: LibrarySource,
  ): string | null {
    const loaded = new Map<Library, NamedFunction[]>();
    const names = new Set<string>();
    // A stored library must still load after the REST endpoint has been switched off, and on a replica without one.
    engine.registration.hasKeyLocking = source === 'trusted' || acceptsKeyLocking(this.node.config);
    let error: string | null = null;
    for (const library of added) {
      const found = this.run(engine, library, LOAD_LIMIT_MS[source]);
      if (typeof found !== 'string') loaded.set(library, found);
      error = typeof found === 'string' ? found : this.claimNames(found, names, replaced);
      if (error !== null) break;
    }
    for (const [library, functions] of loaded) {
      if (error === null) this.add(library, functions);
      else for (const { chunk } of functions) engine.interpreter.forget(chunk);
    }
    if (engine.lua.isBroken) this.discardEngine();
    else engine.lua.collectGarbage(LOAD_GARBAGE_BYTES);
    return error;
  }

  /**
   * Adds the function names to `names`. Returns an error if a name is already in that set, or belongs to a library that
   * is not being replaced.
   */
  private claimNames(
    functions: readonly NamedFunction[],
    names: Set<string>,
    replaced: ReadonlySet<Library>,
  ): string | null {
    for (const { name } of functions) {
      const other = this.find(name);
      if (names.has(name.toLowerCase()) || (other !== null && !replaced.has(other.library)))
        return `Function ${name} already exists`;
      names.add(name.toLowerCase());
    }
    return null;
  }

  private add(library: Library, functions: readonly NamedFunction[]): void {
    this.byLibrary.set(library, functions);
    for (const each of functions) this.byName.set(each.name.toLowerCase(), each);
  }

  drop(library: Library): void {
    for (const each of this.of(library)) {
      // The replacement library may already have registered this name, in which case the entry must stay.
      if (this.find(each.name) === each) this.byName.delete(each.name.toLowerCase());
      this.engineOrNone?.interpreter.forget(each.chunk);
    }
    this.byLibrary.delete(library);
    this.pending.delete(library);
    this.engineOrNone?.lua.expectGarbage();
    this.mayHaveGarbage = true;
  }

  /** Runs a library's code once. Returns the functions that it registered, or an error message. */
  private run(engine: FunctionEngine, library: Library, limitMs: number): NamedFunction[] | string {
    const { interpreter, registration } = engine;
    const { code } = library;
    const chunk = interpreter.compile(code.subarray(code.indexOf(LF)), CHUNK_NAME);
    if (typeof chunk === 'string') return `Error compiling function: ${chunk}`;
    const failure = interpreter.begin(chunk, this.node.host.workMs(), () => interpreter.limitNames(true));
    interpreter.forget(chunk); // Safe, because the Lua thread's stack now references the chunk.
    if (failure !== null) return `Error registering functions: ERR ${failure}`;
    registration.isOpen = true;
    const pass = this.resumeSafely(engine, limitMs);
    registration.isOpen = false;
    const { found, nameError } = registration.take();
    if (typeof pass === 'string') return `Error registering functions: ${pass}`;
    interpreter.limitNames(false);
    if (pass.kind === 'finished' && found.length > 0 && nameError === null)
      return found.map((each) => ({ ...each, library }));
    for (const each of found) interpreter.forget(each.chunk);
    if (pass.kind === 'finished') return nameError ?? 'No functions registered';
    if (pass.kind === 'suspended') interpreter.drop();
    return `Error registering functions: ${pass.kind === 'suspended' ? 'ERR FUNCTION LOAD timeout' : pass.error.text}`;
  }

  /**
   * Runs the library's code for up to `limitMs` of CPU time, so that a busy or suspended machine does not fail it.
   * Returns an error message if the code left the Lua instance unusable.
   */
  private resumeSafely(engine: Engine, limitMs: number): SliceResult | string {
    const { interpreter } = engine;
    const untilCpuMs = interpreter.cpuMs() + limitMs;
    try {
      for (let leftMs = limitMs; ; ) {
        const result = interpreter.resume(leftMs, 0);
        leftMs = untilCpuMs - interpreter.cpuMs();
        if (result.kind !== 'suspended' || leftMs <= 0) return result;
      }
    } catch (thrown) {
      const cause = causeOfBreak(engine, thrown);
      if (cause === null) throw thrown;
      return cause;
    }
  }

  // ── the engine ────────────────────────────────────────────────────────────

  /** Returns the engine for functions, creating it on first use. Returns an error message if creation fails. */
  engine(): FunctionEngine | string {
    this.engineOrNone?.lua.collectGarbage(); // frees deleted libraries
    this.mayHaveGarbage = true;
    if (this.engineOrNone !== null) return this.engineOrNone;
    const api = new NodeScriptApi(this.node, this.calls, this.context);
    const engine = makeEngine(this.node, api, 'functions', ({ lua, interpreter, library }) => {
      const registration = new Registration(lua, this.node.profile);
      interpreter.offerWhileLoading((state) =>
        library.pushForLoading(state, (thread) => registration.register(thread)),
      );
      return { registration };
    });
    if (typeof engine !== 'string') this.engineOrNone = engine;
    return engine;
  }

  /** Replaces a broken Lua instance. The code of all libraries runs again, which resets their local variables. */
  replaceEngine(): void {
    this.discardEngine();
    this.loadPending();
  }

  private discardEngine(): void {
    if (this.byLibrary.size > 0)
      this.node.log('warning', 'The Lua interpreter for functions was reset. All libraries will be loaded again.');
    for (const library of this.byLibrary.keys()) this.pending.add(library);
    this.byLibrary.clear();
    this.byName.clear();
    noteRelease(this.node, this.engineOrNone?.lua.heldBytes);
    this.engineOrNone = null;
  }

  releaseIfUnused(): void {
    if (this.engineOrNone !== null && this.byLibrary.size === 0) this.discardEngine();
  }

  /** Called ten times a second while no script runs. */
  tick(): void {
    this.releaseIfUnused();
    if (this.engineOrNone === null) return;
    if (this.pauseTicks > 0) this.pauseTicks--;
    else if (this.mayHaveGarbage) this.releaseMemory(this.engineOrNone);
  }

  private releaseMemory({ lua, interpreter }: Engine): void {
    const { heldBytes } = lua;
    this.mayHaveGarbage = false;
    if (heldBytes < LARGE_BYTES) return;
    const startCpuMs = interpreter.cpuMs();
    interpreter.drop(); // The thread still refers to the last result.
    lua.collectAll();
    const isMostlyFree = lua.usedBytes * 2 < heldBytes;
    if (isMostlyFree) {
      lua.releaseFreeMemory();
      noteRelease(this.node, heldBytes);
    }
    // This work takes at most 10% of the time, or 1% while a library really needs the memory.
    this.pauseTicks = Math.max(MIN_PAUSE_TICKS, (interpreter.cpuMs() - startCpuMs) / (isMostlyFree ? 10 : 1));
  }

  get usedBytes(): number {
    return reportedBytes(this.engineOrNone);
  }
}
