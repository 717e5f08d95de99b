/**
 * Faults that are put into a copy of the reference solution. Each has a stage, a file, a text with its replacement, and
 * a pattern for the explanation: `kind: expected found why`.
 */
const mistake = (stage, file, from, to, explanation) => ({ stage, file, from, to, explanation });
const inCodec = (from, to, explanation) => mistake(2, '../starter/js/packet', from, to, explanation);
const half = (stage) => mistake(stage, 'cluster', '> voters.length', '>= voters.length', /Half is not a majority/);
/** Turns a condition off. */
const without = (stage, file, condition, explanation) => mistake(stage, file, condition, 'false', explanation);

export const TYPICAL = {
  'half taken for a majority': half(5),
  'two votes in an epoch': without(6, 'election', 'request.currentEpoch <= cluster.lastVoteEpoch', /two votes in an/),
  'a vote forgotten at a restart': mistake(6, 'election', 'cluster.save();\n  link', 'link', /A forgotten vote/),
  'an old claim accepted': mistake(4, 'claims', 'owner.configEpoch < configEpoch', 'true', /repeats its old claim/),
  'ASK served without ASKING': mistake(8, 'commands', ' && isAsking', '', /without ASKING gets MOVED.* got "OK"/),
  'a little-endian epoch': inCodec('BE(BigInt(currentEpoch)', 'LE(BigInt(currentEpoch + 1)', /^packet.* currentEpoch/),
};

export const OTHER = {
  'hash tags ignored': mistake(1, 'commands', 'tag ?? key', 'key', /hash tags/),
  'the bus port in MOVED': mistake(1, 'commands', 'owner.port', 'owner.busPort', /client address/),
  'a little-endian length': inCodec('BE(bytes.length', 'LE(bytes.length', /^packet.* field totalLength/),
  'a wrong count': inCodec('entries.length, 14', '9, 14', /^packet.* field count/),
  'a wrong bus port': inCodec('sender.busPort', 'sender.port', /^packet.* field busPort/),
  'a read taken for a packet': mistake(2, '../starter/js/runtime', '[pending, chunk]', '[chunk]', /two pieces/),
  'nothing saved': mistake(2, 'cluster', 'saveConfig(this.dir, this);', '', /ID has changed/),
  'a stranger believed': without(3, 'membership', "type !== 'MEET'", /merge the two clusters/),
  'no gossip': mistake(3, 'cluster', 'gossip: this.peers', 'gossip: []', /No PONG had an entry/),
  'no UPDATE': without(4, 'claims', 'owner !== undefined', /received no UPDATE/),
  'an epoch collision left': without(4, 'claims', 'myself.id < sender.id', /same config epoch/),
  'a withdrawn report counted': without(5, 'failure', 'subject.reports.delete(sender)', /withdrawn/),
  'writes in a minority': without(5, 'commands', '!isInMajority(cluster)', /did not get CLUSTERDOWN/),
  'a vote against a working primary': without(6, 'election', "!primary?.flags.has('fail')", /not marked FAIL/),
  'a vote in an old epoch': without(6, 'election', 'request.currentEpoch < cluster.currentEpoch', /old epoch/),
  'a vote for an old claim': without(6, 'election', 'newerOwner(cluster, request.sender)', /out of date/),
  'half of the votes taken for a win': half(7),
  'an old vote counted': without(7, 'election', 'epoch < election.epoch', /earlier epoch/),
  'a replaced primary stays one': without(7, 'claims', 'shardPrimary.slots.size === 0', /becomes its replica/),
  'ASKING that lasts': mistake(8, 'commands', 'client.isAsking =', 'client.isAsking ||=', /admits one command/),
  'only uppercase commands': mistake(1, 'commands', "join(' ').toUpperCase()", "join(' ')", /ignore case/),
  'a claim not saved': mistake(4, 'claims', 'cluster.save();\n  if (lost', 'if (lost', /After a restart/),
  'FAIL in gossip not counted': mistake(5, 'failure', " || flags.has('fail')", '', /B has already/),
  'an epoch that was not won': mistake(
    7,
    'election',
    '= election.epoch;',
    '= cluster.currentEpoch;',
    /Only the winner/,
  ),
  'ASK for every write': mistake(8, 'commands', 'args[0], isAsking', 'args.join(), isAsking', /still has.* SET/),
  'a slot not handed over': mistake(
    8,
    'commands',
    'cluster.assign(',
    'member === cluster.myself && cluster.assign(',
    /NODE gives/,
  ),
  'replicated writes dropped': without(9, 'cluster', 'this.data.set(args[0], args[1])', /must lose nothing/),
};
