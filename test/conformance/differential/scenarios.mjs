/**
 * Runs random multi-client scenarios on Redis and sextet, and compares everything that clients can observe.
 *
 *   node test/conformance/differential/scenarios.mjs [--cases 300] [--length 25] [--seed 1] [--theme waiting,time]
 *
 * In each step, one of two to four clients sends up to eight requests in one write, and the runner waits until the
 * server is idle. It compares replies and messages, keyspace events, MONITOR output, the replication stream, the AOF,
 * INFO statistics and the final digest. A scenario fails if it differs in three runs, and is then shrunk.
 *
 * themes.mjs has the commands. Three themes are off by default: `time` sleeps, and `replies` and `copies` trigger the
 * differences in CLIENT REPLY, SUBSCRIBE and CLIENT TRACKING that docs/reference/DIFFERENCES.md lists.
 */
import { parseArgs } from 'node:util';
import { makeRequest, parseLine, Random } from './grammar.mjs';
import { CHOICES, compareScenarios } from './compare-scenarios.mjs';
import { poolsOf, THEMES } from './themes.mjs';

const { values: options } = parseArgs({
  options: {
    cases: { type: 'string', default: '300' },
    length: { type: 'string', default: '25' },
    seed: { type: 'string', default: '1' },
    theme: { type: 'string', default: 'transactions,waiting,moves,changes,encodings,looks,groups,history,types' },
  },
});

const trees = options.theme.split(',').map((name) => {
  if (!Object.hasOwn(THEMES, name)) throw new Error(`no theme "${name}"; there are ${Object.keys(THEMES).join(', ')}`);
  return THEMES[name].map(parseLine);
});
const pools = poolsOf('');

function makeScenario(seed, dumps) {
  const random = new Random(seed);
  const lines = random.pick(trees);
  const config = Object.entries(CHOICES).map(([name, values]) => [name, random.pick(values)]);
  const clients = 2 + random.below(3);
  const filled = (arg) => (arg.equals(Buffer.from('@dump')) ? Buffer.from(random.pick(dumps), 'latin1') : arg);
  const steps = Array.from({ length: Number(options.length) }, () => {
    const count = random.below(2) === 0 ? 1 : 1 + random.below(6);
    const requests = Array.from({ length: count }, () => makeRequest(random.pick(lines), random, pools).map(filled));
    if (random.below(10) === 0) requests.splice(0, requests.length, [MULTI], ...requests, [EXEC]);
    return { client: random.below(clients), requests };
  });
  return { seed, config, clients, steps };
}

const MULTI = Buffer.from('MULTI');
const EXEC = Buffer.from('EXEC');

await compareScenarios(Number(options.cases), (i, dumps) => makeScenario(Number(options.seed) + i, dumps));
