/**
 * `--parts first-use`: the time of the first use of each common command, 0.3 s after the start of a server that has no
 * code cache. A test suite in a CI job meets exactly this. What a server prepares before that must not stall a client
 * that comes earlier, so another server gets PINGs with pauses in which it is idle.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { withTempDir } from '../../test/conformance/cluster/nodes.mjs';
import { startServer } from '../../test/support/launcher.mjs';
import { fixed, median, sum } from '../numbers.mjs';

const IDLE_MS = 300;
/** The pauses differ, so that some PINGs arrive during any work that a server does when it is idle. */
const PAUSES_MS = Array.from({ length: 32 }, (_, i) => 11 + ((i * 7) % 16));
const SCRIPT = "redis.call('SET', KEYS[1], cjson.encode({ n = tonumber(ARGV[1]) })) return redis.call('GET', KEYS[1])";
const COMMANDS = [
  ...[
    'INFO',
    'CLIENT SETNAME test',
    'SET k v EX 60',
    'GET k',
    'MGET k n',
    'INCR n',
    'EXPIRE n 60',
    'HSET h a 1 b 2',
    'HGETALL h',
    'LPUSH l a b',
    'LRANGE l 0 -1',
    'BLPOP l 1',
    'SADD s a b',
    'SMEMBERS s',
    'ZADD z 1 a 2.5 b',
    'ZRANGE z 0 -1 WITHSCORES',
    'XADD x * a 1',
    'XRANGE x - +',
    'PUBLISH news hello',
    'MULTI',
    'EXEC',
    'SCAN 0 MATCH k*',
    'DEL k',
  ].map((line) => line.split(' ')),
  ['EVAL', SCRIPT, 1, 'j', 7],
  ['FLUSHALL'],
];

/** Returns the time of each command on a new server. Each follows its pause. */
function timeCommands(kind, commands, pausesMs) {
  return withTempDir(async (cache) => {
    const server = await startServer({ kind, env: { XDG_CACHE_HOME: cache } });
    try {
      const client = await server.connect();
      const times = [];
      for (const [i, command] of commands.entries()) {
        if (i < pausesMs.length) await sleep(pausesMs[i]);
        const startedAt = performance.now();
        await client.call(...command);
        times.push(performance.now() - startedAt);
      }
      client.close();
      return times;
    } finally {
      await server.stop();
    }
  });
}

async function worstEarlyReply(kind) {
  const pings = PAUSES_MS.map(() => ['PING']);
  return Math.max(...(await timeCommands(kind, pings, PAUSES_MS)));
}

export async function measureFirstUse({ rounds }, verdicts) {
  const runs = { ours: [], real: [] };
  const stalls = { ours: [], real: [] };
  for (let round = 0; round < rounds; round++) {
    for (const kind of Object.keys(runs)) {
      runs[kind].push(await timeCommands(kind, COMMANDS, [IDLE_MS]));
      stalls[kind].push(await worstEarlyReply(kind));
    }
  }
  console.log(`\nthe first use of ${COMMANDS.length} commands, ${IDLE_MS} ms after a start without a code cache`);
  const figures = { commands: COMMANDS.length };
  for (const [kind, taken] of Object.entries(runs)) {
    const each = COMMANDS.map(([name], i) => ({ name, ms: median(taken.map((times) => times[i])) }));
    each.sort((a, b) => b.ms - a.ms);
    figures[kind] = { slowest: each[0].name, slowestMs: each[0].ms, totalMs: median(taken.map(sum)) };
    const slowest = each.slice(0, 4).map(({ name, ms }) => `${name} ${fixed(ms, 1)}`);
    const verdict = kind === 'ours' ? verdicts.judge('first use', each[0].name, each[0].ms) : '';
    console.log(
      `  ${kind.padEnd(6)}all ${fixed(figures[kind].totalMs, 1)} ms; slowest: ${slowest.join(', ')} ${verdict}`,
    );
  }
  console.log(
    `the slowest of ${PAUSES_MS.length} PINGs in the first ${sum(PAUSES_MS)} ms, as the median of the starts`,
  );
  for (const [kind, taken] of Object.entries(stalls)) {
    figures[kind].stallMs = median(taken);
    const verdict = kind === 'ours' ? verdicts.judge('first stall', 'PING', median(taken)) : '';
    console.log(`  ${kind.padEnd(6)}${fixed(median(taken), 1)} ms; at most ${fixed(Math.max(...taken), 1)} ${verdict}`);
  }
  return figures;
}
