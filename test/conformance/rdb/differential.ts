/**
 * Sends mutated RESTORE payloads to Redis (with sanitize-dump-payload yes) and sextet, and tabulates the results.
 * Payloads that both accept must have the same DEBUG DIGEST-VALUE, and sextet must reject whatever Redis rejects.
 *
 *   npx tsx test/conformance/rdb/differential.ts [payloads] [first seed]
 *
 *   tamper(body) ▸ footer ─┬─▶ redis-server ─▶ OK, digest │ Bad data format
 *                          └─▶ our handlers ─▶ OK, digest │ Bad data format
 *
 * Payloads that only Redis accepts are grouped by sextet's reason, which must be listed in STRICTER.
 */
import { encodeRequest } from '../../../src/resp/reply-reader.js';
import { seeded } from '../../golden/seeded.mjs';
import { pick, tamper } from '../../persistence/fuzz/mutations.js';
import { payloads, sealed, smallServer } from '../../persistence/fuzz/payloads.js';
import { printSummary } from '../../support/checks.mjs';
import { removeDir, type RealServer, makeTempDir, withRealServer } from './real.js';

const [count = '20000', first = '1'] = process.argv.slice(2);
const BATCH = 500;
const SHOWN = 8;

/** The same limits as LIMITS in payloads.ts. */
const OPTIONS = [
  ['--sanitize-dump-payload', 'yes'],
  ['--hash-max-listpack-entries', '6'],
  ['--zset-max-listpack-entries', '6'],
  ['--set-max-intset-entries', '6'],
  ['--list-max-listpack-size', '5'],
].flat();

interface Case {
  readonly seed: number;
  readonly form: string;
  readonly payload: Uint8Array;
}

interface Verdict {
  readonly accepted: boolean;
  readonly digest: string;
  /** sextet's reason for rejecting the payload. */
  readonly reason: string;
}

interface Row {
  payloads: number;
  'both refuse': number;
  'both accept': number;
  'only we': number;
  'only redis': number;
  'other data': number;
}

type Outcome = Exclude<keyof Row, 'payloads'>;

/** The cases in which sextet is stricter: its reason, and what Redis allows. */
const STRICTER = new Map([
  ['its footer', 'a value that is longer than its data extends into the version and checksum'],
  ['Zset listpack integrity check failed.', 'listpack scores may be unsorted or not numeric'],
  ['Zset with NAN score detected', 'an old-format score may have trailing garbage'],
  ['Listpack integrity check failed.', 'a backward length may have more bytes than it needs'],
  ['Stream listpack integrity check failed.', 'stream IDs may decrease, and flags and counts are not checked'],
  ['Zipmap integrity check failed.', 'trailing bytes are allowed'],
  ['Invalid length or string.', 'an integer encoding may be used as a length; empty LZF data is not validated'],
]);

const bodies = payloads();
const table = new Map<string, Row>(bodies.map(([form]) => [form, emptyRow()]));
const stricter = new Map<string, number>();
const differing: string[] = [];

function emptyRow(): Row {
  return {
    payloads: 0,
    'both refuse': 0,
    'both accept': 0,
    'only we': 0,

    'only redis': 0,
    'other data': 0,
  };
}

function caseOf(seed: number): Case {
  const random = seeded(seed);
  const [form, body] = pick(random, bodies);
  return { seed, form, payload: sealed(tamper(body, random)) };
}

const commandsOf = (payload: Uint8Array): (string | Uint8Array)[][] => [
  ['RESTORE', 'k', '0', payload, 'REPLACE'],
  ['DEBUG', 'DIGEST-VALUE', 'k'],
  ['DEL', 'k'],
];

/** The three replies of a case take four lines: a status, an array of one element, and an integer. */
const LINES = 4;

async function askReal(server: RealServer, cases: readonly Case[]): Promise<Verdict[]> {
  const bytes = Buffer.concat(cases.flatMap(({ payload }) => commandsOf(payload).map(encodeRequest)));
  const lines = (await server.askBytes(bytes)).toString('latin1').split('\r\n');
  if (lines.length !== cases.length * LINES + 1) throw new Error(`${lines.length} lines for ${cases.length} cases`);
  return cases.map((_, i) => verdictOf(lines[i * LINES], lines[i * LINES + 2]));
}

const ours = smallServer();

function askUs(payload: Uint8Array): Verdict {
  const [reply, digest] = commandsOf(payload).map((command) => ours.run(...command).split('\r\n'));
  return verdictOf(reply?.[0], digest?.[1]);
}

function verdictOf(reply = '', digest = ''): Verdict {
  if (reply !== '+OK' && reply !== '-ERR Bad data format') throw new Error(`RESTORE replied ${reply}`);
  return { accepted: reply === '+OK', digest, reason: ours.session.node.dumps.reason };
}

function compare({ seed, form, payload }: Case, us: Verdict, real: Verdict): void {
  const row = table.get(form) ?? emptyRow();
  row.payloads++;
  const what = outcome(us, real);
  row[what]++;
  if (what === 'both accept' || what === 'both refuse') return;
  if (what === 'only redis') {
    const reason = takesFooter(payload, real) ? 'its footer' : us.reason;
    stricter.set(reason, (stricter.get(reason) ?? 0) + 1);
    if (STRICTER.has(reason)) return;
  }
  differing.push(`${what}: ${form}, seed ${seed}: ${Buffer.from(payload).toString('hex').slice(0, 400)}`);
}

/** Whether sextet accepts the same value when the footer is treated as part of it. */
function takesFooter(payload: Uint8Array, real: Verdict): boolean {
  const withFooter = askUs(sealed(payload));
  return withFooter.accepted && withFooter.digest === real.digest;
}

function outcome(us: Verdict, real: Verdict): Outcome {
  if (us.accepted !== real.accepted) return us.accepted ? 'only we' : 'only redis';
  if (!us.accepted) return 'both refuse';
  return us.digest === real.digest ? 'both accept' : 'other data';
}

const dir = makeTempDir();
const from = Number(first);
const to = from + Number(count);
await withRealServer(
  dir,
  async (server) => {
    for (let seed = from; seed < to; seed += BATCH) {
      const cases = Array.from({ length: Math.min(BATCH, to - seed) }, (_, i) => caseOf(seed + i));
      const verdicts = await askReal(server, cases);
      for (const [i, one] of cases.entries()) compare(one, askUs(one.payload), verdicts[i] as Verdict);
    }
  },
  ...OPTIONS,
);
removeDir(dir);

console.table(Object.fromEntries(table));
for (const [reason, times] of stricter)
  console.log(`${times} only redis: ${reason} (${STRICTER.get(reason) ?? 'not known'})`);
for (const line of differing.slice(0, SHOWN)) console.log(line);
printSummary(Number(count) - differing.length, differing.length);
