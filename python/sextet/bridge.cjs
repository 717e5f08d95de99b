/**
 * Runs servers for Python, and lets bridge.py call the embedded API. Each message is a line of JSON:
 *
 *   stdin   {"id": 1, "target": {"$ref": "…"}, "name": "advance", "args": [1000]}   calls a method or reads a property
 *   stdout  {"id": 1, "value": null}  or  {"id": 1, "error": "…", "code": "TIMEOUT"}
 *
 * Unlike the SEXTET command, the pipes still work after a test has killed a server or changed its password. They also
 * close when Python is killed, which ends this process.
 */
const { createInterface } = require('node:readline');
const sextet = require('./server/bin/run-bundle.js').loadBundle('server');

const MAX_LOG_LINES = 200;

let log = [];
/** The advice for commands that another profile or a module has. */
const hints = new Set();
/** The warnings about commands that the image of `like` lacks, or that its service restricts. */
const newerCommands = [];
/** The servers, clusters, snapshots and searches that Python refers to. */
const objects = new Map();
const refs = new WeakMap();
let lastRef = 0;

function onLog({ port, level, message }) {
  if (log.push(`${port} ${level}: ${message}`) > MAX_LOG_LINES) log.shift();
  if (/'(compat|loadmodule) /.test(message)) hints.add(message);
  if (message.includes('. It runs here, but would fail on ') || sextet.isServiceHint(message))
    newerCommands.push(message);
}

// Nobody reads this process's stderr, so a relay's advice goes into the log that a failed test shows.
process.on('warning', ({ message }) => message.includes('caching_sha2_password') && log.push(message));

/** Returns the server or cluster, and the warnings about its options. */
async function start(starter, options) {
  const warnings = [];
  const started = await starter({
    ...sextet.withWarmUp(options),
    onLog(entry) {
      if (entry.message.startsWith('No profile matches ')) warnings.push(entry.message);
      onLog(entry);
    },
  });
  // The notices of a cluster's start would fill the report of the first test.
  log = log.filter((line) => /^\d+ warning: /.test(line));
  return [started, warnings];
}

/** The target of a request that names none. */
const functions = {
  startServer: (options) => start(sextet.startServer, options),
  startCluster: (options) => start(sextet.startCluster, options),
  environmentOf: sextet.environmentOf,
  explore: sextet.exploreStepwise,
  takeLog: () => log.splice(0),
  takeNewerCommands: () => newerCommands.splice(0),
  hints: () => [...hints],
  async close(object) {
    await object.close?.(); // a node may already have been released with its cluster
    functions.release(object);
  },
  release(object) {
    for (const each of [object, ...(object.nodes ?? [])]) objects.delete(refs.get(each));
  },
};

function decode(_key, value) {
  if (value?.$bytes !== undefined) return Buffer.from(value.$bytes, 'hex');
  if (value?.$dict !== undefined)
    return value.$dict.some(([key]) => Buffer.isBuffer(key)) ? new Map(value.$dict) : Object.fromEntries(value.$dict);
  if (value?.$set !== undefined) return new Set(value.$set);
  return value?.$ref === undefined ? value : (objects.get(value.$ref) ?? value);
}

function encode(value) {
  if (Array.isArray(value)) return value.map(encode);
  if (typeof value === 'bigint') return { $int: String(value) };
  const staysHere = value?.close !== undefined || value?.keyCount !== undefined;
  if (!staysHere) return value ?? null;
  // With the pid, a node of another process cannot be mistaken for one of this process.
  if (!refs.has(value)) refs.set(value, `${process.pid}:${++lastRef}`);
  objects.set(refs.get(value), value);
  return { $ref: refs.get(value) };
}

async function answer({ id, target, name, args }) {
  if (target?.$ref !== undefined)
    return { id, error: 'The server was closed at the end of its test', code: 'NOT_RUNNING' };
  try {
    const member = (target ?? functions)[name];
    // The pipe is faster than a socket, and kill() or disturb() must follow the commands that Python has sent.
    if (target && typeof member === 'function') await sextet.flushLoopback();
    return { id, value: encode(typeof member === 'function' ? await member.apply(target, args) : member) };
  } catch (error) {
    return { id, error: error.message, code: error.code ?? 'INTERNAL' };
  }
}

async function onLine(line) {
  if (line === '') return;
  let request;
  try {
    request = JSON.parse(line, decode);
  } catch {
    return; // its sender was killed or interrupted while it wrote
  }
  console.log(JSON.stringify(await answer(request)));
}

// Ctrl-C reaches this process too, but the fixtures still need it for their teardown.
process.on('SIGINT', () => {});
createInterface({ input: process.stdin })
  .on('line', onLine)
  .on('close', () => process.exit());
