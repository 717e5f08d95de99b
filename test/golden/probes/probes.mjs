/**
 * Golden cases for the newer profiles that a file of replies cannot express, because they need a loop, a second client,
 * a startup directive or only a part of a reply. `record.mjs` stores what each probe returns on the real servers.
 *
 * A probe gets a new server:
 *
 *   call(...lines)            runs inline commands and returns the last reply
 *   connect()                 returns another client, with `call`, `write(text)` and `readUntil(text)`
 *   waitFor(line, pattern)    repeats a command until its reply matches
 */

const BLOCKED = ['INFO clients', /blocked_clients:1/];
const CLUSTER = { 'cluster-enabled': 'yes' };

const matches = (reply, pattern) => reply.match(pattern)?.slice() ?? [];

/** Leaves an expired key that has not been deleted. */
async function expire({ call, waitFor }, key) {
  await call('DEBUG SET-ACTIVE-EXPIRE 0', `PEXPIRE ${key} 1`, 'SET later v PX 2');
  await waitFor('EXISTS later', /:0/);
  await call('CONFIG RESETSTAT');
}

async function takeAllSlots({ call, waitFor }) {
  await call('CLUSTER ADDSLOTSRANGE 0 16383');
  await waitFor('CLUSTER INFO', /cluster_state:ok/);
}

/** Rows of title, probe and, optionally, directives. */
// biome-ignore format: a table
export const PROBES = [
  ['ACL LOAD keeps the clients of a user that the file still has', async ({ call, connect }) => {
    await call('ACL SETUSER app on nopass +@all &*', 'ACL SAVE');
    await (await connect()).call('AUTH app any');
    return [await call('ACL LOAD'), matches(await call('CLIENT LIST'), /user=\w+/g)];
  }],
  ['client-side caching tracks the keys that a script reads', async ({ call }) => {
    await call('HELLO 3', 'CLIENT TRACKING ON', `EVAL "return redis.call('get', KEYS[1])" 3 a b c`);
    return matches(await call('INFO stats'), /tracking_total_keys:\d+/);
  }],
  ['EVAL keeps a limited number of scripts', async ({ call }) => {
    for (let i = 0; i < 502; i++) await call(`EVAL "return ${i}" 0`);
    return matches(await call('INFO memory'), /number_of_cached_scripts:\d+/);
  }],
  ['the error of a killed function', async ({ call, connect, waitFor }) => {
    await call(`FUNCTION LOAD "#!lua name=l\\nredis.register_function('f', function() while true do end end)"`);
    const other = await connect();
    other.write('FCALL f 0\r\n');
    await waitFor('PING', /BUSY/);
    await call('FUNCTION KILL');
    return matches(await other.readUntil('\r\n'), /.* KILL/);
  }, { 'busy-reply-threshold': 1 }],
  ['user names and the client of a script in the slow log', async ({ call }) => {
    await call('CLIENT SETNAME caller', 'SLOWLOG RESET', 'ACL GETUSER someone', `EVAL "redis.call('ping')" 0`);
    return matches(await call('SLOWLOG GET'), /someone|\(redacted\)|caller|(?<=ping\r\n.*\r\n)[^:\r]*/g);
  }, { 'slowlog-log-slower-than': 0 }],
  ['the fields of a slow command in INFO commandstats', async ({ call }) => {
    return matches(await call('GET k', 'INFO commandstats'), /(?<=cmdstat_get:.*)\w+=/g);
  }, { 'slowlog-log-slower-than': 0 }],
  ['the number of fields of an event in LATENCY LATEST', async ({ call }) => {
    return matches(await call('DEBUG SLEEP 0.01', 'LATENCY LATEST'), /\*\d+(?=\r\n\$7\r\ncommand)/);
  }, { 'latency-monitor-threshold': 1 }],
  ['INFO keyspace counts the hashes with field TTLs', async ({ call }) => {
    return matches(await call('HSET h f v', 'HEXPIRE h 1000 FIELDS 1 f', 'INFO keyspace'), /db0:.*/);
  }],
  ['the running request in qbuf of CLIENT INFO', async ({ call }) => matches(await call('CLIENT INFO'), /qbuf=\d+/)],
  ['the flags of EXEC in COMMAND INFO', async ({ call }) => matches(await call('COMMAND INFO exec'), /skip_\w+/g)],
  ['a request that exceeds client-query-buffer-limit only with its last bytes', async ({ call, connect, waitFor }) => {
    const other = await connect();
    const length = 2 ** 20 + 100;
    other.write(`*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$${length}\r\n${'x'.repeat(length - 1000)}`);
    await waitFor('INFO stats', /total_net_input_bytes:\d{7}/);
    other.write(`${'x'.repeat(1000)}\r\n`);
    await waitFor('INFO', /connected_clients:1\r|db0:/);
    return call('EXISTS k');
  }, { 'client-query-buffer-limit': '1mb' }],
  ['how INFO commandstats counts CLIENT UNBLOCK ERROR', async ({ call, connect, waitFor }) => {
    const other = await connect();
    const [id] = matches(await other.call('CLIENT ID'), /\d+/);
    other.write('BLPOP k 0\r\n');
    await waitFor(...BLOCKED);
    return matches(await call(`CLIENT UNBLOCK ${id} ERROR`, 'INFO commandstats'), /(?<=cmdstat_blpop:.*)\w*calls=\d+/g);
  }],
  ['a blocked XREADGROUP fails when its stream is deleted', async ({ call, connect, waitFor }) => {
    const other = await connect();
    await call('XGROUP CREATE s g $ MKSTREAM');
    other.write('XREADGROUP GROUP g c BLOCK 0 STREAMS s >\r\n');
    await waitFor(...BLOCKED);
    await call('DEL s');
    return other.readUntil('\r\n');
  }],
  ['SWAPDB reveals an expired key to a blocked client', async (server) => {
    (await server.connect()).write('BLPOP k 0\r\n');
    await server.waitFor(...BLOCKED);
    await server.call('SELECT 1', 'RPUSH k v');
    await expire(server, 'k');
    return server.call('SWAPDB 0 1', 'SELECT 0', 'DBSIZE');
  }],
  ['the keys that SCAN with TYPE looks up and expires', async (server) => {
    await server.call('SET live v', 'RPUSH old v');
    await expire(server, 'old');
    return matches(await server.call('SCAN 0 TYPE string', 'INFO stats'), /(keyspace_\w+|expired_keys):\d+/g);
  }],
  ['the statistics of SET with a condition or a past time', async ({ call }) => {
    await call('SET k v', 'SET k w IFEQ v', 'SET k v PXAT 1');
    return matches(await call('INFO stats'), /(keyspace_hits|expired_keys):\d+/g);
  }],
  ['whether rereading pending entries counts as a change', async ({ call }) => {
    await call('XADD s 1 f v', 'XGROUP CREATE s g 0', 'XREADGROUP GROUP g c STREAMS s >', 'SAVE');
    return matches(await call('XREADGROUP GROUP g c STREAMS s 0', 'INFO persistence'), /rdb_changes\w+:\d+/);
  }],
  ['the RDB version and INFO line of a replica that announces no version', async ({ call, connect }) => {
    const replica = await connect();
    await replica.call('REPLCONF capa eof');
    replica.write('PSYNC ? -1\r\n');
    const header = matches(await replica.readUntil('-ver'), /(?:REDIS|VALKEY)\d+/);
    return [header, matches(await call('INFO replication'), /(?<=,lag=\d+),.*/)];
  }, { 'repl-diskless-sync-delay': 0 }],
  ['SORT patterns in cluster mode', async (server) => {
    await takeAllSlots(server);
    await server.call('RPUSH {a}list 1 2', 'MSET {a}1 9 {a}2 8');
    return [await server.call('SORT {a}list BY {a}*'), await server.call('SORT {a}list BY {b}*')];
  }, CLUSTER],
  ['other databases in cluster mode', async (server) => {
    await takeAllSlots(server);
    return [await server.call('SELECT 1'), await server.call('MOVE k 1'), await server.call('COPY k {k}2 DB 1')];
  }, CLUSTER],
  ['CLUSTER MEET with ports that are out of range', async ({ call }) => {
    return [await call('CLUSTER MEET 127.0.0.1 70000'), await call('CLUSTER MEET 127.0.0.1 7000 70000')];
  }, CLUSTER],
  ['cluster-announce-ip with a character that no hostname has', ({ call }) => call('CONFIG SET cluster-announce-ip a/b')],
  ['a DEBUG switch for the cluster bus', ({ call }) => call('DEBUG DISABLE-CLUSTER-RANDOM-PING 1'), CLUSTER],
];

/** The directives of every probe. The ACL file exists and is empty. */
export const CONFIG = { 'enable-debug-command': 'yes', aclfile: 'users.acl' };

/** Builds the argument of a probe from a function that opens a connection and one that waits for a condition. */
export async function probedServer(open, until) {
  async function connect() {
    const connection = await open();
    async function call(...lines) {
      let reply;
      for (const line of lines) reply = await connection.request(`${line}\r\n`);
      return reply;
    }
    return { ...connection, call };
  }
  const { call } = await connect();
  return { call, connect, waitFor: (line, pattern) => until(async () => pattern.test(await call(line))) };
}
