/** After a rejected login, each tool explains how it has decoded the password in its URL. */
import { afterAll, expect, test } from 'vitest';
import { runCli } from '../../conformance/copy/deployments.mjs';
import { closeServers, serve } from '../../support/mock-server.js';

const { port } = await serve(() => '-WRONGPASS invalid username-password pair or user is disabled.\r\n');
const SENTINEL = `redis+sentinel://127.0.0.1:${port}/group?sentinel-password=se+cret`;
afterAll(closeServers);

test.each([
  ['Write a plus sign as %2B', ['copy', SENTINEL, SENTINEL]],
  ['Write a plus sign as %2B', ['doctor', `--url=${SENTINEL}`]],
  ['as %2B does', ['status', `redis://:se+cret@127.0.0.1:${port}`]],
  ['Write a percent sign as %25', ['cli', '-u', `redis://:se%41cret@127.0.0.1:${port}`, 'PING']],
])('%s: %j', async (hint, args) => {
  const { output } = await runCli(...args);
  expect(output).toContain(hint);
  expect(output).not.toContain('cret');
});
