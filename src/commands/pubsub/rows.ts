/**
 * The command table rows for Pub/Sub commands. See row.ts for the columns.
 *
 * Shard channels are not keys, but they hash to slots in the same way.
 */
import type { ConnectionHandler } from '../handler.js';
import type { Row } from '../row.js';
import {
  pubsubChannels,
  pubsubHelp,
  pubsubNumPat,
  pubsubNumSub,
  pubsubShardChannels,
  pubsubShardNumSub,
} from './introspect.js';
import { publish, spublish } from './publish.js';
import { psubscribe, punsubscribe, ssubscribe, subscribe, sunsubscribe, unsubscribe } from './subscribe.js';

// biome-ignore format: a table
export const PUBSUB_ROWS: readonly Row<ConnectionHandler>[] = [
  // name                  arity flags and categories                      keys              since    handler              summary
  ['psubscribe',           -2,   'pubsub noscript loading stale',           '',               '2.0.0', psubscribe,          'Subscribes to all channels that match glob patterns.'],
  ['publish',              3,    'pubsub loading stale fast may_replicate', '',               '2.0.0', publish,             "Sends a message to a channel's subscribers."],
  ['pubsub',               -2,   '',                                        '',               '2.8.0', null,                'Groups the subcommands that report on subscriptions.'],
  ['pubsub|channels',      -2,   'pubsub loading stale',                    '',               '2.8.0', pubsubChannels,      'Lists the channels that have subscribers.'],
  ['pubsub|help',          2,    'loading stale',                           '',               '6.2.0', pubsubHelp,          'Lists the PUBSUB subcommands.'],
  ['pubsub|numpat',        2,    'pubsub loading stale',                    '',               '2.8.0', pubsubNumPat,        'Counts the distinct patterns that have subscribers.'],
  ['pubsub|numsub',        -2,   'pubsub loading stale',                    '',               '2.8.0', pubsubNumSub,        'Counts the subscribers of each given channel.'],
  ['pubsub|shardchannels', -2,   'pubsub loading stale',                    '',               '7.0.0', pubsubShardChannels, 'Lists the shard channels that have subscribers.'],
  ['pubsub|shardnumsub',   -2,   'pubsub loading stale',                    '',               '7.0.0', pubsubShardNumSub,   'Counts the subscribers of each given shard channel.'],
  ['punsubscribe',         -1,   'pubsub noscript loading stale',           '',               '2.0.0', punsubscribe,        'Unsubscribes from the given patterns, or from all patterns.'],
  ['spublish',             3,    'pubsub loading stale fast may_replicate', 'not_key @1',     '7.0.0', spublish,            "Sends a message to a shard channel's subscribers."],
  ['ssubscribe',           -2,   'pubsub noscript loading stale',           'not_key @1..-1', '7.0.0', ssubscribe,          'Subscribes to shard channels.'],
  ['subscribe',            -2,   'pubsub noscript loading stale',           '',               '2.0.0', subscribe,           'Subscribes to channels.'],
  ['sunsubscribe',         -1,   'pubsub noscript loading stale',           'not_key @1..-1', '7.0.0', sunsubscribe,        'Unsubscribes from the given shard channels, or from all of them.'],
  ['unsubscribe',          -1,   'pubsub noscript loading stale',           '',               '2.0.0', unsubscribe,         'Unsubscribes from the given channels, or from all channels.'],
];
