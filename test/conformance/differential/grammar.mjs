/**
 * Generates random requests from a grammar. Each line describes the possible forms of one command.
 *
 *   SET string value (NX | XX | KEEPTTL | EX time)*
 *    │    │             └ alternatives; `*`: up to three times, `+`: at least once, `?`: at most once
 *    │    └ lower case: a value from the pool of that name, if there is one
 *    └ anything else: a literal
 *
 * Some requests are then mutated: an argument is removed, replaced, inserted, repeated or lowercased.
 */
import { seeded } from '../../golden/seeded.mjs';

/** One request in this many is mutated. */
const MUTATION_RATE = 12;
const MAX_REPEATS = 3;
const DELICATE = new Set(['WAIT', 'XREAD', 'XREADGROUP', 'XADD', 'DEBUG SLEEP', 'DEBUG OBJECT']);
/**
 * Without its count, SPOP would leave a random state, WAITAOF could wait forever, and HEXPIRE could
 * set a relative TTL.
 * The other commands would list items in an unspecified order.
 */
const NEVER_MUTATED = new Set(['SPOP', 'COMMAND', 'CONFIG', 'SLOWLOG', 'WAITAOF', 'HEXPIRE', 'HPEXPIRE']);

export class Random {
  constructor(seed) {
    this.chance = seeded(seed);
  }

  below(end) {
    return Math.floor(this.chance() * end);
  }

  pick(items) {
    return items[this.below(items.length)];
  }
}

/** Parses a line into a tree of sequences (`all`), alternatives (`one`), repetitions (`some`), pools and literals. */
export function parseLine(line) {
  const tokens = line.match(/[()|]|[^\s()|]+/g);
  let at = 0;
  const many = (node) => {
    const match = /^[*+?]/.exec(tokens[at] ?? '');
    if (match === null || tokens[at - 1] !== ')') return node;
    at++;
    return { kind: 'some', node, sign: match[0] };
  };
  const row = () => {
    const nodes = [];
    while (at < tokens.length && tokens[at] !== '|' && tokens[at] !== ')') nodes.push(item());
    return { kind: 'all', nodes };
  };
  const choice = () => {
    const nodes = [row()];
    while (tokens[at] === '|') {
      at++;
      nodes.push(row());
    }
    return nodes.length === 1 ? nodes[0] : { kind: 'one', nodes };
  };
  const item = () => {
    const token = tokens[at++];
    if (token === '(') {
      const node = choice();
      at++;
      return many(node);
    }
    const match = /^([a-z]+)([*+?]?)$/.exec(token);
    if (match === null) return { kind: 'word', word: token };
    const pool = { kind: 'pool', name: match[1] };
    return match[2] === '' ? pool : { kind: 'some', node: pool, sign: match[2] };
  };
  return choice();
}

/** Appends a random expansion of the node. `pools` has a generator for each pool name. */
function expand(node, random, pools, args) {
  if (node.kind === 'word') args.push(Buffer.from(node.word));
  else if (node.kind === 'pool') args.push(pools[node.name]?.(random) ?? Buffer.from(node.name));
  else if (node.kind === 'all') for (const part of node.nodes) expand(part, random, pools, args);
  else if (node.kind === 'one') expand(random.pick(node.nodes), random, pools, args);
  else for (let n = timesOf(node.sign, random); n > 0; n--) expand(node.node, random, pools, args);
}

function timesOf(sign, random) {
  if (sign === '?') return random.below(2);
  const least = sign === '+' ? 1 : 0;
  return sign === '+' && random.below(40) === 0 ? 150 : least + random.below(MAX_REPEATS + 1 - least);
}

/** Generates one request as a list of buffers. */
export function makeRequest(tree, random, pools) {
  const args = [];
  expand(tree, random, pools, args);
  if (random.below(MUTATION_RATE) === 0 && !NEVER_MUTATED.has(args[0].toString())) mutate(args, random, pools);
  return args;
}

function mutate(args, random, pools) {
  const at = 1 + random.below(args.length);
  const odd = isDelicate(args) ? () => Buffer.from('x') : () => pools.odd(random);
  const ways = [
    () => args.splice(at, 1),
    () => args.splice(at, 0, odd()),
    () => at < args.length && args.splice(at, 1, odd()),
    () => at < args.length && args.push(args[at]),
    () => at < args.length && args.splice(at, 1, Buffer.from(args[at].toString('latin1').toLowerCase(), 'latin1')),
  ];
  random.pick(ways)();
}

/**
 * Whether mutations must avoid special values: a number could make a blocking command or DEBUG SLEEP wait too long, `*`
 * would give XADD a time-based ID, and the name of a key would make DEBUG OBJECT reply with a memory address.
 */
function isDelicate([name, subcommand]) {
  return name[0] === 'B'.charCodeAt(0) || DELICATE.has(name.toString()) || DELICATE.has(`${name} ${subcommand}`);
}
