/**
 * Fuzzes the loaders with corrupt RDB files, corrupt nodes.conf files and mutated RESTORE payloads. Fails at the first
 * seed that causes a crash, a memory leak or wrong data.
 *
 *   npx tsx test/conformance/rdb/fuzz.ts file|conf|restore [rounds] [first seed]
 */
import { readdirSync, readFileSync } from 'node:fs';
import { ConfFuzz, FileFuzz } from '../../persistence/fuzz/file-fuzz.js';
import { RestoreFuzz } from '../../persistence/fuzz/restore-fuzz.js';
import { printSummary } from '../../support/checks.mjs';

const [what = 'restore', rounds = '10000', first = '1'] = process.argv.slice(2);
const CONF = new URL('../../golden/nodes-conf/', import.meta.url);
const PROGRESS_EVERY = 50_000;

const KINDS = new Map<string, () => { tried: object; round(seed: number): void }>([
  ['file', () => new FileFuzz()],
  ['conf', () => new ConfFuzz(confFiles())],
  ['restore', () => new RestoreFuzz()],
]);

function confFiles(): Buffer[] {
  const names = readdirSync(CONF).filter((name) => name.endsWith('.conf'));
  return names.map((name) => readFileSync(new URL(name, CONF)));
}

const make = KINDS.get(what);
if (make === undefined) throw new Error(`expected one of ${[...KINDS.keys()].join(', ')}, not ${what}`);
const fuzz = make();
const from = Number(first);
const to = from + Number(rounds);
for (let seed = from; seed < to; seed++) {
  fuzz.round(seed);
  if ((seed - from + 1) % PROGRESS_EVERY === 0) console.error(`${seed - from + 1} of ${rounds}`);
}
if (fuzz.tried instanceof Map) console.table(Object.fromEntries(fuzz.tried));
else console.table([fuzz.tried]);
printSummary(to - from, 0); // a round that fails throws
