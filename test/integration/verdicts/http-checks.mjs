/** Runs `sextet race` on the rows of http-oracle.mjs. The rules that a report offers must then silence it. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { startPostgres } from '../../support/databases.mjs';
import { runRace } from '../../support/run-race.mjs';
import { fetchApplicationPackages, load } from '../relay/packages.mjs';
import { sliceOf } from '../../support/slice.mjs';
import { HTTP_ORACLE } from './http-oracle.mjs';

async function race(dir, url, row, variant, flags) {
  const requests = Object.keys(row.routes({})).map((line) => `### ${line.split('/')[1]}\n${line}\n`);
  writeFileSync(join(dir, 'app.http'), ['### seed\n# @setup\nPOST /seed\n', ...requests].join('\n'));
  const app = [process.execPath, join(import.meta.dirname, 'http-app.mjs'), row.name, variant];
  const options = { cwd: dir, env: { ...process.env, DATABASE_URL: url } };
  const { code, stdout, stderr } = await runRace(['app.http', '--json', ...flags, '--', ...app], options);
  assert(stdout !== '', stderr);
  const { complete, text, stopped } = JSON.parse(stdout);
  assert.equal(stopped, undefined);
  if (code !== 0) return { verdict: 'fails', text };
  if (!complete) return { verdict: 'incomplete', text };
  return { verdict: stderr.includes('sextet: Warning') ? 'warns' : 'complete', text };
}

async function createSchema({ url }, schema) {
  const client = new (load('pg').Client)(url);
  await client.connect();
  await client.query(`DROP SCHEMA public CASCADE; CREATE SCHEMA public; ${schema}`).finally(() => client.end());
  return url;
}

/** A rule may uncover another outcome, such as the wrong value behind a second winner. */
async function followHints(text, verdict, raceWith) {
  const rulesIn = (report) => [...report.matchAll(/(--accept) "(.*?)"/g)].flatMap((match) => match.slice(1));
  let again = await raceWith(rulesIn(text));
  if (again.verdict === verdict) again = await raceWith(rulesIn(text + again.text));
  assert(again.verdict !== verdict && !again.text.includes('No failed case'), again.text);
  const only = /(--only) (\S+)\./.exec(text).slice(1);
  if (text.includes('wrong value)')) assert.match((await raceWith(only)).text, /wrong value\)/);
}

export async function httpChecks(checks, dir, slice) {
  fetchApplicationPackages();
  let database;
  for (const row of sliceOf(HTTP_ORACLE, slice)) {
    const url = row.schema && (await createSchema((database ??= await startPostgres()), row.schema));
    for (const [variant, usual] of Object.entries(row.variants))
      for (const mode of [[], ['--strict']]) {
        const [expected, pattern = /./, ...flags] = (mode.length > 0 && row.strict?.[variant]) || usual;
        await checks.check(`${['race', ...mode].join(' ')}: ${row.name} (${variant}): ${expected}`, async () => {
          const { verdict, text } = await race(dir, url, row, variant, [...mode, ...flags]);
          const isExpected = expected === 'passes' ? verdict !== 'fails' : verdict === expected;
          assert(isExpected && pattern.test(text), `Got '${verdict}', expected ${pattern}:\n${text}`);
          if (variant === 'broken')
            await followHints(text, verdict, (hints) => race(dir, url, row, variant, [...mode, ...hints]));
        });
      }
  }
  await database?.stop();
}
