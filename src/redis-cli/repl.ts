/** Reads the commands of `sextet cli` from a prompt or from a script on standard input. */
import { encodingOf, withoutBom } from '../base/file-text.js';
import { splitArguments } from '../base/quoting.js';
import { commandNameOf } from './session/client-session.js';
import { isSimpleRead } from './session/simple-commands.js';
import { labelOf } from '../client/client-host.js';
import { UserError } from '../system/user-error.js';
import type { CommandRunner } from './command-runner.js';
import type { LineEditor } from './line-editor.js';

type LineResult = 'done' | 'failed' | 'quit';

const LF = 10;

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
      const name = runner.deployment?.name ?? labelOf(session.address);
      const server = `${name}${database}${runner.isInTransaction ? '(TX)' : ''}`;
      const place = session.isDebugging ? 'lua debugger' : server;
      const line = await editor.read(`${runner.isConnected ? place : 'not connected'}> `);
      if (line === null) return 0;
      const wasConnected = runner.isConnected;
      let result: LineResult = 'done';
      if (line.trim().toLowerCase() === 'clear') editor.clearScreen();
      else result = await runLine(runner, Buffer.from(line)).catch(report);
      if (result === 'quit') return 0;
      // As in a script, the lines after a lost connection must not run: they may have been typed into a subscription.
      if (result === 'failed' && !runner.isConnected) editor.discardInput();
      const mayHaveDocs = !wasConnected || /^\s*(auth|hello|connect)\b/i.test(line);
      if (mayHaveDocs && runner.isConnected) await runner.loadDocs().catch(report);
    }
  } finally {
    editor.close();
  }
}

/** Runs one command per line. A lost connection ends the script, because later lines may depend on earlier ones. */
export async function runScript(runner: CommandRunner, input: AsyncIterable<Buffer>): Promise<number> {
  let isFirst = true;
  for await (const lines of arrivingLinesOf(input)) {
    if (isFirst && lines[0]) {
      if (encodingOf(lines[0]) !== 'UTF-8') throw new UserError('The input is encoded as UTF-16. Save it as UTF-8');
      lines[0] = withoutBom(lines[0]);
      isFirst = false;
    }
    // Only lines that have arrived are sent ahead, so a producer may wait for each reply.
    const commands = lines.map(splitArguments);
    for (let at = 0; at < lines.length; ) {
      const reads = leadingReads(commands, at, runner.readAhead);
      if (reads.length > 0 && !(await runner.runReads(reads))) return 1;
      const result = reads.length > 0 ? 'done' : await runLine(runner, lines[at] as Buffer, commands[at]);
      if (result !== 'done') return result === 'quit' ? 0 : 1;
      at += reads.length || 1;
    }
  }
  return 0;
}

function leadingReads(commands: readonly (Buffer[] | null)[], from: number, limit: number): Buffer[][] {
  const reads: Buffer[][] = [];
  while (reads.length < limit) {
    const args = commands[from + reads.length];
    if (!args || !isSimpleRead(commandNameOf(args))) break;
    reads.push(args);
  }
  return reads;
}

export async function* linesOf(input: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  for await (const lines of arrivingLinesOf(input)) yield* lines;
}

/** Yields the lines that each chunk completes. */
async function* arrivingLinesOf(input: AsyncIterable<Buffer>): AsyncGenerator<Buffer[]> {
  const parts: Buffer[] = [];
  for await (const chunk of input) {
    const lines: Buffer[] = [];
    let start = 0;
    for (let end = chunk.indexOf(LF); end >= 0; end = chunk.indexOf(LF, start)) {
      const line = chunk.subarray(start, end);
      lines.push(parts.length === 0 ? line : Buffer.concat([...parts.splice(0), line]));
      start = end + 1;
    }
    parts.push(chunk.subarray(start));
    yield lines;
  }
  yield [Buffer.concat(parts)];
}

async function runLine(runner: CommandRunner, line: Buffer, words = splitArguments(line)): Promise<LineResult> {
  // The debugger's eval takes Lua code, whose quotes must stay.
  const lua = runner.session.isDebugging ? /^(e|eval) (.*)/.exec(line.toString('latin1')) : null;
  const args = lua?.slice(1).map((word) => Buffer.from(word, 'latin1')) ?? words;
  if (args === null) runner.terminal.print('Invalid argument(s)');
  if (args === null || args.length === 0) return args === null && runner.options.failsOnError ? 'failed' : 'done';
  const name = commandNameOf(args);
  if (name === 'quit' || name === 'exit') return 'quit';
  if (name === 'restart' && runner.restart) return (await runner.restart()) ? 'done' : 'failed';
  if (name === 'connect' && args.length === 3) {
    runner.disconnect();
    runner.deployment = null; // an address means that node
    runner.session.moveTo({ host: String(args[1]), port: Number(args[2]) });
    await runner.session.connect();
    return 'done';
  }
  const isRepeated = args.length > 1 && /^\d+$/.test(name);
  return (await runner.run(isRepeated ? args.slice(1) : args, isRepeated ? Number(name) : 1)) ? 'done' : 'failed';
}
