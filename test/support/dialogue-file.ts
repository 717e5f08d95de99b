/**
 * Parses golden files of multi-client dialogues. Each command is followed by the output that every client received from
 * Redis 7.0.15.
 *
 *   ## A message reaches its channel      a test case, which starts on an empty server
 *   # why this is odd                     a comment
 *   A SUBSCRIBE news                      client A sends this inline command; it connects on first use
 *     A *3                                output to A, indented by two spaces; each line ends in CRLF
 *     A $9
 *   B PUBLISH news hello
 *     A *3                                output to A caused by B's command
 *     B :1
 *   A CLIENT TRACKING ON REDIRECT {B}     {B} is the client ID of B, in commands and in output
 *   @resp A 3                             A switches to RESP3 (the HELLO reply is not compared)
 *   @leave A                              A disconnects
 *   @wait 20                              advances the clock by 20 ms
 *   @config notify-keyspace-events KEA    CONFIG SET, for this case only
 *
 * Backslashes and unprintable bytes are written as \xNN. `(closed)` means that the server closed the connection. Write
 * the commands by hand, then record the output with `node test/golden/dialogues/record.mjs <group>`. Only recording
 * needs redis-server.
 */
import { readFileSync } from 'node:fs';
import { splitArguments } from '../../src/base/quoting.js';

export type DialogueStep = { line: number; text: string; output: Map<string, string> } & (
  | { kind: 'say'; clientName: string; args: Buffer[] }
  | { kind: 'leave'; clientName: string }
  | { kind: 'resp'; clientName: string; version: string }
  | { kind: 'wait'; ms: number }
  | { kind: 'config'; name: string; value: string }
);

export interface Dialogue {
  readonly title: string;
  readonly steps: DialogueStep[];
}

export function readDialogues(group: string): Dialogue[] {
  const text = readFileSync(new URL(`../golden/dialogues/${group}.txt`, import.meta.url), 'utf8');
  const dialogues: Dialogue[] = [];
  let steps: DialogueStep[] = [];
  text.split('\n').forEach((line, at) => {
    if (line.startsWith('## ')) dialogues.push({ title: line.slice(3), steps: (steps = []) });
    else if (line.startsWith('  ')) addOutput(steps.at(-1), line.slice(2));
    else if (line !== '' && !line.startsWith('#')) steps.push(readStep(line, at + 1));
  });
  return dialogues;
}

function addOutput(step: DialogueStep | undefined, line: string): void {
  if (step === undefined) throw new Error(`Output before the first command: ${line}`);
  const clientName = line.slice(0, line.indexOf(' '));
  const bytes = line.slice(clientName.length + 1).replace(/\\x([0-9a-f]{2})/g, (_, hex: string) => fromHex(hex));
  step.output.set(clientName, `${step.output.get(clientName) ?? ''}${bytes}\r\n`);
}

function fromHex(hex: string): string {
  return String.fromCharCode(Number.parseInt(hex, 16));
}

function readStep(text: string, line: number): DialogueStep {
  const [first = '', second = '', third = ''] = text.split(' ');
  const step = { line, text, output: new Map<string, string>() };
  if (first === '@wait') return { ...step, kind: 'wait', ms: Number(second) };
  if (first === '@config') return { ...step, kind: 'config', name: second, value: third };
  if (first === '@resp') return { ...step, kind: 'resp', clientName: second, version: third };
  if (first === '@leave') return { ...step, kind: 'leave', clientName: second };
  const args = splitArguments(Buffer.from(text.slice(first.length + 1), 'utf8'));
  if (args === null) throw new Error(`line ${line}: quotes`);
  return { ...step, kind: 'say', clientName: first, args };
}
