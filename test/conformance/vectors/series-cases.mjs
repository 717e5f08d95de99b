/** Random TimeSeries commands. They avoid the differences that docs/data-types/TIMESERIES.md lists. */
import { drawFrom, times } from './draw.mjs';
import { KEYS } from './set-cases.mjs';

const REDUCERS = 'min max sum avg count range std.p std.s var.p var.s'.split(' ');
export const AGGREGATORS = [...REDUCERS, 'first', 'last'];
const POLICIES = ['BLOCK', 'last', 'FIRST', 'min', 'MAX', 'sum'];
const FILTERS = ['x=1', 'x=(1,2)', 'y=2', 'x!=1', 'y!=(1,3)', 'y=', 'x!=', 'z=1'];
const JUNK = ['', 'x', '-1', '1.5', '0', '1e2', '+1', '01', '.5', 'inf', '1e999', '0x10', '1.e1'];

class Cases {
  now = 0;
  used = new Map(KEYS.map((key) => [key, []]));

  constructor(seed) {
    Object.assign(this, drawFrom(seed));
    this.hasRules = seed % 2 === 0;
    this.hasRetention = seed % 4 === 1;
    // The real module's time-weighted averages are wrong, or end its process, unless the case is this tame.
    this.isWeighted = seed % 5 === 0;
    // Its TS.DEL fails when it empties a chunk or the bucket of a rule. The model test covers those.
    this.deletes = seed % 4 === 3 && !this.isWeighted;
    this.unit = this.pick(1, 1, 1000, 2 ** 31);
  }

  aggregator = () => (this.isWeighted ? 'twa' : this.pick(...AGGREGATORS));
  unlessWeighted = (chance, ...items) => this.maybe(this.isWeighted ? 0 : chance, ...items);
  key = () => this.pick(...KEYS);
  anyKey = () => this.pick(this.key(), this.key(), this.pick('d1', 'd2', 'd1', 'd2', 'text', 'missing'));
  span = () => 1 + this.below(30 * this.unit);
  past = () => this.below(this.now + 2);
  value = () => this.pick(this.below(5), this.below(2000) / 8 - 100, (this.random() * 30).toFixed(this.below(9)));
  bounds = () => [this.pick('-', this.past()), this.pick('+', this.now, this.past())];
  filters = () => [this.pick(...FILTERS.slice(0, 3)), ...times(this.below(2), () => this.pick(...FILTERS))];
  shown = () => this.pick([], ['WITHLABELS'], ['SELECTED_LABELS', 'y', 'z']);

  /** The real module loses track of a destination's last sample when a late sample starts a bucket. */
  sample() {
    const key = this.key();
    const used = this.used.get(key);
    if (used.length > 0 && !this.isWeighted && this.random() < 0.3)
      return [key, this.pick(used.at(-1), this.hasRules ? this.pick(...used) : this.past()), this.value()];
    used.push((this.now += 1 + this.below(8 * this.unit)));
    return [key, this.now, this.value()];
  }

  count([key, time, value]) {
    return [this.pick('TS.INCRBY', 'TS.DECRBY'), key, value, 'TIMESTAMP', time];
  }

  options() {
    const { maybe, pick } = this;
    return [
      ...maybe(this.hasRetention ? 0.5 : 0, 'RETENTION', 60 * this.unit),
      ...['DUPLICATE_POLICY', pick(...POLICIES)],
      ...maybe(this.hasRules ? 0 : 0.4, 'IGNORE', this.span(), pick(0, 2.5)),
      ...maybe(0.9, 'LABELS', 'x', pick(1, 2), ...maybe(0.6, 'y', pick(1, 2, 3))),
    ];
  }

  create = (key) => [
    'TS.CREATE',
    key,
    ...this.maybe(this.deletes ? 0 : 0.7, 'CHUNK_SIZE', this.pick(48, 64, 128)),
    ...this.unlessWeighted(0.3, 'ENCODING', 'UNCOMPRESSED'),
    ...this.options(),
  ];

  rule(destination) {
    const bucket = [this.aggregator(), this.span(), ...this.maybe(0.3, this.span())];
    return ['TS.CREATERULE', this.key(), destination, 'AGGREGATION', ...bucket];
  }

  range(isReversed = false) {
    const { maybe, pick } = this;
    const bounds = this.bounds();
    const isLatestWrong = bounds[1] === 0 || (isReversed && bounds.join('') !== '-+');
    const isFiltered = !this.isWeighted && this.random() < 0.25;
    const aggregation = [
      ...maybe(0.3, 'ALIGN', pick('-', 'end', this.past())),
      ...['AGGREGATION', this.aggregator(), this.span() + this.unit],
      ...maybe(0.2, 'BUCKETTIMESTAMP', pick('-', '~', '+', 'mid')),
      ...this.unlessWeighted(isFiltered || isReversed ? 0 : 0.4, 'EMPTY'),
    ];
    return [
      ...bounds,
      ...this.unlessWeighted(isLatestWrong ? 0 : 0.4, 'LATEST'),
      ...maybe(isFiltered ? 0.5 : 0, 'FILTER_BY_TS', this.now, ...times(9, this.past)),
      ...maybe(isFiltered ? 0.6 : 0, 'FILTER_BY_VALUE', pick(0, '-inf', 2), pick(3, 50.5)),
      ...maybe(0.2, 'COUNT', 1 + this.below(5)),
      ...maybe(0.6, ...aggregation),
    ];
  }

  write() {
    const { maybe, pick, key } = this;
    const from = this.past();
    return pick(
      ...times(4, () => () => ['TS.ADD', ...this.sample(), ...maybe(0.3, 'ON_DUPLICATE', pick(...POLICIES))]),
      ...times(3, () => () => ['TS.MADD', ...times(4, () => this.sample()).flat()]),
      () => this.count(this.sample()),
      () => (this.deletes ? ['TS.DEL', key(), from, from + this.span()] : this.create(key())),
      () => pick(['TS.ALTER', key(), ...this.options()], ...maybe(0.2, ['TS.DELETERULE', key(), this.anyKey()])),
    )();
  }

  read() {
    const { maybe, pick, anyKey, shown, filters } = this;
    const name = pick('RANGE', 'REVRANGE');
    const range = this.range(name === 'REVRANGE');
    const group = maybe(0.4, 'GROUPBY', pick('x', 'y'), 'REDUCE', pick(...REDUCERS));
    return pick(
      ...times(4, () => [`TS.${name}`, anyKey(), ...range]),
      [`TS.M${name}`, ...range, ...shown(), 'FILTER', ...filters(), ...group],
      ['TS.MGET', ...maybe(0.3, 'LATEST'), ...shown(), 'FILTER', ...filters()],
      ['TS.QUERYINDEX', ...filters()],
      ['TS.GET', anyKey(), ...maybe(0.5, 'LATEST')],
      ['TS.INFO', anyKey()],
    );
  }

  /** A command with one bad argument, on keys of its own. */
  damaged() {
    const command = this.pick(
      this.create('scratch'),
      ['TS.ADD', 'scratch', this.past(), this.value()],
      ['TS.RANGE', 'void', ...this.range()],
      this.rule('missing'),
    );
    return command.with(2 + this.below(command.length - 2), this.pick(...JUNK));
  }
}

export function seriesCommands(seed, length) {
  const cases = new Cases(seed);
  const step = () => {
    if (cases.random() < 0.07) return [cases.damaged(), ['DEL', 'scratch']];
    return [cases.random() < 0.5 ? cases.write() : cases.read()];
  };
  return [
    ['HELLO', seed % 3 === 0 ? 3 : 2],
    ['SET', 'text', 1],
    ...[...KEYS, 'd1', 'd2', 'void'].map(cases.create),
    ...(cases.hasRules ? ['d1', 'd2', 'd1'].map((key) => cases.rule(key)) : []),
    ...times(length, step).flat(),
  ];
}
