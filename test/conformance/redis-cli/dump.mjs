/** Reads a snapshot that the client has fetched. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { withServer } from '../../support/launcher.mjs';
import { withTempDir } from '../cluster/nodes.mjs';
import { Diagnosis } from './problems.mjs';

/**
 * Loads the snapshot into sextet, which verifies its structure and checksum, and returns the replies to `commands`.
 * The server under test could accept its own mistakes, and redis-check-rdb does not come with every client.
 */
export function queryDump(bytes, profile, commands) {
  return withTempDir(async (dir) => {
    const invalid = (reason) => new Diagnosis('the dump is not a valid RDB file', `The dump is invalid: ${reason}`);
    if (bytes.at(-9) !== 0xff) throw invalid('it does not end with the EOF opcode and a checksum.');
    writeFileSync(join(dir, 'dump.rdb'), bytes);
    const query = (_, client) => Promise.all(commands.map((command) => client.tryCall(...command.split(' '))));
    return withServer({ dir, config: { compat: profile } }, query).catch((error) => {
      throw invalid(`sextet does not load it.\n${error.message}`);
    });
  });
}
