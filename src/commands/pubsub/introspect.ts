/**
 * The PUBSUB subcommands, which report the subscriptions on this node.
 *
 * Patterns are counted but not listed, and do not count as subscribers of the channels they match.
 */
import { Glob } from '../../base/glob.js';
import { wrongSubcommand } from '../../base/errors.js';
import type { Request } from '../../resp/request.js';
import type { ReplyWriter } from '../../resp/writer.js';
import type { ConnectionHandler, ConnectionSession } from '../handler.js';
import { helpHandler } from '../help.js';
import type { TopicKind } from './api.js';

export const pubsubChannels: ConnectionHandler = (request, reply, _db, session) =>
  listTopics('channel', request, reply, session);

export const pubsubShardChannels: ConnectionHandler = (request, reply, _db, session) =>
  listTopics('shard', request, reply, session);

export const pubsubNumSub: ConnectionHandler = (request, reply, _db, session) =>
  countSubscribers('channel', request, reply, session);

export const pubsubShardNumSub: ConnectionHandler = (request, reply, _db, session) =>
  countSubscribers('shard', request, reply, session);

export const pubsubNumPat: ConnectionHandler = (_request, reply, _db, session) => {
  reply.integer(session.node.pubsub.topicCount('pattern'));
};

function listTopics(kind: TopicKind, request: Request, reply: ReplyWriter, session: ConnectionSession): void {
  if (request.argc > 3) return reply.error(wrongSubcommand('PUBSUB', request.text(1)));
  const glob = request.argc === 3 ? new Glob(request.bytes(2)) : null;
  const mark = reply.mark();
  let count = 0;
  for (const topic of session.node.pubsub.topics(kind)) {
    if (glob !== null && !glob.matches(Buffer.from(topic, 'latin1'))) continue;
    reply.bulkText(topic);
    count++;
  }
  reply.arrayAt(mark, count);
}

function countSubscribers(kind: TopicKind, request: Request, reply: ReplyWriter, session: ConnectionSession): void {
  reply.arrayHeader((request.argc - 2) * 2);
  for (let i = 2; i < request.argc; i++) {
    reply.bulk(request.buf, request.view, request.off[i], request.len[i]);
    reply.integer(session.node.pubsub.subscriberCount(kind, request.text(i)));
  }
}

const HELP = [
  'PUBSUB <subcommand> [<arg> [value] [opt] ...]. Subcommands are:',
  'CHANNELS [<pattern>]',
  '    Name the channels that have a subscriber. A glob pattern narrows the list.',
  'NUMPAT',
  '    Count the distinct patterns of PSUBSCRIBE.',
  'NUMSUB [<channel> ...]',
  '    Pair each channel with its count of SUBSCRIBE clients.',
  'SHARDCHANNELS [<pattern>]',
  '    CHANNELS for the channels of SSUBSCRIBE.',
  'SHARDNUMSUB [<shardchannel> ...]',
  '    NUMSUB for the channels of SSUBSCRIBE.',
];

export const pubsubHelp = helpHandler(HELP);
