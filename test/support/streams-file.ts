/**
 * Parses golden files of raw byte streams: the client's writes, the reply of Redis 7.0.15, and whether Redis closed the
 * connection. test/golden/streams/record.mjs describes the format and records the files.
 */
import { readFileSync } from 'node:fs';

export interface GoldenStream {
  readonly title: string;
  readonly writes: Buffer[];
  reply: string;
  closes: boolean;
}

export function readStreams(name: string): GoldenStream[] {
  const text = readFileSync(new URL(`../golden/streams/${name}.txt`, import.meta.url), 'utf8');
  const streams: GoldenStream[] = [];
  for (const line of text.split('\n')) {
    if (line.startsWith('## ')) streams.push({ title: line.slice(3), writes: [], reply: '', closes: false });
    const last = streams.at(-1);
    if (last === undefined) continue;
    if (line.startsWith('> ')) last.writes.push(Buffer.from(unescapeText(line.slice(2)), 'latin1'));
    else if (line.startsWith('  ')) last.reply += unescapeText(line.slice(2));
    else if (line === 'closed') last.closes = true;
  }
  return streams;
}

const ESCAPES: Readonly<Record<string, string>> = { r: '\r', n: '\n', t: '\t', '\\': '\\' };

function unescapeText(text: string): string {
  const expanded = text.replace(/\{(.)\*(\d+)\}/g, (_, char: string, count: string) => char.repeat(Number(count)));
  return expanded.replace(/\\(x([0-9a-f]{2})|[rnt\\])/g, (_, code: string, hex: string | undefined) =>
    hex === undefined ? (ESCAPES[code] ?? '') : String.fromCharCode(Number.parseInt(hex, 16)),
  );
}
