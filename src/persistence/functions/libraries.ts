/**
 * The libraries of functions that a server keeps, in the order in which they came.
 *
 *   files, snapshots, the stream of a primary ──▶ Libraries ──▶ files, snapshots, FUNCTION DUMP
 *
 * Those of a node are run by its `LibraryMaker`; those of a file or a payload are texts until a node takes them. A
 * failure is a text in Redis' words, and then nothing has changed.
 */
import { type Library, type LibraryMaker, type LibrarySource, readLibrary } from './library.js';

export class Libraries {
  private byName = new Map<string, Library>();
  /** Memory of all libraries: bytes of names and code. */
  bytes = 0;

  constructor(private readonly maker: LibraryMaker | null = null) {}

  get size(): number {
    return this.byName.size;
  }

  get all(): Iterable<Library> {
    return this.byName.values();
  }

  /** FUNCTION LOAD: the name of the library, or why it was refused. `code` is kept as it is. */
  load(
    code: Uint8Array,
    policy: 'append' | 'replace',
    source: LibrarySource = 'trusted',
  ): { ok: true; name: string } | { ok: false; why: string } {
    const read = readLibrary(code);
    if (!read.ok) return read;
    const { name } = read.library;
    if (policy === 'append' && this.byName.has(name)) return { ok: false, why: `Library '${name}' already exists` };
    const wrong = this.take([read.library], source);
    return wrong === null ? { ok: true, name } : { ok: false, why: wrong };
  }

  /** Adds the libraries of others: all, or none if one exists already and may not be replaced. Null, or why not. */
  join(others: Libraries, policy: 'append' | 'replace', source: LibrarySource = 'trusted'): string | null {
    if (policy === 'append')
      for (const { name } of others.all) if (this.byName.has(name)) return `Library ${name} already exists`;
    return this.take([...others.all], source);
  }

  /** Replaces all libraries by those of others. Null, or what is wrong with them: then nothing has changed. */
  adopt(others: Libraries, source: LibrarySource = 'trusted'): string | null {
    const added = [...others.all];
    const wrong = this.maker?.make(added, new Set(this.all), source) ?? null;
    if (wrong !== null) return wrong;
    this.clear();
    for (const library of added) this.put(library);
    return null;
  }

  private take(added: readonly Library[], source: LibrarySource): string | null {
    const replaced = new Set(added.flatMap(({ name }) => this.byName.get(name) ?? []));
    const wrong = this.maker?.make(added, replaced, source) ?? null;
    if (wrong === null) for (const library of added) this.put(library);
    return wrong;
  }

  private put(library: Library): void {
    this.delete(library.name);
    this.byName.set(library.name, library);
    this.bytes += bytesOf(library);
  }

  /** False where there is none of this name. */
  delete(name: string): boolean {
    const library = this.byName.get(name);
    if (library === undefined) return false;
    this.bytes -= bytesOf(library);
    this.maker?.drop(library);
    return this.byName.delete(name);
  }

  clear(): void {
    for (const name of [...this.byName.keys()]) this.delete(name);
  }
}

function bytesOf({ name, code }: Library): number {
  return name.length + code.length;
}
