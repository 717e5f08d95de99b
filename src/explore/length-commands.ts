/** The command that counts the elements of a collection, by the reply of TYPE. */
export const LENGTH_COMMANDS: Readonly<Record<string, string>> = {
  hash: 'HLEN',
  list: 'LLEN',
  set: 'SCARD',
  stream: 'XLEN',
  zset: 'ZCARD',
};
