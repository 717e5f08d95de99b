// Hash a key to its slot
//
// A cluster client computes the slot of each key, and sends the request straight to the node that
// owns the slot. Write that computation. No request may go to the wrong node.
//
// The slot is the CRC16 of the key modulo 16384. If the key has a hash tag, only the tag is
// hashed. The tag is the text between the first `{` and the next `}`. If either brace is missing
// or that text is empty, the key has no tag.
//
// Inputs:
// - key (string): The key, such as `user:{42}:name`.
// - crc16 ((text: string) => number): Returns the CRC16 of a text, from 0 to 65535.
//
// Returns: The slot, an integer from 0 to 16383.
//
// Write plain JavaScript. The result must depend only on the inputs, because all nodes share the
// function and its answers are cached. Any rule that does no harm passes.

function keySlot({ key, crc16 }) {
  const open = key.indexOf('{');
  const close = key.indexOf('}', open + 1);
  const hasTag = open >= 0 && close > open + 1;
  return crc16(hasTag ? key.slice(open + 1, close) : key) % 16384;
}
