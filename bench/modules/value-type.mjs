/** The rows that the parts `arrays` and `timeseries` have in common. Each is the median of the rounds. */
import { encode } from '../../test/support/resp.mjs';
import { median } from '../numbers.mjs';
import { runBenchmark } from '../server/throughput.mjs';
import { Comparison } from '../wordnet/vectors.mjs';

/** Runs that do not count, because V8 is still compiling. */
const WARM_UP_RUNS = 2;

const cpuMs = async (each) => 1000 * (await each.info('cpu', 'used_cpu_sys', 'used_cpu_user'));

export class TypeComparison extends Comparison {
  constructor(title, bar, { rounds, scale }, verdicts) {
    super(title, rounds, verdicts);
    Object.assign(this, { bar, scale });
  }

  scaled(count) {
    return Math.ceil(count * this.scale);
  }

  /** `run` gets a server and the number of the run, and returns a cost. The servers take turns. */
  async repeated(name, run) {
    const runs = [];
    while (runs.length < WARM_UP_RUNS + this.rounds) runs.push(await this.each((each) => run(each, runs.length)));
    const medianOf = (i) => median(runs.slice(WARM_UP_RUNS).map((costs) => costs[i]));
    this.row(name, this.bar, [0, 1].map(medianOf));
    return runs[0];
  }

  pipelined(line, count) {
    const requests = this.scaled(count);
    const args = ['-P', 16, ...line.split(' ')];
    return this.repeated(
      `${line}, µs`,
      async ({ server }) => (await runBenchmark(server, requests, args)).cpuUs / requests,
    );
  }

  /** One long command. `prepare` returns its arguments, and is not measured. */
  async stall(name, prepare = () => name.split(' ')) {
    const first = await this.repeated(`${name}, ms`, async (each) => {
      const request = encode(...(await prepare(each)));
      // `exchange` does not parse the reply, which takes seconds for a million samples.
      const before = await cpuMs(each);
      const reply = await each.client.exchange(request);
      if (reply.toString('latin1', 0, 1) === '-') throw new Error(`${name}: ${reply}`);
      return (await cpuMs(each)) - before;
    });
    this.row(`${name}, first run, ms`, this.bar, first);
  }

  /** COPY, DUMP and RESTORE of the key `big`. */
  async copies() {
    await this.stall('COPY big b REPLACE');
    await this.stall('DUMP big');
    await this.stall('RESTORE', async (each) => {
      const [dump] = await each.send([['DUMP', 'big']]);
      return ['RESTORE', 'b', 0, dump.subarray(dump.indexOf('\n') + 1, -2), 'REPLACE'];
    });
  }
}
