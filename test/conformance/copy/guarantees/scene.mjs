/** The servers, commands and files of one case. `close` ends all of them. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stopAll } from '../../../support/launcher.mjs';
import { until } from '../../../support/until.mjs';
import { startWithModules } from '../../modules/real-modules.mjs';
import { ask, startCli } from '../deployments.mjs';

/** Only ends a command that hangs. */
const RUN_TIMEOUT_MS = 120_000;
const MANAGED_USER = 'app on >secret ~* &* +@all -@dangerous +info';

export class Scene {
  dir = mkdtempSync(join(tmpdir(), 'sextet-guarantees-'));
  #runs = [];
  #cleanUps = [];

  constructor(kind) {
    this.kind = kind;
  }

  /** Starts a server. `call` uses one connection, and `address` is the argument for the CLI. */
  async server(config = {}, { kind = this.kind, modules = [], ...options } = {}) {
    const server = await startWithModules(modules, {
      kind,
      config: { 'repl-diskless-sync-delay': 0, ...config },
      ...options,
    });
    const client = await this.connect(server);
    return Object.assign(server, { address: String(server.port), call: (...args) => client.call(...args) });
  }

  /** A source and a target. */
  pair(sourceConfig = {}, targetConfig = {}) {
    return Promise.all([this.server(sourceConfig), this.server(targetConfig)]);
  }

  async replicaOf(primary, config = {}) {
    const replica = await this.server({ replicaof: `127.0.0.1 ${primary.port}`, ...config });
    await until(async () => (await infoField(replica, 'master_link_status')) === 'up');
    await until(async () => (await ask(primary, 'INFO')).includes(`port=${replica.port},state=online`));
    return replica;
  }

  /** A server without CONFIG, PSYNC and FUNCTION. `how` is 'acl', which restricts only `address`, or 'renamed'. */
  async managed(how, config = {}, options = {}) {
    if (how === 'renamed') {
      const args = ['CONFIG', 'PSYNC', 'SYNC', 'FUNCTION'].flatMap((name) => ['--rename-command', name, `my-${name}`]);
      return this.server(config, { ...options, args });
    }
    const server = await this.server({ user: `${MANAGED_USER} -function`, ...config }, options);
    return Object.assign(server, { address: `redis://app:secret@127.0.0.1:${server.port}` });
  }

  async connect(server) {
    const client = await server.connect();
    this.onClose(() => client.close());
    return client;
  }

  /** Writes a file into the directory in which the commands run, and returns its name. */
  file(name, text) {
    writeFileSync(join(this.dir, name), text);
    return name;
  }

  /** Starts `sextet`. */
  start(...args) {
    const run = startCli(args.map(String), { cwd: this.dir });
    const timer = setTimeout(() => run.child.kill('SIGKILL'), RUN_TIMEOUT_MS);
    run.child.once('close', () => clearTimeout(timer));
    this.#runs.push({ args, run });
    const helpers = {
      /** Waits for a condition, and fails if the command ends first. */
      until: (condition) =>
        until(async () => {
          const hasEnded = run.child.stdout.closed && run.child.exitCode !== null;
          return (await condition()) || (hasEnded && assert.fail(`The command has ended before: ${condition}`));
        }),
      prints: (pattern) => helpers.until(() => pattern.test(run.output)),
      async exits(code, pattern = /(?:)/) {
        const result = await run.ended;
        assert.equal(result.code, code, `the exit code of sextet ${args.join(' ')}`);
        assert.match(result.output, pattern);
        return result.output;
      },
      stop(code = 0, pattern = /Stopped\./) {
        run.child.kill('SIGINT');
        return helpers.exits(code, pattern);
      },
    };
    return Object.assign(run, helpers);
  }

  copy(source, target, ...flags) {
    return this.start('copy', source.address, target.address, ...flags);
  }

  /** Starts a follower, and waits until it has copied the existing keys. */
  async follow(source, target, ...flags) {
    const run = this.copy(source, target, '--follow', ...flags);
    await run.prints(/^(Following|Waiting for a first)/m);
    return run;
  }

  onClose(cleanUp) {
    this.#cleanUps.push(cleanUp);
  }

  transcript() {
    return this.#runs.map(({ args, run }) => `$ sextet ${args.join(' ')}\n${run.output.slice(-1500)}`).join('');
  }

  async close() {
    for (const { run } of this.#runs) run.child.kill('SIGKILL');
    await Promise.all([...this.#runs.map(({ run }) => run.ended), ...this.#cleanUps.map((cleanUp) => cleanUp())]);
    await stopAll();
    rmSync(this.dir, { recursive: true, force: true });
  }
}

/** Relays connections to a server, and awaits `before` with each chunk of a client. Returns the port. */
export async function startRelay(t, { port }, before) {
  const relay = createServer(async (client) => {
    const upstream = connect(port, '127.0.0.1').on('error', () => client.destroy());
    upstream.pipe(client);
    try {
      for await (const chunk of client) {
        await before(String(chunk));
        upstream.write(chunk);
      }
    } catch {
      // the command has ended
    }
    upstream.destroy();
  });
  t.onClose(() => relay.close());
  await once(relay.listen(0, '127.0.0.1'), 'listening');
  return relay.address().port;
}

export async function infoField(server, name) {
  return new RegExp(`^${name}:(.*)$`, 'm').exec(await ask(server, 'INFO', 'everything'))?.[1];
}

/** The number of times that a server has run a command. */
export async function callsOf(server, command) {
  return Number(/^calls=(\d+)/.exec((await infoField(server, `cmdstat_${command}`)) ?? '')?.[1] ?? 0);
}

/** Sets the keys `prefix:0` to `prefix:count-1`. */
export function fill(server, prefix, count, value = 'value') {
  return server.call('MSET', ...Array.from({ length: count }, (_, i) => [`${prefix}:${i}`, value]).flat());
}

export async function keysOf(server) {
  return (await ask(server, 'KEYS', '*')).sort();
}

/** A redis-shake file. `reader` is a table with its header. */
export function shakeFile(reader, target, advanced = 'empty_db_before_sync = true') {
  return `${reader}\n[redis_writer]\naddress = "127.0.0.1:${target.port}"\n[advanced]\n${advanced}\n`;
}
