/**
 * Remembers the keys of a file by 96-bit fingerprints, which take 16 to 32 bytes per key outside the JavaScript heap.
 * Among a billion keys, two share a fingerprint by chance with a probability below 1e-11.
 *
 * The fingerprints are spread over many open-addressing tables, so that growing one needs little extra memory.
 */
import { viewOf } from '../../base/bytes.js';
import { Murmur64, murmur32 } from '../../base/murmur.js';
import { Slice } from '../../base/slice.js';

const TABLE_BITS = 8;
const WORDS = 3;
const FIRST_CAPACITY = 4;
const MAX_LOAD = 0.75;

export class SeenKeys {
  private readonly tables: Int32Array[] = [];
  private readonly counts = new Uint32Array(1 << TABLE_BITS);
  private readonly murmur = new Murmur64();
  private readonly slice = new Slice();

  /** Returns false if the database already has the key. */
  add(database: number, key: Uint8Array): boolean {
    const { murmur, tables, counts } = this;
    const slice = this.slice.set(key, viewOf(key), 0, key.length);
    murmur.hash(slice, 0, 0);
    const index = murmur.high >>> (32 - TABLE_BITS);
    let table = (tables[index] ??= new Int32Array(FIRST_CAPACITY * WORDS));
    if (counts[index] * WORDS >= table.length * MAX_LOAD) table = tables[index] = doubled(table);
    // The database is not the seed, because MurmurHash lets a short key cancel a difference between two seeds.
    const isNew = insert(table, murmur.high || 1, murmur.low, (murmur32(slice, 0) + database) | 0);
    if (isNew) counts[index]++;
    return isNew;
  }
}

/** `first` is never 0, which marks a free place. Returns false if the table already has the fingerprint. */
function insert(table: Int32Array, first: number, second: number, third: number): boolean {
  let at = ((second ^ third) & (table.length / WORDS - 1)) * WORDS;
  for (; table[at] !== 0; at = (at + WORDS) % table.length)
    if (table[at] === first && table[at + 1] === second && table[at + 2] === third) return false;
  table[at] = first;
  table[at + 1] = second;
  table[at + 2] = third;
  return true;
}

function doubled(table: Int32Array): Int32Array {
  const larger = new Int32Array(table.length * 2);
  for (let at = 0; at < table.length; at += WORDS)
    if (table[at] !== 0) insert(larger, table[at], table[at + 1], table[at + 2]);
  return larger;
}
