/**
 * Runs random scripts on Redis and sextet, and compares replies, replication streams and AOFs.
 *
 *   node test/conformance/differential/scripts.mjs [--cases 150] [--length 40] [--seed 1] [--limit 300]
 *
 * A case is a scenario (see compare-scenarios.mjs) in which a RESP2 client and a RESP3 client run `--length` scripts
 * through EVAL, EVALSHA, EVAL_RO, transactions and functions. lua-grammar.mjs generates the scripts. No case starts
 * after `--limit` seconds. A case that crashes Redis is reported, and counts as neither passed nor failed.
 */
import { createHash } from 'node:crypto';
import { parseArgs } from 'node:util';
import { POOLS } from './commands.mjs';
import { Random } from './grammar.mjs';
import { ScriptMaker } from './lua-grammar.mjs';
import { CHOICES, compareScenarios } from './compare-scenarios.mjs';

const PER_STEP = 8;
const ARGUMENTS = ['', '1', 'abc', '2.5', 'a=1, b=2', '-7', '[1,{"x":null}]', '1e400', '\0\xff', 'x'.repeat(200)];
const HEADS = [
  '',
  '',
  '',
  '',
  '',
  '#!lua\n',
  '#!lua flags=no-writes\n',
  '#!lua flags=allow-oom,no-cluster\n',
  '#!lua flags=x\n',
];

const { values: options } = parseArgs({
  options: {
    cases: { type: 'string', default: '150' },
    length: { type: 'string', default: '40' },
    seed: { type: 'string', default: '1' },
    limit: { type: 'string', default: '300' },
  },
});

const words = (...texts) => texts.map((text) => Buffer.from(text, 'latin1'));

/** The requests that run one script. */
function callsOf(maker, random) {
  const keys = Array.from({ length: random.below(3) }, () => POOLS.key(random).toString('latin1'));
  const args = Array.from({ length: random.below(4) }, () => random.pick(ARGUMENTS));
  const count = random.below(60) === 0 ? random.pick(['-1', '9', 'x', '']) : String(keys.length);
  const script = maker.script();
  if (random.below(8) === 0) {
    const library = `#!lua name=lib${random.below(2)} \n`;
    const text = `${library}redis.register_function('f', function(KEYS, ARGV) ${script}\nend)`;
    return [words('FUNCTION', 'LOAD', 'REPLACE', text), words('FCALL', 'f', count, ...keys, ...args)];
  }
  const text = random.pick(HEADS) + mutated(script, random);
  const how = random.below(12);
  if (how === 0) return [words('EVAL_RO', text, count, ...keys, ...args)];
  if (how > 1) return [words('EVAL', text, count, ...keys, ...args)];
  const digest = createHash('sha1').update(Buffer.from(text, 'latin1')).digest('hex');
  return [words('SCRIPT', 'LOAD', text), words('EVALSHA', digest, count, ...keys, ...args)];
}

/** Inserts or deletes characters in one script out of thirty, except where that could make a loop endless. */
function mutated(script, random) {
  if (random.below(30) > 0 || /^(while|repeat)/m.test(script)) return script;
  const from = script.indexOf('\n') + 1;
  const at = from + random.below(script.length - from);
  return (
    script.slice(0, at) +
    random.pick(['', '', '(', ')', "'", ' end ', '=', '\\', '\0', ']]']) +
    script.slice(at + random.below(2))
  );
}

function makeScenario(seed) {
  const random = new Random(seed);
  const maker = new ScriptMaker(random);
  const config = Object.entries(CHOICES).map(([name, values]) => [name, random.pick(values)]);
  const steps = [
    { client: 0, requests: [words('SCRIPT', 'FLUSH'), words('FUNCTION', 'FLUSH')] },
    { client: 1, requests: [words('HELLO', '3')] },
  ];
  for (let told = 0; told < Number(options.length); told += PER_STEP) {
    const requests = Array.from({ length: PER_STEP }, () => callsOf(maker, random)).flat();
    if (random.below(10) === 0) requests.splice(0, requests.length, words('MULTI'), ...requests, words('EXEC'));
    steps.push({ client: random.below(2), requests });
  }
  return { seed, config, clients: 2, steps, isExact: true };
}

await compareScenarios(Number(options.cases), (i) => makeScenario(Number(options.seed) + i), Number(options.limit));
