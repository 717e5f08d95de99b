/** Reads the commands of `sextet cli` from a prompt or from a script on standard input. */
import { encodingOf, withoutBom } from '../../base/file-text.js';
import { splitArguments } from '../../base/quoting.js';
import { commandNameOf } from '../../tools/client/client-session.js';
import { labelOf } from '../../tools/net/client-host.js';
import { UserError } from '../../tools/user-error.js';
import type { CommandRunner } from './command-runner.js';
import type { LineEditor } from './line-editor.js';

type LineResult = 'done' | 'failed' | 'quit';

export async function runPrompt(runner: CommandRunner, editor: LineEditor): Promise<number> {
  const { session, terminal } = runner;
  const report = (error: unknown): LineResult => {
    if (!(error instanceof UserError)) throw error;
    terminal.printError(error.message);
    return 'failed';
  };
  editor.onInterrupt = () => runner.interrupt();
  try {
    await runner.loadDocs().catch(report);
    for (;;) {
      const database = session.database === 0 ? '' : `[${session.database}]`;
      const server = `${labelOf(session.address)}${database}${session.isInTransaction ? '(TX)' : ''}`;
      const place = session.isDebugging ? 'lua debugger' : server;
      const line = await editor.read(`${session.isConnected ? place : 'not connected'}> `);
      if (line === null) return 0;
      const wasConnected = session.isConnected;
      let result: LineResult = 'done';
      if (line.trim().toLowerCase() === 'clear') editor.clearScreen();
      else result = await runLine(runner, Buffer.from(line)).catch(report);
      if (result === 'quit') return 0;
      // As in a script, the lines after a lost connection must not run: they may have been typed into a subscription.
      if (result === 'failed' && !session.isConnected) editor.discardInput();
      const mayHaveDocs = !wasConnected || /^\s*(auth|hello|connect)\b/i.test(line);
      if (mayHaveDocs && session.isConnected) await runner.loadDocs().catch(report);
    }
  } finally {
    editor.close();
  }
}

/** Runs one command per line. A lost connection ends the script, because later lines may depend on earlier ones. */
export async function runScript(runner: CommandRunner, input: AsyncIterable<Buffer>): Promise<number> {
  let isFirst = true;
  for await (const line of linesOf(input)) {
    if (isFirst && encodingOf(line) !== 'UTF-8')
      throw new UserError('The input is encoded as UTF-16. Save it as UTF-8');
    const result = await runLine(runner, isFirst ? withoutBom(line) : line);
    if (result !== 'done') return result === 'quit' ? 0 : 1;
    isFirst = false;
  }
  return 0;
}

export async function* linesOf(input: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  const parts: Buffer[] = [];
  for await (const chunk of input) {
    let start = 0;
    for (let end = chunk.indexOf('\n'); end >= 0; end = chunk.indexOf('\n', start)) {
      yield Buffer.concat([...parts.splice(0), chunk.subarray(start, end)]);
      start = end + 1;
    }
    parts.push(chunk.subarray(start));
  }
  yield Buffer.concat(parts);
}

async function runLine(runner: CommandRunner, line: Buffer): Promise<LineResult> {
  // The debugger's eval takes Lua code, whose quotes must stay.
  const lua = runner.session.isDebugging ? /^(e|eval) (.*)/.exec(line.toString('latin1')) : null;
  const args = lua?.slice(1).map((word) => Buffer.from(word, 'latin1')) ?? splitArguments(line);
  if (args === null) runner.terminal.print('Invalid argument(s)');
  if (args === null || args.length === 0) return args === null && runner.options.failsOnError ? 'failed' : 'done';
  const name = commandNameOf(args);
  if (name === 'quit' || name === 'exit') return 'quit';
  if (name === 'restart' && runner.restart) return (await runner.restart()) ? 'done' : 'failed';
  if (name === 'connect' && args.length === 3) {
    runner.session.moveTo({ host: String(args[1]), port: Number(args[2]) });
    await runner.session.connect();
    return 'done';
  }
  const isRepeated = args.length > 1 && /^\d+$/.test(name);
  return (await runner.run(isRepeated ? args.slice(1) : args, isRepeated ? Number(name) : 1)) ? 'done' : 'failed';
}
