/**
 * Builds a ziplist as Redis 2.6 to 6.2 wrote it. A bigint entry gets an integer encoding.
 *
 *   header (total bytes, tail offset, count) │ previous entry's size, entry │ … │ 255
 */
export function ziplist(...entries) {
  const parts = [];
  let [before, at, last] = [0, 10, 10];
  for (const entry of entries) {
    const whole = Buffer.concat([before < 254 ? Buffer.of(before) : little(254, before), zipped(entry)]);
    parts.push(whole);
    last = at;
    at += before = whole.length;
  }
  const head = Buffer.alloc(10);
  head.writeUInt32LE(at + 1, 0);
  head.writeUInt32LE(last, 4);
  head.writeUInt16LE(entries.length, 8);
  return Buffer.concat([head, ...parts, Buffer.of(255)]);
}

/** Returns the byte `first` followed by `n` as a 32-bit little-endian integer. */
export function little(first, n) {
  const bytes = Buffer.of(first, 0, 0, 0, 0);
  bytes.writeUInt32LE(n, 1);
  return bytes;
}

function zipped(entry) {
  if (typeof entry === 'bigint') return zippedInteger(entry);
  const bytes = Buffer.from(entry);
  if (bytes.length < 64) return Buffer.concat([Buffer.of(bytes.length), bytes]);
  if (bytes.length < 16_384) return Buffer.concat([Buffer.of(0x40 | (bytes.length >> 8), bytes.length & 255), bytes]);
  const head = Buffer.of(0x80, 0, 0, 0, 0);
  head.writeUInt32BE(bytes.length, 1);
  return Buffer.concat([head, bytes]);
}

function zippedInteger(n) {
  if (n >= 0n && n <= 12n) return Buffer.of(0xf1 + Number(n));
  const bytes = Buffer.alloc(8);
  bytes.writeBigInt64LE(n);
  const [mark, size] = [
    [0xfe, 1],
    [0xc0, 2],
    [0xf0, 3],
    [0xd0, 4],
    [0xe0, 8],
  ].find(([, bytesOf]) => BigInt.asIntN(8 * bytesOf, n) === n);
  return Buffer.concat([Buffer.of(mark), bytes.subarray(0, size)]);
}
