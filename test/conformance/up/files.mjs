/** Changes to the files of a stopped node of sextet or Redis. */
import { cpSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from '../../support/checks.mjs';

const MANIFEST = 'appendonlydir/appendonly.aof.manifest';

/** Copies before it removes, so that the copy cannot get the inode of the original by chance. */
export function replace(path, backup, options) {
  cpSync(backup, `${path}.new`, { recursive: true, ...options });
  rmSync(path, { recursive: true, force: true });
  renameSync(`${path}.new`, path);
}

/** Replaces the end of the AOF, from the first occurrence of `text`, with what `change` makes of it. */
function changeAof(nodeDir, text, change) {
  const name = readFileSync(join(nodeDir, MANIFEST), 'utf8')
    .match(/\S+\.incr\.aof/g)
    .at(-1);
  const path = join(nodeDir, 'appendonlydir', name);
  const content = readFileSync(path, 'latin1');
  const at = content.indexOf(text);
  expect(at >= 0, `${path} lacks ${text}`);
  writeFileSync(path, content.slice(0, at) + change(content.slice(at)), 'latin1');
}

/** Each takes a node's directory, and the start of a key that the node has written. */
export const DAMAGE = {
  'cut-aof': (nodeDir, key) => changeAof(nodeDir, key, () => ''),
  'corrupt-aof': (nodeDir, key) => changeAof(nodeDir, key, (rest) => rest.replace('$', '?')),
  'empty-manifest': (nodeDir) => writeFileSync(join(nodeDir, MANIFEST), ''),
};
