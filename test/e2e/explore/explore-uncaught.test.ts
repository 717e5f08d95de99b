import { expect, test } from 'vitest';
import { ENVIRONMENT, RunningProcess } from '../cli/cli-runner.js';

const SEARCH = `
  import { Redis } from 'ioredis';
  import { explore, startServer } from 'sextet';
  const server = await startServer();
  const client = new Redis(server.url).on('error', () => {});
  client.on('reconnecting', () => { throw new Error('lost'); });
  console.log((await explore(server, () => client.get('k'))).text);
  process.exit();`;

test.each([
  ['', 1, /stopped in lost-request@1, because of an uncaught error \(lost\)/],
  ["process.on('uncaughtException', () => {});", 0, /In lost-request@1, .*uncaught error \(lost\).*all passed/s],
])('an uncaught error stops a search only if nothing handles it: %s', async (handler, code, pattern) => {
  const args = ['--input-type=module', '-e', handler + SEARCH];
  const running = new RunningProcess(process.execPath, args, { env: ENVIRONMENT });
  expect([await running.ended, running.err + running.out]).toEqual([code, expect.stringMatching(pattern)]);
});
