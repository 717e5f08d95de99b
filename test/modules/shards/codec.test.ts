import { expect, test } from 'vitest';
import { Decoder, Encoder } from '../../../src/modules/shards/codec.js';

const VALUES = [
  { a: [1.5, -0, Number.NaN, -1 / 0, null, undefined, true, false], 's3:': ['', '\0\xff\n', [], {}] },
  new Map([['k', Float64Array.of(1e-300, 2)]]),
  Array.from({ length: 200 }, (_, i) => 'x'.repeat(i * 5)),
];

test.each([1, 7, 100_000])('values survive encoding in slices and arriving in pieces of %i bytes', (size) => {
  const [encoder, decoder, chunks, found] = [new Encoder(), new Decoder(), [], []];
  for (const value of VALUES) encoder.add(value);
  while (!encoder.isEmpty) chunks.push(encoder.nextChunk());
  const text = chunks.join('');
  for (let at = 0; at < text.length; at += size) found.push(...decoder.read(text.slice(at, at + size)));
  expect([chunks.length, decoder.bytes, found]).toEqual([2, 0, VALUES]);
});

test.each(['z1:', 's-1:', 'a1.5:', 'n'.repeat(40), 'o2:o2:s8:toStringn1:n1:'])('%s is malformed', (text) => {
  expect(new Decoder().read(text)).toBeNull();
});
