/**
 * `--parts vectors` and `--parts vector-sets`: the nearest 10 among WordNet's embeddings, beside Redis 8.8 and its
 * Search module. Requests are sent 16 at a time. Costs are CPU time, which includes Redis' threads and our background
 * linking. For each EF of Redis, sextet runs with the first EF that reaches the same recall.
 */
import { startWithModules } from '../../test/conformance/modules/real-modules.mjs';
import { blobOf, times } from '../../test/conformance/vectors/draw.mjs';
import { Client } from '../../test/support/client.mjs';
import { residentKiB } from '../../test/support/process-stats.mjs';
import { decode } from '../../test/support/resp.mjs';
import { until } from '../../test/support/until.mjs';
import { fixed, median, sum } from '../numbers.mjs';
import { DIMENSION, embeddings } from './data.mjs';

const COUNT = 20_000;
const DEPTH = 16;
const WRITES_PER_TURN = 1000;
/** Before each row, so that the time of V8's compiler does not count. */
const WARM_UP_MICROSECONDS = 800_000;
/** For cheap commands, the client needs several times as long as the server. */
const MAX_WARM_UP_MS = 2000;
const K = 10;
const MAX_EF = 2000;
/** Two of the 2,000 expected neighbors. Some definitions occur twice, and their order is arbitrary. */
const RECALL_TOLERANCE = 0.001;

/** Encodes a command as a byte string. A Buffer for each argument would take most of a benchmark's time. */
function textOf(args) {
  const texts = args.map((arg) => (Buffer.isBuffer(arg) ? arg.toString('latin1') : String(arg)));
  return `*${args.length}\r\n${texts.map((text) => `$${text.length}\r\n${text}\r\n`).join('')}`;
}

class Contender {
  static async start(kind, modules) {
    const server = await startWithModules(modules, { kind, config: kind === 'ours' ? { compat: 'redis-8' } : {} });
    return Object.assign(new Contender(), { server, client: await Client.connect(server.port) });
  }

  async info(section, ...fields) {
    const text = await this.client.call('INFO', section);
    return sum(fields.map((field) => Number(new RegExp(`^${field}:(.*)`, 'm').exec(text)[1])));
  }

  async send(commands) {
    const replies = [];
    for (let at = 0; at < commands.length; at += DEPTH) {
      const batch = commands.slice(at, at + DEPTH);
      this.client.write(Buffer.from(batch.map(textOf).join(''), 'latin1'));
      replies.push(...(await Promise.all(batch.map(() => this.client.readFrame()))));
    }
    const error = replies.find((reply) => reply.toString('latin1', 0, 1) === '-');
    if (error !== undefined) throw new Error(`${this.server.kind}: ${error}`);
    return replies;
  }

  /** CPU microseconds per command, up to the end of `settle`. */
  async cost(commands, settle = () => {}) {
    const before = await this.info('cpu', 'used_cpu_sys', 'used_cpu_user');
    await this.send(commands);
    await settle();
    return (((await this.info('cpu', 'used_cpu_sys', 'used_cpu_user')) - before) * 1e6) / commands.length;
  }

  async warmUp(commands) {
    const deadline = performance.now() + MAX_WARM_UP_MS;
    for (let spent = 0; spent < WARM_UP_MICROSECONDS && performance.now() < deadline; )
      spent += (await this.cost(commands)) * commands.length;
  }

  async memory() {
    return [await this.info('memory', 'used_memory'), residentKiB(this.server.pid) * 1024];
  }

  /** The bytes per item that were added since `before`, a result of `memory`. */
  async growth(before, count) {
    const [used, resident] = (await this.memory()).map((bytes, i) => (bytes - before[i]) / count);
    return { used, resident };
  }

  async load(commands, settle) {
    const before = await this.memory();
    const cost = await this.cost(commands, settle);
    return { cost, ...(await this.growth(before, commands.length)) };
  }

  async names(commands) {
    return (await this.send(commands)).map((reply) => decode(reply).slice(-K));
  }

  async recall(commands, truth) {
    const found = (await this.names(commands)).flatMap((names, i) => names.filter((name) => truth[i].includes(name)));
    return found.length / truth.flat().length;
  }

  stop() {
    this.client.close();
    return this.server.stop();
  }
}

export class Comparison {
  figures = {};

  constructor(title, rounds, verdicts) {
    Object.assign(this, { rounds, verdicts });
    console.log(`\n${title.padEnd(60)}    sextet     redis  ratio`);
  }

  async start(modules) {
    this.pair = [await Contender.start('ours', modules), await Contender.start('redis8', modules)];
  }

  async each(run) {
    return [await run(this.pair[0]), await run(this.pair[1])];
  }

  row(name, bar, [ours, real], ratio = real / ours) {
    this.figures[name] = { ours, real };
    const cells = [ours, real].map((value) => fixed(value, 1).padStart(10)).join('');
    console.log(`${name.padEnd(60)}${cells}${fixed(ratio).padStart(7)}  ${this.verdicts.judge(bar, name, ratio)}`);
  }

  memory(name, [ours, real]) {
    for (const kind of ['used', 'resident'])
      this.row(
        `${name}, ${kind} bytes per vector`,
        'memory of a type',
        [ours[kind], real[kind]],
        ours[kind] / real[kind],
      );
  }

  /** The servers take turns, so that a change in the machine's speed affects both. */
  async costs(commandsOf) {
    await this.pair[0].warmUp(commandsOf(this.pair[0]));
    const rounds = [];
    while (rounds.length < this.rounds) rounds.push(await this.each((each) => each.cost(commandsOf(each))));
    return [0, 1].map((i) => median(rounds.map((costs) => costs[i])));
  }

  async command(name, commands) {
    this.row(`${name}, µs`, 'vector command', await this.costs(() => commands));
  }

  /** For commands that cannot be repeated. The servers take turns with parts of the list. */
  async writes(name, commands) {
    const means = [0, 0];
    for (let at = 0; at < commands.length; at += WRITES_PER_TURN) {
      const part = commands.slice(at, at + WRITES_PER_TURN);
      for (const [i, each] of this.pair.entries())
        means[i] += ((await each.cost(part)) * part.length) / commands.length;
    }
    this.row(`${name}, µs`, 'vector command', means);
  }

  async search(name, queriesAt, truth, widths = [10, 50, 200]) {
    const [ours, real] = this.pair;
    for (const realEf of widths) {
      const wanted = await real.recall(queriesAt(realEf), truth);
      let ef = realEf;
      let recall;
      while ((recall = await ours.recall(queriesAt(ef), truth)) < wanted - RECALL_TOLERANCE && ef < MAX_EF)
        ef = Math.ceil(ef * 1.1);
      const costs = await this.costs((each) => queriesAt(each === ours ? ef : realEf));
      this.row(
        `${name}, EF ${ef} / ${realEf}, recall ${fixed(recall, 3)} / ${fixed(wanted, 3)}, µs`,
        'graph search',
        costs,
      );
    }
  }
}

export async function measureVectorFields({ rounds, scale }, verdicts) {
  const { vectors, queries } = embeddings(COUNT * scale);
  const table = new Comparison(`VECTOR fields, ${vectors.length} vectors`, rounds, verdicts);
  const writes = vectors.map((vector, i) => ['HSET', `doc:${i}`, 'v', blobOf(vector)]);
  const rest = 'NOCONTENT TIMEOUT 0 DIALECT 2 PARAMS 2 q'.split(' ');
  const knn = (option) =>
    queries.map((query) => ['FT.SEARCH', 'i', `*=>[KNN ${K} @v $q ${option}]`, ...rest, blobOf(query)]);
  const load = async (algorithm, bar) => {
    await table.start(['search']);
    const loads = await table.each(async (each) => {
      const field = `v VECTOR ${algorithm} 6 TYPE FLOAT32 DIM ${DIMENSION} DISTANCE_METRIC COSINE`;
      await each.client.call('FT.CREATE', 'i', 'SCHEMA', ...field.split(' '));
      const isLinked = async () =>
        each !== table.pair[0] || (await each.info('search', 'search_vectors_waiting')) === 0;
      return each.load(writes, () => until(isLinked, { intervalMs: 250, timeoutMs: 3_600_000 }));
    });
    table.row(`${algorithm} build, µs per vector`, bar, [loads[0].cost, loads[1].cost], loads[0].cost / loads[1].cost);
    table.memory(algorithm, loads);
  };
  await load('FLAT', '');
  const truth = await table.pair[1].names(knn(''));
  await table.command('FLAT', knn(''));
  await table.each((each) => each.stop());
  await load('HNSW', 'graph build');
  await table.search('HNSW', (ef) => knn(`EF_RUNTIME ${ef}`), truth);
  const recall = await table.pair[0].recall(knn('EF_RUNTIME 50'), truth);
  console.log(`recall at EF 50: ${fixed(recall, 4)}  ${scale > 1 ? '' : verdicts.judge('graph recall', '', recall)}`);
  await table.each((each) => each.stop());
  return { ...table.figures, recall };
}

export async function measureVectorSets({ rounds, scale }, verdicts) {
  const { vectors, queries } = embeddings(COUNT * scale);
  const table = new Comparison(`vector sets, ${vectors.length} vectors`, rounds, verdicts);
  const some = (count, verb, rest = () => []) =>
    times(count, (i) => [verb, 's', `doc:${i % vectors.length}`, ...rest(i)]);
  // A thread for each query would cost Redis more CPU time.
  const vsim = (...options) => queries.map((query) => ['VSIM', 's', 'FP32', blobOf(query), 'NOTHREAD', ...options]);
  await table.start([]);
  const before = await table.each((each) => each.memory());
  await table.writes(
    'VADD',
    vectors.map((vector, i) => ['VADD', 's', 'FP32', blobOf(vector), `doc:${i}`]),
  );
  table.memory('VADD', await Promise.all(table.pair.map((each, i) => each.growth(before[i], vectors.length))));
  await table.search('VSIM', (ef) => vsim('EF', ef), await table.pair[1].names(vsim('TRUTH')));
  await table.command(
    'VSETATTR',
    some(vectors.length, 'VSETATTR', (i) => [`{"kind":"noun","n":${i % 10}}`]),
  );
  await table.command('VSIM FILTER', vsim('FILTER', '.n < 3', 'WITHSCORES'));
  for (const verb of ['VGETATTR', 'VISMEMBER']) await table.command(verb, some(vectors.length, verb));
  await table.command(
    'VRANDMEMBER of all',
    times(5, () => ['VRANDMEMBER', 's', vectors.length]),
  );
  await table.command('VEMB', some(500, 'VEMB'));
  await table.writes('VREM', some(vectors.length / 4, 'VREM'));
  await table.each((each) => each.stop());
  return table.figures;
}
