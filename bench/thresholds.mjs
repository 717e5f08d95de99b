/**
 * The performance thresholds (`bars` in the JSON output) and the verdicts of one run.
 *
 * A measurement without a threshold is only printed. `short` means that a threshold was missed, and makes the run exit
 * with code 1.
 */

// biome-ignore format: a table
const THRESHOLDS = [
  // name                  at least  at most   unit
  ['whole cluster',            1.0,     null,  'throughput, ours / valkey, on Node.js 24 or later'],
  ['whole cluster cpu',        null,    1.1,   'CPU time of six nodes, ours / valkey, on Node.js 24 or later'],
  ['whole cluster first',      0.75,    null,  'throughput in the first round, ours / valkey, on Node.js 24 or later'],
  ['connect',                  null,    2,     'CPU per request, ours / valkey'],
  ['each application',         1.0,     null,  'throughput, ours / the real server of the profile'],
  ['applications geo-mean',    1.2,     null,  'throughput without PUBLISH, ours / the real server of the profile'],
  ['application p99.9',        null,    1.0,   'ours / the real server of the profile'],
  ['official data command',    null,    1.5,   'CPU per request, ours / redis 8'],
  ['official geo-mean',        null,    1.3,   'CPU per request, ours / redis 8'],
  ['official pipelined',       null,    1.0,   'geo-mean of CPU per request, ours / redis 8'],
  ['P=1 each test',            0.95,    null,  'throughput, ours / redis'],
  ['P=1 geo-mean',             0.98,    null,  'throughput, ours / redis'],
  ['P=1 cpu',                  null,    1.15,  'CPU per request, ours / redis'],
  ['P=16 each test',           1.0,     null,  'throughput, ours / redis'],
  ['P=16 geo-mean',            1.25,    null,  'throughput, ours / redis'],
  ['P=64 each test',           1.1,     null,  'throughput, ours / redis'],
  ['P=64 geo-mean',            1.6,     null,  'throughput, ours / redis'],
  ['p99.9',                    null,    1.0,   'geo-mean of the tests, ours / redis'],
  ['scripts P=1 geo-mean',     0.95,    null,  'throughput, ours / redis'],
  ['scripts P=16 each test',   0.8,     null,  'throughput, ours / redis'],
  ['scripts P=16 geo-mean',    1.0,     null,  'throughput, ours / redis'],
  ['lua function',             null,    2.5,   'CPU time of a common call, ours / redis'],
  ['lua geo-mean',             null,    1.5,   'CPU time, ours / redis'],
  ['modules P=16 each test',   1.0,     null,  'throughput, ours / redis with the real modules'],
  ['search',                   1.0,     null,  'requests per CPU second, ours / redis 8'],
  ['search stall',             null,    50,    'ms of the slowest reply while a query meets background work'],
  ['search indexes',           null,    2,     'CPU of an unindexed write beside 1,000 indexes / beside one'],
  ['search memory',            null,    1.0,   'per document with its index, ours / redis 8'],
  ['time series command',      1.0,     null,  'requests per CPU second, ours / redis 8'],
  ['array command',            1.0,     null,  'requests per CPU second, ours / redis 8'],
  ['vector command',           1.0,     null,  'requests per CPU second, ours / redis 8'],
  ['graph search',             0.9,     null,  'queries per CPU second at equal recall, ours / redis 8'],
  ['graph recall',             0.99,    null,  'of the nearest 10 of 20,000, at EF 50'],
  ['graph build',              null,    1.3,   'CPU time, ours / redis 8'],
  ['quorum beside WAIT',       1.0,     null,  'throughput, durability quorum / valkey with SET and WAIT 1'],
  ['quorum beside plain',      0.7,     null,  'throughput, durability quorum / durability async'],
  ['fresh p99.9',              null,    2,     'of the first 10,000 requests, ours / redis'],
  ['fresh cpu',                null,    1.5,   'of the first 10,000 requests, ours / redis'],
  ['first use',                null,    5,     'ms of the slowest common command, 0.3 s after a start without a code cache'],
  ['first stall',              null,    5,     'ms of the slowest PING just after a start without a code cache'],
  ['visit cpu',                null,    1.2,   'CPU per short connection, ours / redis: 35 us against 29'],
  ['aof',                      1.0,     null,  'share of throughput retained with AOF, ours / redis'],
  ['tls',                      0.9,     null,  'throughput, ours / redis'],
  ['proxy',                    1.0,     null,  'throughput, sextet proxy / nutcracker'],
  ['rest',                     1.0,     null,  'throughput, the REST endpoint / node:http, ioredis and Redis'],
  ['memory per key',           null,    0.55,  'growth of resident memory, ours / redis'],
  ['memory of a type',         null,    1.0,   'growth of resident memory, ours / redis'],
  ['memory beside valkey',     null,    0.8,   'growth of resident memory of a cluster node, ours / valkey'],
  ['memory of objects',        null,    0.6,   'growth of resident memory for hashes with shared names, ours / valkey'],
  ['memory after FLUSHALL',    null,    30,    'MB above the start, after five seconds'],
  ['idle connection',          null,    12,    'KiB each, of 10,000'],
  ['idle node',                null,    2,     '% of a core, each of six nodes'],
  ['idle memory',              null,    60,    'MB resident, each of six nodes'],
  ['start to PONG',            null,    250,   'ms'],
  ['start beside node',        null,    1.8,   'time to the first PONG / time of an empty Node.js process'],
  ['cli job',                  null,    1.0,   'time of a long job, sextet cli / redis-cli'],
  ['cli jobs geo-mean',        null,    0.7,   'time of the long jobs, sextet cli / redis-cli'],
  ['redis-cli ping',           null,    1.3,   'CPU time of the shim / CPU time of the smallest Node.js client'],
  ['idle server memory',       null,    50,    'MB resident, two seconds after the start'],
  ['left by Ctrl-C',           null,    0,     'processes'],
  ['saving p99.9',             null,    1.0,   'while BGSAVE runs, ours / redis'],
  ['saving speed',             0.7,     null,  'throughput while BGSAVE runs, of the normal one'],
  ['saving time',              null,    1.3,   'of BGSAVE and BGREWRITEAOF under load, ours / redis'],
  ['saving memory',            null,    10,    '% more while BGSAVE runs'],
  ['hard case',                null,    1.0,   'CPU time or memory, ours / valkey'],
  ['blocked clients',          null,    1.5,   'CPU time, ours / valkey'],
  ['refused writes',           null,    0,     'OOM errors'],
  ['timely expiry',            99,      null,  '% of the keys'],
  ['sparse memory',            null,    150,   'resident MB'],
  ['write during a save',      null,    10,    'ms'],
  ['growth',                   null,    1.5,   'growth of the cost with ten times the data, ours / valkey'],
  ['slot migration',           null,    1.2,   'time to move 4,096 slots under load, ours / valkey'],
  ['rebalance few keys',       null,    0.5,   'time with 1,000 keys, ours / redis-cli on redis'],
  ['rebalance many keys',      null,    1.0,   'time with 300,000 keys, ours / redis-cli on redis'],
  ['resharding',               null,    1.0,   'time of redis-cli --cluster rebalance, ours / redis'],
  ['field expiry stall',       null,    5,     'ms of the slowest reply while hash fields expire'],
  ['copy',                     null,    1.5,   'time of sextet copy / time of a full sync, between two redis'],
  ['load time',                null,    1.3,   'from start until all keys are loaded, ours / redis'],
  ['full cache',               1.1,     null,  'throughput, ours / valkey'],
  ['JSON file',                null,    1.0,   'time to save or load, ours / valkey'],
  ['cluster start',            null,    1.0,   'time, ours / the build of --release'],
  ['first SET',                null,    1.2,   'time with loading modules, ours / ioredis-mock'],
  ['second server',            null,    5,     'ms until a new ioredis client has the reply to its SET'],
  ['embedded further',         null,    5,     'ms until a server takes clients, after the first one'],
  ['embedded three',           null,    100,   'ms until three primaries agree'],
  ['embedded six',             null,    500,   'ms until six nodes agree, and replicas have their data'],
  ['embedded clear',           null,    1,     'ms until a server is empty between two tests'],
  ['embedded reset',           null,    0.5,   'time to undo ten changes of 1,000 keys, ours / ioredis-mock'],
  ['embedded large reset',     null,    1.5,   'time to undo ten changes, of 200,000 keys / of 1,000 keys'],
  ['embedded sentinel',        null,    500,   'ms from killing the primary until the sentinels have settled'],
  ['explore server',           null,    1000,  'ms for all faults at each of ten commands, on a server'],
  ['explore cluster',          null,    10000, 'ms for all faults at each of ten commands, on six nodes'],
  ['explore two actors',       null,    2000,  'ms for the orders of two actors with five commands each'],
  ['explore row lock',         null,    10000, 'ms for two actors with five round trips each and a Postgres row lock'],
  ['sentinel failover',        null,    1.0,   'time from killing the primary to +switch-master, ours / redis'],
  ['busy machine errors',      null,    0,     'error replies, ours - valkey'],
  ['busy machine failovers',   null,    0,     'failovers, ours - valkey'],
  ['cluster restart',          null,    0.5,   'time of `sextet up` on an existing directory / restart of six redis nodes'],
  ['npm start to ok',          null,    3000,  'ms until cluster_state:ok on all six'],
];

/** Collects measurements and compares them with their thresholds. */
export class Verdicts {
  rows = [];

  /** @returns 'pass', 'short', or '' if there is no threshold of that name */
  judge(name, subject, value) {
    const bar = THRESHOLDS.find(([barName]) => barName === name);
    if (!bar) return '';
    const [, atLeast, atMost, unit] = bar;
    const isMet = (atLeast === null || value >= atLeast) && (atMost === null || value <= atMost);
    this.rows.push({ name, subject, value, bar: atLeast === null ? `≤ ${atMost}` : `≥ ${atLeast}`, unit, isMet });
    return isMet ? 'pass' : 'short';
  }

  get short() {
    return this.rows.filter(({ isMet }) => !isMet);
  }

  print() {
    console.log(`\n${this.rows.length - this.short.length} thresholds met, ${this.short.length} missed`);
    for (const { name, subject, value, bar, unit } of this.short) {
      console.log(`  short  ${name}${subject ? `, ${subject}` : ''}: ${value.toFixed(2)}, bar ${bar} (${unit})`);
    }
  }
}
