/**
 * Random stories of several clients, told to a redis-server and to ours: does everybody hear the same?
 *
 *   node test/conformance/differential/stories.mjs [--cases 300] [--length 25] [--seed 1] [--theme waiting,time]
 *
 * A story is a row of steps: one of two to four clients sends one to eight requests in one piece, then all is let
 * settle. Compared are the replies and messages of each client, keyspace events, a monitor, the streams of replicas and
 * of the append-only file, figures of INFO and the digest of what is left. A story that differs is told again, and
 * counts if it differs three times; the shortest that still does is shown. Ends with `N passed, N failed`.
 *
 * What may be said is in themes.mjs. `time`, `replies` and `copies` are not among the themes of every day: the first
 * takes naps, the others meet what docs/DIFFERENCES.md says of CLIENT REPLY, SUBSCRIBE and CLIENT TRACKING.
 */
import { parseArgs } from 'node:util';
import { makeRequest, parseLine, Random } from './grammar.mjs';
import { CHOICES, compareTales } from './tales.mjs';
import { poolsOf, THEMES } from './themes.mjs';

const { values: options } = parseArgs({
  options: {
    cases: { type: 'string', default: '300' },
    length: { type: 'string', default: '25' },
    seed: { type: 'string', default: '1' },
    theme: { type: 'string', default: 'transactions,waiting,moves,changes,encodings,looks,groups,types' },
  },
});

const trees = options.theme.split(',').map((name) => {
  if (!Object.hasOwn(THEMES, name)) throw new Error(`no theme "${name}"; there are ${Object.keys(THEMES).join(', ')}`);
  return THEMES[name].map(parseLine);
});
const pools = poolsOf('');

function makeStory(seed, dumps) {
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

await compareTales(Number(options.cases), (i, dumps) => makeStory(Number(options.seed) + i, dumps));
