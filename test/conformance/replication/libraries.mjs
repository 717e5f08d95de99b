/**
 * Checks that function libraries pass through sextet unchanged: by replication, by `redis-cli --cluster add-node`, and
 * by `redis-cli --functions-rdb`.
 *
 *   Redis ──▶ sextet ──▶ Redis         each kind of full sync, then the stream; finally sextet is promoted
 */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expectMatch, expectSame } from '../../support/checks.mjs';
import { encode } from '../../support/resp.mjs';
import { until } from '../../support/until.mjs';
import { sliceOf } from '../../support/slice.mjs';
import { Peer, expectInSync } from './servers.mjs';

const LIMIT_MS = 15_000;
const SLOTS = ['CLUSTER', 'ADDSLOTSRANGE', '0', '16383'];

function library(name, answer = name) {
  const facts = `function_name='f_${name}', flags={'no-writes'}, callback=function() return '${answer}' end`;
  return `#!lua name=${name}\nredis.register_function{${facts}}`;
}

export async function checkLibraries(checks, _kind, slice) {
  const ways = [
    ['diskless', {}, {}],
    ['disk-based', { 'repl-diskless-sync': 'no' }, { 'repl-diskless-sync': 'no' }],
    [
      'diskless load with swapdb',
      {},
      { 'repl-diskless-load': 'swapdb', appendonly: 'yes', 'aof-use-rdb-preamble': 'no' },
    ],
  ];
  for (const [how, first, config] of sliceOf(ways, slice)) {
    checks.heading(`libraries of functions: real, ours, real; ${how}`);
    const all = await Promise.all([Peer.start('real', first), Peer.start('ours', config), Peer.start('real')]);
    try {
      await checkChain(checks, ...all);
    } finally {
      await Promise.all(all.map((peer) => peer.stop()));
    }
  }
  for (const [a, b] of [
    ['ours', 'ours'],
    ['real', 'ours'],
    ['ours', 'real'],
  ])
    await checkAddNode(checks, a, b);
}

async function checkChain(checks, primary, ours, last) {
  for (const name of ['a', 'b']) await primary.ask('FUNCTION', 'LOAD', library(name));
  await primary.ask('SET', 'k', 'v');
  await ours.follow(primary);
  await last.follow(ours);
  await checks.check('a full sync copies the libraries to the replica and the sub-replica', () =>
    alike(primary, ours, last),
  );
  await checks.check('FUNCTION LOAD, REPLACE and DELETE are replicated', async () => {
    await primary.ask('FUNCTION', 'LOAD', library('c'));
    await primary.ask('FUNCTION', 'LOAD', 'REPLACE', library('a', 'other'));
    await primary.ask('FUNCTION', 'DELETE', 'b');
    const transaction = [['MULTI'], ['FUNCTION', 'LOAD', library('d')], ['INCR', 'n'], ['EXEC']];
    await primary.send(Buffer.concat(transaction.map((words) => encode(...words))));
    return alike(primary, ours, last);
  });
  await checks.check('FUNCTION RESTORE is replicated', async () => {
    const payload = bulk(await primary.send(encode('FUNCTION', 'DUMP')));
    await primary.ask('FUNCTION', 'FLUSH');
    await alike(primary, ours, last);
    await primary.ask('FUNCTION', 'RESTORE', payload);
    return alike(primary, ours, last);
  });
  await checks.check('redis-cli --functions-rdb fetches the libraries from sextet', async () => {
    const file = join(ours.server.dir, 'functions.rdb');
    execFileSync('redis-cli', ['-p', String(ours.port), '--functions-rdb', file], { stdio: 'ignore' });
    expectMatch(execFileSync('redis-check-rdb', [file], { encoding: 'latin1' }), /RDB looks OK/, 'redis-check-rdb');
  });
  await checks.check('the libraries survive a reload and a promotion of sextet', async () => {
    const before = await codesOf(ours);
    await ours.ask('DEBUG', (await ours.field('aof_enabled')) === '1' ? 'LOADAOF' : 'RELOAD');
    expectSame(await codesOf(ours), before, 'libraries after the reload');
    await ours.ask('REPLICAOF', 'NO', 'ONE');
    await ours.ask('SET', 'later', 'v');
    await primary.ask('SET', 'lost', 'v');
    await primary.ask('FUNCTION', 'FLUSH');
    await primary.follow(ours);
    const found = await alike(ours, primary, last);
    for (const real of [primary, last]) expectSame(await real.ask('FCALL_RO', 'f_a', '0'), 'other', 'FCALL_RO');
    return found;
  });
}

async function checkAddNode(checks, a, b) {
  checks.heading(`libraries of functions: ${b} is added to a cluster of ${a}`);
  const config = { 'cluster-enabled': 'yes' };
  const [old, fresh] = await Promise.all([Peer.start(a, config), Peer.start(b, config)]);
  const giver = await Peer.start('real');
  try {
    await giver.ask('FUNCTION', 'LOAD', library('a'));
    const payload = bulk(await giver.send(encode('FUNCTION', 'DUMP')));
    await old.ask('FUNCTION', 'RESTORE', payload);
    await old.ask(...SLOTS);
    await until(async () => (await old.ask('CLUSTER', 'INFO')).includes('cluster_state:ok'), { timeoutMs: LIMIT_MS });
    await checks.check('redis-cli --cluster add-node copies the libraries', async () => {
      const args = ['--cluster', 'add-node', `127.0.0.1:${fresh.port}`, `127.0.0.1:${old.port}`];
      expectMatch(execFileSync('redis-cli', args, { encoding: 'latin1' }), /New node added correctly/, 'add-node');
      expectSame(await codesOf(fresh), [library('a')], 'libraries of the new node');
    });
  } finally {
    await Promise.all([old.stop(), fresh.stop(), giver.stop()]);
  }
}

/** Asserts that all servers have the same offset, keys and libraries. */
async function alike(first, ...others) {
  for (const other of others) await expectInSync(first, other);
  const codes = await codesOf(first);
  for (const other of others) expectSame(await codesOf(other), codes, `libraries of ${other.kind}`);
  return `${codes.length} libraries`;
}

/** Returns the source of each library, sorted because Redis' order is unspecified. */
async function codesOf(peer) {
  const reply = await peer.send(encode('FUNCTION', 'LIST', 'WITHCODE'));
  const parts = reply.split('$12\r\nlibrary_code\r\n$').slice(1);
  return parts.map((part) => bulk(`$${part}`)).sort();
}

/** Returns the bulk string at the start of a reply. */
function bulk(reply) {
  const begin = reply.indexOf('\r\n') + 2;
  return reply.slice(begin, begin + Number(reply.slice(1, begin - 2)));
}
