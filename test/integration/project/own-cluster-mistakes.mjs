/** One fault for each rule of stage 10, in the format of mistakes.mjs. */
const inFile = (file) => (from, to, explanation) => ({ stage: 10, file, from, to, explanation });
const [commands, cluster] = ['commands', 'cluster'].map(inFile);
const [discovery, replicas, replication, runtime, store] = [
  'discovery',
  'replicas',
  'replication',
  'runtime',
  'store',
].map((name) => inFile(`../starter/js/${name}`));
/** Drops the keys when the starter's `Replication` reaches `place`. */
const droppedKeys = (place, explanation) => ({
  ...replication(place, `${place} this.data?.clear();`, explanation),
  also: [['cluster', '      });\n', '      }); this.replication.data = this.data;']],
});
/** The node takes itself for synchronized with a new primary if `condition` held before. */
const staleSync = (condition, explanation) => ({
  ...cluster('this.myself.setPrimaryId(', `const wasSynced = ${condition}; this.myself.setPrimaryId(`, explanation),
  also: [['cluster', '      });\n', '      }); this.replication.hasSynced = wasSynced;']],
});

/** The gate runs these. */
export const OWN_CLUSTER_GATE = {
  'an election before the copy is complete': replication(
    'Number(first.slice(1)) !== EMPTY_SNAPSHOT_SIZE',
    'true',
    /dies before the PING.*asked for votes/,
  ),
};

export const OWN_CLUSTER_TYPICAL = {
  'a PING before the keys': replicas(
    'for (const [key',
    "this.send(['PING']); for (const [key",
    /ends without the key.*the primary is at fault/,
  ),
  'keys dropped for a second copy': droppedKeys('this.#isStreaming = true;', /second copy.*the replica has lost them/),
  'dropped keys left in the file': store('truncateSync(this.#path);', '', /does not return after a kill/),
  'a db0 line without keys': discovery('keyCount > 0', 'true', /has a db0 line/),
  'the table for COMMAND DOCS': commands('COMMAND: {', 'COMMAND: { isVariadic: true,', /COMMAND DOCS got/),
  'WAIT that counts every replica': replicas('offset >= target', 'true', /WAIT 1 200 got "1" instead of "0"/),
  'no keys for a new replica': commands('accept(data)', 'accept(new Map())', /The copy ends without the key/),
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
  'no REPLCONF': commands('REPLCONF:', 'OTHER:', /REPLCONF listening-port 0 to you got/),
  'a snapshot that is no RDB file': replicas('REDIS0009', '', /no valid start of a snapshot/),
  'writes not sent': commands("replicas.send(['SET', key, value]);", '', /no later SET/),
  'writes sent as UTF-8': replicas("(args), 'latin1')", '(args))', /the five bytes/),
  'WAIT that does not wait': replicas('confirmed() < count', 'confirmed() < 1', /before its timeout|waits for enough/),
  'a timeout of 0 taken for a limit': replicas('|| Infinity', '|| 100', /WAIT [12] 0/),
  'keys only in memory': cluster('new Store(dir)', 'new Map()', /first kill.*still has its keys.*nil/),
  'replicated keys only in memory': cluster(
    'this.data.set(',
    'Map.prototype.set.call(this.data, ',
    /still has its keys/,
  ),
  'keys dropped to reconnect': droppedKeys('this.#isStreaming = false;', /the replica has lost them/),
  'a copy that GETACK ends': replication(
    "if (name === 'REPLCONF')",
    "if (name !== 'SET') this.hasSynced = true; if (name === 'REPLCONF')",
    /dies before the PING.*asked for votes/,
  ),
  'a copy that overwrites nothing': cluster(
    'this.data.set(args[0], args[1])',
    'this.data.set(args[0], (this.replication.hasSynced ? null : this.data.get(args[0])) ?? args[1])',
    /got "old" instead of "1".*the replica is at fault/,
  ),
  'synchronized with the former primary': staleSync('this.replication?.hasSynced', /left A1 for A2.*asked for votes/),
  'synchronized as a former primary': staleSync(
    'this.myself.primaryId === null',
    /lost its slots to A1.*asked for votes/,
  ),
  'synchronized by its own file': staleSync(
    '!this.replication && this.primary && this.data.size > 0',
    /restarted as a replica.*asked for votes/,
  ),
  'keys kept at a start as a replica': cluster(
    'this.data.clear()',
    'if (this.peers.some(({ link }) => link)) this.data.clear()',
    /when it started as a replica/,
  ),
  'the epoch of an election not saved': inFile('election')(
    'cluster.save();\n    cluster.b',
    'cluster.b',
    /of your election survives/,
  ),
  'no PING after the keys': {
    ...replicas("this.send(['PING']);", '', /no PING/),
    also: [['../starter/js/replicas', '10_000', '60_000']],
  },
  'keys after a longer snapshot': replicas('REDIS0009', 'REDIS0009\\xfe\\x00', /The copy ends without the key/),
  'WAIT that overlooks the copy': {
    ...replicas(
      "this.send(['SET', key, value])",
      "this.#append(['SET', key, value])",
      /SETs of a copy count as writes/,
    ),
    also: [['../starter/js/replicas', "this.send(['PING'])", "this.#append(['PING'])"]],
  },
  'a copy taken for acknowledged': replicas(
    "this.send(['PING']);",
    "this.send(['PING']); this.#acknowledged.set(socket, this.#offset);",
    /acknowledged none of the SETs.*got "1" instead of "0"/,
  ),
  'WAIT that counts the start of a write': replicas(
    'this.#lastWriteOffset = this.#offset',
    'this.#lastWriteOffset = this.#offset - 1',
    /lacks the last byte.*got 2 instead of 1/,
  ),
  'a copy that the other replicas miss': replicas(
    "this.send(['SET', key, value])",
    "{ const bytes = encodeReply(['SET', key, value]); socket.write(bytes, 'latin1'); this.#offset += bytes.length; }",
    /WAIT 2 0 has not returned 2.*one stream/,
  ),
  'WAIT that blocks other clients': {
    ...runtime('  let previous = Promise.resolve();', '', /other connections are served meanwhile/),
    also: [['../starter/js/runtime', 'let node;', 'let node, previous = Promise.resolve();']],
  },
  'a lowercase set not sent': {
    ...commands(
      "replicas.send(['SET', key, value]);",
      "if (replicas.spelling === 'SET') replicas.send(['SET', key, value]);",
      /either side can be at fault. As the primary, A must.*As the replica, A1 must/,
    ),
    also: [['commands', 'const command =', 'cluster.replicas.spelling = words[0]; const command =']],
  },
  'a single slot not read': inFile('../starter/js/nodes-conf')(
    'last = first] = range',
    'last] = range',
    /survive a kill.*gives A 0-5460 instead/,
  ),
  'keys saved after the reply': store(
    'this.#append(key, value);',
    'setTimeout(() => this.#append(key, value), 5000);',
    /before you reply/,
  ),
  'a file that is emptied at the start': store("bytes.lastIndexOf('\\n') + 1", '0', /second kill/),
};
