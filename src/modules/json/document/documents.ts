/**
 * The JSON documents of one server: creates and connects the parts that work on them. The parts hold no documents; the
 * arena does.
 *
 *   slots.ts ◀─ arrays.ts ◀─ objects.ts ◀─ trees.ts       the representation
 *   scanner.ts, parser.ts, serializer.ts                  text ◀─▶ values
 *   path-parser.ts ─▶ path.ts ─▶ query.ts ─▶ matches.ts   paths
 */
import type { CompileRegex } from '../../../base/host.js';
import { Slice } from '../../../base/slice.js';
import type { Arena } from '../../../keyspace/arena.js';
import type { KeyHasher } from '../../../keyspace/hash.js';
import { JsonArrays } from './arrays.js';
import { JsonObjects } from './objects.js';
import { JsonParser } from './parser.js';
import { PathCache } from './path-cache.js';
import { JsonQuery } from './query.js';
import { RegexCache } from '../../regex-cache.js';
import { JsonSerializer } from './serializer.js';
import { JsonSlots } from './slots.js';
import { JsonTrees } from './trees.js';

export class JsonDocuments {
  readonly slots: JsonSlots;
  readonly arrays: JsonArrays;
  readonly objects: JsonObjects;
  readonly trees: JsonTrees;
  readonly parser: JsonParser;
  readonly serializer: JsonSerializer;
  readonly query: JsonQuery;
  readonly paths = new PathCache();
  /** Slices for callers. The parts have their own. */
  readonly text = new Slice();
  readonly otherText = new Slice();

  constructor(arena: Arena, hasher: KeyHasher, compileRegex: CompileRegex | undefined) {
    const regexes = compileRegex === undefined ? null : new RegexCache(compileRegex);
    this.slots = new JsonSlots(arena);
    this.arrays = new JsonArrays(this.slots);
    this.objects = new JsonObjects(this.slots, this.arrays, hasher);
    this.trees = new JsonTrees(this.slots, this.arrays, this.objects);
    this.parser = new JsonParser(this.slots, this.arrays, this.objects, this.trees);
    this.serializer = new JsonSerializer(this.slots, this.arrays);
    this.query = new JsonQuery(this.slots, this.arrays, this.objects, this.trees, regexes);
  }
}
