/** A server under measurement, with one connection that fills it and reads its CPU time. */
import { residentKiB } from '../../test/support/process-stats.mjs';
import { until } from '../../test/support/until.mjs';

const BATCH_BYTES = 512 * 1024;
const WINDOW_MICROS = 20_000;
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

/** `start` takes the options of `startServer`. */
export async function startSubject(start, options) {
  const server = await start({ ...options, config: { 'enable-debug-command': 'yes', ...options.config } });
  return new Subject(server, await server.connect({ timeoutMs: 0 }));
}

export async function withSubject(start, options, measure) {
  const subject = await startSubject(start, options);
  return measure(subject).finally(() => subject.server.stop('SIGKILL'));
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
      intervalMs: 50,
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
   * Returns the CPU time per command in the cheapest window, which leaves out V8's compiler. Ends when `patience`
   * windows in a row bring no clear gain. Each window sizes the next, so a slow command takes no longer.
   */
  async microsPerCommand(commandOf, patience) {
    let [best, sent, count] = [Number.POSITIVE_INFINITY, 0, 16];
    for (let left = patience; left > 0; left--) {
      const cost = (await this.microsOf(() => this.send(count, () => commandOf(sent++)))) / count;
      // The system may report CPU time in ticks that are longer than a window.
      if (cost <= 0) {
        count *= 2;
        left++;
        continue;
      }
      if (cost < best * 0.9) left = patience + 1;
      best = Math.min(best, cost);
      count = 2 * Math.ceil(Math.min(count * 8, WINDOW_MICROS / cost / 2)); // even, for commands that come in pairs
    }
    return best;
  }
}
