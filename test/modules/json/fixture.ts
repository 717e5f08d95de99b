import { viewOf } from '../../../src/base/bytes.js';
import { Slice } from '../../../src/base/slice.js';
import { Arena } from '../../../src/keyspace/arena.js';
import { KeyHasher } from '../../../src/keyspace/hash.js';
import { JsonDocuments } from '../../../src/modules/json/document/documents.js';
import type { ParseMode } from '../../../src/modules/json/document/parser.js';
import { NULL } from '../../../src/modules/json/document/slots.js';
import { regexCompiler } from '../../../src/server/regex-engine.js';

/** JSON documents in an arena of their own, so that `arena.used` shows every leak. */
export class JsonFixture {
  readonly arena = new Arena();
  readonly json: JsonDocuments;

  constructor(compileRegex = regexCompiler()) {
    this.json = new JsonDocuments(this.arena, new KeyHasher(1, 2), compileRegex);
  }

  /** Returns a temporary slot with the value, or the error. The text is surrounded by bytes that must not be read. */
  tryParse(text: string | Uint8Array, mode: ParseMode = 'dump'): number | string {
    const { trees, parser } = this.json;
    const bytes = Buffer.concat([Buffer.from('['), Buffer.from(text), Buffer.from('1"]}')]);
    const s = trees.temporary(NULL);
    if (parser.parse(new Slice().set(bytes, viewOf(bytes), 1, bytes.length - 5), s, mode)) return s;
    trees.release(s);
    return parser.error;
  }

  parse(text: string, mode?: ParseMode): number {
    const result = this.tryParse(text, mode);
    if (typeof result === 'string') throw new Error(`${text}: ${result}`);
    return result;
  }

  print(s: number): string {
    const { serializer } = this.json;
    serializer.start().value(s);
    return serializer.out.u8.toString('utf8', 0, serializer.out.length);
  }

  /** Returns the text of each match, or the error. */
  query(s: number, text: string): string[] | string {
    const { paths, query } = this.json;
    const path = paths.get(Slice.of(text));
    if (path.error !== null) return path.error;
    if (!query.run(s, path.selectors, Number.MAX_SAFE_INTEGER)) return query.error as string;
    return Array.from({ length: query.matches.count }, (_, i) => this.print(query.matches.slot(i)));
  }
}
