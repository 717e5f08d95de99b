/**
 * Records the replies of golden files from a temporary redis-server.
 *
 *   node test/golden/record.mjs strings keys      test/golden/replies/strings.txt and keys.txt; default: all files
 *
 * A file that is named after a profile is recorded from that profile's server.
 * test/support/golden-file.ts describes the format. Only the reply lines are replaced. Each command is sent as an
 * inline request, followed by an ECHO that marks the end of its reply.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { realModulePath } from '../conformance/modules/real-modules.mjs';
import { withServer } from '../support/launcher.mjs';
import { REFERENCE_OF } from '../support/programs.mjs';
import { maskHelp } from '../support/prose.mjs';

const DIR = new URL('replies/', import.meta.url);

/** Splits the reply at CRLF, and escapes backslashes and unprintable bytes as \xNN. */
function printReply(bytes) {
  const lines = maskHelp(bytes.toString('latin1')).split('\r\n').slice(0, -1);
  const odd = /[^\x20-\x5b\x5d-\x7e]/g;
  return lines.map((line) => `  ${line.replace(odd, (c) => `\\x${c.charCodeAt(0).toString(16).padStart(2, '0')}`)}`);
}

async function startCase(client, changed) {
  for (const [name, value] of changed) await client.inline(`CONFIG SET ${name} "${value}"`);
  changed.clear();
  await client.inline('RESET');
  await client.inline('FLUSHALL');
}

async function setConfig(client, changed, name, value) {
  if (!changed.has(name)) {
    const before = (await client.inline(`CONFIG GET ${name}`)).toString().split('\r\n')[4];
    changed.set(name, before);
  }
  const reply = await client.inline(`CONFIG SET ${name} ${value}`);
  if (!reply.equals(Buffer.from('+OK\r\n'))) throw new Error(`${name} ${value}: ${reply}`);
}

/** Runs one line of the file and returns it with its recorded reply. */
async function record(client, changed, line) {
  if (line.startsWith('## ')) await startCase(client, changed);
  if (line === '' || line.startsWith('#')) return [line];
  const [first, second, third] = line.split(' ');
  if (first === '@resp') await client.inline(`HELLO ${second}`);
  else if (first === '@wait') await sleep(Number(second));
  else if (first === '@config') await setConfig(client, changed, second, third);
  else if (first === '?') await client.inline(line.slice(2));
  else return [line, ...printReply(await client.inline(line.replace(/^~2? /, '')))];
  return [line];
}

async function recordFile(client, group) {
  const path = new URL(`${group}.txt`, DIR);
  const lines = readFileSync(path, 'utf8').split('\n');
  const changed = new Map();
  const filled = [];
  for (const line of lines) if (!line.startsWith('  ')) filled.push(...(await record(client, changed, line)));
  await startCase(client, changed);
  writeFileSync(path, filled.join('\n'));
}

const groups = process.argv.slice(2);
if (groups.length === 0) groups.push(...readdirSync(DIR).map((name) => name.replace('.txt', '')));
for (const group of groups) {
  const isSearch = group.startsWith('search');
  const modules = isSearch ? ['search', 'json'] : group === 'json' ? ['json'] : [];
  const args = modules.flatMap((name) => ['--loadmodule', realModulePath(name)]);
  await withServer(
    { kind: REFERENCE_OF[group] ?? (isSearch ? 'redis8' : 'real'), config: { 'enable-debug-command': 'yes' }, args },
    async (_, client) => {
      await recordFile(client, group);
      client.close();
    },
  );
}
