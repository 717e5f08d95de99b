/**
 * Replays a golden file against the command handlers. Each case is one test, and each command is one assertion.
 *
 *   playGolden('strings');
 */
import { describe, expect, test } from 'vitest';
import { type Reply, ReplyReader } from '../../src/resp/reply-reader.js';
import { CommandRunner } from './command-runner.js';
import { type Comparison, type GoldenCase, type GoldenStep, readGolden } from './golden-file.js';
import { maskHelp } from './prose.mjs';

export function playGolden(group: string): void {
  describe(`replies match Redis: ${group}`, () => {
    test.each(readGolden(group).map((golden) => [golden.title, golden] as const))('%s', (_, golden) => {
      playCase(golden);
    });
  });
}

function playCase(golden: GoldenCase): void {
  const server = new CommandRunner();
  for (const step of golden.steps) playStep(server, step);
}

function playStep(server: CommandRunner, step: GoldenStep): void {
  if (step.kind === 'resp') server.session.resp = step.version;
  else if (step.kind === 'wait') server.now += step.ms;
  else if (step.kind === 'config') configure(server, step.name, step.value);
  else {
    const reply = server.runBytes(step.args);
    if (step.compare === 'none') return;
    const label = `line ${step.line}: ${step.text}`;
    expect(normalizeReply(reply, step.compare), label).toEqual(normalizeReply(step.reply, step.compare));
  }
}

/** Applies a directive directly to the engine. */
function configure({ engine, settings }: CommandRunner, name: string, value: string): void {
  if (name === 'sanitize-dump-payload') return; // sextet always validates payloads
  const field = name.replace(/-([a-z])/g, (_, letter: string) => letter.toUpperCase());
  if (field in engine.values.limits) Object.assign(engine.values.limits, { [field]: Number(value) });
  else if (name === 'rdbcompression') settings.rdbcompression = value === 'yes';
  else if (name === 'proto-max-bulk-len') engine.maxClientStringBytes = Number(value);
  else if (name === 'maxmemory-policy') {
    engine.usage = value.endsWith('lfu') ? 'lfu' : 'lru';
    engine.setClock(engine.now);
  } else throw new Error(`The engine does not support the directive ${name}`);
}

/** Normalizes a reply for comparison: a string, or the sorted elements if the order does not matter. */
export function normalizeReply(bytes: Buffer, compare: Comparison): string | string[] {
  const text = bytes.toString('latin1');
  if (compare === 'exact' || !'*~%'.includes(text.charAt(0))) return maskHelp(text);
  const elements = elementsOf(bytes);
  const step = compare === 'bag' ? 1 : 2;
  const bag: string[] = [];
  for (let i = 0; i < elements.length; i += step) bag.push(JSON.stringify(elements.slice(i, i + step)));
  return bag.sort();
}

function elementsOf(bytes: Buffer): string[] {
  const replies: Reply[] = [];
  const reader = new ReplyReader({
    onReply: (reply) => replies.push(reply),
    onProtocolError: (reason) => expect.fail(reason),
  });
  reader.feed(asResp2(bytes));
  const [reply] = replies;
  if (!Array.isArray(reply)) throw new Error('Expected an array reply');
  return reply.map((element) => (Buffer.isBuffer(element) ? element.toString('latin1') : JSON.stringify(element)));
}

/** Converts a RESP3 set or map to an array by rewriting its outermost header. */
function asResp2(bytes: Buffer): Buffer {
  const text = bytes.toString('latin1');
  const end = text.indexOf('\r\n');
  const count = Number(text.slice(1, end)) * (text.startsWith('%') ? 2 : 1);
  return Buffer.from(`*${count}${text.slice(end)}`, 'latin1');
}
