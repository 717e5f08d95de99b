/**
 * Compiles and evaluates the parts of a bundle on demand (scripts/build-parts.mjs).
 *
 * Each part is a function that follows a line `//@part NAME LINE HASH`. The text of all parts stays in memory, so a
 * part still loads after an upgrade, after a test has mocked `fs`, and after Jest has torn down its sandbox.
 *
 * V8 compiles a function on its first call, and a code cache holds only compiled functions. The cache is therefore
 * written at the end of the first few runs. No timer writes it, because that would stall clients.
 *
 * A run may be killed, or last too long to write the cache. The first run therefore leaves an empty file, and a run
 * that finds this file writes the cache as soon as its server has started. That delays it by about 25 ms, which would
 * be wasted in the only run of a container or a CI job.
 *
 * A V8 startup snapshot is no faster than this cache. A part for each group of commands would save only 1 ms.
 */
import fs, { existsSync, readFileSync, statSync } from 'node:fs';
import { join, sep } from 'node:path';
import { pathToFileURL } from 'node:url';
import { cachedDataVersionTag } from 'node:v8';
import { Script } from 'node:vm';
import { crc32 } from 'node:zlib';
import { HAS_PERMISSION_MODEL } from '../permissions.js';
import { CodeCache, cacheDirectory } from './code-cache.js';
import type { BundleLoader, RunStage } from './api.js';

/** It starts with a rare character, which makes the search ten times as fast. */
const MARKER = '@part ';
/** More generations would collect rarely used functions, and each function in the cache slows every start. */
const LAST_GENERATION = 3;
const NOT_CACHED = -1;
/** The synchronous functions of `fs` when sextet was loaded. The cache calls many of them, some through others. */
const FS_FUNCTIONS = Object.keys(fs)
  .filter((name) => name.endsWith('Sync') && name !== 'closeSync') // graceful-fs wraps it in many applications
  .map((name) => ({ name, original: Reflect.get(fs, name) }));

interface Part {
  readonly source: string;
  readonly line: number;
  /** Identifies the source. V8 itself accepts a cache for any source of the same length. */
  readonly hash: string;
}

interface CompiledPart {
  readonly script: Script;
  readonly key: string;
  generation: number;
  /** True if this process has created the part's empty cache file. */
  isReserved?: boolean;
}

export class Bundle {
  private readonly parts = new Map<string, Part>();
  private readonly compiled = new Map<string, CompiledPart>();
  private readonly cache = openCache();
  /** Identifies V8's version and flags. */
  private readonly versionTag = this.cache === null ? 0 : cachedDataVersionTag();
  private readonly modifiedAt: number;
  private readonly hasLostBytecode: () => boolean;
  private savesAtExit = false;

  constructor(
    private readonly name: string,
    private readonly path: string,
  ) {
    this.modifiedAt = statSync(path).mtimeMs;
    this.hasLostBytecode = this.cache === null ? () => false : watchBytecode(`${path} ${this.modifiedAt}`);
    const file = readFileSync(path);
    const text = file.toString('latin1'); // outside the heap; slices are not copies
    for (let at = file.indexOf(MARKER); at >= 0; ) {
      const start = file.indexOf('\n', at + 1) + 1;
      const [part = '', line, hash] = text.slice(at + MARKER.length, start).split(/\s/);
      at = file.indexOf(MARKER, start);
      const end = at < 0 ? file.length : at;
      const checksum = this.cache === null ? 0 : crc32(file.subarray(start, end)); // notices a patched file
      this.parts.set(part, { source: text.slice(start, end), line: Number(line), hash: `${hash}-${checksum}` });
    }
  }

  /** Returns false if the file has been replaced since it was read. */
  isCurrent(): boolean {
    return statSync(this.path).mtimeMs === this.modifiedAt;
  }

  /** Returns the exports of a new instance. Instances share compiled code, but no variables. */
  instantiate(builtin: BundleLoader['builtin'], callersGlobal: typeof globalThis): unknown {
    const { path } = this;
    const module = { exports: {} };
    const loaded = new Map<string, unknown>();
    const loader: BundleLoader = {
      get url() {
        return pathToFileURL(path).href;
      },
      builtin,
      load: (part) => {
        if (!loaded.has(part))
          loaded.set(part, this.scriptOf(part).runInThisContext()(builtin, module, loader, callersGlobal));
        return loaded.get(part);
      },
      save: (stage) => this.save(stage),
    };
    loader.load('core');
    return module.exports;
  }

  private scriptOf(part: string): Script {
    const compiled = this.compiled.get(part) ?? this.compile(part);
    this.compiled.set(part, compiled);
    return compiled.script;
  }

  private compile(part: string): CompiledPart {
    const { source, line, hash } = this.parts.get(part)!;
    const runtime = [process.version, process.platform, process.arch, this.versionTag];
    const key = [this.name, part, hash, ...runtime].join('-');
    const cached = this.cache !== null && this.hasRealFiles() ? this.cache.read(key) : null;
    const script = new Script(source, {
      // The cache records the file name, so the name must not depend on where the package is installed.
      filename: `sextet/dist/${this.name}.cjs`,
      lineOffset: line,
      ...(cached && { cachedData: cached.data }),
    });
    return { script, key, generation: cached && !script.cachedDataRejected ? cached.generation : NOT_CACHED };
  }

  private save(stage: RunStage): void {
    // A forced garbage collection sets a flag, and V8 would reject the data in a process without that flag.
    if (this.cache === null || cachedDataVersionTag() !== this.versionTag) return;
    if (!this.savesAtExit) process.once('exit', () => this.save('finished'));
    this.savesAtExit = true;
    for (const part of this.compiled.values()) {
      if (part.generation >= (stage === 'started' ? 0 : LAST_GENERATION)) continue;
      if (!this.hasRealFiles() || this.hasLostBytecode()) return;
      if (stage === 'started') part.isReserved ??= this.cache.reserve(part.key);
      if (stage === 'started' && part.isReserved) continue;
      part.generation = stage === 'started' ? 0 : Math.max(1, part.generation + 1);
      this.cache.write(part.key, part.generation, () => part.script.createCachedData());
      if (stage === 'finished') part.generation = LAST_GENERATION; // one extension per process
    }
  }

  /** False while a test spies on `fs` or has replaced the file system. The test would notice the cache. */
  private hasRealFiles(): boolean {
    return FS_FUNCTIONS.every(({ name, original }) => Reflect.get(fs, name) === original) && existsSync(this.path);
  }
}

/**
 * Bun has no V8, and Deno would ask for permissions. Node 22 has `crc32` only since 22.2. A process under Node's
 * permission model must not write code that unrestricted processes will run.
 */
function openCache(): CodeCache | null {
  if (HAS_PERMISSION_MODEL) return null;
  if (process.versions.bun !== undefined || process.versions.deno !== undefined || crc32 === undefined) return null;
  const dir = cacheDirectory(process.env, process.platform);
  return dir === null || isInMissingHome(dir) ? null : new CodeCache(dir);
}

/** A home directory such as /nonexistent is missing on purpose, although root could create it. */
function isInMissingHome(dir: string): boolean {
  const { HOME } = process.env;
  return !!HOME && dir.startsWith(join(HOME, sep)) && !existsSync(HOME);
}

/**
 * V8 discards the bytecode of functions that have not run for a while, so the cache of a long run would lack the
 * code that a start needs. The returned function detects that from a function that ran before all of that code.
 * Scripts with equal source share their bytecode, so without `id` a later bundle would compile this probe again.
 */
function watchBytecode(id: string): () => boolean {
  const script = new Script(`(function probe() { return [0]; })(${JSON.stringify(id)})`);
  script.runInThisContext();
  const { length } = script.createCachedData();
  return () => script.createCachedData().length < length;
}
