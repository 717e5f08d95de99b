/**
 * A set of function libraries, in load order.
 *
 *   RDB files, AOF, replication stream ──▶ Libraries ──▶ RDB files, AOF, FUNCTION DUMP
 *
 * A node's libraries are compiled by its `LibraryCompiler`. Libraries that are read from a file or payload are not
 * compiled until they are added to a node's set. A failed operation returns Redis' error message and changes nothing.
 */
import { type Library, type LibraryCompiler, type LibrarySource, readLibrary } from './library.js';

export class Libraries {
  private byName = new Map<string, Library>();
  /** The total size in bytes of all library names and source code. */
  bytes = 0;

  constructor(private readonly compiler: LibraryCompiler | null = null) {}

  get size(): number {
    return this.byName.size;
  }

  get all(): Iterable<Library> {
    return this.byName.values();
  }

  /** Implements FUNCTION LOAD. Returns the library name or the error. `code` is stored without being copied. */
  load(
    code: Uint8Array,
    policy: 'append' | 'replace',
    source: LibrarySource = 'trusted',
  ): { ok: true; name: string } | { ok: false; why: string } {
    const read = readLibrary(code);
    if (!read.ok) return read;
    const { name } = read.library;
    if (policy === 'append' && this.byName.has(name)) return { ok: false, why: `Library '${name}' already exists` };
    const error = this.take([read.library], source);
    return error === null ? { ok: true, name } : { ok: false, why: error };
  }

  /**
   * Adds all libraries of `others`, or none if one conflicts or fails to load. Returns the error, or null on success.
   */
  join(others: Libraries, policy: 'append' | 'replace', source: LibrarySource = 'trusted'): string | null {
    if (policy === 'append')
      for (const { name } of others.all) if (this.byName.has(name)) return `Library ${name} already exists`;
    return this.take([...others.all], source);
  }

  /**
   * Replaces all libraries with the libraries in `others`. Returns null on success. On failure, returns the error and
   * changes nothing.
   */
  adopt(others: Libraries, source: LibrarySource = 'trusted'): string | null {
    const added = [...others.all];
    const error = this.compiler?.compile(added, new Set(this.all), source) ?? null;
    if (error !== null) return error;
    this.clear();
    for (const library of added) this.put(library);
    return null;
  }

  private take(added: readonly Library[], source: LibrarySource): string | null {
    const replaced = new Set(added.flatMap(({ name }) => this.byName.get(name) ?? []));
    const error = this.compiler?.compile(added, replaced, source) ?? null;
    if (error === null) for (const library of added) this.put(library);
    return error;
  }

  private put(library: Library): void {
    this.delete(library.name);
    this.byName.set(library.name, library);
    this.bytes += bytesOf(library);
  }

  /** Deletes a library. Returns false if no library has this name. */
  delete(name: string): boolean {
    const library = this.byName.get(name);
    if (library === undefined) return false;
    this.bytes -= bytesOf(library);
    this.compiler?.drop(library);
    return this.byName.delete(name);
  }

  clear(): void {
    for (const name of [...this.byName.keys()]) this.delete(name);
  }
}

function bytesOf({ name, code }: Library): number {
  return name.length + code.length;
}
