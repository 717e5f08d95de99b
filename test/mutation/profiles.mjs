/**
 * Mutation test of the profile table and the cluster rules (src/gossip/rules.ts). Each cell that differs from Redis 7.0
 * is set back to the 7.0 value, and a test of behavior must then fail. All cells share one Vitest run; see
 * profile-runner.mjs.
 *
 *   node test/mutation/profiles.mjs                   all cells
 *   node test/mutation/profiles.mjs lua redis-8       cells whose row or profile contains one of these words
 *   node test/mutation/profiles.mjs valkey-cluster    the cluster rules
 *   node test/mutation/profiles.mjs --shard 2/4       the second of four slices
 *   node test/mutation/profiles.mjs --update          also stores the test that caught each cell
 *
 * The stored test is tried first. It is only a shortcut: if it is missing or passes, all of `TESTS` are searched. For a
 * cell that is not caught, add a case to test/golden/probes, or to its profile's file in replies/ or propagation/.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { chosenRows, exchanged, proveRows } from './exchange.mjs';
import { differingCells, INSTRUMENTATION, TESTS } from './profile-rows.mjs';
import { startVitest } from './vitest.mjs';

const CATCHERS = join(import.meta.dirname, 'profile-catchers.json');

const args = process.argv.slice(2).filter((arg) => arg !== '--update');
const all = await differingCells();
const rows = chosenRows(all, args);
const cellOf = (row) => row.join(' ');
const stored = JSON.parse(readFileSync(CATCHERS, 'utf8'));
const caught = {};
const problems = [];
const vitest = await startVitest({
  runner: join(import.meta.dirname, 'profile-runner.mjs'),
  passWithNoTests: true, // files are not loaded once every cell is caught
  bail: 0,
});

async function search(prefixes, catcherOf) {
  const cells = rows.map(cellOf).flatMap((cell) => (cell in caught ? [] : [[cell, catcherOf(cell)]]));
  if (cells.length === 0 || prefixes.length === 0) return;
  vitest.provide('cells', cells);
  const { passed, failed, errors } = await vitest.run(prefixes, ...INSTRUMENTATION.map((row) => exchanged(row)));
  for (const { name, meta } of passed) for (const cell of meta.caught ?? []) caught[cell] = name;
  problems.push(...errors, ...failed.map((name) => `fails without a mutation: ${name}`));
}

const known = TESTS.filter((prefix) => rows.some((row) => stored[cellOf(row)]?.startsWith(`test/${prefix}`)));
await search(known, (cell) => stored[cell]);
await search(TESTS, () => null);
await vitest.close();

if (process.argv.includes('--update')) {
  const catchers = Object.fromEntries(all.map(cellOf).map((cell) => [cell, caught[cell] ?? stored[cell]]));
  writeFileSync(CATCHERS, `${JSON.stringify(catchers, null, 2)}\n`);
}
await proveRows(rows, (row) => ({ by: caught[cellOf(row)], missedAs: '' }), problems);
