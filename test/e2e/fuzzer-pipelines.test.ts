/** The command fuzzer finds the command that a server does not answer. */
import { expect, test } from 'vitest';
import { describeMissingReply, sendPipeline } from '../conformance/differential/pipelines.mjs';
import { withServer } from '../support/launcher.mjs';

test('a pipeline times out although its client keeps writing', async () => {
  await withServer({}, async (server, client) => {
    const nudges = setInterval(() => client.write('\r\n'), 5);
    const sent = sendPipeline(client, [['BLPOP', 'none', '0']], 50).finally(() => clearInterval(nudges));
    await expect(sent).rejects.toThrow(`No reply to "BLPOP" "none" "0" on port ${server.port}`);
  });
});

test('the description of a missing reply names the server and the command', async () => {
  const requests = [['PING'], ['SHUTDOWN', 'NOSAVE'], ['PING']];
  const description = await describeMissingReply({ args: requests[0] }, requests, { kind: 'ours' }, () => {});
  expect(description).toBe('sextet did not answer "SHUTDOWN" "NOSAVE"');
});
