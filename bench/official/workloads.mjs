/** Selects the workloads of Redis' benchmark suite, and scales their memtier_benchmark arguments down to two cores. */
import { sum } from '../numbers.mjs';

const MAX_KEYS = 50_000;
const MAX_CLIENTS = 20;
/** Long commands get fewer keys, so that loading sends at most this much. */
const MAX_LOAD_BYTES = 20e6;
const LOAD_DEPTH = 50;

/** The defaults of memtier_benchmark. */
const DEFAULTS = {
  '--clients': 50,
  '--threads': 4,
  '--requests': 10_000,
  '--pipeline': 1,
  '--data-size': 32,
  '--key-minimum': 0,
  '--key-maximum': 10_000_000,
};
const LONG_NAMES = { '-c': '--clients', '-t': '--threads', '-n': '--requests', '-d': '--data-size' };
const REPLACED = ['--clients', '--threads', '--requests', '--pipeline', '--test-time', '--run-count'];

/** Returns `[name, value]` or `[name]` for each option. Their order matters after a `--command`. */
function parseOptions(args) {
  const options = [];
  for (const arg of args) {
    const [, name, value] = /^(--?[a-zA-Z][\w-]*)(?:=(.*))?$/s.exec(arg) ?? [];
    if (name === undefined) options.at(-1).push(arg);
    else options.push([LONG_NAMES[name] ?? name, ...(value === undefined ? [] : [value])]);
  }
  return options;
}

const valuesOf = (options, name) => options.filter(([each]) => each === name).map(([, value]) => value);
const numberOf = (options, name) => Number(valuesOf(options, name).at(-1) ?? DEFAULTS[name]);
const clientsOf = (options) => numberOf(options, '--clients') * numberOf(options, '--threads');

/** Whether the limit for data commands applies. It leaves out administration and hexadecimal scores. */
export function isDataWorkload({ name, args }) {
  const isAdministration = (command) => /^(INFO|CONFIG|CLIENT)\b/i.test(command);
  return !valuesOf(parseOptions(args), '--command').some(isAdministration) && !name.includes('hexa-score');
}

const EXCLUSIONS = {
  'need other or several client programs': ({ tool }) => tool !== 'memtier_benchmark',
  'need a downloaded data set': ({ hasDataset }) => hasDataset,
  'need replicas, a cluster or I/O threads': ({ topologies }) => !topologies.includes('oss-standalone'),
  'save or load a file': ({ name }) => /bgsave|debug-reload|^rdb-/.test(name),
  'have about a billion bits': ({ name }) => /(1Billion|800M)-bits/.test(name),
  'would not reach maxmemory with fewer keys': ({ config }) => 'maxmemory' in config,
};

/** Returns the specifications to run, and the number of the others by reason. */
export function selectSpecs(specs) {
  const families = new Map();
  const omitted = {};
  for (const spec of specs) {
    const family = spec.name.replace(/-pipeline-\d+|\d+/g, '');
    let reason = Object.keys(EXCLUSIONS).find((each) => EXCLUSIONS[each](spec));
    if (families.has(family)) reason ??= 'differ from another only in numbers or pipelining';
    if (reason === undefined) families.set(family, spec);
    else omitted[reason] = (omitted[reason] ?? 0) + 1;
  }
  return { selected: [...families.values()], omitted };
}

function bytesPerKey(options) {
  const size = numberOf(options, '--data-size');
  return (
    sum(valuesOf(options, '--command').map((text) => text.length + size * (text.split('__data__').length - 1))) || size
  );
}

/** The arguments without those that size the run, and with a key range that ends at `maximum` or before. */
function argsOf(options, maximum) {
  // In such a command, the "key" is the offset in one bitmap, which keeps its size.
  const isOffset = valuesOf(options, '--command').some((text) => /^SETBIT (?!__key__)\S+ __key__/.test(text));
  const factor = isOffset ? 1 : Math.min(1, maximum / numberOf(options, '--key-maximum'));
  const range = ['--key-minimum', '--key-maximum'];
  return [
    ...options.filter(([name]) => !REPLACED.includes(name) && !range.includes(name)).flat(),
    ...range.flatMap((name) => {
      const value = Math.ceil(numberOf(options, name) * factor);
      return value === 0 ? [] : [name, String(value)];
    }),
  ];
}

function scaleLoad(options, keys) {
  const commands = Math.max(1, valuesOf(options, '--command').length);
  const range = numberOf(options, '--key-maximum') - numberOf(options, '--key-minimum') + 1;
  const isAll = valuesOf(options, '--requests').includes('allkeys');
  const requests = Math.min(isAll ? range : numberOf(options, '--requests') * clientsOf(options), keys * commands);
  return { args: argsOf(options, keys), clients: 1, depth: LOAD_DEPTH, requests };
}

/** Returns the runs of memtier_benchmark that load and measure a workload. `load` is null if it needs none. */
export function scaleDown(spec) {
  const [preload, options] = [parseOptions(spec.preload), parseOptions(spec.args)];
  const first = preload.length > 0 ? preload : options;
  const keys = Math.min(MAX_KEYS, Math.ceil(MAX_LOAD_BYTES / bytesPerKey(first)));
  // A workload that asks for more keys than it has loaded keeps its share of misses.
  const excess = numberOf(options, '--key-maximum') / Math.max(keys, numberOf(first, '--key-maximum'));
  return {
    load: preload.length > 0 ? scaleLoad(preload, keys) : null,
    run: {
      args: argsOf(options, keys * Math.max(1, excess)),
      clients: Math.min(MAX_CLIENTS, clientsOf(options)),
      depth: numberOf(options, '--pipeline'),
    },
  };
}
