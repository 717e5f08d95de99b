/**
 * Provides exact files of Debian's source packages. A mirror drops a file at the package's next upload, while
 * snapshot.debian.org keeps it under its SHA-1. That service is slow and rate-limited, so it is asked last.
 */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { Missing, needPrograms } from '../../scripts/apt.mjs';

const SNAPSHOT = 'https://snapshot.debian.org';
const CURL_OPTIONS = '--fail --silent --show-error --location --create-dirs --retry 3 --max-time 300'.split(' ');

export function hasChecksum(path, sha256) {
  return existsSync(path) && createHash('sha256').update(readFileSync(path)).digest('hex') === sha256;
}

/** Ensures that `path` has the file with these checksums. `fromMirror` tries to download it there, and may throw. */
export function fetchDebianFile(path, { sha1, sha256 }, fromMirror = () => {}, origin = SNAPSHOT) {
  try {
    if (!hasChecksum(path, sha256)) fromMirror();
  } catch (error) {
    console.error(`${error.message}\nTrying ${origin} instead.`);
  }
  if (hasChecksum(path, sha256)) return;
  needPrograms('curl');
  const url = `${origin}/file/${sha1}`;
  const { status, stderr } = spawnSync('curl', [...CURL_OPTIONS, '--output', path, url], { encoding: 'utf8' });
  if (status !== 0) throw new Missing(`Cannot download ${url}: ${stderr.trim()}\nSave that file as ${path}.`);
  if (!hasChecksum(path, sha256)) throw new Missing(`${url} does not have the SHA-256 ${sha256}`);
}
