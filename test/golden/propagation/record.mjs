/**
 * Records what redis-server propagates to its replicas for each command.
 *
 *   npx tsx test/golden/propagation/record.mjs strings        test/golden/propagation/strings.txt; default: all files
 *
 * test/support/propagation-file.ts describes the format. Only the stream lines are replaced.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client } from '../../support/client.mjs';
import { withServer } from '../../support/launcher.mjs';
import { REFERENCE_OF } from '../../support/programs.mjs';
import { linesOf } from '../../support/stream-text.js';
import { until } from '../../support/until.mjs';
import { Listener, SETTINGS, streamSince } from './listener.mjs';

const DIR = new URL('./', import.meta.url);

/** Sends an inline command and reads one reply. `Client.inline` does not fit: MULTI would queue its end marker. */
async function ask(client, line) {
  client.write(Buffer.from(`${line}\r\n`));
  const reply = await client.readFrame();
  await sleep(2); // lets a TTL of 1 ms pass
  return reply;
}

class Recorder {
  changed = new Map();

  constructor(clients, marker, listener) {
    Object.assign(this, { clients, marker, listener });
  }

  stream() {
    return streamSince(this.marker, this.listener);
  }

  async startCase() {
    const [first] = this.clients;
    for (const [name, value] of this.changed) await ask(first, `CONFIG SET ${name} "${value}"`);
    this.changed.clear();
    await ask(first, 'DEBUG SET-ACTIVE-EXPIRE 0');
    for (const client of this.clients) await ask(client, 'RESET');
    await ask(first, 'FLUSHALL');
    await this.stream();
  }

  async setConfig(name, value) {
    const [first] = this.clients;
    if (!this.changed.has(name))
      this.changed.set(name, (await ask(first, `CONFIG GET ${name}`)).toString().split('\r\n')[4]);
    const reply = await ask(first, `CONFIG SET ${name} ${value}`);
    if (!reply.equals(Buffer.from('+OK\r\n'))) throw new Error(`${name} ${value}: ${reply}`);
  }

  /** Sends a blocking command on the second client. Its reply is discarded whenever it comes. */
  async block(line) {
    let isServed = false;
    this.clients[1].write(Buffer.from(`${line}\r\n`));
    const onEnd = () => (isServed = true);
    this.clients[1].skipFrame().then(onEnd, onEnd);
    await until(async () => isServed || (await this.marker.call('INFO', 'clients')).includes('blocked_clients:1'));
  }

  /** Runs one line of the file and returns it with its recorded stream. */
  async record(line) {
    if (line.startsWith('## ')) await this.startCase();
    if (line === '' || line.startsWith('#')) return [line];
    const [first, second, third] = line.split(' ');
    if (first === '@config') await this.setConfig(second, third);
    if (first === '@config') return [line];
    const now = Date.now();
    if (first === '@wait') await sleep(Number(second));
    else if (first === '2&') await this.block(line.slice('2& '.length));
    else await ask(this.clients[first === '2>' ? 1 : 0], line.replace(/^2> /, ''));
    return [line, ...linesOf(await this.stream(), now).map((text) => `  ${text}`)];
  }
}

const groups = process.argv.slice(2);
if (groups.length === 0)
  groups.push(...readdirSync(DIR).flatMap((name) => (name.endsWith('.txt') ? name.slice(0, -'.txt'.length) : [])));
for (const group of groups) {
  // A file that is named after a profile is recorded from that profile's server.
  const options = { kind: REFERENCE_OF[group] ?? 'real', config: { 'enable-debug-command': 'yes' } };
  await withServer(options, async ({ port }, marker) => {
    const [a, b] = [await Client.connect(port), await Client.connect(port)];
    for (const setting of SETTINGS) await ask(a, `CONFIG SET ${setting}`);
    const listener = await Listener.attach(port);
    const recorder = new Recorder([a, b], marker, listener);
    const path = new URL(`${group}.txt`, DIR);
    const filled = [];
    for (const line of readFileSync(path, 'utf8').split('\n'))
      if (!line.startsWith('  ')) filled.push(...(await recorder.record(line)));
    writeFileSync(path, filled.join('\n'));
    for (const each of [a, b, marker, listener]) each.close();
  });
}
