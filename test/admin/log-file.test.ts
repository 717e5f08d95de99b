import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { LogFile, type LogLine } from '../../src/admin/local/log-file.js';

const texts = (lines: LogLine[]) => lines.map(({ text }) => text);

test('a log file is followed through partial lines, truncation and removal', () => {
  const dir = mkdtempSync(join(tmpdir(), 'sextet-log-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const path = join(dir, 'node.log');
  const long = 'é'.repeat(100_000);
  writeFileSync(path, `old\n${long}\n1:M 02 Jan 2026 03:04:05.006 * ready\r\n  at stack\npar`);
  const file = new LogFile(path);
  const lines = file.tail(3);
  expect(texts(lines)).toEqual([long, '1:M 02 Jan 2026 03:04:05.006 * ready', '  at stack']);
  expect(lines[2]!.writtenAt).toBe(new Date(2026, 0, 2, 3, 4, 5, 6).getTime());
  expect(new LogFile(path).tail(0)).toEqual([]);
  appendFileSync(path, 'tial\n');
  expect(texts(file.readNew())).toEqual(['partial']);
  writeFileSync(path, 'new\n');
  expect(texts(file.readNew())).toEqual(['new']);
  rmSync(path);
  expect(file.readNew()).toEqual([]);
});
