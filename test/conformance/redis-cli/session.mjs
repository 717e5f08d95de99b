/** Runs the checks of a single-server area. Each check gets a `Session`, with an empty server and its own directory. */
import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual, stripVTControlCharacters } from 'node:util';
import { ReplyError } from '../../support/resp.mjs';
import { until } from '../../support/until.mjs';
import { commandLine, redisCli, withTempDir } from '../cluster/nodes.mjs';
import { CRASH, Diagnosis, Mismatch, NotRun, settingUp } from './problems.mjs';
import { outputOf } from './report.mjs';
import { connect, LIMIT_MS } from './servers.mjs';

/** With only these options, the client reads its commands from standard input. */
const SESSION_OPTION = /^(-[23]|--csv|--no-raw|--show-pushes|yes)$/;
const MAX_OUTPUT_BYTES = 16 << 20;
/** Some clients print this notice when they begin to listen. */
const NOTICE = /^Reading messages.*\n?/gm;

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
    const child = spawn(program, args, { cwd, env: { ...process.env, ...env }, detached: true });
    this.#child = child;
    const giveUp = (reason) => {
      this.code ??= reason;
      this.stop();
    };
    const timer = setTimeout(giveUp, LIMIT_MS, `still running after ${LIMIT_MS / 1000} s`);
    let size = 0;
    for (const name of ['stdout', 'stderr']) {
      child[name].on('data', (chunk) => {
        size += chunk.length;
        if (size > MAX_OUTPUT_BYTES) giveUp('endless output');
        else this.#chunks[name].push(chunk);
      });
    }
    child.stdin.on('error', () => {}); // the client may exit before it reads all input
    child.once('error', (error) => giveUp(error.message));
    this.ended = new Promise((resolve) => {
      child.once('close', (code, signal) => {
        clearTimeout(timer);
        this.#child = null;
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
    const text = stripVTControlCharacters(`${this.stdout}${Buffer.concat(this.#chunks.stderr)}`);
    return text.replace(NOTICE, '').replace(/\n+$/, '');
  }

  type(...lines) {
    this.command += lines.map((line) => `\ninput: ${line}`).join('');
    this.#child?.stdin.write(lines.map((line) => `${line}\n`).join(''));
    return this;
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
    throw Object.assign(new Mismatch({ run: this }, wanted || 'no output', outputOf(this)), { hasOutput: true });
  }

  /** Compares a value that the check has derived from the output. */
  expectSame(found, expected, what) {
    if (isDeepStrictEqual(found, expected)) return;
    throw new Mismatch({ run: this }, `${what}: ${JSON.stringify(expected)}`, JSON.stringify(found));
  }

  /** Waits until a client that keeps running has printed this, or a complete line that rules it out. */
  async until(expected) {
    const isWrong = () => typeof expected === 'string' && this.stdout.at(-1) === 10 && !expected.startsWith(this.text);
    await until(() => this.code !== null || this.#has(expected) || isWrong());
    return this.expect(expected);
  }

  /** Ends the process group, because the client may be a script around the real one. */
  stop() {
    try {
      if (this.#child !== null) process.kill(-this.#child.pid, 'SIGKILL');
    } catch {
      // The client has just ended, or has never started.
    }
    return this.ended;
  }
}

class Session {
  /** The commands that restore what the check has changed, other than keys. */
  undo = [];
  #runs = [];
  #connection = null;
  #connections = [];
  #signal;

  constructor({ client, servers, address, dir, signal, setup }) {
    Object.assign(this, { client, servers, address, dir, setup });
    this.#signal = signal;
  }

  /** Whose replies to expect: those of the server that INFO names, or else those of the client's own server. */
  get profile() {
    return this.servers.profile ?? this.client.profile;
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
    run.readsCommands = wordsOf(args).every((word) => SESSION_OPTION.test(word));
    this.#runs.push(run);
    redisCli.history.push(run);
    return run;
  }

  /** Runs the client to its end, and compares its output (see `Run.expect`) and its exit code. */
  async prints(args, expected, { code = 0, input = '', given = [], ...options } = {}) {
    await this.given(...given);
    const run = await this.start(args, { input, ...options }).ended;
    run.expect(expected).expectSame(run.code, code, 'exit code');
    return run;
  }

  async #connect(address = this.address) {
    this.#signal.throwIfAborted();
    const connection = await settingUp(() => connect(address));
    this.#connections.push(connection);
    return connection;
  }

  /** Sends a command on the runner's own connection. */
  async call(command) {
    this.#signal.throwIfAborted();
    if (this.#connection?.isClosed !== false) this.#connection = await this.#connect();
    const request = wordsOf(command);
    return this.#connection.call(...request).catch((error) => {
      throw Object.assign(new Mismatch({ request }, 'no error', error.message || error.code), { cause: error });
    });
  }

  /** Sends commands that are not the subject of the check. Each must have its oldest form. */
  given(...commands) {
    return settingUp(async () => {
      for (const command of commands) await this.call(command);
    });
  }

  /** Checks what the client's commands have left in the server. If the server cannot say, the check is not run. */
  async holds(command, expected) {
    const found = await settingUp(() => this.call(command));
    if (isDeepStrictEqual(found, expected)) return;
    throw new Mismatch({ request: wordsOf(command) }, JSON.stringify(expected), JSON.stringify(found));
  }

  /**
   * Opens a connection for what the client does not show, such as the difference between a push and an array. Returns a
   * function that sends a command, unless that is null, and compares the next frames with strings or patterns.
   */
  async wire(protocol, address = this.address) {
    const connection = await this.#connect(address);
    let request;
    const exchange = async (command, ...frames) => {
      if (command !== null) {
        request = wordsOf(command);
        connection.send(...request);
      }
      for (const expected of frames) {
        const found = String(await connection.readFrame().catch((error) => error.message));
        const isText = typeof expected === 'string';
        if (isText ? found === expected : expected.test(found)) continue;
        throw new Mismatch({ request }, isText ? JSON.stringify(expected) : expected, JSON.stringify(found));
      }
    };
    if (protocol === '-3') await exchange('HELLO 3', /^%/);
    return exchange;
  }

  /** Sends a command of the set-up, and `undo` after the check. A refused command needs no undoing. */
  async change(command, undo) {
    this.undo.unshift(wordsOf(undo));
    await this.given(command).catch((notRun) => {
      if (notRun.cause?.cause instanceof ReplyError) this.undo.shift();
      throw notRun;
    });
  }

  async configure(name, value) {
    const before = await settingUp(async () => {
      const request = ['CONFIG', 'GET', name];
      const found = (await this.call(request))?.[1];
      if (found === undefined) throw new Mismatch({ request }, 'its value', 'none');
      return found;
    });
    await this.change(['CONFIG', 'SET', name, value], ['CONFIG', 'SET', name, before]);
  }

  /** Writes a file into the client's working directory. */
  write(name, content) {
    writeFileSync(join(this.dir, name), content);
  }

  async close() {
    for (const connection of this.#connections) connection.close();
    for (const run of this.#runs) run.code ??= 'still running';
    await Promise.all(this.#runs.map((run) => run.stop()));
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
        const address = await settingUp(() => servers.acquire(setup?.config));
        await withTempDir((dir) => runOne(one, new Session({ client, servers, address, dir, signal, setup }), signal));
      });
    }
  });
}

const DOCS_CRASH = 'the client crashes on the reply to COMMAND DOCS';

/** Before it reads commands from standard input, the client sends COMMAND DOCS. An error reply does it no harm. */
async function crashesAtStart(run, session) {
  if (!run?.readsCommands || !CRASH.test(run.code)) return false;
  return CRASH.test((await session.start('', { input: '' }).ended).code);
}

async function runOne({ run }, session, signal) {
  const close = () => session.close();
  signal.addEventListener('abort', close);
  try {
    await run(session);
  } catch (error) {
    throw (await crashesAtStart(error.run, session))
      ? new NotRun(new Diagnosis(DOCS_CRASH, `The cause: ${DOCS_CRASH}.`))
      : error;
  } finally {
    signal.removeEventListener('abort', close);
    await session.close();
    await session.servers.release(session.address, session.undo);
  }
}
