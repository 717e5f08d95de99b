/**
 * Records the output of multi-client dialogues from a temporary redis-server.
 *
 *   node test/golden/dialogues/record.mjs pubsub      test/golden/dialogues/pubsub.txt; default: all files
 *
 * test/support/dialogue-file.ts describes the format. Only the output lines are replaced. A step ends when no client
 * has received anything for QUIET_MS.
 */
import { once } from 'node:events';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { withServer } from '../../support/launcher.mjs';
import { maskHelp } from '../../support/prose.mjs';

const DIR = new URL('./', import.meta.url);
const QUIET_MS = 60;

/** The clients of one dialogue, by name. Each connects on first use. */
class Clients {
  #sockets = new Map();
  #heard = new Map();
  #heardAt = 0;
  #ids = new Map();

  constructor(port) {
    this.port = port;
  }

  async #socketOf(name) {
    const known = this.#sockets.get(name);
    if (known !== undefined) return known;
    const socket = connect(this.port, '127.0.0.1').on('data', (bytes) =>
      this.#hear(name, maskHelp(bytes.toString('latin1'))),
    );
    socket.on('close', () => this.#hear(name, '(closed)\r\n'));
    this.#sockets.set(name, socket);
    await once(socket, 'connect');
    socket.setNoDelay(true);
    return socket;
  }

  #hear(name, text) {
    this.#heardAt = performance.now();
    this.#heard.set(name, (this.#heard.get(name) ?? '') + text);
  }

  async send(name, line) {
    const sent = line.replace(/\{([A-Z])\}/g, (_, other) => this.#ids.get(other));
    (await this.#socketOf(name)).write(`${sent}\r\n`);
    this.#heardAt = performance.now();
  }

  /** Fetches the IDs of the clients that a line refers to. */
  async identify(line) {
    for (const [, name] of line.matchAll(/\{([A-Z])\}/g)) {
      if (this.#ids.has(name)) continue;
      await this.send(name, 'CLIENT ID');
      const [reply] = await this.listen();
      this.#ids.set(name, reply.slice(reply.indexOf(':') + 1));
    }
  }

  async leave(name) {
    const socket = await this.#socketOf(name);
    this.#sockets.delete(name);
    socket.removeAllListeners().destroy();
    this.#heardAt = performance.now();
  }

  /** Waits until all connections are idle, and returns their output as lines of the file. */
  async listen() {
    while (performance.now() - this.#heardAt < QUIET_MS) await sleep(QUIET_MS / 3);
    const lines = [...this.#heard].sort().flatMap(([name, text]) => printed(name, this.#named(text)));
    this.#heard.clear();
    return lines;
  }

  /** Replaces client IDs with client names. */
  #named(text) {
    const nameOf = (id) => [...this.#ids].find(([, known]) => known === id)?.[0];
    return text.replace(/(redir(?:ect|-broken)\r\n:)(\d+)/g, (all, words, id) =>
      nameOf(id) === undefined ? all : `${words}{${nameOf(id)}}`,
    );
  }

  async end() {
    this.#ids.clear();
    for (const name of [...this.#sockets.keys()]) await this.leave(name);
    await sleep(QUIET_MS);
  }
}

/** Splits the output at CRLF, and escapes backslashes and unprintable bytes as \xNN. */
function printed(name, text) {
  const odd = /[^\x20-\x5b\x5d-\x7e]/g;
  const lines = text.split('\r\n').slice(0, -1);
  return lines.map(
    (line) => `  ${name} ${line.replace(odd, (c) => `\\x${c.charCodeAt(0).toString(16).padStart(2, '0')}`)}`,
  );
}

async function startCase(clients, client, changed) {
  await clients.end();
  for (const [name, value] of changed) await client.inline(`CONFIG SET ${name} "${value}"`);
  changed.clear();
  await client.inline('FLUSHALL');
  await client.inline('CONFIG RESETSTAT');
}

async function setConfig(client, changed, name, value) {
  if (!changed.has(name)) changed.set(name, (await client.inline(`CONFIG GET ${name}`)).toString().split('\r\n')[4]);
  const reply = await client.inline(`CONFIG SET ${name} ${value}`);
  if (!reply.equals(Buffer.from('+OK\r\n'))) throw new Error(`${name} ${value}: ${reply}`);
}

/** Runs one line of the file and returns it with its recorded output. */
async function record(clients, client, changed, line) {
  if (line.startsWith('## ')) await startCase(clients, client, changed);
  if (line === '' || line.startsWith('#')) return [line];
  await clients.identify(line);
  const [first, second, third] = line.split(' ');
  if (first === '@wait') await sleep(Number(second));
  else if (first === '@config') await setConfig(client, changed, second, third);
  else if (first === '@leave') await clients.leave(second);
  else if (first === '@resp') {
    await clients.send(second, `HELLO ${third}`);
    await clients.listen(); // discarded, because the reply contains the client ID
  } else await clients.send(first, line.slice(first.length + 1));
  return [line, ...(await clients.listen())];
}

async function recordFile(port, client, group) {
  const path = new URL(`${group}.txt`, DIR);
  const lines = readFileSync(path, 'utf8').split('\n');
  const clients = new Clients(port);
  const changed = new Map();
  const filled = [];
  for (const line of lines) if (!line.startsWith('  ')) filled.push(...(await record(clients, client, changed, line)));
  await startCase(clients, client, changed);
  writeFileSync(path, filled.join('\n'));
}

const groups = process.argv.slice(2);
const files = readdirSync(DIR).filter((name) => name.endsWith('.txt'));
if (groups.length === 0) groups.push(...files.map((name) => name.replace('.txt', '')));
const options = { kind: 'real', config: { 'enable-debug-command': 'yes' } };
await withServer(options, async ({ port }, client) => {
  for (const group of groups) await recordFile(port, client, group);
  client.close();
});
