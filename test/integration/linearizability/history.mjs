/** Clients that record what they ask of a cluster and what it answers, and Porcupine's verdict on that history. */
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { ReplyError } from '../../support/resp.mjs';

/** A hash tag in each third of the slots. */
export const TAGS = ['b', 'c', 'a'];
const KEYS_PER_TAG = 3;
const CLIENTS_PER_NODE = 3;

export class History {
  operations = [];
  /** Orders calls and returns. All clients are in this process, so no clock is needed. */
  #sequence = 0;
  #isStopped = false;
  #workers = [];

  /** Resolves to true if the command was acknowledged. An error reply promises that it had no effect. */
  async perform(client, key, writes) {
    const call = ++this.#sequence;
    const operation = { key, call, written: writes ? `v${call}` : '' };
    const args = writes ? ['SET', key, operation.written, 'GET'] : ['GET', key];
    const reply = await client.tryCall(...args).catch(() => undefined);
    if (reply === undefined && writes) this.operations.push(operation);
    if (reply === undefined || reply instanceof ReplyError) return false;
    this.operations.push({ ...operation, read: reply ?? '', return: ++this.#sequence });
    return true;
  }

  /** Each client stays with one node, so a deposed primary keeps getting commands. One client per node only reads. */
  start(nodes) {
    for (const node of nodes) for (let i = 0; i < CLIENTS_PER_NODE; i++) this.#workers.push(this.#work(node, i > 0));
  }

  async #work(node, writes) {
    let client = node.connect();
    for (let n = 0, tag = 0; !this.#isStopped; n++) {
      if (client.isClosed) client = node.connect();
      const key = `{${TAGS[tag % TAGS.length]}}${n % KEYS_PER_TAG}`;
      const isServed = await this.perform(client, key, writes && n % 4 !== 0);
      if (!isServed || n % 50 === 0) tag++;
      await sleep(isServed ? 5 : 30);
    }
    client.close();
  }

  async stop() {
    this.#isStopped = true;
    await Promise.all(this.#workers);
  }

  /**
   * Returns a verdict for each key. A write with an unknown outcome is left out if nobody has read it: it may never
   * have happened, and each such write doubles the search.
   */
  async judge(path) {
    const read = new Set(this.operations.map((each) => each.read));
    const relevant = this.operations.filter((each) => each.return !== undefined || read.has(each.written));
    writeFileSync(path, relevant.map((each) => JSON.stringify(each)).join('\n'));
    const { stdout } = await promisify(execFile)('go', ['run', '.', path], { cwd: import.meta.dirname });
    return stdout
      .trim()
      .split('\n')
      .map((line) => line.split(' ')[1]);
  }
}
