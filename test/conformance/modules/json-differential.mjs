/**
 * Sends the same random JSON commands to sextet and to redis-server with RedisJSON, in RESP2 and RESP3. It compares the
 * replies, the keyspace events and the documents after each write, and exchanges dumps in both directions.
 *
 *   node test/conformance/modules/json-differential.mjs [--commands 200000] [--seed 1]
 *
 * A difference is accepted only if `departure` recognises it as one of those in docs/data-types/MODULES.md. They are
 * counted.
 */
import { isDeepStrictEqual, parseArgs } from 'node:util';
import { printSummary } from '../../support/checks.mjs';
import { stopAll } from '../../support/launcher.mjs';
import { decode, decodeTagged } from '../../support/resp.mjs';
import { finish } from '../../support/harness.mjs';
import { JsonGenerator, KEYS } from './json-generator.mjs';
import { startWithModules } from './real-modules.mjs';

const { values: options } = parseArgs({
  options: { commands: { type: 'string', default: '200000' }, seed: { type: 'string', default: '1' } },
});

const READS = /^JSON\.(M?GET|TYPE|RESP|DEBUG|STRLEN|OBJKEYS|OBJLEN|ARRLEN|ARRINDEX)$/;
const CONFIG = { 'notify-keyspace-events': 'EA', 'crash-log-enabled': 'no' };
const END_OF_EVENTS = '__keyevent@0__:end';
const MARKER = 'a value that the generator never makes';
const BATCH = 25;
const MAX_FAILURES = 20;

class Side {
  constructor(kind) {
    this.kind = kind;
  }

  async start() {
    await this.server?.stop();
    this.server = await startWithModules(['json'], { kind: this.kind, config: CONFIG });
    this.clients = { 2: await this.server.connect(), 3: await this.server.connect() };
    this.client = this.clients[3];
    await this.client.call('HELLO', 3);
    this.subscriber = await this.server.connect();
    await this.subscriber.call('PSUBSCRIBE', '__keyevent@0__:*');
  }

  /** Replaces all keys. */
  async load(documents) {
    const sets = KEYS.flatMap((key, i) => (documents[i] === null ? [] : [['JSON.SET', key, '$', documents[i]]]));
    await this.client.pipeline([['FLUSHALL'], ['SET', 'text', 'x'], ...sets]);
  }

  /** Runs commands in one pipeline, and returns what each has caused. Returns null if RedisJSON has crashed. */
  async run(commands, protocol) {
    const after = [...KEYS.map((key) => ['JSON.GET', key]), ['DEL', 'missing'], ['PUBLISH', END_OF_EVENTS, '']];
    try {
      const frames = await this.clients[protocol].pipeline(commands.flatMap((args) => [args, ...after]));
      const results = [];
      for (const args of commands) {
        const [reply, ...reads] = frames.splice(0, 1 + after.length);
        const documents = reads.slice(0, KEYS.length).map(decode);
        results.push({ reply: normalize(args, decodeTagged(reply)), documents, events: await this.readEvents() });
      }
      return results;
    } catch (error) {
      if (this.kind === 'ours') throw new Error(`${JSON.stringify(commands)}: ${error}\n${this.server.logTail()}`);
      await this.start();
      return null;
    }
  }

  async readEvents() {
    const events = [];
    for (;;) {
      const [, , channel, key] = await this.subscriber.read();
      if (channel === END_OF_EVENTS) return events;
      events.push(`${channel} ${key}`);
    }
  }
}

/** Removes what RedisJSON leaves to chance or to its allocator. */
function normalize(args, reply) {
  const name = args[0].toUpperCase();
  if (Array.isArray(reply)) {
    const items = reply.slice(1).map((item) => normalize(args, item));
    if (reply[0] !== '%') return [reply[0], ...items];
    return Object.fromEntries(items.flatMap((item, i) => (i % 2 === 0 ? [[item, items[i + 1]]] : [])));
  }
  if (name === 'JSON.DEBUG') return reply.replace(/^:[1-9]\d*$/, ':bytes');
  if (name !== 'JSON.GET' || args.length < 4) return reply;
  // The members for several paths come in any order, and any of the missing paths can be reported.
  if (/^\$\{/.test(reply) && hasSeveralPaths(args)) return [...reply].sort().join('');
  return hasSeveralPaths(args) ? reply.replace(/^-ERR Path '.*' does/s, '-ERR Path does') : reply;
}

function hasSeveralPaths(args) {
  let paths = 0;
  for (let i = 2; i < args.length; i++) {
    if (/^(indent|newline|space|format)$/i.test(args[i])) i++;
    else if (!/^noescape$/i.test(args[i])) paths++;
  }
  return paths > 1;
}

/** Whether one of the path's filters selects members of an object in the key `probe`. */
async function filtersObject({ client }, path) {
  for (const { index } of path.matchAll(/\[ *\?/g)) {
    const prefix = path.slice(0, index).replace(/^(?!\$)\.?/, '$$.');
    const paths = prefix.endsWith('..') ? [prefix.slice(0, -2), `${prefix}*`] : [prefix.replace(/\.$/, '')];
    for (const each of paths)
      if (String(await client.tryCall('JSON.TYPE', 'probe', each)).includes('object')) return true;
  }
  return false;
}

/** Whether the path matches a value twice, or a value inside another match. JSON.DEL counts only the others. */
async function hasOverlappingMatches({ client }, path) {
  const matches = await client.tryCall('JSON.GET', 'probe', 'FORMAT', 'EXPAND1', path);
  const removed = await client.tryCall('JSON.DEL', 'probe', path);
  return Array.isArray(matches) && typeof removed === 'number' && matches[0].length > Math.max(1, removed);
}

/** Where the path matches in the document. Each location is a list of names and indexes, joined with commas. */
async function locationsOf({ client }, document, path) {
  await client.call('JSON.SET', 'probe', '$', document);
  await client.tryCall('JSON.SET', 'probe', path, JSON.stringify(MARKER), 'XX');
  function visit(value, steps) {
    if (value === MARKER) return [steps.join()];
    if (value === null || typeof value !== 'object') return [];
    return Object.entries(value).flatMap(([step, child]) => visit(child, [...steps, step]));
  }
  return visit(JSON.parse(await client.call('JSON.GET', 'probe')), []);
}

/** RedisJSON's `prepare_paths_for_deletion` skips a location that starts with another, as if it were inside it. */
function keepsLongerNames(locations, ours, real) {
  const removed = locations.filter((each) => !locations.some((other) => other !== each && each.startsWith(other)));
  return ours.reply !== real.reply && ours.reply === `:${locations.length}` && real.reply === `:${removed.length}`;
}

/** The name of the documented difference that explains the results, or null. */
async function departure(side, args, before, ours, real) {
  const name = args[0].toUpperCase();
  if (real === null) return 'RedisJSON crashed';
  if (READS.test(name)) return null;
  const isRefusal = String(ours.reply).startsWith('-') && isDeepStrictEqual(ours.reply, real.reply);
  if (isRefusal && isDeepStrictEqual(ours.documents, before)) return 'a failed command changes nothing';
  for (let k = 1; k < (name === 'JSON.MSET' ? args.length : 2); k += 3) {
    const path = name === 'JSON.ARRPOP' && /^format$/i.test(args[2]) ? args[4] : args[k + 1];
    const document = before[KEYS.indexOf(args[k])];
    if (path === undefined || typeof document !== 'string') continue;
    await side.client.call('JSON.SET', 'probe', '$', document);
    if (await filtersObject(side, path)) return 'a write through a filter on an object';
    if (await hasOverlappingMatches(side, path)) return 'overlapping matches';
    if (/DEL|FORGET/.test(name) && keepsLongerNames(await locationsOf(side, document, path), ours, real))
      return 'deleting a and ab, or elements 1 and 10';
  }
  if (name === 'JSON.NUMPOWBY' && isDeepStrictEqual(rounded(ours), rounded(real))) return 'the last digit of a power';
  return null;
}

function rounded(result) {
  return JSON.stringify(result).replace(/\d+(\.\d+)?e[-+]?\d+|\d+\.\d+/g, (digits) => Number(digits).toPrecision(14));
}

/** Returns a description of the first problem, or null. */
async function exchangeDumps(ours, real, key, document) {
  const [ourDump, realDump] = [await ours.client.call('DUMP', key), await real.client.call('DUMP', key)];
  if (ourDump !== realDump) return 'the dumps differ';
  await ours.client.call('RESTORE', 'copy', 0, realDump, 'REPLACE');
  if ((await ours.client.call('JSON.GET', 'copy')) !== document) return 'sextet restores another document';
  // RedisJSON can change the last digit of a double whenever it parses one, so it is compared with itself.
  await real.client.call('RESTORE', 'copy', 0, ourDump, 'REPLACE');
  await real.client.call('JSON.SET', 'parsed', '$', document);
  const [restored, parsed] = await real.client.call('JSON.MGET', 'copy', 'parsed', '.');
  return restored === parsed ? null : 'RedisJSON restores another document';
}

class Comparison {
  passed = 0;
  failed = 0;
  dumps = 0;
  departures = new Map();
  /** The documents that both servers hold. */
  documents = KEYS.map(() => null);
  sides = [new Side('ours'), new Side('real')];

  fail(details) {
    console.log(`FAILED ${++this.failed}: ${JSON.stringify(details, null, 1)}`);
  }

  /** Puts both servers back to the last state in which they agreed. */
  async rewind() {
    await Promise.all(this.sides.map((side) => side.load(this.documents)));
    const [[ours]] = await this.skipEvents();
    this.documents = ours.documents; // parsing can change the last digit of a double
  }

  /** Consumes the events of commands that are not compared. */
  skipEvents() {
    return Promise.all(this.sides.map((side) => side.run([['PING']], 2)));
  }

  /** After a difference, repeats the commands one by one to find its cause. */
  async compare(commands, protocol) {
    const [ours, real] = await Promise.all(this.sides.map((side) => side.run(commands, protocol)));
    if (isDeepStrictEqual(ours, real)) {
      this.passed += commands.length;
      this.documents = ours.at(-1).documents;
      return;
    }
    if (commands.length === 1) await this.explain(commands[0], protocol, ours[0], real?.[0] ?? null);
    await this.rewind();
    if (commands.length > 1) for (const args of commands) await this.compare([args], protocol);
  }

  async explain(args, protocol, ours, real) {
    const reason = await departure(this.sides[0], args, this.documents, ours, real);
    if (reason === null) this.fail({ protocol, args, before: this.documents, ours, real });
    else this.departures.set(reason, (this.departures.get(reason) ?? 0) + 1);
  }

  async compareDumps(k) {
    const document = this.documents[k];
    if (document === null) return;
    const problem = await exchangeDumps(...this.sides, KEYS[k], document);
    await this.skipEvents();
    if (problem === null) this.dumps++;
    else this.fail({ problem, document });
  }
}

async function main() {
  const generator = new JsonGenerator(Number(options.seed));
  const comparison = new Comparison();
  await Promise.all(comparison.sides.map((side) => side.start()));
  await comparison.rewind();
  for (let batch = 0; batch * BATCH < Number(options.commands) && comparison.failed < MAX_FAILURES; batch++) {
    const commands = Array.from({ length: BATCH }, () => generator.command());
    await comparison.compare(commands, 2 + (batch % 2));
    if (batch % 4 === 0) await comparison.compareDumps(batch % KEYS.length);
  }
  const { passed, failed, dumps, departures } = comparison;
  for (const [reason, count] of departures) console.log(`documented difference, ${reason}: ${count}`);
  console.log(`${dumps} dumps were identical and loaded on the other server`);
  printSummary(passed, failed);
}

await finish(main, stopAll);
