/** Runs the checks of a single-server area. Each check gets a `Session`, with an empty server and its own directory. */
import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual, stripVTControlCharacters } from 'node:util';
import { until } from '../../support/until.mjs';
import { commandLine, redisCli, withTempDir } from '../cluster/nodes.mjs';
import { Mismatch } from './report.mjs';
import { connect } from './servers.mjs';

/** Only ends a client that hangs. */
const LIMIT_MS = 20_000;
const MAX_OUTPUT_BYTES = 16 << 20;

/**
 * `options.needs` is an option that the client must have. `options.skip` gives the reason why a client cannot run the
 * check, if there is one. `options.startsServer` excludes the check from `--url`.
 */
export const check = (name, run, options = {}) => ({ name, run, ...options });

/** A check of one command line, with the options of `Session.start` and `check`. */
export const prints = (name, args, expected, options = {}) =>
  check(name, (session) => session.prints(args, expected, options), options);

const wordsOf = (args) => (typeof args === 'string' ? args.split(' ').filter(Boolean) : args.map(String));

/** A client process. Text is compared without colors and without the final newlines. */
class Run {
  /** The exit code, or why there is none. Null while the client runs. */
  code = null;
  #chunks = { stdout: [], stderr: [] };
  #child;

  constructor(program, args, { input, env, cwd, shownEnv }) {
    this.command = commandLine(program, args, { input, env: shownEnv });
    const child = spawn(program, args, { cwd, env: { ...process.env, ...env } });
    this.#child = child;
    const giveUp = (reason) => {
      this.code ??= reason;
      child.kill('SIGKILL');
    };
    const timer = setTimeout(giveUp, LIMIT_MS, `none: still running after ${LIMIT_MS / 1000} s`);
    let size = 0;
    for (const name of ['stdout', 'stderr']) {
      child[name].on('data', (chunk) => {
        size += chunk.length;
        if (size > MAX_OUTPUT_BYTES) giveUp('none: endless output');
        else this.#chunks[name].push(chunk);
      });
    }
    child.stdin.on('error', () => {}); // the client may exit before it reads all input
    child.once('error', (error) => giveUp(`none: ${error.message}`));
    this.ended = new Promise((resolve) => {
      child.once('close', (code, signal) => {
        clearTimeout(timer);
        this.code ??= code ?? signal;
        resolve(this);
      });
    });
    if (input !== undefined) child.stdin.end(input);
  }

  get stdout() {
    return Buffer.concat(this.#chunks.stdout);
  }

  /** Standard output, followed by standard error. */
  get text() {
    return stripVTControlCharacters(`${this.stdout}${Buffer.concat(this.#chunks.stderr)}`).replace(/\n+$/, '');
  }

  type(line) {
    this.command += `\ninput: ${line}`;
    this.#child.stdin.write(`${line}\n`);
  }

  /** A string must be the whole output. In a list, each string must be a part of it. Patterns must match. */
  #has(expected) {
    const { text } = this;
    if (typeof expected === 'string') return text === expected;
    return [expected].flat().every((part) => (typeof part === 'string' ? text.includes(part) : part.test(text)));
  }

  expect(expected) {
    if (this.#has(expected)) return this;
    const wanted = typeof expected === 'string' ? expected : `output with\n${[expected].flat().join('\n')}`;
    const ending = this.code === null || this.code === 0 ? '' : `\n(exit code ${this.code})`;
    throw new Mismatch(this.command, wanted || 'no output', (this.text || 'no output') + ending);
  }

  /** Compares a value that the check has derived from the output. */
  expectSame(found, expected, what) {
    if (isDeepStrictEqual(found, expected)) return;
    throw new Mismatch(this.command, `${what}: ${JSON.stringify(expected)}`, JSON.stringify(found));
  }

  /** Waits until a client that keeps running has printed this. */
  async until(expected) {
    await until(() => this.code !== null || this.#has(expected));
    return this.expect(expected);
  }

  stop() {
    this.#child.kill('SIGKILL');
    return this.ended;
  }
}

class Session {
  /** The commands that restore what the check has changed, other than keys. */
  undo = [];
  #runs = [];
  #connection = null;
  #signal;

  constructor({ client, servers, address, dir, signal, setup }) {
    Object.assign(this, { client, servers, address, dir, setup });
    this.#signal = signal;
  }

  /**
   * Starts the client. `to` replaces the options that select the server and log in. Without `input`, standard input
   * stays open. The login is passed in the environment, which keeps the password of `--url` out of failure reports.
   */
  start(args, { input, env = {}, to, port = this.address.port, host = this.address.host } = {}) {
    this.#signal.throwIfAborted();
    const { user, password } = this.address;
    const target = to ?? ['-h', host, '-p', port, ...(user ? ['--user', user] : [])];
    const login = (value) => (to === undefined && password ? { REDISCLI_AUTH: value } : {});
    const options = { input, cwd: this.dir, env: { ...login(password), ...env }, shownEnv: { ...login('…'), ...env } };
    const run = new Run(this.client.path, [...wordsOf(target), ...wordsOf(args)], options);
    this.#runs.push(run);
    redisCli.history.push(run.command);
    return run;
  }

  /** Runs the client to its end, and compares its output (see `Run.expect`) and its exit code. */
  async prints(args, expected, { code = 0, input = '', given = [], ...options } = {}) {
    await this.given(...given);
    const run = await this.start(args, { input, ...options }).ended;
    run.expect(expected).expectSame(run.code, code, 'exit code');
    return run;
  }

  /** Sends a command on the runner's own connection. */
  async call(command) {
    this.#signal.throwIfAborted();
    const args = wordsOf(command);
    this.#connection ??= await connect(this.address).catch((error) => {
      const step = this.address.password ? 'a connection and AUTH' : 'a connection';
      throw new Mismatch(`${step} (by the runner)`, 'success', error.message || error.code);
    });
    return this.#connection.call(...args).catch((error) => {
      throw new Mismatch(`${args.join(' ').slice(0, 200)} (sent by the runner)`, 'a reply', error.message);
    });
  }

  async given(...commands) {
    for (const command of commands) await this.call(command);
  }

  /** Checks what the client's commands have left in the server. */
  async holds(command, expected) {
    const found = await this.call(command);
    if (isDeepStrictEqual(found, expected)) return;
    const commands = [this.#runs.at(-1)?.command, `then ${wordsOf(command).join(' ')} (sent by the runner)`];
    throw new Mismatch(commands.join('\n'), JSON.stringify(expected), JSON.stringify(found));
  }

  /** Sends a command, and `undo` after the check. A command that the server has refused needs no undoing. */
  async change(command, undo) {
    this.undo.unshift(wordsOf(undo));
    await this.call(command).catch((error) => {
      if (this.#connection?.isClosed !== true) this.undo.shift();
      throw error;
    });
  }

  async configure(name, value) {
    const [, before] = await this.call(['CONFIG', 'GET', name]);
    if (before === undefined) throw new Mismatch(`CONFIG GET ${name} (sent by the runner)`, 'its value', 'none');
    await this.change(['CONFIG', 'SET', name, value], ['CONFIG', 'SET', name, before]);
  }

  /** Writes a file into the client's working directory. */
  write(name, content) {
    writeFileSync(join(this.dir, name), content);
  }

  stopClients() {
    return Promise.all(this.#runs.map((run) => run.stop()));
  }

  async close() {
    await this.stopClients();
    this.#connection?.close();
  }
}

function whySkipped({ needs, skip, startsServer }, client, servers) {
  if (needs !== undefined && !client.has(needs)) return `this ${client.name} has no ${needs}`;
  if (startsServer && servers.options === undefined) return 'needs to start a server, which --url does not allow';
  return skip?.(client);
}

/** `area.setup(dir)` returns the `config` of the area's server, and whatever else its checks need. */
export function runChecks(area, { client, servers, report, signal }) {
  return withTempDir(async (areaDir) => {
    let setup;
    for (const one of area.checks) {
      const reason = whySkipped({ needs: area.needs, startsServer: 'setup' in area, ...one }, client, servers);
      if (reason) {
        report.skip(one.name, reason);
        continue;
      }
      await report.check(one.name, async () => {
        setup ??= await area.setup?.(areaDir);
        const address = await servers.acquire(setup?.config);
        await withTempDir((dir) => runOne(one, new Session({ client, servers, address, dir, signal, setup }), signal));
      });
    }
  });
}

async function runOne({ run }, session, signal) {
  const stopClients = () => session.stopClients();
  signal.addEventListener('abort', stopClients);
  try {
    await run(session);
  } finally {
    signal.removeEventListener('abort', stopClients);
    await session.close();
    await session.servers.release(session.address, session.undo);
  }
}
