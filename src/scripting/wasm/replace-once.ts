/** Replaces a byte sequence in a body. Throws unless the sequence occurs exactly once. */
export function replaceOnce(body: Buffer, old: Buffer, fresh: Buffer): Buffer {
  const at = body.indexOf(old);
  if (at < 0 || body.includes(old, at + 1))
    throw new Error('Cannot patch the Lua binary: unexpected code. Reinstall the pinned version of wasmoon-lua5.1.');
  return Buffer.concat([body.subarray(0, at), fresh, body.subarray(at + old.length)]);
}
