/** Sends the pipelines of the command fuzzer, and finds the command that a server does not answer. */
import { withServer } from '../../support/launcher.mjs';
import { decodeTagged } from '../../support/resp.mjs';

const PIPELINE_TIMEOUT_MS = 120_000;
const COMMAND_TIMEOUT_MS = 10_000;

const encode = (args) => `*${args.length}\r\n${args.map((arg) => `$${arg.length}\r\n${arg}\r\n`).join('')}`;

export function format(args) {
  return args.map((arg) => (arg.length > 80 ? `<${arg.length} bytes>` : JSON.stringify(arg))).join(' ');
}

/** A pipeline timed out, or its connection closed. `args` is the first request without a reply. */
export class MissingReplyError extends Error {
  constructor(port, args, cause) {
    super(`No reply to ${format(args)} on port ${port}`, { cause });
    this.port = port;
    this.args = args;
  }
}

/** Sends the requests in one write, and returns their replies. */
export async function sendPipeline(client, requests, timeoutMs = PIPELINE_TIMEOUT_MS) {
  // The client's own timeout restarts at each write, so it never ends while the fuzzer nudges Valkey.
  const timer = setTimeout(() => client.socket.destroy(new Error(`No reply within ${timeoutMs} ms`)), timeoutMs);
  void client.write(Buffer.from(requests.map(encode).join(''), 'latin1'));
  const replies = [];
  try {
    while (replies.length < requests.length) replies.push(decodeTagged(await client.readFrame()));
    return replies;
  } catch (cause) {
    throw new MissingReplyError(client.port, requests[replies.length], cause);
  } finally {
    clearTimeout(timer);
  }
}

/**
 * Sends the requests one at a time, and returns the first that gets no reply, or null. A pipeline cannot show this: a
 * server that hangs or crashes has not yet written its replies to the earlier requests.
 */
async function findUnanswered(client, requests) {
  for (const args of requests)
    if (!(await sendPipeline(client, [args], COMMAND_TIMEOUT_MS).catch(() => null))) return args;
  return null;
}

/** Names the command that caused the error, by repeating the requests on a new server that `prepare` sets up. */
export async function describeMissingReply(error, requests, serverOptions, prepare) {
  const args = await withServer(serverOptions, async (server, client) => {
    await prepare(server);
    return findUnanswered(client, requests);
  });
  const name = serverOptions.kind === 'ours' ? 'sextet' : `the reference server (${serverOptions.kind})`;
  if (args !== null) return `${name} did not answer ${format(args)}`;
  return `${name} did not answer a pipeline from ${format(error.args)} on, but a new one answers each command alone`;
}
