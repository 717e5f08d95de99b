/** Runs `redis-cli --cluster` commands, and verifies slots, keys and agreement afterwards. */
import { spawn } from 'node:child_process';
import { expect, expectMatch, expectSame } from '../../support/checks.mjs';
import { until } from '../../support/until.mjs';
import { clientOptions } from '../../support/tls.mjs';
import { cli, clusterNodes, clusterSlots, commandLine, redisCli, runCli, typeInto } from './nodes.mjs';

const AGREE_LIMIT_MS = 20_000;
/** The number of keys of each type. */
const KEYS_OF_TYPE = 60;
const TTL_SECONDS = 100_000;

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
  const entry = { command: commandLine(program, args) + (answers && `  # answers: ${answers}`), text: '', code: null };
  history?.push(entry);
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, { timeout: manageLimitMs, killSignal: 'SIGKILL', signal });
    child.once('error', reject);
    const waiting = [...dialogue];
    let all = '';
    let seen = 0;
    const hear = (bytes) => {
      all += bytes;
      entry.text = all;
      const [question, answer] = waiting[0] ?? [];
      if (question === undefined || !all.slice(seen).includes(question)) return;
      seen = all.length;
      waiting.shift();
      child.stdin.write(`${answer}\n`);
    };
    child.stdin.on('error', () => {}); // the process may exit before it reads all input
    child.stdout.on('data', hear);
    child.stderr.on('data', hear);
    child.once('exit', () => {
      // If the client is a script, its child would keep the pipes open.
      if (child.killed) for (const stream of child.stdio) stream.destroy();
    });
    child.once('close', (code, signal) => {
      entry.code = code ?? signal;
      resolve({ code: entry.code, all, unasked: waiting.length });
    });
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

  /** The commands have their oldest form, with one element each. */
  writes() {
    return this.#each((key, i) => [
      `set ${key('s')} value-${i}`,
      `expire ${key('s')} ${TTL_SECONDS}`,
      ...['a', i].map((item) => `rpush ${key('l')} ${item}`),
      ...['f 1', `g ${i}`].map((pair) => `hset ${key('h')} ${pair}`),
      ...['x', i].map((member) => `sadd ${key('u')} ${member}`),
      ...['-2.5 a', `${i} b`].map((pair) => `zadd ${key('z')} ${pair}`),
    ]);
  }

  reads() {
    return this.#each((key, i) => [
      `get ${key('s')}`,
      `lrange ${key('l')} 0 -1`,
      `hget ${key('h')} g`,
      `sismember ${key('u')} ${i}`,
      `zrange ${key('z')} 0 -1 withscores`,
    ]);
  }

  #each(make) {
    return Array.from({ length: KEYS_OF_TYPE }, (_, i) => make((type) => `${type}:${this.prefix}:${i}`, i)).flat();
  }

  async fill(port) {
    const answers = await repliesOf(port, this.writes());
    const refused = answers.filter((line) => /^\(error\)|^[A-Z]{3,} /.test(line));
    expect(refused.length === 0, `expected no errors, found:\n${refused.slice(0, 5).join('\n')}`);
    await this.expectWhole(port);
  }

  /** Asserts that the data set reads back unchanged through each of these nodes, with its TTLs. */
  async expectWhole(...ports) {
    const content = this.#each((_, i) => [`value-${i}`, 'a', i, i, 1, 'a', -2.5, 'b', i].map(String));
    const ttlReads = this.#each((key) => [`ttl ${key('s')}`, `ttl ${key('l')}`]);
    const expected = [...content, ...this.#each(() => [String(TTL_SECONDS), '-1'])];
    const rounded = (line) => (line > TTL_SECONDS * 0.9 && line < TTL_SECONDS ? String(TTL_SECONDS) : line);
    for (const port of ports) {
      const found = await repliesOf(port, [...this.reads(), ...ttlReads]);
      expectSame(found.map(rounded), expected, `the data read through ${port}`);
    }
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
