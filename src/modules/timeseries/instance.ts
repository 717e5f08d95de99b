/** The module's state for one server. */
import { latin1Of } from '../../base/bytes.js';
import { displayText } from '../../base/text.js';
import type { Database } from '../../keyspace/database.js';
import { EVENT } from '../../keyspace/events.js';
import type { KeyListener } from '../../keyspace/key-feed.js';
import { MAX_TEXT_BYTES } from '../../resp/request.js';
import { instanceOf, type ModuleContext, type ModuleInstance } from '../module.js';
import { isInteger } from '../scanning.js';
import { setWord } from '../search/index/blocks.js';
import { Shards } from '../shards/shards.js';
import { renameInRules } from './compaction.js';
import { blockIn } from './keys.js';
import { type Selection, select } from './query/selection.js';
import { SeriesError } from './series-error.js';
import { argumentNames, directiveOf, takesValue } from './settings.js';
import { WAS_UNLINKED } from './storage/layout.js';
import { removeRules } from './storage/rules.js';
import { Series } from './storage/series.js';

const SAMPLE_EVENTS = [EVENT['ts.add'], EVENT['ts.incrby'], EVENT['ts.decrby'], EVENT['ts.add:dest']];

/**
 * Keeps the name in each series equal to its key, because the label index and the rules find keys by that name. Both
 * check what they find, so keys that disappear in bulk need no work.
 */
const NAME_KEEPER: KeyListener = {
  changed(db, e, event) {
    const block = blockIn(db, e);
    if (block === 0 || SAMPLE_EVENTS.includes(event)) return;
    const series = new Series(db.arena).moveTo(block);
    const name = latin1Of(db.bytes(e), db.keyOffset(e), Math.min(db.keyLength(e), MAX_TEXT_BYTES));
    if (name === series.name) return;
    if (series.fields.word(WAS_UNLINKED) === 1) renameInRules(db, series, name);
    else {
      removeRules(series);
      series.source = null;
    }
    series.name = name;
  },
  removed(db, e) {
    const block = blockIn(db, e);
    if (block !== 0) setWord(db.arena, block, WAS_UNLINKED, 1);
  },
  slotDropped() {},
  flushed() {},
  swapped() {},
};

export class TimeSeries implements ModuleInstance {
  readonly shards: Shards<Selection>;

  constructor(readonly context: ModuleContext) {
    this.shards = new Shards(context, 'timeseries', {
      Error: SeriesError,
      answer: (selection, scope) => select(context, context.engine.database(0), selection, scope),
    });
    this.logArguments();
  }

  private logArguments(): void {
    const { context } = this;
    const names = argumentNames(context.args).map((i) => context.args[i]);
    for (const name of names)
      if (directiveOf(name) === null && !isInteger(name))
        context.log('warning', `The TimeSeries argument ${displayText(name)} has no effect`);
    const deprecated = names.filter((name) => takesValue(name) && directiveOf(name) !== name.toLowerCase());
    if (deprecated.length === 0 || !context.engine.profile.seriesArgumentsDeprecated) return;
    context.log('warning', 'Deprecated load-time configuration options were used for TimeSeries');
    for (const name of deprecated)
      context.log('warning', `${name} is deprecated: ${directiveOf(name) ? `use ${directiveOf(name)}` : 'remove it'}`);
  }

  followKeys(hasSeries: boolean): void {
    this.context.listen(hasSeries ? NAME_KEEPER : null);
  }
}

export const timeSeriesOf = (db: Database): TimeSeries => instanceOf<TimeSeries>(db, 'timeseries');
