/** Runs programs, and queries cluster nodes with redis-cli. */
import { execFile } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expectMatch } from '../../support/checks.mjs';
import { formCluster, startNodes } from '../../support/cluster.mjs';
import { until } from '../../support/until.mjs';
import { operatorOptions } from '../../support/users.mjs';

/**
 * The client of all these helpers. A runner may choose another `program`, end it with a `signal`, and collect the
 * `command`, output `text` and exit `code` of each run in a `history` array.
 */
export const redisCli = { program: 'redis-cli', profile: 'redis-7.0', limitMs: 60_000, manageLimitMs: 300_000 };

const MAX_SHOWN_INPUT = 300;

/** The command as a user would type it into a shell. Long or binary input is only described. */
export function commandLine(program, args, { input = '', env = {} } = {}) {
  const quote = (word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);
  const variables = Object.entries(env).map(([name, value]) => `${name}=${quote(value)}`);
  const line = [...variables, ...[program, ...args].map((word) => quote(String(word)))].join(' ');
  if (input.length === 0) return line;
  if (typeof input !== 'string' || input.length > MAX_SHOWN_INPUT)
    return `${line}  # with ${input.length} bytes of input, starting ${JSON.stringify(String(input.slice(0, 40)))}`;
  const escapes = { '\\': '\\\\', '%': '%%', '\n': '\\n', '\r': '\\r' };
  return `printf ${quote(input.replace(/[\\%\n\r]/g, (char) => escapes[char]))} | ${line}`;
}

/** Runs the callback with a temporary directory, and removes the directory afterwards. */
export async function withTempDir(run) {
  const folder = mkdtempSync(join(tmpdir(), 'sextet-proof-'));
  try {
    return await run(folder);
  } finally {
    // An exiting server may still write. Unlike `rmSync`, `rm` lists the directory again when it retries.
    await rm(folder, { recursive: true, force: true, maxRetries: 10 });
  }
}

/** Runs the callback with nodes that do not know each other, and stops them. `options` are those of `startNodes`. */
export function withNodes(count, options, run) {
  return withTempDir(async (dir) => {
    // One at a time, so that no node is still starting when another has failed and the directory is removed.
    const nodes = [];
    try {
      while (nodes.length < count) nodes.push(...(await startNodes([{}], { ...options, dir })));
      return await run(nodes, dir);
    } finally {
      await Promise.all(nodes.map((node) => node.server.stop()));
    }
  });
}

/** Runs the callback with a cluster of three primaries. */
export function withCluster(options, run) {
  return withNodes(3, options, async (nodes) => {
    await formCluster(nodes.map((node) => [node]));
    return run(nodes);
  });
}

/** Runs a program and returns its exit code and output. A nonzero exit code does not reject. */
export function run(program, args, { input = '', limitMs = redisCli.limitMs, cwd, env, signal } = {}) {
  return new Promise((resolve) => {
    const options = { timeout: limitMs, killSignal: 'SIGKILL', maxBuffer: 64 << 20, cwd, env, signal };
    const child = execFile(program, args, options, (failure, stdout, stderr) => {
      const ending = failure?.killed ? `still running after ${limitMs / 1000} s` : (failure?.code ?? failure?.signal);
      const code = failure === null ? 0 : ending;
      const [out, err] = [stripColours(stdout), stripColours(stderr)];
      resolve({ code, out, err, all: out + err });
    });
    child.stdin.on('error', () => {}); // the process may exit before it reads all input
    child.stdin.end(input);
  });
}

/** Like `run`, for the client. */
export async function runCli(args, options) {
  const { program, signal, history } = redisCli;
  signal?.throwIfAborted();
  const result = await run(program, args, { ...options, signal });
  history?.push({ command: commandLine(program, args, options), text: result.all, code: result.code });
  return result;
}

/** Removes the ANSI colour codes of redis-cli. */
function stripColours(text) {
  const [first, ...rest] = text.split('\u001b[');
  return [first, ...rest.map((part) => part.slice(part.indexOf('m') + 1))].join('');
}

/** Returns the output of redis-cli for one command, without the final newline. */
export async function cli(port, ...command) {
  const { all } = await runCli([...operatorOptions, '-p', String(port), ...command]);
  return all.trimEnd();
}

/** Pipes lines into `redis-cli -c` and returns its output. */
export function typeInto(port, lines) {
  return runCli(['-c', '-p', String(port)], { input: `${lines.join('\n')}\n` });
}

/** Parses CLUSTER NODES into rows. Pass `ask` to send the command with a password. */
export async function clusterNodes(port, ask = cli) {
  const text = await ask(port, 'cluster', 'nodes');
  return text
    .split('\n')
    .filter((line) => /^[0-9a-f]{40} /.test(line))
    .map((line) => {
      const [id, address, flags, primary, pingSent, pongReceived, epoch, link, ...slots] = line.split(' ');
      return { id, address, flags: flags.split(','), primary, pingSent, pongReceived, epoch, link, slots, line };
    });
}

/** Returns CLUSTER SLOTS in a normalized order, so that the views of different nodes can be compared. */
export async function clusterSlots(port) {
  const text = await cli(port, '-2', '--json', 'cluster', 'slots');
  expectMatch(text, /^\[.*\]$/s, 'CLUSTER SLOTS');
  return JSON.parse(text)
    .map(([from, to, primary, ...replicas]) => {
      const places = replicas.map(([ip, at, id]) => `${ip}:${at} ${id}`).sort();
      return `${from}-${to} ${primary[0]}:${primary[1]} ${primary[2]} ${places.join(' ')}`.trimEnd();
    })
    .sort();
}

export async function clusterInfo(port) {
  const rows = (await cli(port, 'cluster', 'info')).split(/\r?\n/).filter((line) => line.includes(':'));
  return Object.fromEntries(rows.map((line) => line.split(':')));
}

/** Waits until every node knows all others and reports cluster_state:ok. */
export async function untilOk(nodes, limitMs) {
  await Promise.all(
    nodes.map(({ port }) =>
      until(
        async () => {
          const { cluster_state: state, cluster_known_nodes: known } = await clusterInfo(port);
          return state === 'ok' && Number(known) === nodes.length;
        },
        { timeoutMs: limitMs, describe: () => cli(port, 'cluster', 'nodes') },
      ),
    ),
  );
}
