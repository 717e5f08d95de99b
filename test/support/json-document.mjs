/** JSON as applications cache it: repeated field names, identifiers that do not compress, and some prose. */
import { createHash } from 'node:crypto';

const WORDS = 'blue cotton shirt with long sleeves large garden table made of oak wireless charger for travel'.split(
  ' ',
);

/** Returns an order of about 900 bytes that depends only on `id`. */
export function jsonDocument(id) {
  const noise = createHash('sha512').update(String(id)).digest();
  const words = (from, count) => Array.from(noise.subarray(from, from + count), (byte) => WORDS[byte % WORDS.length]);
  return JSON.stringify({
    id,
    token: noise.toString('hex', 0, 16),
    email: `${words(16, 2).join('.')}@example.com`,
    createdAt: new Date(1.7e12 + noise.readUInt32LE(18)).toISOString(),
    items: [22, 29, 36, 43, 50, 57].map((at) => ({
      sku: noise.toString('hex', at, at + 4),
      title: words(at, 5).join(' '),
      price: noise.readUInt16LE(at + 5) / 100,
      quantity: 1 + (noise[at] % 5),
      inStock: noise[at + 1] > 50,
    })),
    note: words(0, 24).join(' '),
  });
}
