/** COMMAND DOCS data for the commands in rows.ts, built on first use. See docs-syntax.ts for the notation. */
import type { DocRow } from '../docs-syntax.js';

export const pubsubDocs = (): readonly DocRow[] => [
  ['psubscribe', 'O(K) for K patterns', 'pattern{pattern:pattern}*'],
  ['publish', 'O(R+P) for R receivers and P patterns in use', 'channel message'],
  ['pubsub', 'See each subcommand.', ''],
  ['pubsub|channels', 'O(N) for N channels in use', 'pattern:pattern?'],
  ['pubsub|help', 'O(1)', ''],
  ['pubsub|numpat', 'O(1)', ''],
  ['pubsub|numsub', 'O(K) for K channels', 'channel?*'],
  ['pubsub|shardchannels', 'O(N) for N channels in use', 'pattern:pattern?'],
  ['pubsub|shardnumsub', 'O(K) for K channels', 'shardchannel?*'],
  ['punsubscribe', 'O(K) for K patterns', 'pattern:pattern?*'],
  ['spublish', 'O(R) for R receivers', 'shardchannel message'],
  ['ssubscribe', 'O(K) for K channels', 'shardchannel*'],
  ['subscribe', 'O(K) for K channels', 'channel*'],
  ['sunsubscribe', 'O(K) for K channels', 'shardchannel?*'],
  ['unsubscribe', 'O(K) for K channels', 'channel?*'],
];
