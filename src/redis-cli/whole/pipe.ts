/**
 * `--pipe` for a deployment with several nodes. Unlike the pipe to one server, it parses the input in order to route
 * each command. The commands of one slot keep their order, and a command for several nodes waits for all before it.
 */
import { splitArguments } from '../../base/quoting.js';
import { createTypedParser, errorTextOf, type TypedReply } from '../session/typed-reply.js';
import { UserError } from '../../system/user-error.js';
import { within } from '../../system/wait.js';
import type { Terminal } from '../../terminal/terminal.js';
import type { DeploymentClient } from './deployment-client.js';
import { callOwners, type SlotCommand } from './keys.js';

const [LF, ASTERISK] = [10, 42];

export async function runRoutedPipe(
  client: DeploymentClient,
  terminal: Terminal,
  input: AsyncIterable<Buffer>,
  timeoutS: number,
): Promise<number> {
  let [replies, errors] = [0, 0];
  const count = (reply: TypedReply | null): void => {
    replies++;
    if (reply?.type !== 'error') return;
    errors++;
    terminal.printError(errorTextOf(reply));
  };
  const inTime = async <T>(work: Promise<T>): Promise<T> => {
    const result = await (timeoutS === 0 ? work : within(timeoutS * 1000, work));
    if (result === null) throw new UserError(`No replies for ${timeoutS} seconds. --pipe-timeout sets a longer wait.`);
    return result;
  };
  const batch: SlotCommand[] = [];
  const flush = async (): Promise<void> => {
    if (batch.length === 0) return;
    const attempts = await inTime(callOwners(client.nodes, batch.splice(0)));
    for (const { reply } of attempts) if (reply) count(reply);
    const failed = attempts.find(({ reply }) => !reply);
    if (failed) throw new UserError(`The input was not sent completely. ${failed.node.label}: ${failed.failure}`);
  };
  try {
    for await (const commands of commandsOf(input)) {
      for (const args of commands) {
        const slot = client.slotOfPlain(args);
        if (slot !== null) {
          batch.push({ slot, args });
          continue;
        }
        await flush();
        const outcome = await inTime(client.call(args));
        if ('follow' in outcome) throw new UserError(`--pipe cannot run ${args[0]}`);
        if ('byNode' in outcome && outcome.failure !== null) throw new UserError(outcome.failure);
        count('byNode' in outcome ? null : outcome);
      }
      await flush();
    }
    terminal.print('All data transferred. Waiting for the last reply...\nLast reply received from server.');
  } catch (error) {
    errors++; // so that a script which reads only the summary sees the failure
    throw error;
  } finally {
    terminal.print(`errors: ${errors}, replies: ${replies}`);
  }
  return errors === 0 ? 0 : 1;
}

/** Yields the RESP and inline commands that each chunk completes. The commands before invalid input still run. */
async function* commandsOf(input: AsyncIterable<Buffer>): AsyncGenerator<Buffer[][]> {
  const parser = createTypedParser();
  const line: Buffer[] = [];
  const endLine = () => splitArguments(Buffer.concat(line.splice(0)));
  const invalid = new UserError('The input is neither RESP nor a line with balanced quotes');
  for await (const chunk of input) {
    const commands: Buffer[][] = [];
    let args: Buffer[] | null = [];
    for (let at = 0; at < chunk.length && args !== null; ) {
      if (parser.isInsideReply || (line.length === 0 && chunk[at] === ASTERISK)) {
        const result = parser.parse(chunk, at);
        if (result.kind === 'incomplete') break;
        const items = 'value' in result ? (result.value.items ?? []) : null;
        args = items?.every(({ type }) => type === 'string') ? items.map(({ bytes }) => bytes) : null;
        at = 'end' in result ? result.end : at;
      } else {
        const end = chunk.indexOf(LF, at) + 1;
        line.push(chunk.subarray(at, end || undefined));
        if (end === 0) break;
        [args, at] = [endLine(), end];
      }
      if (args?.length) commands.push(args);
    }
    yield commands;
    if (args === null) throw invalid;
  }
  if (parser.isInsideReply) throw new UserError('The input ends inside a command');
  const last = endLine();
  if (last === null) throw invalid;
  if (last.length > 0) yield [last];
}
