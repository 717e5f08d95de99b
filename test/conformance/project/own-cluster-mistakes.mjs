/** One fault for each rule of stage 10, in the format of mistakes.mjs. */
const inFile = (file) => (from, to, explanation) => ({ stage: 10, file, from, to, explanation });
const [commands, cluster] = ['commands', 'cluster'].map(inFile);
const [discovery, replicas, runtime] = ['discovery', 'replicas', 'runtime'].map((name) =>
  inFile(`../starter/js/${name}`),
);

export const OWN_CLUSTER_TYPICAL = {
  'a db0 line without keys': discovery('keyCount > 0', 'true', /has a db0 line/),
  'the table for COMMAND DOCS': commands('COMMAND: {', 'COMMAND: { isVariadic: true,', /COMMAND DOCS got/),
  'WAIT that counts every replica': replicas('offset >= target', 'true', /WAIT .* got 2 instead of 1/),
  'no keys for a new replica': commands('accept(data)', 'accept(new Map())', /before its return.*nil/),
};

export const OWN_CLUSTER_OTHER = {
  'a wrong MYID': commands('=> myself.id', '=> myself.ip', /CLUSTER MYID to A got "127/),
  'no cluster_enabled': discovery('cluster_enabled:1', '', /without the line "cluster_enabled:1/),
  'INFO without sections': commands('arity: 0, isVariadic: true', 'arity: 0', /info cluster to A got "-ERR/),
  'a state that is always ok': discovery('isUp ?', 'true ?', /without the line "cluster_state:fail/),
  'the state ok in a minority': discovery('isUp ?', 'members.length > 1 ?', /B and C killed/),
  'always one known node': discovery('members.length', '1', /without the line "cluster_known_nodes:6/),
  'another text for an unknown command': commands('ERR unknown command', 'ERR no', /HELLO got/),
  'an empty COMMAND': commands('=> COMMAND_TABLE', '=> []', /no row "get"/),
  'QUIT that does not close': runtime('socket.end(', 'socket.write(', /still open/),
  'only the first slot added': commands('slots) cluster.myself', 'slots.slice(0, 1)) cluster.myself', /A 0 instead/),
  'added slots not saved': commands('cluster.save(); // The next', '//', /survive a kill.*no slots/),
  'an invalid slot added': commands('Number(text) >= SLOT_COUNT', 'false', /16384 to A got no error/),
  "another member's slot added": commands(
    'cluster.ownerOf(Number',
    'cluster.myself.slots.has(Number',
    /B got no error/,
  ),
  'slots added before an error': commands(
    'busy`);',
    'busy`); cluster.myself.slots.add(+text);',
    /takes nothing.*gives A/,
  ),
  'a port as a string': discovery('owner.port', 'String(owner.port)', /instead of \[first, last/),
  'one range for each owner': discovery('owner.slots)', 'owner.slots).slice(0, 1)', /gives A 0-5460 instead/),
  'a stale CLUSTER SLOTS': commands(
    '=> formatSlots(members)',
    '=> (members.some((each) => each.primaryId) ? (members.cached ??= formatSlots(members)) : formatSlots(members))',
    /A is killed.*CLUSTER SLOTS on/,
  ),
  'DBSIZE as a string': commands('=> data.size', '=> String(data.size)', /DBSIZE to A got "10" instead of 10/),
  'no key count in INFO': commands('formatInfo(data.size)', 'formatInfo(0)', /without the line "db0:keys=10/),
  'no REPLCONF': commands('REPLCONF:', 'OTHER:', /REPLCONF listening-port 0 to B got/),
  'a snapshot that is no RDB file': replicas('REDIS0009', '', /no valid start of a snapshot/),
  'writes not sent': commands("replicas.send(['SET', key, value]);", '', /no later SET/),
  'writes sent as UTF-8': replicas("(args), 'latin1')", '(args))', /the five bytes/),
  'WAIT that does not wait': replicas('confirmed() < count', 'confirmed() < 1', /before its timeout/),
  'a timeout of 0 taken for a limit': replicas('|| Infinity', '|| 100', /WAIT [12] 0/),
  'keys only in memory': cluster('new Store(dir)', 'new Map()', /still has its keys.*nil/),
  'replicated keys only in memory': cluster(
    'this.data.set(',
    'Map.prototype.set.call(this.data, ',
    /still has its keys/,
  ),
};
