/** Shared code of the RDB recorders: runs any version of redis-server in a temporary directory. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { withServer } from '../../support/launcher.mjs';

export const here = (name) => new URL(name, import.meta.url);

/** Returns the lines of a file in this directory, without comments. */
export function commandsOf(name) {
  const lines = readFileSync(here(name), 'utf8').split('\n');
  return lines.filter((line) => line !== '' && !line.startsWith('#'));
}

/** Runs `use` against a temporary server and returns the final DEBUG DIGEST. */
export async function recordWith(program, args, prepare, use) {
  const dir = mkdtempSync(join(tmpdir(), 'golden-rdb-'));
  prepare(dir);
  const isOld = /v=[56]\./.test(String(execFileSync(program, ['--version'])));
  const config = isOld ? {} : { 'enable-debug-command': 'yes' }; // DEBUG was always allowed before 7.0
  try {
    return await withServer({ command: [program, '{conf}'], dir, config, args }, async (_, client) => {
      await use(client, dir);
      return client.call('DEBUG', 'DIGEST');
    });
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
}

/** Adds or replaces `name digest` lines in digests.txt. */
export function noteDigests(lines) {
  const path = here('digests.txt');
  const nameOf = (line) => line.split(' ')[0];
  const known = new Map(
    readFileSync(path, 'utf8')
      .trim()
      .split('\n')
      .map((line) => [nameOf(line), line]),
  );
  for (const line of lines) known.set(nameOf(line), line);
  writeFileSync(path, `${[...known.values()].join('\n')}\n`);
}
