/**
 * Runs a scenario on one server and records everything observable: replies, keyspace events, MONITOR output, the
 * replication stream, the AOF, INFO statistics and the final digest.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Listener } from '../../golden/propagation/listener.mjs';
import { decodeTagged, encode, splitFrames } from '../../support/resp.mjs';
import { until } from '../../support/until.mjs';
import { statsIn } from './replies.mjs';

const MORE_STATS = /^(total_error_replies|blocked_clients|pubsub_|tracking_|unexpected_error)/;
/** An INFO section that does not exist. It identifies a line of MONITOR. */
const MARKER = 'settle-marker';
const POLLING = { intervalMs: 1 };
/** MONITOR lines of the runner's own commands. */
const OWN_COMMANDS = /\] "(INFO|DEBUG" "DIGEST"|PING" "flush")/;
/** Reply fields that are followed by a client ID. */
const ID_FIELDS = new Set(['$id', '$redirect', '$tracking-redir-broken']);

export class Side {
  #aofAt = 0;
  #clients = [];
  #monitorLines = [];
  #events = [];
  /** The byte counts of our sockets at the last CONFIG RESETSTAT. */
  #base = { written: 0, read: 0 };
  /** The number of commands that `#settle` has sent since then. */
  #probes = 0;

  static async of(server) {
    const side = new Side();
    side.server = server;
    [side.control, side.listener, side.monitor] = await Promise.all([1, 2, 3].map(() => server.connect()));
    side.stream = await Listener.attach(server.port);
    await side.listener.call('PSUBSCRIBE', '__key*');
    await side.monitor.call('MONITOR');
    await side.control.call('DEBUG', 'SET-ACTIVE-EXPIRE', '0');
    return side;
  }

  /** Returns the DUMP payloads of a list, a sorted set and a string. */
  async dumps() {
    const made = [];
    for (const make of ['RPUSH d p q', 'ZADD d 1 p 2 q', 'SET d v']) {
      await this.control.call(...make.split(' '));
      made.push(await this.control.call('DUMP', 'd'));
      await this.control.call('DEL', 'd');
    }
    return made;
  }

  /** Runs a scenario and returns the output of each step and the final state. */
  async tell(scenario) {
    const { control } = this;
    const clients = await this.#begin(scenario);
    const before = changesIn(await control.call('INFO', 'persistence'));
    const heard = [];
    for (const { client, requests, napMs } of scenario.steps) {
      clients[client].write(Buffer.concat(requests.map((args) => encode(...this.#filled(args)))));
      await this.#settle();
      if (napMs > 0) {
        await sleep(napMs); // the TTLs of this step pass
        await this.#settle();
      }
      heard.push([...clients.map((one) => this.#nameless(one.takeFrames().map(decodeTagged))), ...this.#overheard()]);
    }
    const info = await control.call('INFO', 'everything');
    const figures = [
      ...statsIn(info).filter((line) => !line.startsWith('cmdstat_client|list')),
      ...info.split('\r\n').filter((line) => MORE_STATS.test(line)),
      `total_commands_processed:${fieldIn(info, 'total_commands_processed') - this.#probes}`,
    ];
    const digest = await control.call('DEBUG', 'DIGEST');
    for (const client of clients) client.close();
    await until(async () => !(await this.#clientList()).some(({ id }) => this.ids.includes(id)), POLLING);
    await this.#flushObservers();
    const end = { after: this.#overheard(), stream: await this.#streamed(), aof: this.#appended(), digest, figures };
    return { heard, ...end, changes: scenario.waits ? 0 : changesIn(info) - before };
  }

  /** Empties the server, connects the scenario's clients, and resets the counters while nothing is in flight. */
  async #begin(scenario) {
    const { control } = this;
    await control.call('FLUSHALL');
    for (const [name, value] of scenario.config) await control.call('CONFIG', 'SET', name, value);
    const clients = [];
    while (clients.length < scenario.clients) clients.push(await this.server.connect());
    this.#clients = clients;
    this.names = new Map(
      [control, ...clients].map(({ socket }, i) => [
        `127.0.0.1:${socket.localPort}`,
        i === 0 ? 'control' : `client ${i - 1}`,
      ]),
    );
    this.ids = [];
    for (const client of clients) this.ids.push(String(await client.call('CLIENT', 'ID')));
    await this.#streamed();
    this.#appended();
    await this.#flushObservers();
    this.#overheard();
    this.#base.read = this.#sum('bytesRead');
    await control.call('CONFIG', 'RESETSTAT');
    this.#base.written = this.#sum('bytesWritten');
    this.#probes = 0;
    return clients;
  }

  /**
   * Waits until every request has been served and every message has arrived. A marker command cannot show that, because
   * a client may be blocked, in MULTI or in CLIENT REPLY OFF. The server's counters can:
   *
   *    1. the server has read as many bytes as we have written,
   *    2. then no client has a command that could run, or output that is not written,
   *    3. then we have read as many bytes as the server has written.
   */
  async #settle() {
    const hasReadAll = async () =>
      fieldIn(await this.#probe('INFO', 'stats'), 'total_net_input_bytes') ===
      this.#sum('bytesWritten') - this.#base.written;
    await until(hasReadAll, POLLING);
    await until(async () => (await this.#clientList()).every(isIdle), POLLING);
    await until(() => this.#hasReceivedAll(), POLLING);
  }

  async #hasReceivedAll() {
    const readBefore = this.control.socket.bytesRead;
    const info = await this.#probe('INFO', 'stats', MARKER);
    // The server counts neither this reply nor the MONITOR line of this INFO, since it writes them afterwards.
    const uncounted = this.control.socket.bytesRead - readBefore + (await this.#readMonitorUntil(MARKER));
    const sent = fieldIn(info, 'total_net_output_bytes') - fieldIn(info, 'total_net_repl_output_bytes');
    return this.#sum('bytesRead') - this.#base.read === sent + uncounted;
  }

  /** Waits for everything that the subscriber and the monitor have been sent so far. */
  async #flushObservers() {
    this.listener.send('PING', 'flush');
    for (let event; (event = decodeTagged(await this.listener.readFrame()))[1] !== '$pong'; ) this.#events.push(event);
    await this.#readMonitorUntil('"PING" "flush"');
  }

  /** @returns the length of the line that contains the text */
  async #readMonitorUntil(text) {
    for (;;) {
      const frame = await this.monitor.readFrame();
      if (frame.includes(text)) return frame.length;
      this.#monitorLines.push(decodeTagged(frame));
    }
  }

  #probe(...args) {
    this.#probes++;
    return this.control.call(...args);
  }

  /** The other clients. The control client is busy with this command, and the replica has its own marker. */
  async #clientList() {
    const lines = (await this.#probe('CLIENT', 'LIST')).trim().split('\n');
    const clients = lines.map((line) => Object.fromEntries(line.split(' ').map((field) => field.split('='))));
    return clients.filter(({ addr, cmd }) => this.names.get(addr) !== 'control' && cmd !== 'sync');
  }

  #sum(counter) {
    const all = [this.control, this.listener, this.monitor, ...this.#clients];
    return all.reduce((sum, { socket }) => sum + socket[counter], 0);
  }

  #filled(args) {
    return args.map((arg) => {
      const text = arg.toString('latin1');
      return /^@\d$/.test(text) ? this.ids[Number(text[1]) % this.ids.length] : text;
    });
  }

  #overheard() {
    const lines = this.#monitorLines.splice(0).map((line) => this.#lineOf(line));
    const events = [...this.#events.splice(0), ...this.listener.takeFrames().map(decodeTagged)];
    return [events, lines.filter((line) => !OWN_COMMANDS.test(line))];
  }

  #lineOf(line) {
    const named = line
      .replace(/^\+[\d.]+ /, '')
      .replace(/127\.0\.0\.1:\d+/, (address) => this.names.get(address) ?? address);
    if (!/"client" "(unblock|tracking)"/i.test(named)) return named;
    return named.replace(/"(\d+)"/g, (all, id) => (this.ids.includes(id) ? '"ID"' : all));
  }

  /** Masks the client IDs in the replies of HELLO, CLIENT TRACKINGINFO and CLIENT errors. */
  #nameless(replies) {
    return replies.map((reply) => {
      if (!Array.isArray(reply)) return reply.replace(/unknown subcommand '\d+'/, 'unknown subcommand ID');
      const at = reply.findIndex((part) => ID_FIELDS.has(part));
      return at >= 0 ? reply.with(at + 1, 'ID') : this.#nameless(reply);
    });
  }

  /** Returns the replication stream since the last call. */
  async #streamed() {
    const mark = ['SET', `mark-${Math.random()}`, 'x'];
    await this.control.call(...mark);
    await this.control.call('DEL', mark[1]);
    return commandsIn(await this.stream.take(encode(...mark)));
  }

  #appended() {
    const folder = join(this.server.dir, 'appendonlydir');
    const all = readFileSync(
      join(
        folder,
        readdirSync(folder).find((file) => file.includes('incr')),
      ),
    );
    const fresh = all.subarray(this.#aofAt);
    this.#aofAt = all.length;
    return commandsIn(fresh);
  }
}

const fieldIn = (info, name) => Number(new RegExp(`^${name}:(\\d+)`, 'm').exec(info)[1]);
const changesIn = (info) => fieldIn(info, 'rdb_changes_since_last_save');

/** A blocked client may have commands in its query buffer. They cannot run yet. */
function isIdle({ flags, qbuf, obl, oll }) {
  return obl === '0' && oll === '0' && !flags.includes('u') && (qbuf === '0' || flags.includes('b'));
}

function commandsIn(bytes) {
  const commands = splitFrames(bytes).frames.map(decodeTagged);
  return commands.filter(([, name, key]) => !String(key).startsWith('$mark-') && name !== '$REPLCONF');
}
