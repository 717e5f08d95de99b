/**
 * Tasks: commands that take more than one request to a node, written as generators.
 *
 *   const replies = yield* sendAll(client, requests);
 *
 * A task runs alone. It starts when the client's earlier requests are answered, and later requests wait until it ends.
 * Its own requests can therefore be repeated without regard to order.
 */
import { bulks, bytesOf, type Frame } from '../frames.js';
import { NO_SLOT } from '../routing/keys.js';
import type { WorkerMessage } from '../workers.js';
import { Call, type CallOptions } from './call.js';
import type { ProxyClient } from './client.js';

/** Starts an operation, and calls `done` with its result. */
type Operation<Result> = (done: (result: Result) => void) => void;

export type Task<Result = Frame> = Generator<Operation<unknown>, Result, unknown>;

/** A command that the proxy implements. The arguments are byte strings, and include the command's name. */
export type Handler = (client: ProxyClient, args: readonly string[]) => Frame | Task;

export interface NodeRequest extends CallOptions {
  /** The arguments of one command, or encoded commands. */
  readonly command: readonly string[] | Buffer;
}

export function* waitFor<Result>(operation: Operation<Result>): Task<Result> {
  return (yield operation) as Result;
}

export function* sleep(client: ProxyClient, ms: number): Task<void> {
  yield (done) => client.delay(ms, () => done(null));
}

export function askWorkers(client: ProxyClient, message: WorkerMessage): Task<string[]> {
  return waitFor<string[]>((done) => client.proxy.askAll(message, done));
}

function startCall(client: ProxyClient, request: NodeRequest, onDone: (call: Call) => void): Call {
  const { command, slot = NO_SLOT } = request;
  const call = new Call(client);
  call.adoptRequest(Buffer.isBuffer(command) ? command : bytesOf(bulks(command)));
  call.slot = slot;
  call.startedAt = client.proxy.nowMs;
  call.options = request;
  call.onDone = onDone;
  call.isUntracked = client.tracking?.skipsCurrentRequest === true && (request.links ?? client.links) === client.links;
  client.proxy.forwarder.send(call);
  return call;
}

/** Sends requests concurrently, and returns the finished calls in the same order. */
export function* callAll(client: ProxyClient, requests: readonly NodeRequest[]): Task<Call[]> {
  const calls: Call[] = [];
  let [missing, bytes] = [requests.length, 0];
  if (missing === 0) return calls;
  yield (done) => {
    for (const [i, request] of requests.entries())
      startCall(client, request, (call) => {
        calls[i] = call;
        bytes += call.reply?.length ?? 0;
        if (bytes > client.proxy.links.maxReplyBytes) {
          call.reply = null;
          client.disconnect('the replies to one command exceed client-output-buffer-limit');
        } else if (--missing === 0) done(null);
      });
  };
  return calls;
}

export function replyOf(call: Call): Buffer {
  return bytesOf(call.reply ?? '');
}

export function* sendAll(client: ProxyClient, requests: readonly NodeRequest[]): Task<Buffer[]> {
  return (yield* callAll(client, requests)).map(replyOf);
}

export function* send(client: ProxyClient, request: NodeRequest): Task<Buffer> {
  return (yield* sendAll(client, [request]))[0];
}

/** Replies with the result of a handler, which may be a task. CLIENT REPLY does not suppress a push. */
export function respond(client: ProxyClient, result: Frame | Task, isPush = false): void {
  if (typeof result === 'string' || Buffer.isBuffer(result)) return client.reply(result);
  const position = client.pipeline.add(client.takeMute() && !isPush);
  client.isBusy = true;
  const step = (value: unknown): void => {
    if (client.isClosed) return;
    try {
      const next = result.next(value);
      if (!next.done) return next.value(step);
      client.isBusy = false;
      client.pipeline.complete(position, next.value);
    } catch (thrown) {
      client.proxy.onException(client, thrown);
    }
  };
  step(undefined);
}
