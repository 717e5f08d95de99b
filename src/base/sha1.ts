/**
 * SHA-1, for DEBUG DIGEST and script hashes. It is used only for identification, not for security.
 *
 *   message ▸ padded to 64-byte blocks ▸ an 80-word schedule per block ▸ 80 rounds over five words ▸ 20 bytes
 *
 * All calls share the same working buffers, because DEBUG DIGEST calls `sha1` fourteen million times for two million
 * keys.
 */

const BLOCK = 64;
/** The size of the message-length field at the end of the padding. */
const LENGTH_BYTES = 8;
const START = [0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476, 0xc3d2e1f0];

const state = new Int32Array(5);
const words = new Int32Array(80);
/** Holds the message's last partial block and the padding, which together fill one or two blocks. */
const tail = new Uint8Array(2 * BLOCK);

/** Returns the 20-byte digest. */
export function sha1(message: Uint8Array): Buffer {
  const { length } = message;
  const blockBytes = length - (length % BLOCK);
  state.set(START);
  for (let at = 0; at < blockBytes; at += BLOCK) mix(message, at);
  const end = putTail(message, blockBytes);
  for (let at = 0; at < end; at += BLOCK) mix(tail, at);
  const digest = Buffer.allocUnsafe(20);
  for (let i = 0; i < 5; i++) digest.writeInt32BE(state[i], i * 4);
  return digest;
}

/** Copies the end of the message into `tail`, adds the padding, and returns the padded length. */
function putTail(message: Uint8Array, from: number): number {
  const { length } = message;
  const rest = length - from;
  const end = rest + 1 + LENGTH_BYTES <= BLOCK ? BLOCK : 2 * BLOCK;
  for (let i = 0; i < rest; i++) tail[i] = message[from + i];
  tail[rest] = 0x80;
  tail.fill(0, rest + 1, end);
  putWord(end - 8, Math.floor(length / 0x2000_0000));
  putWord(end - 4, length << 3);
  return end;
}

function putWord(at: number, word: number): void {
  for (let i = 0; i < 4; i++) tail[at + i] = word >>> (24 - 8 * i);
}

function schedule(bytes: Uint8Array, at: number): void {
  for (let i = 0, k = at; i < 16; i++, k += 4)
    words[i] = (bytes[k] << 24) | (bytes[k + 1] << 16) | (bytes[k + 2] << 8) | bytes[k + 3];
  for (let i = 16; i < 80; i++) {
    const word = words[i - 3] ^ words[i - 8] ^ words[i - 14] ^ words[i - 16];
    words[i] = (word << 1) | (word >>> 31);
  }
}

/** Mixes a block into the state. Each sum is truncated to 32 bits, so that V8 keeps it as an integer. */
function mix(bytes: Uint8Array, at: number): void {
  schedule(bytes, at);
  let a = state[0];
  let b = state[1];
  let c = state[2];
  let d = state[3];
  let e = state[4];
  for (let i = 0; i < 80; i++) {
    let next = (((a << 5) | (a >>> 27)) + e) | 0;
    next = (next + words[i]) | 0;
    // Each group of 20 rounds has its own function and constant (2^30 times the square root of 2, 3, 5 and 10).
    if (i < 20) next = (next + ((b & c) | (~b & d)) + 0x5a827999) | 0;
    else if (i < 40) next = (next + (b ^ c ^ d) + 0x6ed9eba1) | 0;
    else if (i < 60) next = (next + ((b & c) | (b & d) | (c & d)) - 0x70e44324) | 0;
    else next = (next + (b ^ c ^ d) - 0x359d3e2a) | 0;
    e = d;
    d = c;
    c = (b << 30) | (b >>> 2);
    b = a;
    a = next;
  }
  state[0] += a;
  state[1] += b;
  state[2] += c;
  state[3] += d;
  state[4] += e;
}
