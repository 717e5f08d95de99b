/** A set of nodes and one cluster manager, with a record of everything that a script could observe. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { formCluster, startNodes, untilAgreed } from '../../support/cluster.mjs';
import { PROJECT, serverCommand } from '../../support/launcher.mjs';

const LIKE = { real: 'redis:7.0', valkey: 'valkey/valkey:9', redis8: 'redis:8' };

/** Help and advice are our own, and so are the steps of copying functions. */
const OWN_WORDS = [
  /^\.*$/,
  /^ {2}(Type '|End the list).*/,
  /^\*\*\* (Redis Cluster requires|This is not possible|A cluster needs|WARNING: ).*/,
  /^>>> Send FUNCTION .*/,
  /(?<=is not empty[.!]|already contains functions).*/,
];

/** Progress lines and notices have our own wording. Their marker, nodes and numbers must still agree. */
export function shapeOf(line) {
  return /^(>>>|\*\*\*) /.test(line) ? line.match(/^\S+|<[^>]*>|\d+(\.\d+)*/g).join(' ') : line;
}

export class Trial {
  nodes = [];
  record = [];

  /** `tool` is 'theirs' or 'ours', `reference` is the server that 'theirs' comes with, and `node` has node options. */
  constructor(tool, reference, node) {
    Object.assign(this, { tool, reference, node });
  }

  async start(members, shared = {}) {
    const list = typeof members === 'number' ? Array(members).fill({}) : members;
    const config = { 'enable-debug-command': 'yes', ...shared.config };
    const nodes = await startNodes(list, { ...this.node, nodeTimeoutMs: 5_000, ...shared, config });
    for (const node of nodes) node.at = `${node.serverOptions.client?.host ?? '127.0.0.1'}:${node.port}`;
    this.nodes.push(...nodes);
    return nodes;
  }

  /** Starts a cluster with this many nodes in each shard. Returns the primaries first. */
  async cluster(sizes, options, shared) {
    const nodes = await this.start(
      sizes.reduce((a, b) => a + b),
      shared,
    );
    return (
      await formCluster(
        sizes.map((size) => nodes.splice(0, size)),
        options,
      )
    ).nodes;
  }

  /** redis-cli loses input that arrives before its question, so each of `answers` waits for a prompt. */
  async run(line, { answers = [], input = '', env = {}, tool = this.tool } = {}) {
    const [server] = await serverCommand(this.reference);
    const theirs = [join(dirname(server), 'redis-cli')];
    const [program, ...args] = tool === 'ours' ? [process.execPath, join(PROJECT, 'bin/sextet.js'), 'cli'] : theirs;
    const shim = { SEXTET_PROGRAM: 'redis-cli', SEXTET_LIKE: LIKE[this.reference], TERM: 'dumb' };
    const child = spawn(program, [...args, ...line.split(' ')], {
      env: { ...process.env, ...shim, ...env },
      timeout: 600_000,
    });
    const left = [...answers];
    let stdout = '';
    child.stdin.on('error', () => {});
    child.stdin.write(input);
    child.stdout.setEncoding('latin1').on('data', (chunk) => {
      stdout += chunk;
      if (!/(\?|accept\):|#\d+:) $/.test(chunk)) return;
      stdout += '\n';
      child.stdin.write(`${left.shift() ?? 'no'}\n`);
    });
    const [stderr, [code]] = await Promise.all([text(child.stderr), once(child, 'close')]);
    const lines = this.neutral(stdout)
      .split('\n')
      .map((one) => OWN_WORDS.reduce((rest, words) => rest.replace(words, ''), one));
    return { code, lines: lines.filter(Boolean), stderr: this.neutral(stderr) };
  }

  /**
   * Runs a command and records its result, or with `only` the exit code and the matching lines. The lines are sorted,
   * because each cluster lists its nodes in another order.
   */
  async step(line, { only, ...options } = {}) {
    const { code, lines, stderr } = await this.run(line, options);
    const shown = only ? lines.filter((one) => only.test(one)) : [...lines, stderr];
    const questions = lines.filter((one) => /\? /.test(one));
    this.record.push(
      `${this.neutral(line)}: exit ${code}`,
      ...questions,
      ...shown.flatMap((text) => text.split('\n').map(shapeOf)).sort(),
    );
    if (code !== 0) this.lastFailure = `${lines.slice(-4).join('\n')}\n${stderr}`;
  }

  /** Records the role, the slots and the number of keys of each node, once all agree. */
  async snapshot(nodes = this.nodes, { countsKeys = true } = {}) {
    await untilAgreed(nodes, { timeoutMs: 30_000 }).catch((error) => {
      throw new Error(`${this.tool}: ${this.lastFailure}\n${error.message}`);
    });
    for (const node of nodes) {
      const [id, , flags, primary, , , , , ...slots] = /^.*myself.*$/m
        .exec(await node.call('CLUSTER', 'NODES'))[0]
        .split(' ');
      const keys = countsKeys && primary === '-' ? await node.call('DBSIZE') : '';
      this.record.push(this.neutral(`${id} ${flags} ${primary} ${slots} ${keys}`));
    }
  }

  neutral(output) {
    return this.nodes.reduce(
      (rest, { id, port }, i) =>
        rest
          .replaceAll(id, `<id ${i}>`)
          .replaceAll(id.slice(0, 8), `<short ${i}>`)
          .replace(new RegExp(`(?<=:|\\.1 |-p )${port}\\b`, 'g'), `<port ${i}>`),
      output,
    );
  }

  stop() {
    for (const node of this.nodes) node.disconnect();
    return Promise.all(this.nodes.map((node) => node.kill()));
  }
}
