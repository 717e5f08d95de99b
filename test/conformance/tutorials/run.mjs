/**
 * Follows five public tutorials step by step with redis-cli: `node test/conformance/tutorials/run.mjs`.
 *
 *   scaling     manual MEET, ADDSLOTS and REPLICATE, a failover, adding and removing a fourth shard
 *   passwords   requirepass and masterauth, create, a failover, a lost shard, a replica of a chosen primary
 *   terminals   six directories, six terminals
 *   guide       a one-line configuration, a shared nodes.conf, reshard, CLUSTER FAILOVER, the FAQ
 *   pitfalls    an inline comment, a missing masterauth, ioredis, hash tags
 *
 * Each check is named after its step in the tutorial. A faulty step is first run as written. The table below lists the
 * skipped steps. The tutorials run concurrently, because they mostly wait for node timeouts. `--only guide` selects
 * one, and `--server real` runs them against the redis-server on PATH, which may be a shim.
 */
import { runSideBySide } from '../../support/suites.mjs';
import { stopWorkspaces } from './workspace.mjs';
import { checkGuide } from './guide.mjs';
import { checkPasswords } from './passwords.mjs';
import { checkPitfalls } from './pitfalls.mjs';
import { checkScaling } from './scaling.mjs';
import { checkTerminals } from './terminals.mjs';

// biome-ignore format: a table
const NOT_FOLLOWED = [
  // tutorial    step                                         reason
  ['scaling',   'download the source and compile it',          'there is nothing to compile: npm ci'],
  ['scaling',   'redis-trib.rb',                               'only mentioned; redis-cli replaced it in Redis 5'],
  ['passwords', 'slot rebalancing, split brain',               'only mentioned; conformance:cli and test/gossip cover them'],
  ['passwords', 'Bloom filters, distributed locks',            'further reading'],
  ['terminals', 'wget, tar xzf, make',                         'there is nothing to compile: npm ci'],
  ['terminals', 'open both ports in the firewall',             'one machine; sextet doctor checks both ports'],
  ['terminals', 'Sentinel, RedisJSON',                         'only named as alternatives'],
  ['guide',     'pip install redis-py-cluster',                'part of redis-py now, which is used instead'],
  ['guide',     'Redis Cluster Proxy',                         'a separate, abandoned program'],
  ['pitfalls',  'six machines 10.0.0.1 to 10.0.0.6',           'one machine: 127.0.0.1 instead'],
  ['pitfalls',  'ElastiCache, Redis Cloud, Yandex, redis-shake', 'named only'],
];

console.log('Not followed:');
for (const [text, step, why] of NOT_FOLLOWED) console.log(`  ${text.padEnd(10)} ${step.padEnd(46)} ${why}`);

const SUITES = {
  scaling: checkScaling,
  passwords: checkPasswords,
  terminals: checkTerminals,
  guide: checkGuide,
  pitfalls: checkPitfalls,
};

await runSideBySide('tutorials', ['redis-cli', 'redis-server', 'bash', 'ps'], SUITES, stopWorkspaces);
