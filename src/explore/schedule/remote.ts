/**
 * The actors of `together` in another process (python/sextet/together.py). They have a socket of their own, because
 * the bridge serves one call at a time, and an actor may need it. Each message is a JSON array on one line:
 *
 *   to the actors     ["start", index]            ["resume", call]    ["probe"]           ["done", crashed, error]
 *   from the actors   ["ended", index, threw, text]   ["others", call]    ["probed", isBusy]
 */
import { once } from 'node:events';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import { within } from '../../system/wait.js';
import { HOST } from '../../embed/ports.js';
import type { Actors, ScheduleRunner } from './runner.js';

type Ending = Awaited<ReturnType<Actors['start']>>;

/** A task that uses a synchronous client blocks its event loop, which then cannot answer. */
const PROBE_TIMEOUT_MS = 1000;

/** Connects to the port on which the actors' process listens, and starts to schedule them. */
export async function scheduleRemote(runner: ScheduleRunner, count: number, port: number): Promise<void> {
  const socket = connect({ host: HOST, port, noDelay: true });
  await once(socket, 'connect');
  const endings = new Map<number, (ending: Ending) => void>();
  const started: Promise<Ending>[] = [];
  const probes: ((isBusy: boolean) => void)[] = [];
  const send = (...message: unknown[]): void => void (socket.writable && socket.write(`${JSON.stringify(message)}\n`));
  createInterface({ input: socket })
    .on('error', () => socket.destroy())
    .on('line', (line) => {
      const [kind, value, hasThrown, text] = JSON.parse(line);
      if (kind === 'ended') endings.get(value)?.({ hasThrown, text });
      else if (kind === 'probed') probes.shift()?.(value);
      else void runner.others().then(() => send('resume', value));
    });
  socket
    .on('error', () => {}) // 'close' follows, and ends what is pending
    .on('close', () => {
      for (const end of endings.values()) end({ hasThrown: true, text: '(interrupted)' });
      for (const answer of probes) answer(false);
    });
  const actors: Actors = {
    count,
    start(index) {
      if (socket.destroyed) return Promise.resolve({ hasThrown: true, text: '(interrupted)' });
      send('start', index);
      started.push(new Promise((resolve) => endings.set(index, resolve)));
      return started.at(-1)!;
    },
    async probe() {
      if (socket.destroyed || probes.length > 0) return false;
      send('probe');
      return (await within(PROBE_TIMEOUT_MS, new Promise<boolean>((resolve) => probes.push(resolve)))) === true;
    },
  };
  // If `together` throws, the other process closes its listener, and with it this socket.
  void runner
    .together(actors)
    .then(
      (crashed) => send('done', crashed, null),
      (error) => send('done', [], error.message),
    )
    .then(() => Promise.all(started))
    .then(() => socket.end());
}
