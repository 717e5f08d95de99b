/**
 * The CRC16 of Redis Cluster: XMODEM, polynomial 0x1021, initial value 0, not reflected. "123456789" gives 0x31C3.
 *
 * HOT path for keys with a hash tag. For other keys, `keyspace/hash.ts` computes the hash and the slot in one pass.
 */

const POLYNOMIAL = 0x1021;

/** TABLE[b] is the CRC of the single byte b. */
const TABLE = new Uint16Array(256);
for (let b = 0; b < 256; b++) {
  let crc = b << 8;
  for (let bit = 0; bit < 8; bit++) crc = crc & 0x8000 ? (crc << 1) ^ POLYNOMIAL : crc << 1;
  TABLE[b] = crc;
}

export function extendCrc16(crc: number, byte: number): number {
  return ((crc << 8) & 0xffff) ^ TABLE[(crc >> 8) ^ byte];
}

export function crc16(bytes: Uint8Array, at: number, length: number): number {
  let crc = 0;
  for (let i = at; i < at + length; i++) crc = extendCrc16(crc, bytes[i]);
  return crc;
}
