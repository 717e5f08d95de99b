/**
 * Parses golden files of command propagation. Each command is followed by what Redis 7.0.15 sent to its replicas.
 *
 *   ## SET with options                a test case: empty server, active expiry off, database 0 selected
 *   SET k v EX 10                      an inline command
 *     SET k v PXAT {now+10000}         the replication stream (see stream-text.ts), indented by two spaces
 *   2> SELECT 1                        a command of the second client
 *   2& BLPOP k 0                       the same, but the command blocks
 *   @wait 20                           advances the clock by 20 ms
 *   @config lazyfree-lazy-expire yes   CONFIG SET, for this case only
 *
 * Write the commands by hand, then record the stream with test/golden/propagation/record.mjs. Only recording needs
 * redis-server.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { splitArguments } from '../../src/base/quoting.js';

const DIR = new URL('../golden/propagation/', import.meta.url);

export interface PropagationStep {
  readonly line: number;
  readonly text: string;
  /** The client that sends the command: 0 or 1. */
  readonly client: number;
  readonly args: readonly Buffer[];
  readonly waitMs: number;
  readonly stream: string[];
}

export interface PropagationCase {
  readonly title: string;
  readonly steps: PropagationStep[];
}

export function propagationGroups(): string[] {
  return readdirSync(DIR).flatMap((name) => (name.endsWith('.txt') ? [name.slice(0, -'.txt'.length)] : []));
}

export function readPropagation(group: string): PropagationCase[] {
  const cases: PropagationCase[] = [];
  let steps: PropagationStep[] = [];
  const text = readFileSync(new URL(`${group}.txt`, DIR), 'utf8');
  text.split('\n').forEach((line, at) => {
    if (line.startsWith('## ')) cases.push({ title: line.slice(3), steps: (steps = []) });
    else if (line.startsWith('  ')) steps.at(-1)?.stream.push(line.slice(2));
    else if (line !== '' && !line.startsWith('#')) steps.push(readStep(line, at + 1));
  });
  return cases;
}

function readStep(text: string, line: number): PropagationStep {
  const step = { line, text, client: 0, args: [], waitMs: 0, stream: [] };
  if (text.startsWith('@wait ')) return { ...step, waitMs: Number(text.split(' ')[1]) };
  const isConfig = text.startsWith('@config ');
  const command = isConfig ? `CONFIG SET ${text.slice('@config '.length)}` : text.replace(/^2[>&] /, '');
  const args = splitArguments(Buffer.from(command, 'utf8'));
  if (args === null) throw new Error(`line ${line}: quotes`);
  return { ...step, client: /^2[>&] /.test(text) ? 1 : 0, args };
}
