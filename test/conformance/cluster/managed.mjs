/** Runs `redis-cli --cluster` commands, and verifies slots, keys and agreement afterwards. */
import { spawn } from 'node:child_process';
import { expect, expectMatch, expectSame } from '../../support/checks.mjs';
import { until } from '../../support/until.mjs';
import { clientOptions } from '../tls.mjs';
import { cli, clusterNodes, clusterSlots, commandLine, redisCli, runCli, typeInto } from './nodes.mjs';

const AGREE_LIMIT_MS = 20_000;
/** The number of keys of each type. */
const KEYS_OF_TYPE = 60;

/** The node's address for redis-cli --cluster. With TLS it uses the announced port, which MIGRATE connects to. */
export function addressOf({ port, server }) {
  return `127.0.0.1:${server?.peerPort ?? port}`;
}

/** Runs one `redis-cli --cluster` command and returns its exit code and output. */
export async function manage(words) {
  const { code, all } = await runCli([...clientOptions, '--cluster', ...words], { limitMs: redisCli.manageLimitMs });
  return { code, all };
}

/**
 * Runs an interactive command and sends each answer when its prompt appears. The answers cannot be piped in at once,
 * because redis-cli consumes all available input for one prompt.
 */
export function manageInteractively(words, dialogue) {
  const { program, signal, history, manageLimitMs } = redisCli;
  const args = [...clientOptions, '--cluster', ...words];
  const answers = dialogue.map(([, answer]) => answer).join(', ');
  history?.push(commandLine(program, args) + (answers && `  # answers: ${answers}`));
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, { timeout: manageLimitMs, killSignal: 'SIGKILL', signal });
    child.once('error', reject);
    const waiting = [...dialogue];
    let all = '';
    let seen = 0;
    const hear = (bytes) => {
      all += bytes;
      const [question, answer] = waiting[0] ?? [];
      if (question === undefined || !all.slice(seen).includes(question)) return;
      seen = all.length;
      waiting.shift();
      child.stdin.write(`${answer}\n`);
    };
    child.stdin.on('error', () => {}); // the process may exit before it reads all input
    child.stdout.on('data', hear);
    child.stderr.on('data', hear);
    child.once('close', (code, signal) => resolve({ code: code ?? signal, all, unasked: waiting.length }));
  });
}

/** Like `manage`, but asserts success. */
export async function manageOk(words) {
  const { code, all } = await manage(words);
  expectSame(code, 0, `redis-cli --cluster ${words.join(' ')} ended\n${all}`);
  expect(!/\[ERR\]/.test(all), `redis-cli --cluster ${words.join(' ')} complained\n${all}`);
  return all;
}

/** Asserts that all nodes agree and that `--cluster check` finds no problem. */
export async function expectClean(nodes) {
  await untilAgreed(nodes);
  const { code, all } = await manage(['check', addressOf(nodes[0])]);
  expectSame(code, 0, `exit code of check\n${all}`);
  expectMatch(all, /\[OK\] All nodes agree about slots configuration\./, 'agreement');
  expectMatch(all, /\[OK\] All 16384 slots covered\./, 'coverage');
  expect(!/\[ERR\]|\[WARNING\]/.test(all), `expected no error or warning, found:\n${all}`);
}

export async function untilAgreed(nodes) {
  let maps = [];
  await until(
    async () => {
      maps = await Promise.all(nodes.map(async ({ port }) => JSON.stringify(await clusterSlots(port))));
      return maps.every((map) => map === maps[0]);
    },
    { timeoutMs: AGREE_LIMIT_MS, describe: () => `expected the same slots on all nodes, found:\n${maps.join('\n')}` },
  );
}

/** Returns the number of slots of each node, by node ID. */
export async function slotCounts({ port }) {
  const counts = new Map();
  for (const { id, slots } of await clusterNodes(port)) {
    let count = 0;
    for (const range of slots.filter((word) => !word.startsWith('['))) {
      const [from, to = from] = range.split('-').map(Number);
      count += to - from + 1;
    }
    counts.set(id, count);
  }
  return counts;
}

/** A data set with keys of five types, some with a long TTL. */
export class DataSet {
  constructor(prefix) {
    this.prefix = prefix;
  }

  writes() {
    const lines = [];
    for (let i = 0; i < KEYS_OF_TYPE; i++) {
      const key = (type) => `${type}:${this.prefix}:${i}`;
      lines.push(`set ${key('s')} value-${i}`, `rpush ${key('l')} a b c ${i}`, `hset ${key('h')} f 1 g ${i}`);
      lines.push(`sadd ${key('u')} x y ${i}`, `zadd ${key('z')} 1 a 2.5 b ${i} c`, `expire ${key('s')} 100000`);
    }
    return lines;
  }

  reads() {
    const lines = [];
    for (let i = 0; i < KEYS_OF_TYPE; i++) {
      const key = (type) => `${type}:${this.prefix}:${i}`;
      lines.push(`get ${key('s')}`, `lrange ${key('l')} 0 -1`, `hget ${key('h')} g`, `smismember ${key('u')} x ${i}`);
      lines.push(`zrange ${key('z')} 0 -1 withscores`);
    }
    return lines;
  }

  async fill(port) {
    const answers = await repliesOf(port, this.writes());
    const refused = answers.filter((line) => /^\(error\)|^[A-Z]{3,} /.test(line));
    expect(refused.length === 0, `expected no errors, found:\n${refused.slice(0, 5).join('\n')}`);
    this.content = await repliesOf(port, this.reads());
    expectSame(this.content.filter((line) => line.startsWith('value-')).length, KEYS_OF_TYPE, 'strings read back');
  }

  /** Asserts that the data set reads back unchanged through each of these nodes. */
  async expectWhole(...ports) {
    for (const port of ports)
      expectSame(await repliesOf(port, this.reads()), this.content, `the data read through ${port}`);
  }

  get size() {
    return KEYS_OF_TYPE * 5;
  }
}

async function repliesOf(port, commands) {
  const { code, out, err } = await typeInto(port, commands);
  expectSame(code, 0, `exit code of redis-cli\n${err}`);
  return out
    .trimEnd()
    .split('\n')
    .filter((line) => !line.startsWith('-> Redirected to slot ['));
}

/** Returns the total number of keys on all nodes. */
export async function countKeys(nodes) {
  const sizes = await Promise.all(nodes.map(async ({ port }) => Number(await cli(port, 'dbsize'))));
  return sizes.reduce((sum, size) => sum + size, 0);
}
