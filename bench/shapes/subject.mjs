/** A server under measurement, with one connection that fills it and reads its CPU time. */
import { residentKiB } from '../../test/support/process-stats.mjs';
import { until } from '../../test/support/until.mjs';

const BATCH_BYTES = 512 * 1024;
const MAX_DEPTH = 256;
const WINDOWS = 5;
const FILLER = 'v'.repeat(64 * 1024);

export const filler = (bytes) => FILLER.slice(0, bytes);

/** A pseudo-random integer below `limit` that depends only on `i`, so that every server gets the same commands. */
export function scatter(i, limit) {
  const mixed = Math.imul(i + 1, 0x9e3779b1);
  const hash = Math.imul(mixed ^ (mixed >>> 15), 0x85ebca6b);
  return Math.floor(((hash >>> 0) / 2 ** 32) * limit);
}

/** Builds a string, which is several times faster than the buffers of `encode`. */
function requestOf(args) {
  let text = `*${args.length}\r\n`;
  for (const arg of args) text += `$${String(arg).length}\r\n${arg}\r\n`;
  return text;
}

/** Starts a server with `start(options)`, passes it to `measure`, and stops it. */
export async function withSubject(start, options, measure) {
  const server = await start({ ...options, config: { 'enable-debug-command': 'yes', ...options.config } });
  try {
    return await measure(new Subject(server, await server.connect({ timeoutMs: 0 })));
  } finally {
    await server.stop('SIGKILL');
  }
}

class Subject {
  constructor(server, client) {
    this.server = server;
    this.client = client;
  }

  call(...args) {
    return this.client.call(...args);
  }

  get residentMb() {
    return residentKiB(this.server.pid) / 1024;
  }

  async info(section, field) {
    return Number.parseFloat((await this.call('INFO', section)).split(`\n${field}:`)[1]);
  }

  untilInfo(section, field, value) {
    const describe = () => `${field} is not ${value}`;
    return until(async () => (await this.info(section, field)) === value, {
      intervalMs: 100,
      timeoutMs: 600_000,
      describe,
    });
  }

  /** The CPU time of all threads, and of the forked children that have ended. */
  async cpuMicros() {
    const fields = (await this.call('INFO', 'cpu')).matchAll(/^used_cpu_(?:sys|user)(?:_children)?:(\S+)/gm);
    return [...fields].reduce((total, [, seconds]) => total + seconds * 1e6, 0);
  }

  async microsOf(work) {
    const before = await this.cpuMicros();
    await work();
    return (await this.cpuMicros()) - before;
  }

  async #exchange(requests) {
    const replies = await this.client.exchange(requests);
    const error = /^-[A-Z].*/m.exec(replies.toString('latin1'));
    if (error !== null) throw new Error(`${this.server.kind} replied ${error[0]}`);
  }

  /** Sends `commandOf(i)` for each `i` below `count`, except where it is null. An error reply rejects. */
  async send(count, commandOf) {
    let previous;
    for (let i = 0; i < count; ) {
      let requests = '';
      while (i < count && requests.length < BATCH_BYTES) {
        const args = commandOf(i++);
        if (args !== null) requests += requestOf(args);
      }
      await previous;
      previous = this.#exchange(requests);
    }
    await previous;
  }

  /**
   * Sends pipelines for about `ms`. Returns the CPU time per command of the cheapest fifth, which
   * leaves out V8's compiler. The depth starts low, so that a slow command cannot overrun the time by much.
   */
  async microsPerCommand(commandOf, ms) {
    const costs = [];
    let [sent, depth] = [0, 2];
    while (costs.length < WINDOWS) {
      const [first, endAt] = [sent, performance.now() + ms / WINDOWS];
      const micros = await this.microsOf(async () => {
        do {
          await this.send(depth, () => commandOf(sent++));
          if (performance.now() < endAt) depth = Math.min(MAX_DEPTH, depth * 2);
        } while (performance.now() < endAt);
      });
      costs.push(micros / (sent - first));
    }
    return Math.min(...costs);
  }
}
