/** `sextet race` beside stores that stand for the user's own. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { PROJECT } from '../../support/programs.mjs';

export async function raceStoreChecks(checks, { url }) {
  const app = `const { Pool } = (await import('./packages.mjs')).load('pg');
    await new Pool({ connectionString: '${url}' }).query('SELECT 1');
    (await import('node:http')).createServer().listen(process.env.PORT, '127.0.0.1')`;
  const args = [join(PROJECT, 'bin/sextet.js'), 'race', 'race.http', '--', 'node', '--input-type=module', '-e', app];
  const race = (env) => spawnSync('node', args, { cwd: import.meta.dirname, env: { ...process.env, ...env } });
  await checks.check('race: an application that ignores DATABASE_URL gets no request', () => {
    assert.match(String(race({ DATABASE_URL: '', OTHER_URL: url }).stderr), /names a database/);
    assert.match(String(race({ DATABASE_URL: url }).stderr), /instead of the copy/);
  });
}
